import {readdirSync, readFileSync, statSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from './support/lifetime.ts'
import {BUILD, ROOT} from './support/program/build.ts'
import {connectTo} from './support/servers/client.ts'
import {startServer} from './support/servers/server.ts'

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

/** The number and total size (KiB) of the files that a command loads, from its code cache. */
async function codeOf(line: string): Promise<{files: number; size: number}> {
  const place = temporaryFolder()
  const {code, stderr} = await nats(line, {env: {NODE_COMPILE_CACHE: place}})
  expect(code, stderr).toBe(0)
  const [pack] = readdirSync(place, {recursive: true, encoding: 'utf8'}).filter((name) =>
    /nats\/.*\/[\w.-]+$/.test(name),
  )
  const bytes = readFileSync(join(place, pack!))
  const end = bytes.length - 8
  const names: [string][] = JSON.parse(bytes.toString('latin1', end - bytes.readUInt32LE(end), end))
  const sizes = names.map(([name]) => statSync(join(BUILD, name)).size)
  return {files: sizes.length, size: Math.ceil(sizes.reduce((sum, size) => sum + size, 0) / 1024)}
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

// Limits for the bytes and files that a command loads. Code that exceeds them should be loaded
// where it is needed.
describe('the program files that a command loads', () => {
  test('begin with one small file', () => {
    expect(statSync(join(ROOT, 'dist', 'main.cjs')).size).toBeLessThan(42 * 1024)
  })

  test.each([
    ['context ls', 36, 250],
    ['pub startup hello', 62, 530],
    ['stream info ORDERS', 64, 520],
    ['stream state ORDERS', 64, 520],
    ['consumer info ORDERS C', 64, 520],
    ['consumer state ORDERS C', 64, 520],
    ['stream ls', 66, 565],
    ['stream report', 73, 590],
    ['consumer ls ORDERS', 71, 580],
    ['consumer report ORDERS', 73, 585],
    ['account info', 64, 520],
    // Without the workloads of other kinds of benchmarks.
    ['bench pub startup --msgs 1', 110, 870],
  ])('%s: at most %i files of %i KiB', async (line, files, size) => {
    const code = await codeOf(line)
    expect(code.files).toBeLessThanOrEqual(files)
    expect(code.size).toBeLessThanOrEqual(size)
    expect(code.files).toBeGreaterThan(5)
  })
})
