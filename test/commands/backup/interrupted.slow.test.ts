// Backups from servers that fail.
import {existsSync, readdirSync, readFileSync, rmSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startDroppingProxy} from '#support/proxies/drop.ts'
import {RESTORE_CHUNK, startPausingProxy} from '#support/proxies/pause.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startCluster, startServer, waitForPlacement} from '#support/servers/server.ts'
import {findMetaLeader, startSystem} from '#support/servers/system.ts'

test('before 2.15, a backup fails if the server cannot read a block', async () => {
  const [store, cwd] = [temporaryFolder(), temporaryFolder()]
  const {nats, url} = await startServer({version: '2.10', args: ['-js', '-sd', store]})
  const client = await connectTo(url)
  await client.createStream('S')
  const body = 'errors.txt'.padEnd(512, '\0').repeat(200)
  await client.store(Array(200).fill({subject: 's.a', body}), 20)
  expect(await nats('backup stream S saved', {cwd})).toMatchObject({code: 0, stderr: ''})
  const good = readFileSync(join(cwd, 'saved/backup.json'), 'utf8')

  rmSync(join(store, 'jetstream/$G/streams/S/msgs/2.blk'))
  const reason = 'Could not read message block [2]'
  const {stderr} = await nats.fails('backup stream S saved', 1, reason, {cwd})
  const kept = /kept in (\S+):/.exec(stderr)![1]!
  expect(readFileSync(join(cwd, 'saved/backup.json'), 'utf8')).toBe(good)
  expect(readdirSync(join(cwd, kept))).toEqual(['backup.json', 'stream.tar.s2'])
  await nats.fails(`backup validate ${kept}`, 1, reason, {cwd})
  await nats.fails('backup stream S first', 1, reason, {cwd})
  await nats.fails('backup restore stream first', 3, 'could save only a part', {cwd})

  await client.api('STREAM.DELETE.S')
  const partly = await nats(`backup restore stream ${kept}`, {cwd})
  expect(partly.stderr).toContain(reason)
  expect(partly.stderr).not.toContain('its limits')

  await client.api('STREAM.DELETE.S')
  expect((await nats('backup restore stream saved', {cwd})).stderr).not.toContain('WARNING')
  expect((await client.api('STREAM.INFO.S')).state.messages).toBe(200)
})

describe('a backup on a cluster', () => {
  test('waits for the election of a consumer', async () => {
    const cluster = await startCluster(3)
    const {api, createStream} = await connectTo(cluster.url)
    const cwd = temporaryFolder()
    await createStream('S', {num_replicas: 3})
    await cluster.nats('consumer add S W --pull --defaults')
    const findLeader = async (subject: string) => {
      const {leader} = (await api(subject)).cluster
      return cluster.find(({name}) => name === leader)
    }

    const leader = (await findLeader('STREAM.INFO.S'))!
    await until(async () => {
      if ((await findLeader('CONSUMER.INFO.S.W')) !== leader) return true
      await cluster.nats('consumer cluster step-down S W --force')
      return false
    })
    await (await findLeader('CONSUMER.INFO.S.W'))!.kill()
    expect(await leader.nats('backup stream S saved', {cwd})).toMatchObject({code: 0})
    expect((await leader.nats('backup info saved', {cwd})).stdout).toMatch(/\bW\b/)
  })

  test('asks again if nobody answers, unless a permission was refused', async () => {
    const permissions = ['publish: {deny: "$JS.API.STREAM.SNAPSHOT.>"}', 'subscribe: {deny: ">"}']
    const limited = permissions.map((one, i) => `{user: u${i}, password: p, permissions: {${one}}}`)
    const config = `accounts {A {jetstream: enabled, users: [{user: all, password: p}, ${limited}]}}`
    const cluster = await startCluster(3, {config})
    const cwd = temporaryFolder()
    await (await connectTo(cluster.url.replace('://', '://all:p@'))).createStream('S')
    const backUp = (user: string, url: string) =>
      cluster.nats(`backup stream S ${user} -s ${url} --user ${user} --password p --timeout 2s`, {
        cwd,
      })

    const {url} = await startDroppingProxy(cluster[0]!, /STREAM\.SNAPSHOT/, 1)
    const repeated = await backUp('all', url)
    expect(repeated.stderr).toContain('Restarting the backup of S')
    expect(repeated.code).toBe(0)

    for (const user of ['u0', 'u1']) {
      const {code, stderr} = await backUp(user, cluster[0]!.url)
      expect(stderr).not.toContain('Restarting')
      expect(code).toBe(4)
      expect(existsSync(join(cwd, user))).toBe(false)
    }
  })
})

test('on 2.10, `stream rm` frees the name that a failed restore has left', async () => {
  const versions = {N1: '2.10', N2: '2.10', N3: '2.10'} as const
  const system = await startSystem({versions})
  const {servers, app, appUrl} = system
  const cwd = temporaryFolder()
  await app.each(
    ['stream add S --subjects s --defaults', 'backup stream S saved', 'stream rm S -f'],
    {cwd},
  )
  const victim = await findMetaLeader(system)

  const proxy = await startPausingProxy(servers.find((one) => one !== victim)!, RESTORE_CHUNK)
  const env = {NATS_URL: proxy.url.replace('://', '://app:p@'), NATS_TIMEOUT: '2s'}
  const running = app.start(`backup restore stream saved --tag az:${victim.name}`, {cwd, env})
  await proxy.paused
  await victim.kill()
  running.kill('SIGKILL')
  await victim.restart()
  await waitForPlacement(appUrl, 3)

  await app.fails('backup restore stream saved', 8, 'already', {cwd})
  expect(await app('stream rm S --force')).toMatchObject({code: 0})
  expect(await app('backup restore stream saved', {cwd})).toMatchObject({code: 0})
  await app.fails('stream rm OTHER --force', 3, 'not found')
})
