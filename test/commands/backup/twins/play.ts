// Builds the same account twice. One is restarted, the other backed up and restored. Then both take
// the same steps, and must stay equal.

import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import type {ConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {generator} from '#support/random/random.ts'
import {listSeeds} from '#support/random/seeds.ts'
import {type ToStore, until} from '#support/servers/client.ts'
import {type Setting, startTwin, TRAFFIC, type Twin} from './twin.ts'

const SOURCES = [
  {name: 'ORDERS'},
  {name: 'ORDERS', filter_subject: 'orders.eu'},
  {name: 'ORDERS', subject_transforms: [{src: 'orders.eu', dest: 'europe'}]},
  {name: 'MIRROR'},
]
/** The subjects from which each copy gets messages. */
const COPIES = {
  MIRROR: ['orders.eu'],
  ALL: ['orders.eu', 'events'],
  CHAIN: ['orders.eu', 'events'],
  JOBS: ['orders.eu'],
  KV_SITE: ['$KV.BASE.last'],
}

async function play(setting: Setting, seed: number) {
  const {below} = generator(seed * 7919)
  const pick = <T>(list: T[]) => list[below(list.length)]!
  const twins = await Promise.all([startTwin(setting), startTwin(setting)])
  const [original, restored] = twins
  const both = <T>(work: (twin: Twin) => Promise<T>) => Promise.all(twins.map(work))
  const history: string[] = []
  /** The streams that have lost their last copy, and those that a restore has warned about. */
  const unusual = new Set<string>()
  const warned = new Set<string>()
  const published: ToStore[] = []
  let count = 0

  async function run(line: string) {
    const results = await both((twin) => twin.nats(line))
    expect(
      results.map(({code}) => code),
      `${history}: ${line}`,
    ).toEqual([0, 0])
    return results.map(({stdout}) => stdout)
  }

  const replicas = `--replicas ${setting.replicas}`
  const source = () => `--source '${JSON.stringify(pick(SOURCES))}'`
  const addEvents = `stream add EVENTS --subjects events ${replicas} --defaults`
  const setUp = [
    `stream add ORDERS --subjects orders.* ${replicas} --defaults`,
    addEvents,
    `stream add MIRROR --mirror ORDERS ${replicas} --defaults`,
    `stream add ALL ${source()} --source EVENTS ${replicas} --defaults`,
    `stream add CHAIN --source ALL ${replicas} --defaults`,
    `stream add JOBS ${source()} --retention work ${replicas} --defaults`,
    `stream add TRAFFIC --subjects traffic ${replicas} --defaults`,
    `stream add TRAFFIC_COPY --source TRAFFIC ${replicas} --defaults`,
    // Only a backup of 2.15 lets a work queue continue after its mirror.
    `stream add QUEUE --subjects queue --retention ${setting.before === 'newest' ? 'work' : 'limits'} ${replicas} --defaults`,
    `stream add QUEUE_COPY --mirror QUEUE ${replicas} --defaults --force`,
    `kv add BASE --history 64 ${replicas}`,
    `kv add SITE --source BASE ${replicas}`,
    `object add FILES ${replicas}`,
    `dead-letters setup ${replicas}`,
    'consumer add ORDERS BILLING --pull --deliver new --wait 1h --defaults',
    'consumer add EVENTS AUDIT --pull --wait 1h --defaults',
    'consumer add JOBS WORKER --pull --wait 1h --defaults',
  ]

  /** Ends with a message for each copy, whose arrival shows that the earlier ones were handled. */
  async function publish() {
    const some = Array.from({length: below(6)}, () => pick(['orders.us', 'events', '$KV.BASE.a']))
    const subjects = [...some, 'orders.eu', 'orders.eu', 'orders.eu', 'events', '$KV.BASE.last']
    const messages = subjects.map((subject) => ({subject, body: `${subject}-${count++}`}))
    published.push(...messages)
    await both(async (twin) => {
      await twin.store(messages)
      for (const [stream, origins] of Object.entries(COPIES)) {
        const last = origins.map((one) => messages.findLast(({subject}) => subject === one)!.body)
        const options = {message: `${history}: ${stream}`, interval: 200, timeout: 120_000}
        await expect
          .poll(() => twin.readBodies(stream), options)
          .toEqual(expect.arrayContaining(last))
      }
    })
    unusual.clear()
  }

  const countMessages = async (twin: Twin, stream: string) =>
    (await twin.api(`STREAM.INFO.${stream}`)).state.messages

  const work = {
    async consume() {
      await publish()
      // On a cluster, AUDIT has the open message.
      const answer = setting.replicas > 1 ? '--ack' : pick(['--ack', '--no-ack'])
      const [one, other] = await run(`consumer next ORDERS BILLING --raw --count 2 ${answer}`)
      expect(other).toBe(one)
    },
    async finishJobs() {
      await publish()
      const left = below(2)
      await both(async (twin) => {
        const jobs = (await countMessages(twin, 'JOBS')) - left
        const {stdout} = await twin.nats(`consumer next JOBS WORKER --raw --count ${jobs}`)
        twin.finished.push(...stdout.trim().split('\n'))
        await until(async () => (await countMessages(twin, 'JOBS')) === left)
      })
      if (left === 0) unusual.add('JOBS')
    },
    async deleteKey() {
      await publish()
      const key = pick(['a', 'last'])
      await run(`kv del SITE ${key} --force`)
      if (key === 'last') unusual.add('KV_SITE')
    },
    async purge() {
      await publish()
      await run(`stream purge ${pick(['CHAIN', 'EVENTS'])} --force`)
      await publish()
    },
  }

  async function restore() {
    const taken = pick([undefined, 'orders.*', 'events', 'traffic', '$KV.BASE.>'])
    history.push(`taken: ${taken}`)
    const [, warnings] = await Promise.all([original.restart(), restored.restore(taken)])
    for (const warning of warnings) {
      const [, stream = ''] = /^WARNING: Stream (\w+)/.exec(warning) ?? []
      expect([...unusual], `${history}: ${warning}`).toContain(stream)
      expect(warning).toContain('may come back')
      warned.add(stream)
    }
    await checkTraffic(restored, `last-${count++}`)
  }

  const steps = {
    ...work,
    async restoreAgain() {
      await publish()
      await restore()
    },
    restart: () => both((twin) => twin.restart()),
    async addAgain() {
      for (const line of setUp) await run(line)
    },
    async apply() {
      await run('diff -f account.yaml')
      await run('apply -f account.yaml --yes')
    },
    async createOriginAgain() {
      await publish()
      await run('stream rm EVENTS --force')
      await run(addEvents)
      await run('consumer add EVENTS AUDIT --pull --wait 1h --defaults')
      await both((twin) => twin.restart())
      await publish()
    },
  }

  async function takeSteps(names: string[], length: number) {
    for (const name of Array.from({length}, () => pick(names))) {
      history.push(name)
      await steps[name as keyof typeof steps]()
    }
  }

  await steps.addAgain()
  for (const {cwd} of twins) writeFileSync(join(cwd, 'file'), `content ${seed}`)
  await run('object put FILES file')
  await run('kv put BASE a first')
  await run('export --output account.yaml')
  await publish()
  await run('consumer next ORDERS BILLING --term')
  await both((twin) => until(async () => (await countMessages(twin, 'DEAD_LETTERS')) === 1))
  await takeSteps(Object.keys(work), 3)
  await publish()
  await run('consumer next EVENTS AUDIT --no-ack')
  const open = await restored.api('CONSUMER.INFO.EVENTS.AUDIT')

  history.push('restore')
  await restore()
  // The backup of a cluster has only the ack floor of a consumer, so an open message waits again.
  const again = await restored.api('CONSUMER.INFO.EVENTS.AUDIT')
  expect(again.num_pending + again.num_ack_pending).toBe(open.num_pending + open.num_ack_pending)
  await takeSteps(Object.keys(steps), 5)
  await run('dead-letters replay --all --force')
  await work.finishJobs()

  for (const line of [
    'export',
    'object cat FILES file',
    'stream cat ORDERS --consumer BILLING --raw',
  ]) {
    const [one, other] = await run(line)
    expect(other, `${history}: ${line}`).toBe(one)
  }
  for (const stream of ['ORDERS', 'EVENTS', 'KV_BASE', ...Object.keys(COPIES)]) {
    const [one, other] = await both((twin) => describeStream(twin, stream))
    const expected = warned.has(stream) ? {bodies: expect.arrayContaining(one!.bodies)} : one!
    expect(other, `${history}: ${stream}`).toMatchObject(expected)
  }

  // Both twins can lose the same messages.
  const orders = published
    .filter(({subject}) => subject.startsWith('orders.'))
    .map(({body}) => body)
  for (const stream of ['ORDERS', 'MIRROR']) {
    expect(new Set(await restored.readBodies(stream)), stream).toEqual(new Set(orders))
  }
}

/** The copies of streams that were busy during the backup get new messages, and none twice. */
async function checkTraffic(twin: Twin, body: string) {
  await twin.store(TRAFFIC.map((subject) => ({subject, body})))
  for (const stream of ['TRAFFIC_COPY', 'QUEUE_COPY']) {
    const options = {message: stream, interval: 200, timeout: 120_000}
    await expect.poll(() => twin.readBodies(stream), options).toContain(body)
    const bodies = await twin.readBodies(stream)
    expect(new Set(bodies).size, stream).toBe(bodies.length)
  }
  expect(await twin.readBodies('TRAFFIC_COPY')).toEqual(await twin.readBodies('TRAFFIC'))
}

async function describeStream(twin: Twin, stream: string) {
  const bodies = [...(await twin.readBodies(stream)), ...(stream === 'JOBS' ? twin.finished : [])]
  const {consumers} = await twin.api(`CONSUMER.LIST.${stream}`)
  // Without `num_pending`, which is too low if a consumer began to lead on a replica that was
  // still catching up. `finishJobs` and `stream cat --consumer` show what is left.
  const positions = (consumers as ConsumerInfo[])
    .filter(({config}) => config.durable_name && config.durable_name !== 'AUDIT')
    .map((info) => [info.name, info.delivered?.stream_seq, info.num_ack_pending])
  return {bodies, positions}
}

export function testTwins(setting: Setting, usual: number): void {
  test.each(listSeeds(usual))(
    'a restored account behaves like the original, seed %i',
    (seed) => play(setting, seed),
    600_000,
  )
}
