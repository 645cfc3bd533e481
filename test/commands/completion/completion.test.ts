import {mkdirSync, readdirSync, statSync, utimesSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startDelayingProxy} from '#support/proxies/delay.ts'
import type {Options} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer} from '#support/servers/server.ts'

const {nats: run, name: server, ...controls} = await startServer({jetstream: true})
const client = await connectTo(controls.url)
const home = temporaryFolder()

/** The candidates for the end of a command line. */
async function complete(words: string[], options: Options = {}): Promise<string[]> {
  const {stdout, stderr, code} = await run(['__complete', 'fish', ...words], {home, ...options})
  expect({stderr, code}).toEqual({stderr: '', code: 0})
  return stdout.split('\n').slice(1, -1)
}

beforeAll(async () => {
  await client.createStream('ORDERS')
  await client.storeNumbers('orders.eu.new', 1)
  await client.storeNumbers('orders.us', 1)
  await client.api('CONSUMER.CREATE.ORDERS.C', {
    stream_name: 'ORDERS',
    config: {name: 'C', durable_name: 'C'},
  })

  const {code, stderr} = await run.shell(
    `nats kv add CFG && nats kv put CFG app.theme dark && nats kv put CFG app.old x && nats kv del CFG app.old -f &&
     nats object add FILES && echo hi | nats object put FILES --name 'my "report".txt'`,
  )
  expect(code, stderr).toBe(0)
})

test.each<[string, string[]]>([
  ['stream info ', ['ORDERS']],
  ['stream info KV', ['KV_CFG']],
  ['con info ORDERS ', ['C']],
  ['stream cat ORDERS --subject orders.e', ['orders.eu.new']],
  ['stream edit ORDERS --remove-subject o', ['orders.>']],
  ['pub orders.', ['orders.eu.new', 'orders.us']],
  ['kv get ', ['CFG']],
  ['kv get CFG app.', ['app.theme']],
  ['object get FILES ', ['my "report".txt']],
  ['stream cluster peer-remove ORDERS ', [server]],
])('%s completes names of the server', async (line, names) => {
  // On a busy machine, the lookup may time out.
  await expect.poll(() => complete(line.split(' '))).toEqual(names)
})

test('completed names are cached for this user only, and used if the server does not respond', async () => {
  const words = ['kv', 'info', '']
  await expect.poll(() => complete(words)).toEqual(['CFG'])
  const folder = join(home, '.cache', 'nats', 'names')
  const files = readdirSync(folder).map((name) => join(folder, name))
  expect(files.map((file) => statSync(file).mode & 0o777)).toEqual(files.map(() => 0o600))
  expect(statSync(folder).mode & 0o777).toBe(0o700)

  const earlier = new Date(Date.now() - 60_000)
  for (const file of files) utimesSync(file, earlier, earlier)
  await controls.freeze()
  expect(await complete(words)).toEqual(['CFG'])
  expect(await complete(['stream', 'cat', 'ORDERS', '--subject', 'other.'])).toEqual([])
  controls.thaw()
})

test('completion is empty without any message if the connection fails', async () => {
  const env = {NATS_CONTEXT: 'nosuch'}
  expect(await complete(['stream', 'info', ''], {env})).toEqual([])
  expect(await complete(['stream', 'info', ''], {env: {NATS_URL: NOWHERE}})).toEqual([])
  expect(await run(['__complete', 'nosuch', 'a'])).toMatchObject({stdout: '', stderr: '', code: 0})
})

test('completed contexts and their servers contain no passwords', async () => {
  const own = temporaryFolder()
  const folder = join(own, '.config', 'nats', 'context')
  mkdirSync(folder, {recursive: true})
  const prod = {
    description: 'the real one',
    url: 'tls://prod.example:4222,tls://me:secret@prod.example',
  }
  writeFileSync(join(folder, 'prod.json'), JSON.stringify(prod))
  writeFileSync(join(folder, 'test.json'), JSON.stringify({url: 'nats://a:secret@test.example'}))
  expect(await complete(['--context', ''], {home: own})).toEqual([
    'prod\tthe real one',
    'test\tnats://a:***@test.example',
  ])
  expect(await complete(['--server='], {home: own})).toEqual([
    '--server=tls://prod.example:4222\tcontext prod',
  ])
})

test('completed names for scripts of the Go client contain no shell code', async () => {
  await client.createStream('$(reboot)', {subjects: ['x']})
  const asked = () => run(['--completion-bash', 'stream', 'info', ''], {home: temporaryFolder()})
  await expect.poll(asked).toMatchObject({stdout: 'ORDERS\n', stderr: '', code: 0})
  expect(await run(['--completion-bash', 'nats', 'stream', 'in'])).toMatchObject({
    stdout: 'info\n',
    code: 0,
  })
})

test('waits for a distant server', async () => {
  const {url} = await startDelayingProxy(controls, (_, now) => now + 170)
  // On a busy machine, the lookup may time out.
  await expect.poll(() => complete(['stream', 'info', '-s', url, 'OR'])).toEqual(['ORDERS'])
})

test('a key that looks like a path is still completed', async () => {
  await run.shell('nats kv add PATHS && nats kv put PATHS /etc/a x')
  await expect.poll(() => complete(['kv', 'get', 'PATHS', '/e'])).toEqual(['/etc/a'])
})
