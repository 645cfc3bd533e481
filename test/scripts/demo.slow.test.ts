import {readdirSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import {Viewer} from '#support/run/screen.ts'
import {serveRelease} from '#support/servers/releases.ts'
import {installedServer} from '#support/servers/versions.ts'
import {findServer} from '#topics/server-run/find.ts'
import {system} from '#topics/server-run/release.ts'

const DEMO = `'${process.execPath}' '${join(ROOT, 'scripts', 'demo', 'demo.mjs')}'`

/** The demo and its servers create their files in TMPDIR, and remove them when they end. */
const environment = async (folder: string) => ({
  TMPDIR: folder,
  NATS_SERVER_BIN: installedServer('newest'),
})

test('each step of the demo fits on the screen, and it ends in a shell with traffic', async () => {
  const folder = temporaryFolder()
  const size = {cols: 80, rows: 24}
  const demo = nats.shellInTerminal(DEMO, {env: await environment(folder), ...size})
  const viewer = new Viewer(demo, size)

  const results = [
    /Created stream ORDERS/,
    /"customer":"initech"/,
    /order 3: FAILED.*has 1 dead letter/s,
    /rate for CHF.*"currency": "CHF"/s,
    /order 3: billed.*All is well/s,
    /Lost: 0.*Latency of delivery.*P99.*\n +max .*●\s+Press/s,
  ]

  for (const [i, result] of results.entries()) {
    await demo.waitFor('stdout', new RegExp(`${i + 1}/6 .*Press any key`, 's'))
    // The title is still in the first line.
    expect(await viewer.sees(new RegExp(`^${i + 1}/6 .*Press any key`, 's'))).toMatch(result)
    viewer.press(' ')
  }

  await demo.waitFor('stdout', /still running.*demo> /s)
  viewer.press('sub orders.> --count 1', 'return')
  await demo.waitFor('stdout', /still running.*USD.*demo> /s)
  viewer.press('exit', 'return')
  expect(await demo.done).toMatchObject({code: 0})
  expect(readdirSync(folder)).toEqual([])
})

test('the demo downloads a missing server from NATS_SERVER_RELEASES', async ({skip}) => {
  const env = {PATH: '/usr/bin:/bin', NATS_SERVER_BIN: '', NATS_SERVER_CACHE: temporaryFolder()}
  skip((await findServer(undefined, env)) !== undefined, 'this system has a nats-server')

  // A wrong checksum ends the installation, so that no other source is tried.
  const name = `nats-server-v1.2.3-${system()}.tar.gz`
  const sums = `${'0'.repeat(64)}  ${name}\n`
  const {url} = await serveRelease({version: '1.2.3', name, archive: Buffer.from('other'), sums})

  const {code, stderr} = await nats.shell(DEMO, {env: {...env, NATS_SERVER_RELEASES: url}})
  expect(code).toBe(1)
  expect(stderr).toContain(`downloading the release from ${url}`)
  expect(stderr).toContain(`checksum mismatch for ${name}`)
})

test.each([
  ['its output is closed', `${DEMO} | head -1`],
  ['it is killed', `${DEMO} > log & until [ -s log ]; do sleep 0.1; done; kill -9 $!`],
])('the demo leaves no server running when %s', async (_, script) => {
  const folder = temporaryFolder()
  await nats.shell(script, {env: await environment(folder), cwd: temporaryFolder()})
  await expect.poll(() => readdirSync(folder), {timeout: 20_000}).toEqual([])
})
