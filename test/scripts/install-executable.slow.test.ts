import {spawnSync} from 'node:child_process'
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import {join} from 'node:path'
import {expect, test, vi} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {BUN, fetchBun} from '../../scripts/build/bun.mjs'
import {
  describePath,
  findDefaultFolder,
  placeExecutable,
} from '../../scripts/build/install-folder.mjs'

// `npm run install:executable` without the compilation, which takes a minute. CI runs the whole
// command.

function install(folder: string, version: string): string {
  const file = join(temporaryFolder(), 'nats')
  writeFileSync(file, `NATS_SHELL_CONTEXT ${version}`, {mode: 0o755})
  return placeExecutable(file, folder, version).join('\n')
}

const readFolder = (folder: string) =>
  Object.fromEntries(
    readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]),
  )

test('keeps other programs and their saved copies, and replaces itself', () => {
  const folder = temporaryFolder()
  writeFileSync(join(folder, 'nats'), 'Go client')
  writeFileSync(join(folder, 'nats.old'), 'older Go client')

  expect(install(folder, '1.0.0')).toContain(
    `The program that had this name is now ${folder}/nats.old.2.`,
  )
  expect(install(folder, '1.1.0')).toContain('in place of the earlier installation')
  expect(readFolder(folder)).toEqual({
    nats: 'NATS_SHELL_CONTEXT 1.1.0',
    'nats.old': 'older Go client',
    'nats.old.2': 'Go client',
  })
})

test('keeps a link, and does not write through it', () => {
  const folder = temporaryFolder()
  symlinkSync('missing', join(folder, 'nats'))
  install(folder, '1.0.0')
  expect(readdirSync(folder)).toEqual(['nats', 'nats.old'])
  expect(readlinkSync(join(folder, 'nats.old'))).toBe('missing')
})

test('prefers a folder of PATH, and says whether the shell finds the executable', () => {
  const home = temporaryFolder()
  const folder = join(home, 'bin')
  const other = temporaryFolder()
  vi.stubEnv('HOME', home)
  vi.stubEnv('PATH', other)
  expect(findDefaultFolder()).toBe(join(home, '.local', 'bin'))
  expect(describePath(folder)).toContain(`export PATH="${folder}:$PATH"`)

  vi.stubEnv('PATH', `${other}:${folder}`)
  expect(findDefaultFolder()).toBe(folder)
  install(folder, '1.0.0')
  expect(describePath(folder)).toContain('The folder is in your PATH')
  install(other, '1.0.0')
  expect(describePath(folder)).toBe(`Another nats comes first in PATH: ${other}/nats`)
})

test.each([
  [['--folder', 'x'], 2, "Unknown option '--folder'"],
  [['x'], 2, "Unexpected argument 'x'"],
  [['--dir', ''], 2, '--dir is empty'],
  [['--dir', 'file/bin'], 1, 'file/bin; choose another folder with --dir'],
  [['--dir', '.'], 1, 'nats is a folder'],
])('refuses %j before it compiles', (args, status, message) => {
  const home = temporaryFolder()
  writeFileSync(join(home, 'file'), '')
  mkdirSync(join(home, 'nats'))
  const script = join(ROOT, 'scripts', 'build', 'install-executable.mjs')
  const result = spawnSync(process.execPath, [script, ...args], {
    env: {HOME: home, INIT_CWD: home},
    encoding: 'utf8',
  })
  expect(result).toMatchObject({status, stdout: '', stderr: expect.stringContaining(message)})
})

test('a download of Bun with another checksum is not kept', () => {
  const tools = temporaryFolder()
  const cache = temporaryFolder()
  // It prints JSON as npm 12 does.
  const npm = `#!/bin/sh\necho other > bun.tgz\necho '{"bun": {"filename": "bun.tgz"}}'\n`
  writeFileSync(join(tools, 'npm'), npm, {mode: 0o755})
  vi.stubEnv('PATH', tools)
  vi.stubEnv('XDG_CACHE_HOME', cache)

  expect(fetchBun).toThrow(
    /has the checksum sha512-\S+, but scripts\/build\/bun.json expects sha512-/,
  )
  const files = readdirSync(join(cache, 'nats', 'bun'), {recursive: true})
  expect(files).toEqual([expect.stringContaining(BUN.version)])
})
