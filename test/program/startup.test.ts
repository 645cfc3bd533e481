import {readdirSync, readFileSync, statSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const {createStream, api} = await connectTo(url)
await createStream('ORDERS')
await api('CONSUMER.CREATE.ORDERS.C', {
  stream_name: 'ORDERS',
  config: {name: 'C', durable_name: 'C'},
})

/** The modules of Node that a command loads, without those that Node itself needs to start. */
async function modulesOf(line: string): Promise<string[]> {
  const folder = temporaryFolder()
  const list = join(folder, 'list')
  const preload = join(folder, 'preload.cjs')
  const names =
    "process.moduleLoadList.slice(known).map((name) => name.replace(/^NativeModule /, '')).join('\\n')"
  const write = `require('fs').writeFileSync(${JSON.stringify(list)}, ${names})`
  writeFileSync(
    preload,
    `const known = process.moduleLoadList.length; process.on('exit', () => ${write})`,
  )

  const {code, stderr} = await nats(line, {env: {NODE_OPTIONS: `--require=${preload}`}})
  expect(code, stderr).toBe(0)
  return readFileSync(list, 'utf8').split('\n')
}

/** The size (KiB) of the code that a command loads, which its first run stores in the cache. */
async function measureCode(line: string): Promise<number> {
  const place = temporaryFolder()
  const {code, stderr} = await nats(line, {env: {NODE_COMPILE_CACHE: place}})
  expect(code, stderr).toBe(0)
  const [file] = readdirSync(place, {recursive: true, encoding: 'utf8'}).filter((name) =>
    /nats\/.*\/[\w.-]+$/.test(name),
  )
  return Math.ceil(statSync(join(place, file!)).size / 1024)
}

/** Modules that take one to ten milliseconds to load. */
const SLOW = [
  'tls',
  'crypto',
  'dns',
  'fs/promises',
  'readline',
  'child_process',
  'http',
  'https',
  'worker_threads',
]
const slowOf = (modules: string[]) => modules.filter((name) => SLOW.includes(name))

describe('the Node modules that a command loads', () => {
  test.each(['pub startup hello', 'stream info ORDERS', 'stream ls', 'consumer info ORDERS C'])(
    'exclude the slow ones if it only uses a server: %s',
    async (line) => {
      const modules = await modulesOf(line)
      expect(modules).toContain('net')
      expect(slowOf(modules)).toEqual([])
    },
  )

  test.each([
    '--help',
    'pub --help',
    'help --json',
    'context ls',
    '__complete fish stream info --',
  ])('exclude the slow ones for help and if it only reads files: %s', async (line) => {
    const modules = await modulesOf(line)
    expect(modules).toContain('vm')
    expect(slowOf(modules)).toEqual([])
  })

  test('are only the most basic ones for --version', async () => {
    const modules = await modulesOf('--version')
    expect(
      modules.filter((name) => ['tty', 'module', 'stream', 'os', 'zlib'].includes(name)),
    ).toEqual([])
  })
})

// On Node, 100 KiB of code add about 2 ms to every start. CONTRIBUTING.md says what to do if a test
// fails.
describe('the program files that a command loads', () => {
  test('begin with one small file', () => {
    expect(statSync(join(ROOT, 'dist', 'main.cjs')).size).toBeLessThan(31 * 1024)
  })

  test.each([
    // No client: neither nats.js nor the connection.
    ['context ls', 284],
    // The client, but no JetStream, codecs or prompts. Scripts call this in loops.
    ['pub startup hello', 504],
    // One request, without tables and the hints for its errors.
    ['stream info ORDERS', 495],
    ['stream state ORDERS', 495],
    ['consumer info ORDERS C', 494],
    ['consumer state ORDERS C', 494],
    ['account info', 489],
    // Tables, but neither the expression language nor the checks of `lint`.
    ['stream ls', 546],
    ['stream report', 572],
    ['consumer ls ORDERS', 556],
    ['consumer report ORDERS', 572],
    // Without the workloads of other kinds of benchmarks.
    ['bench pub startup --msgs 1', 903],
  ])('%s: at most %i KiB', async (line, limit) => {
    const size = await measureCode(line)
    expect(size).toBeLessThanOrEqual(limit)
    expect(size).toBeGreaterThan(100)
  })
})
