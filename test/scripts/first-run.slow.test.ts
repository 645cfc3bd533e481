// The commands of the README on a machine that has only Node and the base utilities.
import {execFile} from 'node:child_process'
import {cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {promisify} from 'node:util'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import {packRelease, serveRelease} from '#support/servers/releases.ts'
import {SERVERS} from '#support/servers/versions.ts'
import {findProgram} from '#support/tools/programs.ts'
import {findServer} from '#topics/server-run/find.ts'

const VERSIONS = Object.values(SERVERS).map(({release}) => release)

/** Writes a program that only prints the version of a server. */
function writeServer(version: string) {
  const file = join(temporaryFolder(), 'nats-server')
  writeFileSync(file, `#!/bin/sh\necho nats-server: v${version}\n`, {mode: 0o755})
  return file
}

test('vitest downloads fixed releases without apt, and only once', async ({skip}) => {
  const tools = temporaryFolder()
  for (const name of ['sh', 'tar', 'gzip']) symlinkSync(findProgram(name)!, join(tools, name))
  const releases = await Promise.all(VERSIONS.map((version) => packRelease(writeServer(version))))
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
