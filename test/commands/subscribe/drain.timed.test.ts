import {setTimeout as sleep} from 'node:timers/promises'
import {expect, test} from 'vitest'
import {createJobProgram, range} from '#support/fixtures/jobs.ts'
import {generator} from '#support/random/random.ts'
import type {Running} from '#support/run/cli.ts'
import {startWithPipe} from '#support/run/stalled.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {startClusterWithSlowRoutes} from '#support/servers/slow-routes.ts'

const REPLACEMENTS = 20
const DRAIN = '--drain-timeout 2m'

/**
 * Replaces two processes in turn, at seeded moments, while `send` is called regularly.
 *
 * @returns how often that was, and a function that stops the last two
 */
async function deploy(start: () => Promise<Running>, send: (job: number) => unknown, ms: number) {
  const {below} = generator(7)
  const running = [await start(), await start()]
  const ends: Promise<number | null>[] = []
  const stop = (process: Running) => {
    process.kill('SIGTERM')
    ends.push(process.done.then(({code}) => code))
  }

  let sent = 0
  const load = setInterval(() => send(sent++), ms)
  try {
    for (let i = 0; i < REPLACEMENTS; i++) {
      await sleep(below(700))
      running.push(await start())
      stop(running.shift()!)
    }
  } finally {
    clearInterval(load)
  }

  const finish = async () => {
    running.forEach(stop)
    expect(await Promise.all(ends)).toEqual(Array(REPLACEMENTS + 2).fill(0))
  }
  return {sent, finish}
}

test.each([
  ['pull', {}, />>> \S+MSG\.NEXT/],
  ['push', {deliver_subject: 'out', deliver_group: 'all', max_ack_pending: 3}, /Subscribing/],
])('a deployment of %s workers runs every job once', async (kind, config, ready) => {
  const {nats, url, httpUrl} = await startServer({jetstream: true})
  const client = await connectTo(url)
  await client.createStream('JOBS')
  await client.api('CONSUMER.DURABLE.CREATE.JOBS.C', {
    stream_name: 'JOBS',
    config: {durable_name: 'C', ack_policy: 'explicit', ack_wait: 1e9, ...config},
  })
  const jobs = createJobProgram('sleep 1.2')

  let workers = 0
  const start = async () => {
    const name = `worker${workers++}`
    const line = `sub --stream JOBS --durable C ${jobs.flag} ${DRAIN} --trace --connection-name ${name}`
    const worker = nats.start(line, {alone: true})
    await worker.waitFor('stderr', ready)
    await until(async () => {
      const {connections} = (await (await fetch(`${httpUrl}/connz?subs=1`)).json()) as {
        connections: {name?: string; subscriptions_list?: string[]}[]
      }
      const own = connections.find((connection) => connection.name === name)
      return kind === 'pull' || own?.subscriptions_list?.includes('out') === true
    })
    return worker
  }

  const {sent, finish} = await deploy(start, (job) => client.storeNumbers('jobs.a', 1, job), 800)
  await until(async () => (await client.api('CONSUMER.INFO.JOBS.C')).ack_floor.stream_seq === sent)
  await finish()
  expect(jobs.list('begun')).toEqual(range(sent))
  expect(jobs.list('finished')).toEqual(range(sent))
})

test('a deployment of responders answers every request', async () => {
  const {nats, url} = await startServer()
  const {nc} = await connectTo(url)
  const jobs = createJobProgram('sleep 1.2')
  const start = async () => {
    const responder = nats.start(`reply work ${jobs.flag} ${DRAIN}`, {alone: true})
    await responder.waitFor('stderr', /Listening/)
    return responder
  }

  const answers: Promise<string>[] = []
  const ask = (job: number) =>
    answers.push(
      nc.request('work', String(job), {timeout: 100_000}).then((m) => m.string(), String),
    )
  const {sent, finish} = await deploy(start, ask, 150)
  expect(await Promise.all(answers)).toEqual(range(sent).map((job) => `done ${job}\n`))
  await finish()
  expect(jobs.list('begun')).toEqual(range(sent))
})

test('SIGTERM right after a publish loses no job on a cluster with slow routes', async () => {
  const account = 'accounts {APP {jetstream: enabled, users: [{user: app, password: p}]}}'
  const servers = await startClusterWithSlowRoutes(100, `${account}\nno_auth_user: app`)
  const client = await connectTo(servers[0]!.url)
  await client.createStream('JOBS', {placement: {tags: ['0']}})
  await client.api('CONSUMER.DURABLE.CREATE.JOBS.C', {
    stream_name: 'JOBS',
    config: {durable_name: 'C', ack_policy: 'explicit', max_deliver: 1},
  })
  const info = () => client.api('CONSUMER.INFO.JOBS.C')
  const jobs = createJobProgram(':')
  const start = () =>
    servers[1]!.nats.start(`sub --stream JOBS --durable C ${jobs.flag} ${DRAIN}`, {alone: true})

  for (const job of range(10)) {
    const worker = start()
    await until(async () => (await info()).num_waiting > 0)
    await client.storeNumbers('jobs.a', 1, job)
    worker.kill('SIGTERM')
    expect((await worker.done).code).toBe(0)
    expect(jobs.list('finished')).toEqual(range((await info()).delivered.stream_seq))
  }
  expect(jobs.list('finished').length).toBeGreaterThan(0)
})

test.each([
  ['pull', {}],
  ['push', {deliver_subject: 'out'}],
])('an idle %s worker does not wait long for a server that hangs', async (_, config) => {
  const server = await startServer({jetstream: true})
  const client = await connectTo(server.url)
  await client.createStream('JOBS')
  await client.api('CONSUMER.DURABLE.CREATE.JOBS.C', {
    stream_name: 'JOBS',
    config: {durable_name: 'C', ack_policy: 'explicit', ...config},
  })
  const line = 'sub --stream JOBS --durable C --command cat --drain-timeout 1h --timeout 3s'
  const worker = server.nats.start(line, {alone: true})
  await until(async () => {
    const info = await client.api('CONSUMER.INFO.JOBS.C')
    return info.num_waiting > 0 || info.push_bound === true
  })

  await server.freeze()
  worker.kill('SIGTERM')
  expect((await worker.done).code).toBe(0)
})

test('after SIGTERM, a reader of 200 large messages prints those that it has, and exits with 0', async () => {
  const {nats, url} = await startServer({jetstream: true})
  const client = await connectTo(url)
  await client.createStream('LONG')
  await client.store(range(200).map(() => ({subject: 'long.a', body: 'x'.repeat(200_000)})))

  const line = 'sub --stream LONG --count 1000 --raw'
  const {running, waitForOutput, readAll} = startWithPipe(nats, line)
  await waitForOutput()
  running.kill('SIGTERM')
  await readAll()
  expect((await running.done).code).toBe(0)
})
