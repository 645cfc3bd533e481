import {randomBytes} from 'node:crypto'
import {readdirSync, readFileSync, statSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {writeWhole} from '#core/os/files.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

describe('writeWhole', () => {
  const folder = temporaryFolder()

  test('writes the content into a file with this mode', () => {
    const path = join(folder, 'new')
    writeWhole(path, 'text', {flags: 'wx', mode: 0o600, sync: true})
    expect(readFileSync(path, 'utf8')).toBe('text')
    expect(statSync(path).mode & 0o777).toBe(0o600)
  })

  test('does not change an existing file with the flag wx', () => {
    const path = join(folder, 'old')
    writeFileSync(path, 'old')
    expect(() => writeWhole(path, 'new', {flags: 'wx'})).toThrow('EEXIST')
    expect(readFileSync(path, 'utf8')).toBe('old')
  })
})

const filesBelow = (folder: string) =>
  readdirSync(folder, {recursive: true, withFileTypes: true}).filter((entry) => entry.isFile())

// `ulimit -f`, a limit in KiB for the size of files, stops a write in the middle, like a full disk.
describe('a full disk leaves no incomplete file', async () => {
  const {nats, url} = await startServer()

  test.each([
    ['of the lock of the contexts', 0],
    ['of a context', 1],
  ])('%s', async (_what, limit) => {
    const home = temporaryFolder()
    const add = `nats context add x --server nats://h:1 --description ${'x'.repeat(2000)}`
    const {stderr, code} = await nats.shell(`ulimit -f ${limit}; ${add}`, {home})
    expect(stderr).toMatch(/nats: error: .*EFBIG/)
    expect(code).toBe(1)
    expect(filesBelow(home)).toEqual([])
  })

  test('of a dumped message', async () => {
    const folder = temporaryFolder()
    const running = nats.startShell(`ulimit -f 1; nats sub big --dump ${folder}`)
    const {nc} = await connectTo(url)
    const sending = setInterval(() => nc.publish('big', 'x'.repeat(5000)), 20)
    const {stderr, code} = await running.done
    clearInterval(sending)
    expect(stderr).toMatch(/--dump: cannot write .*1\.json: EFBIG/)
    expect(code).toBe(1)
    expect(filesBelow(folder)).toEqual([])
  })

  test('of a backup, and the error names the file', async () => {
    const {nats} = await startServer({jetstream: true})
    const cwd = temporaryFolder()
    await nats('stream add BIG --subjects big --defaults')
    await nats('pub big --jetstream --force-stdin', {stdin: randomBytes(50_000).toString('hex')})
    await nats('backup stream BIG whole', {cwd})

    for (const line of ['backup stream BIG cut', 'backup edit whole cut']) {
      const {stderr, code} = await nats.shell(`ulimit -f 10; nats ${line}`, {cwd})
      expect(stderr).toMatch(/cannot write ".*cut.*": EFBIG/)
      expect(code).toBe(1)
      expect(readdirSync(cwd)).toEqual(['whole'])
    }
  })

  test('of the code cache, and the command succeeds', async () => {
    const folder = temporaryFolder()
    const env = {XDG_CACHE_HOME: folder, NODE_COMPILE_CACHE: undefined}
    const {stdout, stderr, code} = await nats.shell('ulimit -f 1; nats context ls', {env})
    expect({stdout, stderr, code}).toEqual({stdout: 'No known contexts\n', stderr: '', code: 0})
    expect(filesBelow(folder)).toEqual([])
  })
})
