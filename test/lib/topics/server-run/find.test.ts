import {mkdir, symlink, writeFile} from 'node:fs/promises'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {compareVersions} from '#core/base/versions.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {installedServer} from '#support/servers/versions.ts'
import {
  cacheFolder,
  findCached,
  findServer,
  matchesVersion,
  newestVersion,
  serverVersion,
} from '#topics/server-run/find.ts'
import {parseChecksums, system} from '#topics/server-run/release.ts'

describe('versions', () => {
  test('are sorted numerically', () => {
    const sorted = ['2.9.10', '2.10.2', 'v2.10.10', '2.15.1-1']
    expect([...sorted].reverse().sort(compareVersions)).toEqual(sorted)
  })

  test.each([
    ['2.10', '2.10.27', true],
    ['2.10', '2.10.27-1+b2', true],
    ['2.10.27', '2.10.27-1+b2', true],
    ['2.14', '2.14.3-RC.1', true],
    ['2.14.3-RC.1', '2.14.3-RC.1', true],
    ['2.14.3', '2.14.3-RC.1', false],
    ['2.14.3-RC.1', '2.14.3', false],
    ['2.14.3-RC.2', '2.14.3-RC.1', false],
    ['2.1', '2.10.27', false],
    ['2.10', '2.1.0', false],
    ['2.10.2', '2.10.27', false],
  ])('%s covers %s: %s', (wanted, version, covered) => {
    expect(matchesVersion(wanted, version)).toBe(covered)
  })

  test('are selected: the newest, or the newest of a series', () => {
    const versions = ['2.9.10', '2.10.27', '2.10.9', '2.15.1']
    expect(newestVersion(versions)).toBe('2.15.1')
    expect(newestVersion(versions, '2.10')).toBe('2.10.27')
    expect(newestVersion(versions, '2.11')).toBeUndefined()
    expect(newestVersion(['2.14.3', '2.14.3-RC.1'])).toBe('2.14.3')
    expect(newestVersion(['2.14.3-RC.10', '2.14.3-RC.9', '2.14.2'])).toBe('2.14.3-RC.10')
    expect(newestVersion([])).toBeUndefined()
  })
})

describe('the cache folder', () => {
  test.each([
    [{NATS_SERVER_CACHE: '/own', XDG_CACHE_HOME: '/xdg', HOME: '/home/me'}, '/own'],
    [{XDG_CACHE_HOME: '/xdg', HOME: '/home/me'}, '/xdg/nats/server'],
    [{XDG_CACHE_HOME: 'relative', HOME: '/home/me'}, '/home/me/.cache/nats/server'],
    [{XDG_CACHE_HOME: '', HOME: '/home/me'}, '/home/me/.cache/nats/server'],
  ])('for %j is %s', (env, folder) => {
    expect(cacheFolder(env)).toBe(folder)
  })
})

describe('a server', () => {
  /** Creates a folder with a link to the installed server, and returns the path of the link. */
  const program = async (folder: string) => {
    await mkdir(folder, {recursive: true})
    const path = join(folder, 'nats-server')
    await symlink(installedServer('newest'), path)
    return path
  }

  test('is found by flag, variable, PATH and cache, in this order', async () => {
    const folder = temporaryFolder()
    const flag = await program(join(folder, 'a'))
    const variable = await program(join(folder, 'b'))
    const path = await program(join(folder, 'c'))
    await program(join(folder, 'cache', '2.1.0'))

    const env = {
      NATS_SERVER_BIN: variable,
      PATH: `/nowhere:${join(folder, 'c')}`,
      NATS_SERVER_CACHE: join(folder, 'cache'),
    }
    expect(await findServer(flag, env)).toBe(flag)
    expect(await findServer(undefined, env)).toBe(variable)
    expect(await findServer(undefined, {...env, NATS_SERVER_BIN: ''})).toBe(path)
  })

  test('in the cache is the newest, or the newest of a series', async () => {
    const cache = temporaryFolder()
    const older = await program(join(cache, '2.9.25'))
    const newer = await program(join(cache, '2.10.1'))
    await program(join(cache, '.install-x'))
    await mkdir(join(cache, '3.0.0'))

    const env = {NATS_SERVER_CACHE: cache}
    expect(await findCached(undefined, env)).toBe(newer)
    expect(await findCached('2.9', env)).toBe(older)
    expect(await findCached('2.8', env)).toBeUndefined()
    expect(await findCached(undefined, {NATS_SERVER_CACHE: '/nowhere'})).toBeUndefined()
  })

  test('named by a flag must be executable', async () => {
    const file = join(temporaryFolder(), 'nats-server')
    await writeFile(file, '')
    for (const path of [file, '/nowhere/nats-server', '/tmp']) {
      await expect(findServer(path, {})).rejects.toThrow(
        `--binary: ${path} is not an executable program`,
      )
      await expect(findServer(undefined, {NATS_SERVER_BIN: path})).rejects.toThrow(
        `NATS_SERVER_BIN: ${path} is not`,
      )
    }
  })

  test('reports its version', async () => {
    expect(await serverVersion(installedServer('2.9'))).toMatch(/^2\.9\.\d+$/)
    expect(await serverVersion('/usr/bin/true')).toBeUndefined()
    expect(await serverVersion('/nowhere')).toBeUndefined()
  })
})

describe('a release', () => {
  test('has checksums in the format of sha256sum', () => {
    const a = '0a'.repeat(32)
    const b = 'FF'.repeat(32)
    const sums = parseChecksums(
      `${a}  one.tar.gz\r\n${b} *two.zip\nnot a line\n${a.slice(1)}  short.zip\n`,
    )
    expect([...sums]).toEqual([
      ['one.tar.gz', a],
      ['two.zip', b.toLowerCase()],
    ])
  })

  test.each([
    ['linux', 'x64', 'linux-amd64'],
    ['darwin', 'arm64', 'darwin-arm64'],
    ['win32', 'x64', 'windows-amd64'],
    ['linux', 'ia32', 'linux-386'],
  ])('for %s on %s is %s', (platform, arch, name) => {
    expect(system(platform, arch)).toBe(name)
  })
})
