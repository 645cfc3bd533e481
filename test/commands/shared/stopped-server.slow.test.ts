import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {Viewer} from '#support/run/screen.ts'
import {prepareOutage} from '#support/servers/outage.ts'

const {app, sys, client, victim, onVictim, addConsumer, fail} = await prepareOutage()
const cwd = temporaryFolder()
await client.createStream('ORDERS', onVictim)
await client.storeNumbers('orders.new', 50)
await client.createStream('KV_CONFIG', {...onVictim, subjects: ['$KV.CONFIG.>']})
await client.createStream('SAVED')
await app.json('backup stream SAVED saved', {cwd})
await client.createStream('COPY', {...onVictim, subjects: [], mirror: {name: 'SAVED'}})
await client.api('STREAM.DELETE.SAVED')
await app.json('consumer add THREE ONLINE --pull --defaults')
await addConsumer('WORKER')
const unnamed = await addConsumer()
await fail('stop')
await client.leaderOf('THREE', 'ONLINE')

const list = async (line: string) => (await app.fails(line, 9, 'the list is incomplete')).stdout
const find = async (line: string) => JSON.parse(await list(`${line} --json`))
const OFFLINE = ['COPY', 'KV_CONFIG', 'ORDERS']

test.each([
  ['stream find --empty --idle 7d', ['THREE']],
  ['stream find --empty --invert', []],
  ['stream find --consumers 0 --invert', ['THREE']],
  ["stream find --expression 'state.messages == 0'", ['THREE']],
  ["stream find --expression 'info.state.messages > 0' --invert", ['THREE']],
  ["stream find --expression 'info.mirror == nil'", ['THREE']],
  ['consumer find THREE --idle 1ms', ['ONLINE']],
  ['consumer find THREE --bound --invert', ['ONLINE']],
  ["consumer find THREE --expression 'state.num_pending == 0'", ['ONLINE']],
  ['consumer ls THREE --sort idle --top 2', ['ONLINE']],
])('a filter on the state selects nothing that is offline: %s', async (line, names) => {
  expect(await find(line)).toEqual(names)
})

test.each([
  ['stream find --mirrored', ['COPY']],
  [`stream find --server-name ${victim.name} --replicas 1`, OFFLINE],
  ["stream find --expression 'config.num_replicas == 3' --invert", OFFLINE],
  ["stream find --expression 'info.config.num_replicas == 1'", OFFLINE],
  ['consumer find THREE --replicas 1', ['WORKER', unnamed].sort()],
  [`consumer find THREE --expression 'info.name == "WORKER"'`, ['WORKER']],
])('other filters still select it: %s', async (line, names) => {
  expect(await find(line)).toEqual(names)
})

test.each([
  ['stream ls', 'ORDERS'],
  ['stream report', 'ORDERS'],
  ['kv ls', 'CONFIG'],
  ['consumer ls THREE', unnamed],
  ['consumer report THREE', 'WORKER'],
])('%s shows "offline" instead of zeros', async (line, name) => {
  expect(await list(line)).toMatch(new RegExp(`${name} .*(offline\\W+){3}`))
})

test('CSV has empty cells, and JSON what the server sent', async () => {
  expect(await list('stream report --csv')).toMatch(/^ORDERS,file,[^,]+,,,,,,/m)
  expect((await find('kv ls'))[0]).toMatchObject({bucket: 'CONFIG', state: {messages: 0}})
})

test('browse lists an offline consumer once', async () => {
  const viewer = new Viewer(app.inTerminal('browse'))
  await viewer.sees(/THREE/)
  viewer.press('/THREE\r')
  await viewer.sees(/❯ THREE/)
  viewer.press('\r')
  const screen = await viewer.sees(/WORKER +offline/)
  expect(screen.match(/WORKER/g)).toHaveLength(1)
})

test.each([
  ['stream rm ORDERS', 'delete Stream ORDERS (offline, content unknown)'],
  ['kv del CONFIG', 'delete bucket CONFIG (offline, content unknown)'],
  ['consumer rm THREE WORKER', 'delete Consumer THREE > WORKER (offline, position unknown)'],
])('the preview and the prompt of %s say that it is offline', async (line, effect) => {
  expect(await app(`${line} --dry-run`)).toMatchObject({code: 10, stdout: `Would ${effect}\n`})
  await app.inTerminal(line).waitFor('stdout', /Really delete .*\(offline, /)
})

test('the purge of an account says that it has not counted everything', async () => {
  await sys.fails(
    'server account purge APP --dry-run',
    10,
    `${victim.name} is down: offline streams`,
  )
})

test('a restore names only the offline streams that copy from it', async () => {
  await app.fails('backup restore stream saved --dry-run', 10, 'mirror or source it: COPY\n', {cwd})
})

test('peer-remove counts the offline consumers', async () => {
  const line = `stream cluster peer-remove THREE ${victim.name} --dry-run`
  await app.fails(line, 10, '2 consumers lose their position')
})

test('only a durable consumer blocks export and --prune', async () => {
  const other = await prepareOutage()
  await other.addConsumer('WORKER')
  await other.addConsumer()
  await other.fail('stop')
  const prune = () => other.app('diff -f - --set a --prune', {stdin: 'streams: [{name: THREE}]'})
  await other.app.fails('export', 9, 'THREE > WORKER cannot be reached')
  expect((await prune()).stderr).toContain('cannot prune')

  await other.client.api('CONSUMER.DELETE.THREE.WORKER')
  expect(await other.app('export')).toMatchObject({code: 0})
  expect(await prune()).toMatchObject({code: 0})
})

test('before 2.15, fewer replicas and a failed peer-remove get a warning', async () => {
  const old = await prepareOutage('2.10')
  await old.addConsumer('WORKER')
  const edit = 'stream edit THREE --replicas 1 --dry-run'
  expect((await old.app(edit)).stderr).not.toContain('WORKER')
  expect((await app(edit)).stderr).not.toContain('WORKER')

  await old.fail('stop')
  const warning = 'can lose their position, so start their servers first: WORKER'
  expect((await old.app(edit)).stderr).toMatch(warning)
  const stdin = 'streams: [{name: THREE, num_replicas: 1}]'
  await old.app.fails('apply -f - --dry-run', 10, warning, {stdin})
  await old.app.fails(
    `stream cluster peer-remove THREE ${old.victim.name} --yes`,
    1,
    'removed anyway',
  )
})
