// What a guide recommends gets no alarm while healthy workers have a backlog.
import {readFileSync} from 'node:fs'
import {setTimeout as delay} from 'node:timers/promises'
import {jetstream} from '@nats-io/jetstream'
import {Kvm} from '@nats-io/kv'
import {Objm} from '@nats-io/obj'
import type {NatsConnection} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

const BACKLOG = 20
const JOB_MS = 100

const readGuide = (guide: string) =>
  readFileSync(new URL(`../../../docs/guides/${guide}.md`, import.meta.url), 'utf8')

/** The commands of a guide that create something, and its edits that change the sort. */
const listCommands = (guide: string): string[] =>
  [...readGuide(guide).matchAll(/(?:^|\| `)nats ([^`\n]+)/gm)]
    .map(([, line]) => line!)
    .filter((line) =>
      /^\w+ add |^dead-letters setup$|^\w+ edit .*--(max-pending|backoff|max-msgs-per|republish)/.test(
        line,
      ),
    )
    .map((line) => (line.includes(' edit ') ? `${line} --force` : line))

/** Takes a job, and returns the function that finishes it. */
type Worker = () => Promise<() => unknown>

async function createWorker(nc: NatsConnection, stream: string, name: string): Promise<Worker> {
  const js = jetstream(nc)
  const {config} = await (await js.jetstreamManager()).consumers.info(stream, name)
  if (config.deliver_subject) {
    const subscription = nc.subscribe(config.deliver_subject, {queue: config.deliver_group})
    const jobs = subscription[Symbol.asyncIterator]()
    return async () => {
      const {value: job} = await jobs.next()
      return () => config.ack_policy !== 'none' && job.respond('+ACK')
    }
  }
  const consumer = await js.consumers.get(stream, name)
  return async () => {
    const job = await consumer.next()
    return () => job!.ack()
  }
}

/** Starts the clients of all streams. Each round finishes a job of each consumer, and adds one. */
async function startClients(nc: NatsConnection) {
  const js = jetstream(nc)
  const manager = await js.jetstreamManager()
  const writers: ((round: number) => Promise<unknown>)[] = []
  const workers: Worker[] = []
  const views = ['stream report', 'consumer report --all-streams', 'account info']

  for await (const {config} of manager.streams.list()) {
    const {name, subjects: [subject] = []} = config
    const [, kind, bucket = ''] = /^(KV|OBJ)_(.*)/.exec(name) ?? []
    if (kind === 'KV') {
      const store = await new Kvm(nc).open(bucket)
      await store.watch()
      if (subject) writers.push((round) => store.put(`key${round % BACKLOG}`, 'x'))
      views.push(`kv info ${bucket}`)
    } else if (kind === 'OBJ') {
      const store = await new Objm(nc).open(bucket)
      await store.watch()
      writers.push((round) => store.putBlob({name: `file${round % BACKLOG}`}, Buffer.from('x')))
      views.push(`object info ${bucket}`)
    } else {
      views.push(`stream info ${name}`)
      if (subject?.startsWith('$')) continue
      const target = subject?.replace('*', 'new').replace('>', 'us.')
      if (target) writers.push((round) => js.publish(target.replace(/\.$/, `.${round}`), 'x'))

      const names = (await manager.consumers.list(name).next()).map((info) => info.name)
      if (names.length === 0) {
        await manager.consumers.add(name, {durable_name: 'READER', ack_policy: 'explicit'})
        names.push('READER')
      }
      for (const consumer of names) {
        workers.push(await createWorker(nc, name, consumer))
        views.push(`consumer info ${name} ${consumer}`)
      }
    }
  }

  const state = {round: 0, isRunning: true}
  const write = () => Promise.all(writers.map((writer) => writer(state.round)))
  for (; state.round < BACKLOG; state.round++) await write()
  const running = (async () => {
    for (; state.isRunning; state.round++) {
      const jobs = await Promise.all(workers.map((take) => take()))
      await delay(JOB_MS)
      for (const finish of jobs) finish()
      await write()
    }
  })()
  const stop = () => {
    state.isRunning = false
    return running
  }
  return {views, state, stop}
}

// With each guide: the warnings of `lint` that its examples cause.
test.each<[string, string[]]>([
  ['quick-start', ['limits']],
  ['streams', []],
  ['consumers', ['no-dead-letters', 'push']],
  ['work-queues', []],
  ['key-value', []],
  ['objects', []],
])('%s.md', async (guide, expected) => {
  const server = await startServer({jetstream: true, config: ACCOUNTS})
  const urlOf = (user: string) => server.url.replace('://', `://${user}:p@`)
  const nats = server.nats.on(() => urlOf('app'))
  const system = server.nats.on(() => urlOf('sys'))
  await nats.each(listCommands(guide))

  const {views, state, stop} = await startClients((await connectTo(urlOf('app'))).nc)
  try {
    for (const view of views) {
      const {stderr, code} = await nats(view)
      expect.soft(stderr, view).not.toMatch(/WARNING|CRITICAL/)
      expect(code, view).toBe(0)
    }

    // A backlog is only judged after five seconds.
    await until(() => (state.round - BACKLOG) * JOB_MS > 5000)
    const [lint, doctor] = await Promise.all([nats('lint --json'), system('server doctor --json')])
    const found: {check: string; severity: string}[] = JSON.parse(lint.stdout).findings
    expect.soft(found.filter(({check}) => !expected.includes(check))).toEqual([])
    expect(lint.code).toBe(0)
    expect(JSON.parse(doctor.stdout).findings).toEqual([])
  } finally {
    await stop()
  }
})
