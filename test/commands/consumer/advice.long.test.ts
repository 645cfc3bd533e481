// Real workers cause the trouble, the advised command runs as it is printed, and the trouble ends.

import {setTimeout as sleep} from 'node:timers/promises'
import type {Msg} from '@nats-io/nats-core'
import {describe, expect, test} from 'vitest'
import {countDeliveries, startWatch, startWorker} from '#support/fixtures/workers.ts'
import {atEnd} from '#support/lifetime.ts'
import {follow} from '#support/run/follow.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import type {ServerVersion} from '#support/servers/versions.ts'

const SECOND = 1e9
/** A worker answers after `ms`, but not before `released`. */
type Workers = {ms: number; count?: number; batch?: number; released?: Promise<void>}

async function start(
  version: ServerVersion,
  config: object,
  {ms, count = 1, batch = 1, released}: Workers,
) {
  const {nats, url, httpUrl} = await startServer({jetstream: true, version})
  const client = await connectTo(url)
  await client.createStream('S')
  await client.api('CONSUMER.DURABLE.CREATE.S.C', {
    stream_name: 'S',
    config: {durable_name: 'C', ack_policy: 'explicit', ack_wait: SECOND, ...config},
  })
  const info = () => client.api('CONSUMER.INFO.S.C')

  async function startWorkers() {
    const own = await connectTo(url)
    const handle = async (message: Msg) => {
      await sleep(ms)
      await released
      message.respond()
    }
    const work = async () => {
      for await (const message of own.nc.subscribe('out')) await handle(message)
    }
    if ('deliver_subject' in config) work().catch(() => {})
    else for (let i = 0; i < count; i++) startWorker(own, 'S', handle, {batch})
    await own.nc.flush()
    return own.nc
  }
  const workers = await startWorkers()

  /** Until the server notices the closed connection, it delivers messages to it. */
  async function stopWorkers() {
    const cid = workers.info!.client_id
    await workers.close()
    await until(async () => {
      const response = await fetch(`${httpUrl}/connz`)
      const {connections} = (await response.json()) as {connections: {cid: number}[]}
      return connections.every((connection) => connection.cid !== cid)
    })
    await until(async () => !(await info()).push_bound)
  }

  /** Restarts the workers, gives them new jobs, and returns the number of redeliveries. */
  async function workAgain(jobs: number) {
    await stopWorkers()
    await client.api('STREAM.PURGE.S')
    const before = (await info()).delivered
    await startWorkers()
    await client.storeNumbers('s.x', jobs)
    const {state} = await client.api('STREAM.INFO.S')
    const delivered = {stream_seq: state.last_seq}
    await expect.poll(info).toMatchObject({delivered, num_pending: 0, num_ack_pending: 0})
    return (await info()).delivered.consumer_seq - before.consumer_seq - jobs
  }

  /** Restarts the workers, and returns how many more deliveries than jobs they need for the rest. */
  async function finishBacklog() {
    await stopWorkers()
    const {delivered, num_pending, num_ack_pending} = await info()
    await startWorkers()
    await expect.poll(info, {timeout: 200_000}).toMatchObject({num_pending: 0, num_ack_pending: 0})
    return (
      (await info()).delivered.consumer_seq - delivered.consumer_seq - num_pending - num_ack_pending
    )
  }

  /** The commands of lint that change the consumer. */
  async function lint() {
    const text = JSON.stringify(await nats.json('lint --fail-on never'))
    return {text, edits: [...new Set(text.match(/nats consumer (edit|reset)[^"]*/g))]}
  }
  return {nats, client, info, workAgain, finishBacklog, lint}
}

describe.each(['2.10', 'newest'] as const)('on server %s', (version) => {
  test.each([
    ['a push worker is flooded', {deliver_subject: 'out'}, {ms: 50}, 150, /--max-pending/],
    ['a worker fetches too many', {}, {ms: 50, batch: 500}, 150, /--max-pending/],
    ['one job is slow', {}, {ms: 2000}, 2, /C --wait \w+$/],
    ['many workers are slow', {}, {ms: 2000, count: 5}, 10, /C --wait/],
    [
      'the backoff is short',
      {backoff: [SECOND, SECOND], max_deliver: 3},
      {ms: 2000},
      2,
      /--backoff/,
    ],
  ])('the command of the watch helps if %s', async (_, config, workers, jobs, flags) => {
    const {nats, client, workAgain} = await start(version, config, workers)
    const watch = await startWatch(nats, 'S')
    await client.storeNumbers('s.x', jobs)
    await watch.seen('ack', Math.ceil(jobs / 3))
    const {advice} = await watch.stop()
    const {command} = advice.find(({cause}: {cause: string}) => cause === 'late')
    expect(command).toMatch(flags)
    await follow(nats, command)
    expect(await workAgain(jobs)).toBe(0)
  })
})

test('for a flooded worker, lint and info lead to a watch, which helps although it starts late', async () => {
  const config = {deliver_subject: 'out', max_ack_pending: 100}
  const {nats, client, info, finishBacklog, lint} = await start('newest', config, {ms: 100})
  await client.storeNumbers('s.x', 200)
  await until(async () => (await info()).num_redelivered > 10)
  expect(await lint()).toEqual({
    text: expect.stringContaining('a lower --max-pending helps, but limits the throughput'),
    edits: [],
  })
  await nats.fails('consumer info S C', 0, 'a lower --max-pending helps, but limits the throughput')

  const {stdout} = await nats('consumer watch S C --duration 3s')
  expect(stdout.replaceAll('\n', ' ')).toContain('That is only a minimum')
  expect(stdout.split('\n').filter((line) => line.length > 80)).toEqual([])
  await follow(nats, /^ +(nats .*)$/m.exec(stdout)![1]!)
  expect(await finishBacklog()).toBe(0)
})

test('after the advice of the watch, slow workers finish twice as many jobs', async () => {
  const {nats, client, info} = await start('newest', {deliver_subject: 'parallel'}, {ms: 0})
  const finished = new Set<string>()
  client.nc.subscribe('parallel', {
    callback(_, message) {
      const finish = () => {
        finished.add(message.string())
        if (!client.nc.isClosed()) message.respond()
      }
      setTimeout(finish, 2000)
    },
  })
  let published = 0
  const publish = () => client.nc.publish('s.x', String(published++))
  const watch = await startWatch(nats, 'S')
  const timers = [setInterval(publish, 100)]
  atEnd(() => timers.forEach(clearInterval))
  await watch.seen('ack', 60)
  const [{command}] = (await watch.stop()).advice
  expect(command).toMatch(/C --wait \w+$/)
  await follow(nats, command)

  timers.push(setInterval(publish, 100))
  const wanted = published + 100
  await until(() => finished.size >= wanted)
  expect((await info()).num_pending).toBe(0)
})

test('the watch reports subscribers that all get each message', async () => {
  const {nats, client} = await start(
    'newest',
    {deliver_subject: 'each', ack_wait: 60 * SECOND},
    {ms: 0},
  )
  const subscribe = () =>
    client.nc.subscribe('each', {callback: (_, message) => void message.respond()})
  const watchJobs = async (answers: number) => {
    const watch = await startWatch(nats, 'S')
    await client.storeNumbers('s.x', 5)
    await watch.seen('ack', answers)
    return watch.stop()
  }
  subscribe()
  expect(await watchJobs(5)).toMatchObject({causes: []})
  subscribe()
  expect(await watchJobs(10)).toMatchObject({acknowledged: 5, causes: ['repeated']})
})

test.each(['2.10', 'newest'] as const)(
  'lint and info count the messages that a consumer has given up on, on server %s',
  async (version) => {
    const config = {deliver_subject: 'rejected', max_deliver: 2, ack_wait: 60 * SECOND}
    const {nats, client, info, lint} = await start(version, config, {ms: 0})
    client.nc.subscribe('rejected', {
      callback: (_, message) => void message.respond(Number(message.string()) < 3 ? '-NAK' : ''),
    })
    expect((await lint()).text).not.toContain('given up')
    await client.storeNumbers('s.x', 10)
    const delivered = {stream_seq: 10}
    await expect.poll(info).toMatchObject({delivered, num_pending: 0, num_ack_pending: 0})

    const text = 'S > C has given up on 3 messages'
    expect((await lint()).text).toContain(text)
    await nats.fails('consumer info S C', 0, text)
  },
)

test('a watch that is shorter than the ack wait finds answers from a buffer that are late', async () => {
  const {nats, client, info} = await start('newest', {ack_wait: 5 * SECOND}, {ms: 500, batch: 200})
  await client.storeNumbers('s.x', 200)
  await until(async () => (await info()).ack_floor.stream_seq > 12)
  const watch = await startWatch(nats, 'S')
  await watch.seen('ack', watch.lines().length + 1)
  expect(await watch.stop()).toMatchObject({causes: ['late']})
})

test('the longer wait of lint helps a slow worker', async () => {
  // After the first answer, lint has nothing to find.
  const {promise: released, resolve: release} = Promise.withResolvers<void>()
  const {nats, client, workAgain, lint} = await start(
    'newest',
    {max_deliver: 100},
    {ms: 6000, count: 2, released},
  )
  await client.storeNumbers('s.x', 1)
  const edit = 'nats consumer edit S C --wait 30s'
  await expect.poll(lint).toMatchObject({edits: [edit]})
  release()
  await follow(nats, edit)
  expect(await workAgain(1)).toBe(0)
})

test.each([
  [3, 'clients that buffer can miss the ack wait'],
  [1, 'gives up the order of processing'],
])('the higher limit of lint feeds workers that wait at a limit of %i', async (limit, cost) => {
  const config = {max_ack_pending: limit, ack_wait: 60 * SECOND}
  const {nats, client, info, lint} = await start('newest', config, {ms: 300, count: 8})
  await client.storeNumbers('s.x', 5000)
  const edit = 'nats consumer edit S C --max-pending 8'
  await expect.poll(lint).toEqual({text: expect.stringContaining(cost), edits: [edit]})
  await follow(nats, edit)
  await expect.poll(info).toMatchObject({num_ack_pending: 8, num_waiting: 0, num_redelivered: 0})
})

test('a watch that sees only redeliveries counts them, and gives no all-clear', async () => {
  const {nats, client} = await start('newest', {deliver_subject: 'held'}, {ms: 0})
  const inbox = await client.listen('held')
  await client.storeNumbers('s.x', 1)
  const [first, ...copies] = await inbox.until(3)
  await client.nc.request(first!.reply!, '', {timeout: 60_000})
  await expect.poll(() => client.api('CONSUMER.INFO.S.C')).toMatchObject({num_ack_pending: 0})

  const watch = await startWatch(nats, 'S')
  for (const copy of copies) copy.respond()
  await watch.seen('ack', copies.length)
  const summary = await watch.stop()
  expect(summary).toMatchObject({redelivered: copies.length, causes: []})
  expect(summary.unexplained).toContain(`(up to delivery ${countDeliveries(copies.at(-1)!)})`)
  expect(summary.unexplained).toContain('The ack wait is 1s')
})
