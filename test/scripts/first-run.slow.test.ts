// The commands of the README on a bare machine, and on one that is in use.

import {execFile} from 'node:child_process'
import {cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {promisify} from 'node:util'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {packRelease, serveRelease, writeFakeServer} from '#support/servers/releases.ts'
import {SERVERS} from '#support/servers/versions.ts'
import {findProgram} from '#support/tools/programs.ts'
import {findServer} from '#topics/server-run/find.ts'

const VERSIONS = Object.values(SERVERS).map(({release}) => release)

test('vitest downloads fixed releases without apt, and only once', async ({skip}) => {
  const tools = temporaryFolder()
  for (const name of ['sh', 'tar', 'gzip']) symlinkSync(findProgram(name)!, join(tools, name))
  const releases = await Promise.all(
    VERSIONS.map((version) => packRelease(writeFakeServer(version))),
  )
  const {url, requests} = await serveRelease(releases)
  const cache = temporaryFolder()
  const env = {PATH: tools, NATS_SERVER_CACHE: cache, NATS_SERVER_RELEASES: url, CI: 'true'}
  skip((await findServer(undefined, env)) !== undefined, 'this system has a nats-server')

  const runVitest = () =>
    promisify(execFile)(
      process.execPath,
      ['node_modules/vitest/vitest.mjs', 'run', 'test/lib/core/base/units.test.ts'],
      {cwd: ROOT, env: {...env, HOME: temporaryFolder(), NO_COLOR: '1'}},
    )

  expect((await runVitest()).stdout).toMatch(/Test Files +1 passed/)
  expect(readdirSync(cache).sort()).toEqual(VERSIONS.toSorted())
  expect(requests.splice(0)).not.toContain('/latest')
  await runVitest()
  expect(requests).toEqual([])
})

test("tests get nothing of the user's, and leave the cache of servers alone", async () => {
  const home = temporaryFolder()
  const cache = join(home, 'cache')
  for (const version of VERSIONS) {
    cpSync(writeFakeServer(version), join(cache, version, 'nats-server'))
  }
  // Like the shims of a version manager, this `node` and `npm` fail in another HOME.
  for (const name of ['node', 'npm', 'nsc', 'nats']) {
    writeFileSync(join(home, name), '#!/bin/sh\nexit 1\n', {mode: 0o755})
  }
  writeFileSync(join(home, '.bashrc'), 'echo Welcome\n')
  const env = {
    HOME: home,
    PATH: `${home}:${process.env.PATH}`,
    npm_execpath: findProgram('npm'),
    NATS_SERVER_CACHE: cache,
    XDG_CACHE_HOME: cache,
    NATS_URL: NOWHERE,
    HTTPS_PROXY: NOWHERE.replace('nats:', 'http:'),
    NO_COLOR: '1',
  }

  const args = ['node_modules/vitest/vitest.mjs', 'run', 'test/support/environment.test.ts']
  const {stdout} = await promisify(execFile)(process.execPath, args, {cwd: ROOT, env})
  expect(stdout).toMatch(/Test Files +1 passed/)
  expect(readdirSync(cache).sort()).toEqual(VERSIONS.toSorted())
})

test('no script depends on a pre script, which ignore-scripts omits', () => {
  const {scripts} = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  expect(Object.keys(scripts).filter((name) => `pre${name}` in scripts)).toEqual([])
})

test.each(['prepare', 'demo', 'test', 'install:executable'])(
  'npm run %s names --include=dev if the dependencies are missing',
  async (script) => {
    const cwd = temporaryFolder()
    for (const name of ['package.json', 'scripts']) {
      cpSync(join(ROOT, name), join(cwd, name), {recursive: true})
    }
    const {stderr, code} = await nats.shell(`npm run --silent ${script}`, {cwd})
    expect(stderr).toMatch(/^error: .*`npm ci --include=dev`\n$/)
    expect(code).toBe(1)
  },
)
