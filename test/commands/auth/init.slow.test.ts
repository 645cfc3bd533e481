import {mkdirSync, symlinkSync, writeFileSync} from 'node:fs'
import {delimiter, join} from 'node:path'
import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats, type Options} from '#support/run/cli.ts'
import {freePorts} from '#support/servers/server.ts'
import {installedServer, type ServerVersion} from '#support/servers/versions.ts'

/** Runs `auth init` for a free port, and returns the lines that it prints. */
async function init(name: string, version: ServerVersion = 'newest') {
  const {home} = place()
  const binary = installedServer(version)
  // The file can have another name, such as nats-server-2.9.
  const programs = temporaryFolder()
  symlinkSync(binary, join(programs, 'nats-server'))
  const env = {PATH: `${programs}${delimiter}${process.env.PATH}`, NATS_SERVER_BIN: binary}
  const options = {home, cwd: home, env}
  const [port] = await freePorts(1)

  const run = async () => {
    const words = ['auth', 'init', name, '--url', `nats://127.0.0.1:${port}`]
    const {stderr, code} = await nats(words, options)
    expect(code, stderr).toBe(0)
    const [, permanent = '', trial = ''] = /with it: (.*), or to try it: (.*)/.exec(stderr) ?? []
    // Without the port, the line would start a server on the default port of this machine.
    for (const line of [permanent, trial]) expect(line).toContain(`--port ${port}`)
    return {permanent, trial, login: /then log in: (.*)/.exec(stderr)![1]!}
  }
  return {...(await run()), run, options}
}

async function expectLogin(start: string, login: string, options: Options) {
  const server = nats.startShell(`exec ${start} 2>&1`, options)
  await server.waitFor('stdout', /Server is ready|Ready for clients/)
  const {stderr, code} = await nats.shell(login, options)
  expect({stderr, code}).toEqual({stderr: '', code: 0})
  server.kill()
  await server.done
}

test.each(['FIRM', 'Acme Corp', "O'Neil", '$hop', '1st', 'a"b#c;{d},*>', 'Müller\u00a0&Co.'])(
  'the printed lines start a server and log in, for the name %s',
  async (name) => {
    const {permanent, trial, login, options} = await init(name)
    await expectLogin(permanent, login, options)
    await expectLogin(trial, login, options)
  },
)

test.each(['2.9', '2.10', 'newest'] as const)(
  'they work on nats-server %s, with a space and an apostrophe in the temporary folder',
  async (version) => {
    const {permanent, trial, login, options} = await init("Jo's Shop", version)
    const TMPDIR = join(options.home, "Jo's files")
    mkdirSync(TMPDIR)
    await expectLogin(permanent, login, options)
    await expectLogin(trial, login, {...options, env: {...options.env, TMPDIR}})
  },
)

test('an existing configuration is started with the port too', async () => {
  const {run, options} = await init('FIRM')
  const {permanent, login} = await run()
  await expectLogin(permanent, login, options)
})

test.each([
  ['localhost:4333', '4333'],
  ['nats://[::1]:4333', '4333'],
  ['nats://127.0.0.1:4333,nats://127.0.0.1:4334', '4333'],
  ['nats://127.0.0.1:4222', undefined],
  ['nats://localhost', undefined],
  ['nats://n1.example.com:4333', undefined],
  ['ws://127.0.0.1:8080', undefined],
])('--url %s gives the port %s', async (url, port) => {
  const {stdout, stderr, code} = await nats(['auth', 'init', 'FIRM', '--url', url, '--output', '-'])
  expect(code).toBe(0)
  expect(stdout).not.toMatch(/^(port|listen):/m)
  expect(/--port (\d+)/.exec(stderr)?.[1]).toBe(port)
})

test('server generate prints a line that starts a server for such names', async () => {
  const {login, trial, options} = await init("Jo's Shop")
  const port = trial.split(' ').at(-1)!
  const words = ['server', 'generate', "Jo's files", '--operator', "Jo's Shop", '--port', port]
  const {stderr, code} = await nats(words, options)
  expect(code, stderr).toBe(0)
  const line = /start each server: (.*)/.exec(stderr)![1]!
  writeFileSync(join(options.home, 'start.sh'), line.replace('&& ', '&& exec '))
  await expectLogin('sh start.sh', login, options)
})
