import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'

const DONE = {stdout: 'No known contexts\n', stderr: '', code: 0}
const contextLs = (place: string) => nats('context ls', {env: {NODE_COMPILE_CACHE: place}})
/** The code cache of `context ls`. */
function packBelow(place: string): string {
  const [build] = readdirSync(join(place, 'nats')).filter((name) =>
    name.startsWith(process.version),
  )
  return join(place, 'nats', build!, 'context.ls')
}
const LONG_AGO = new Date(Date.now() - 40 * 86_400_000)

describe('the code cache', () => {
  test('is written by the first two runs, and only read by the next', async () => {
    const place = temporaryFolder()
    expect(await contextLs(place)).toMatchObject(DONE)
    expect(await contextLs(place)).toMatchObject(DONE)
    const before = statSync(packBelow(place))
    expect(before.mode & 0o777).toBe(0o600)
    expect(await contextLs(place)).toMatchObject(DONE)
    expect(statSync(packBelow(place)).ino).toBe(before.ino)
    expect(readdirSync(join(packBelow(place), '..'))).toEqual(['context.ls'])
  })

  test('gets the files that only a later run loads', async () => {
    const place = temporaryFolder()
    const withWrongFlag = () => nats('context ls --jsno', {env: {NODE_COMPILE_CACHE: place}})
    await contextLs(place)
    await contextLs(place)
    const before = statSync(packBelow(place)).size

    for (let run = 0; run < 3; run++) {
      expect((await withWrongFlag()).stderr).toContain('did you mean --json?')
    }
    expect(statSync(packBelow(place)).size).toBeGreaterThan(before)
    expect(await contextLs(place)).toMatchObject(DONE)
  })

  test('is not touched with NODE_DISABLE_COMPILE_CACHE', async () => {
    const place = temporaryFolder()
    const env = {NODE_COMPILE_CACHE: place, NODE_DISABLE_COMPILE_CACHE: '1'}
    expect(await nats('context ls', {env})).toMatchObject(DONE)
    expect(readdirSync(place)).toEqual([])
  })

  test.each<[what: string, change: (bytes: Buffer) => Buffer]>([
    ['is empty', () => Buffer.alloc(0)],
    ['is cut off', (bytes) => bytes.subarray(0, bytes.length / 2)],
    ['is full of zeros', (bytes) => Buffer.alloc(bytes.length)],
    ['is something else', () => Buffer.from('something else')],
    ['has a byte changed in the code', (bytes) => bytes.fill(bytes[5000]! ^ 0xff, 5000, 5001)],
    ['has a byte changed at its end', (bytes) => bytes.fill(bytes.at(-1)! ^ 1, bytes.length - 1)],
  ])('is written again if it %s', async (_what, change) => {
    const place = temporaryFolder()
    await contextLs(place)
    await contextLs(place)
    const pack = packBelow(place)
    const damaged = change(readFileSync(pack))
    writeFileSync(pack, damaged)
    expect(await contextLs(place)).toMatchObject(DONE)
    expect(readFileSync(pack).equals(damaged)).toBe(false)
  })

  test('only costs time if it cannot be written', async () => {
    const env = {XDG_CACHE_HOME: '/dev/null/no/such/place', NODE_COMPILE_CACHE: undefined}
    expect(await nats('context ls', {env})).toMatchObject(DONE)
  })

  test('deletes only its own old files', async () => {
    const place = temporaryFolder()
    const old = join(place, 'nats', 'v20.1.0-x64-0123456789abcdef')
    const others = [
      'v22.1.0-x64-abc',
      'notes',
      'nats/notes',
      'nats/v20.1.0-x64',
      'nats/v20.1.0-x64-0123456789abcdef.bak',
    ]

    for (const folder of [old, ...others.map((name) => join(place, name))]) {
      mkdirSync(folder, {recursive: true})
      writeFileSync(join(folder, 'file'), '')
      utimesSync(folder, LONG_AGO, LONG_AGO)
    }

    const linked = join(place, 'nats', 'v20.1.0-x64-fedcba9876543210')
    symlinkSync(join(place, 'notes'), linked)

    expect(await contextLs(place)).toMatchObject(DONE)
    expect(existsSync(old)).toBe(false)
    expect(others.filter((name) => !existsSync(join(place, name, 'file')))).toEqual([])
    expect(existsSync(linked)).toBe(true)
  })
})
