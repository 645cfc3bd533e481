// What a restore on a healthy or degraded cluster waits for, and what it must not take for a failure.

import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {RESTORE_END, startPausingProxy} from '#support/proxies/pause.ts'
import {startVersionProxy} from '#support/proxies/version.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startCluster, startServer} from '#support/servers/server.ts'

const cluster = await startCluster(3)
const client = await connectTo(cluster.url)
const {api, createStream, storeNumbers} = client
const cwd = temporaryFolder()
const nats = (line: string) => cluster.nats(line, {cwd})
const countMessages = async (name: string) => (await api(`STREAM.INFO.${name}`)).state.messages

/** Leaves only the backup of a stream with the consumer W, in the folder of its name. */
async function lose(name: string, config: object, work: () => Promise<unknown> = async () => {}) {
  await createStream(name, {num_replicas: 3, ...config})
  await nats(`consumer add ${name} W --pull --defaults`)
  await storeNumbers(`${name.toLowerCase()}.a`, 20)
  await work()
  expect((await nats(`backup stream ${name} saved/${name}`)).code).toBe(0)
  await api(`STREAM.DELETE.${name}`)
}

const drain = (name: string) => async () => {
  await nats(`consumer next ${name} W --count 20`)
  await until(async () => (await countMessages(name)) === 0)
}

async function startThrough(pattern: RegExp, line: string, losesAnswer = false) {
  const proxy = await startPausingProxy(cluster[0]!, pattern, {losesAnswer})
  const running = cluster.nats.start(`${line} -s ${proxy.url}`, {cwd})
  await proxy.paused
  return {running, resume: proxy.resume}
}

describe('a restore succeeds if its answer is lost', () => {
  async function restore(name: string, flags = '') {
    const line = `backup restore stream saved/${name} --timeout 2s ${flags}`
    const {running, resume} = await startThrough(RESTORE_END, line, true)
    resume()
    return running.done
  }

  test('for a drained work queue', async () => {
    await lose('DRAINED', {retention: 'workqueue'}, drain('DRAINED'))
    expect(await restore('DRAINED')).toMatchObject({code: 0})
    expect((await api('STREAM.INFO.DRAINED')).state).toMatchObject({last_seq: 20})
  })

  test('for expired messages', async () => {
    await lose('EXPIRED', {})
    const {config} = JSON.parse(readFileSync(join(cwd, 'saved/EXPIRED/backup.json'), 'utf8'))
    const changed = {...config, max_age: 1e8, duplicate_window: 1e8}
    writeFileSync(join(cwd, 'config.json'), JSON.stringify(changed))
    expect(await restore('EXPIRED', '--config config.json --force')).toMatchObject({code: 0})
    expect(await countMessages('EXPIRED')).toBe(0)
  })

  test('for a small `max_msgs` beside a publisher', async () => {
    await lose('SMALL', {max_msgs: 2})
    const publishing = setInterval(() => client.nc.publish('small.a', 'new'), 20)
    const result = await restore('SMALL').finally(() => clearInterval(publishing))
    expect(result).toMatchObject({code: 0})
    expect(result.stderr).not.toContain('keep the backup')
  })
})

test('when a restore ends, all replicas have the messages', async () => {
  const body = Buffer.alloc(50_000, 'x')
  await lose('BIG', {}, () => client.store(Array(2000).fill({subject: 'big.a', body}), 50))
  expect(await nats('backup restore stream saved/BIG')).toMatchObject({code: 0})
  const {cluster: group, state} = await api('STREAM.INFO.BIG')
  expect(state.messages).toBe(2020)
  expect(group.replicas).toMatchObject([{current: true}, {current: true}])
  expect((await api('CONSUMER.NAMES.BIG')).consumers).toEqual(['W'])
})

test('a signal ends the wait, and deletes nothing', async () => {
  await lose('SIGNAL', {})
  const {running} = await startThrough(/CONSUMER\.NAMES/, 'backup restore stream saved/SIGNAL')
  running.kill('SIGTERM')
  const {code, stderr} = await running.done
  expect(stderr).toContain('interrupted after the restore')
  expect(code).toBe(143)
  expect(await countMessages('SIGNAL')).toBe(20)
})

test('an account waits after its last stream, and a single server not at all', async () => {
  const traced = async (flags: string) => {
    const {stderr} = await nats(`backup restore account saved --stream ONE,TWO --trace ${flags}`)
    return stderr.match(/(?<=>>> \$JS\.API\.)(STREAM\.RESTORE|CONSUMER\.NAMES)/g)!
  }
  await lose('ONE', {})
  await lose('TWO', {})
  expect((await traced('')).lastIndexOf('STREAM.RESTORE')).toBe(1)

  const {url} = await startServer({jetstream: true})
  expect(await traced(`-s ${url} --replicas 1`)).toEqual(['STREAM.RESTORE', 'STREAM.RESTORE'])
})

test('--skip-existing refuses the leftover of a drained work queue, and names missing consumers', async () => {
  await lose('LEFT', {retention: 'workqueue'}, drain('LEFT'))
  await createStream('LEFT', {retention: 'workqueue'})
  await lose('MORE', {})
  await createStream('MORE')
  const line = 'backup restore account saved --stream LEFT --skip-existing'
  await cluster.nats.fails(`${line} --stream MORE`, 8, 'Also incomplete: MORE', {cwd})

  await storeNumbers('left.a', 1)
  const {code, stderr} = await nats(line)
  expect(stderr).toContain('WARNING: Stream LEFT is missing these consumers from the backup: W')
  expect(code).toBe(0)
  await nats('consumer add LEFT W --pull --defaults')
  expect((await nats(line)).stderr).not.toContain('WARNING')
})

test.each(['stream saved/@', 'account saved --stream @'])(
  'restore %s fails if the cluster has an empty stream after its answer',
  async (words) => {
    const name = words.split(' ')[0]!.toUpperCase()
    await lose(name, {})
    const empty = (text: string) =>
      text.includes('stream_info_response')
        ? text.replace(/"(messages|first_seq|last_seq)":\d+/g, '"$1":0')
        : text
    const {url} = await startVersionProxy(cluster[0]!, '2.15.1', empty)
    const {code, stdout, stderr} = await nats(
      `backup restore ${words.replace('@', name)} -s ${url}`,
    )
    expect(stdout + stderr).toMatch(
      /has created stream "\w+" without it.*same server, add --server/s,
    )
    expect(code).toBe(9)
  },
)

test('a restore names a replica that is offline', async () => {
  await lose('DEGRADED', {})
  const line = 'backup restore stream saved/DEGRADED --timeout 3s'
  const {running, resume} = await startThrough(RESTORE_END, line)
  const victim = cluster.slice(1).find((one) => !/Starting restore.*DEGRADED/.test(one.log()))!
  await victim.kill()
  resume()
  const {code, stderr} = await running.done
  const second = await nats('backup restore account saved --stream DEGRADED --skip-existing')
  await victim.restart()
  // It waits for no stream that it has skipped.
  expect(second).toMatchObject({code: 0, stderr: expect.not.stringContaining('replica')})
  expect(stderr).toContain(`the replica on ${victim.name} is offline; keep the backup`)
  expect(code).toBe(0)
})
