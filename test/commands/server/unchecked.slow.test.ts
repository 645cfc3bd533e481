import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {prepareOutage} from '#support/servers/outage.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS, startSystem} from '#support/servers/system.ts'

const server = await startServer({jetstream: true, config: ACCOUNTS})
const as = (user: string, {url} = server) => url.replace('://', `://${user}:p@`)
const app = server.nats.on(() => as('app'))
const sys = server.nats.on(() => as('sys'))
const client = await connectTo(as('app'), {name: 'listener'})

async function gather(flags = '', nats = sys) {
  const cwd = temporaryFolder()
  await nats.json(`audit gather --output a.zip --no-server-profiles ${flags}`.trim(), {cwd})
  return (line: string) => nats(`server ${line} --archive a.zip`, {cwd})
}

test('a given threshold without a limit is not checked, and keeps the exit code', async () => {
  const text = 'storage not checked: the account has no limit'
  const expected = {code: 0, stdout: expect.stringContaining(text)}
  expect(await app('server check jetstream --store-critical 80')).toMatchObject(expected)
  expect((await app('server check jetstream --mem-warn 50')).stdout).toContain('memory not checked')
  expect((await app('server check jetstream --streams-warn 9')).stdout).toContain('streams not')
  expect((await app('server check jetstream --mem-warn -1')).stdout).not.toContain('not checked')

  const cwd = temporaryFolder()
  const checks = 'checks: [{name: js, kind: jetstream, properties: {store-critical: 80}}]'
  writeFileSync(join(cwd, 'checks.yaml'), checks)
  for (const format of ['nagios', 'text', 'json']) {
    const line = `server check all --config checks.yaml --format ${format}`
    expect(await app(line, {cwd})).toMatchObject(expected)
  }
})

test('a mirror of a recreated origin is not current', async () => {
  await client.createStream('ORDERS')
  await client.storeNumbers('orders.new', 5)
  await client.createStream('COPY', {subjects: [], mirror: {name: 'ORDERS'}})
  const line = 'server check stream --stream COPY --lag-critical 1'
  expect(await app(`${line} --wait 30s`)).toMatchObject({code: 0})

  await client.api('STREAM.DELETE.ORDERS')
  await client.createStream('ORDERS')
  const {code, stdout} = await app(line)
  expect(stdout).toContain('the mirror is at sequence 5, but its origin ORDERS ends at 0')
  expect(stdout).not.toContain('current')
  expect(code).toBe(2)
})

test.each([
  ['--no-streams', 'streams'],
  ['--no-details', 'streams'],
  ['--no-consumers', 'consumers'],
])('doctor names what an archive with %s lacks, if a check needs it', async (flag, part) => {
  const run = await gather(flag)
  const stdout = expect.stringContaining(`${part}: not in the archive`)
  expect(await run('doctor --check blocked')).toMatchObject({code: 1, stdout})
  expect(await run('doctor --check versions')).toMatchObject({code: 0})
})

test('doctor names the clusters that an archive lacks', async () => {
  const {nats} = await startSystem({clusters: {C1: 3, C2: 1}})
  const line = 'doctor --check meta --json'
  const partial = await (await gather('--cluster C1', nats))(line)
  expect(JSON.parse(partial.stdout).not_checked).toEqual(['cluster C2: not in the archive'])
  expect(await (await gather('', nats))(line)).toMatchObject({code: 0})
})

test('filters of connections apply to an archive, or are refused', async () => {
  await client.listen('news.*')
  const run = await gather()
  const report = (flags: string) => run(`report connections --account APP --csv ${flags}`)
  for (const flags of ['--username app', '--subject news.a', '--state open']) {
    expect((await report(flags)).stdout).toContain('listener')
  }
  for (const flags of ['--username kim', '--subject other']) {
    const stdout = expect.not.stringContaining('listener')
    expect(await report(flags)).toMatchObject({code: 0, stdout})
  }
  expect(await report('--state closed')).toMatchObject({code: 2})
})

test('doctor notes only the default store in the temporary folder', async () => {
  const args = ['--jetstream', '--store_dir', join(temporaryFolder(), 'tmp', 'nats')]
  const other = await startServer({config: ACCOUNTS, args})
  const diagnosis = await sys.on(() => as('sys', other)).json('server doctor --skip cpu')
  expect(diagnosis).toMatchObject({status: 'ok', notes: [{check: 'store-dir'}]})
  expect(await sys('server doctor --check store-dir')).toMatchObject({code: 0})
})

test('lint and doctor find a stream with two of three replicas', async () => {
  const {app, sys, client, victim, fail} = await prepareOutage()
  await fail('stop')
  expect((await app('lint --check missing-replicas')).stdout).toContain('All is well')

  expect(await sys(`server cluster peer-remove ${victim.name} --force`)).toMatchObject({code: 0})
  await until(async () => {
    const {cluster} = await client.api('STREAM.INFO.THREE')
    return cluster.replicas.length === 1 && !cluster.desired
  })
  expect((await app('lint')).stdout).toContain('has 2 of its 3 replicas')
  expect((await sys('server doctor')).stdout).toContain('has 2 of its 3 replicas')
})

test('replicas are not in sync if one of three servers has started', async () => {
  const {sys, servers, leader} = await prepareOutage()
  for (const one of servers) await one.stop()
  await leader.restart()
  await sys.fails('server stream-check --unsynced', 9, '1 of 3 servers answered')
  await sys.fails('server consumer-check', 9, '1 of 3 servers answered: peer ')
})
