import {existsSync, readFileSync, writeFileSync} from 'node:fs'
import {userInfo} from 'node:os'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {
  authorityFiles,
  backgroundSpawnOptions,
  compileWildcards,
  defaultEditor,
  fileKey,
  findFileNameProblem,
  findNullDevice,
  homeFolder,
  ownCache,
  programFile,
  renameFile,
  retryWhileLocked,
  shellCommand,
  tarProgram,
  withoutDrive,
  withSlashes,
} from '#core/os/platform.ts'
import {temporaryFolder} from '#support/lifetime.ts'

describe('the home folder', () => {
  const env = {HOME: '/home/ann', USERPROFILE: 'C:\\Users\\ann'}

  test('is HOME, or USERPROFILE on Windows', () => {
    expect(homeFolder(env, 'linux')).toBe('/home/ann')
    expect(homeFolder(env, 'darwin')).toBe('/home/ann')
    expect(homeFolder(env, 'win32')).toBe('C:\\Users\\ann')
  })

  test('is read from the user database without these variables', () => {
    for (const platform of ['linux', 'win32'] as const) {
      expect(homeFolder({HOME: '', USERPROFILE: ''}, platform)).toBe(userInfo().homedir)
    }
  })
})

test('XDG_CACHE_HOME is ignored unless it is absolute', () => {
  const home = {HOME: '/home/ann', USERPROFILE: '/home/ann'}
  expect(ownCache('x', {...home, XDG_CACHE_HOME: '/var/cache'})).toBe(
    join('/var/cache', 'nats', 'x'),
  )
  expect(ownCache('x', {...home, XDG_CACHE_HOME: 'cache'})).toBe(
    join('/home/ann', '.cache', 'nats', 'x'),
  )
})

describe('an operation on a file that another program has open', () => {
  /** Fails a few times, as Windows does until the other program has closed the file. */
  const held = (code: string, times = 3) => {
    let left = times
    return () => {
      if (left-- > 0) throw Object.assign(new Error(code), {code})
      return 'done'
    }
  }

  test.each(['EPERM', 'EACCES', 'EBUSY'])('is repeated on Windows after %s', (code) => {
    expect(retryWhileLocked(held(code), 'win32')).toBe('done')
    expect(() => retryWhileLocked(held(code), 'linux')).toThrow(code)
  })

  test('fails at once with other errors, and finally with these', () => {
    expect(() => retryWhileLocked(held('ENOENT'), 'win32')).toThrow('ENOENT')
    expect(() => retryWhileLocked(held('EPERM', Infinity), 'win32')).toThrow('EPERM')
  })
})

test('a renamed file replaces an existing one', () => {
  const folder = temporaryFolder()
  const from = join(folder, 'from')
  const to = join(folder, 'to')
  writeFileSync(from, 'new')
  writeFileSync(to, 'old')
  renameFile(from, to)
  expect(existsSync(from)).toBe(false)
  expect(readFileSync(to, 'utf8')).toBe('new')
})

describe('the name of a file on Windows', () => {
  test.each([
    'a:b',
    '..\\up',
    'a/b',
    'who?',
    '*',
    '"',
    '<',
    '>',
    '|',
    'a\tb',
    'dot.',
    'space ',
    'CON',
    'aux.txt',
    'nul.tar.gz',
    'Com1',
    'LPT9.log',
    'com¹',
    'prn .x',
  ])('is not %j', (name) => {
    expect(findFileNameProblem(name, 'win32')).toMatch(/Windows/)
    expect(findFileNameProblem(name, 'linux')).toBeUndefined()
    expect(findFileNameProblem(name, 'darwin')).toBeUndefined()
  })

  test.each(['report.pdf', '.hidden', 'console', 'com10', 'auxiliary.txt', 'a b', 'größe', "it's"])(
    'may be %j',
    (name) => expect(findFileNameProblem(name, 'win32')).toBeUndefined(),
  )
})

test('names that differ in case or Unicode form are the same file on macOS and Windows', () => {
  for (const platform of ['darwin', 'win32'] as const) {
    expect(fileKey('README.md', platform)).toBe(fileKey('Readme.md', platform))
    expect(fileKey('\u00e9', platform)).toBe(fileKey('e\u0301', platform))
  }
  expect(fileKey('README.md', 'linux')).not.toBe(fileKey('Readme.md', 'linux'))
})

test('paths of Windows become names with slashes; elsewhere a backslash is a character', () => {
  expect(withSlashes('docs\\a.txt', 'win32')).toBe('docs/a.txt')
  expect(withSlashes('docs\\a.txt', 'linux')).toBe('docs\\a.txt')
})

test('programs are named, found and started as each system requires', () => {
  expect(programFile('nats-server', 'win32')).toBe('nats-server.exe')
  expect(programFile('nats-server', 'darwin')).toBe('nats-server')
  expect(tarProgram({SystemRoot: 'D:\\Win'}, 'win32')).toBe('D:\\Win\\System32\\tar.exe')
  expect(tarProgram({}, 'darwin')).toBe('tar')
  expect(backgroundSpawnOptions('win32')).toEqual({detached: false, windowsHide: true})
  expect(backgroundSpawnOptions('linux').detached).toBe(true)

  expect(shellCommand('code --wait', 'C:\\a b\\x.yaml', 'win32')).toEqual([
    'code --wait "C:\\a b\\x.yaml"',
    [],
    {shell: true},
  ])
})

test('Windows never reads paths of Unix, which any user could create', () => {
  expect(authorityFiles('win32')).toEqual([])
  expect(authorityFiles('darwin')).toContain('/etc/ssl/cert.pem')
})

test('only Windows has drives, NUL, and wildcards that the program expands', () => {
  const ask = (system: NodeJS.Platform) => [
    withoutDrive('W:/dir/a', system),
    withoutDrive('//host/share/a', system),
    findNullDevice('nul', system),
    compileWildcards('a?.*', system)?.test('A1.yaml'),
    defaultEditor(system),
  ]
  expect(ask('win32')).toEqual(['dir/a', 'a', '\\\\.\\NUL', true, 'notepad'])
  expect(ask('linux')).toEqual(['W:/dir/a', '//host/share/a', undefined, undefined, 'vi'])
})
