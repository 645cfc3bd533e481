import {existsSync} from 'node:fs'
import {readdir, symlink} from 'node:fs/promises'
import {join} from 'node:path'
import {describe, expect, inject, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {packRelease, serveRelease} from '#support/servers/releases.ts'
import {freePorts} from '#support/servers/server.ts'
import {isDebian, needDebian} from '#support/tools/needs.ts'
import {serverVersion} from '#topics/server-run/find.ts'

const release = await packRelease()
const path = temporaryFolder()
for (const name of ['tar', 'gzip', 'sh', 'bash', 'stty']) {
  const found = ['/usr/bin', '/bin'].map((folder) => join(folder, name)).find(existsSync)!
  await symlink(found, join(path, name))
}

/** An empty cache folder, and the variables for an installation from `url` to it. */
async function target(url: string) {
  const cache = temporaryFolder('cache-')
  const env = {NATS_SERVER_CACHE: cache, NATS_SERVER_RELEASES: url, PATH: path}
  return {cache, env, left: () => readdir(cache)}
}

const install = ['server', 'install']

describe('the release', () => {
  test('is installed, by default the newest', async () => {
    const {url, requests} = await serveRelease(release)
    const {cache, env, left} = await target(url)
    const {stdout, stderr, code} = await nats(install, {env})
    const file = join(cache, release.version, 'nats-server')
    expect(stdout).toBe(`Installed nats-server ${release.version}: ${file}\n`)
    expect(stderr).toMatch(
      /^\d\d:\d\d:\d\d downloading the release from http:\/\/127\.0\.0\.1:\d+\n$/,
    )
    expect(code).toBe(0)
    expect(requests[0]).toBe('/latest')
    expect(await left()).toEqual([release.version])
    expect(await serverVersion(file)).toBe(release.version)
  })

  test('can be installed twice at the same time, and is not downloaded again', async () => {
    const {url, requests} = await serveRelease(release)
    const {env, left} = await target(url)
    const versioned = [...install, '--version', `v${release.version}`]
    const results = await Promise.all([nats(install, {env}), nats(versioned, {env})])
    expect(results.map(({code}) => code)).toEqual([0, 0])
    expect(await left()).toEqual([release.version])

    const before = requests.length
    const {stdout, code} = await nats([...versioned, '--json'], {env})
    expect(JSON.parse(stdout)).toMatchObject({version: release.version, source: 'cache'})
    expect(code).toBe(0)
    expect(requests).toHaveLength(before)
  })

  test('is rejected if its checksum is wrong', async () => {
    const corrupt = Buffer.from(release.archive)
    corrupt[corrupt.length >> 1]! ^= 1
    const {url} = await serveRelease(release, (response) => response.end(corrupt))
    const {env, left} = await target(url)
    const {stdout, stderr, code} = await nats(install, {env})
    expect(stdout).toBe('')
    expect(stderr).toMatch(
      /error: checksum mismatch for \S+\.tar\.gz: its SHA-256 is [0-9a-f]{64}, not [0-9a-f]{64}/,
    )
    expect(code).toBe(1)
    expect(await left()).toEqual([])
  })

  test('leaves no files if the download breaks off', async () => {
    const {url} = await serveRelease(release, (response) => {
      response.writeHead(200, {'content-length': release.archive.length})
      response.write(release.archive.subarray(0, 1000), () => response.destroy())
    })
    const {env, left} = await target(url)
    const {stderr, code} = await nats(install, {env})
    expect(stderr).toContain(`${release.name}: `)
    expect(code).toBe(5)
    expect(await left()).toEqual([])
  })

  test('is downloaded again after a 502 and a broken transfer', async () => {
    let attempts = 0
    const {url} = await serveRelease(release, (response) => {
      attempts++
      if (attempts === 1) response.writeHead(502).end()
      else if (attempts === 2) response.write('a beginning', () => response.destroy())
      else response.end(release.archive)
    })
    const {env, left} = await target(url)
    const {stderr, code} = await nats(install, {env})
    expect(stderr).toMatch(/502 Bad Gateway; trying again\n.*connection was lost; trying again\n$/)
    expect(code).toBe(0)
    expect(await left()).toEqual([release.version])
  })

  test('is abandoned if no data arrives within --timeout', async () => {
    const {url} = await serveRelease(release, (response) => response.write('a beginning'))
    const {env, left} = await target(url)
    const {stderr, code} = await nats([...install, '--timeout', '300ms'], {env})
    expect(stderr).toContain(`${release.name}: no data for 0.3 s`)
    expect(code).toBe(5)
    expect(await left()).toEqual([])
  })

  test.each([
    ['SIGINT', 130],
    ['SIGTERM', 143],
    ['SIGKILL', null],
  ] as const)('leaves no files after %s', async (signal, exitCode) => {
    const {url, requests} = await serveRelease(release, (response) =>
      response.write(release.archive.subarray(0, 1 << 20)),
    )
    const {env, left} = await target(url)
    const running = nats.start([...install, '--timeout', '1m'], {env})
    await expect
      .poll(() => requests, {timeout: 10_000})
      .toContain(`/download/v${release.version}/${release.name}`)
    expect(await left()).toHaveLength(1)
    running.kill(signal)
    expect((await running.done).code).toBe(exitCode)
    await expect.poll(left, {timeout: 10_000}).toEqual([])
  })

  test('must have the requested version', async () => {
    const {url} = await serveRelease(release)
    const {env, left} = await target(url)
    const {stderr, code} = await nats([...install, '--version', '2.0.99'], {env})
    expect(stderr).toContain('/download/v2.0.99/SHA256SUMS does not exist')
    expect(code).toBe(3)
    expect(await left()).toEqual([])
  })

  test('must support this system', async () => {
    const {url} = await serveRelease({
      ...release,
      sums: `${'0'.repeat(64)}  nats-server-v1-plan9.tar.gz\n`,
    })
    const {env} = await target(url)
    const {stderr, code} = await nats(install, {env})
    expect(stderr).toContain(`has no ${release.name}`)
    expect(code).toBe(3)
  })
})

test('lists all unavailable sources', async () => {
  const [port] = await freePorts(1)
  const {env, left} = await target(`http://127.0.0.1:${port}/releases`)
  const {stdout, stderr, code} = await nats(install, {env})
  expect(stdout).toBe('')
  expect(stderr).toMatch(
    /error: no nats-server could be installed\n {2}http:\S+: .*ECONNREFUSED.*\n {2}apt.*\nnats: hint: /,
  )
  expect(stderr).toContain(isDebian ? 'apt-get: not on this machine' : 'apt has no source')
  expect(stderr).not.toContain('trying again')
  // Neither this command nor the demo has --binary.
  expect(stderr).toContain('put it in PATH or set NATS_SERVER_BIN')
  expect(code).toBe(5)
  expect(await left()).toEqual([])
})

test('rejects an invalid version', async () => {
  const {stderr, code} = await nats([...install, '--version', 'newest'])
  expect(stderr).toContain('--version: "newest" is not a version')
  expect(code).toBe(2)
})

test("installs Debian's package with apt", async () => {
  needDebian()
  const {cache, env, left} = await target('')
  const {stdout, stderr, code} = await nats(
    [...install, '--suite', 'trixie', '--timeout', '30s', '--json'],
    {
      env: {...env, ...inject('downloads'), PATH: process.env.PATH},
      timeout: 110_000,
    },
  )
  expect(stderr).toBe('')

  const {version, path: file, source} = JSON.parse(stdout)
  expect(version).toMatch(/^2\.10\.\d+$/)
  expect(source).toBe('package')
  expect(file).toBe(join(cache, version, 'nats-server'))
  expect(code).toBe(0)
  expect(await left()).toEqual([version])
})

// The commands always search these folders. With a server there, they would not install one.
const isMissing = ['/usr/sbin', '/usr/local/sbin'].every(
  (folder) => !existsSync(join(folder, 'nats-server')),
)

describe.runIf(isMissing)('without a server', () => {
  test('server exec explains how to install one if it cannot prompt', async () => {
    const {env} = await target('')
    const {stdout, stderr, code} = await nats('server exec -- true', {env})
    expect(stdout).toBe('')
    expect(stderr).toMatch(/error: no nats-server found in PATH or .*cache/)

    for (const way of [
      '--install',
      'NATS_SERVER_INSTALL=1',
      'nats server install',
      '--binary',
      'NATS_SERVER_BIN',
    ]) {
      expect(stderr).toContain(way)
    }

    expect(code).toBe(2)
  })

  test('server run and exec check the configuration before they install one', async () => {
    const {url, requests} = await serveRelease(release)
    const {env} = await target(url)
    const message = '--config: server.conf: no such file or directory'
    await nats.fails('server run --install --config server.conf', 2, message, {env})
    await nats.fails('server exec --install --config server.conf -- true', 2, message, {env})
    expect(requests).toEqual([])
  })

  test.each([
    [['--install'], {}],
    [[], {NATS_SERVER_INSTALL: '1'}],
  ])('server exec installs one with %j %j', async (flags, variables) => {
    const {url} = await serveRelease(release)
    const {cache, env} = await target(url)
    const command = ['--', 'sh', '-c', 'echo $NATS_URL']
    const {stdout, stderr, code} = await nats(['server', 'exec', ...flags, ...command], {
      env: {...env, ...variables},
    })
    expect(stdout).toMatch(/^nats:\/\/127\.0\.0\.1:\d+\n$/)
    expect(stderr).toContain(`installed nats-server ${release.version} in ${cache}`)
    expect(code).toBe(0)
  })

  test.each([
    ['y', 0],
    ['n', 1],
  ])('server exec prompts in a terminal: %s', async (answer, exitCode) => {
    const {url} = await serveRelease(release)
    const {env} = await target(url)
    const terminal = nats.inTerminal("server exec -- sh -c 'echo at $NATS_URL'", {env, cols: 200})
    await terminal.waitFor('stdout', /nats-server is not installed\. Install it in .*cache.*\?/)
    terminal.write(`${answer}\r`)

    const {stdout, code} = await terminal.done
    if (exitCode === 0) expect(stdout).toMatch(/at nats:/)
    else expect(stdout).toMatch(/aborted, nothing changed/)

    expect(code).toBe(exitCode)
  })
})
