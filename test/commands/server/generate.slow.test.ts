import {spawnSync} from 'node:child_process'
import {readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {createServer} from 'node:net'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {certificateAuthority} from '#support/fixtures/certs.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {installedServer} from '#support/servers/versions.ts'

const env = {NATS_SERVER_BIN: installedServer('newest')}

const isFree = (port: number) =>
  new Promise<boolean>((resolve) => {
    const listener = createServer().once('error', () => resolve(false))
    listener.listen(port, '127.0.0.1', () => listener.close(() => resolve(true)))
  })

/**
 * Finds a free port below the ephemeral range. The ports that templates derive from it are free,
 * too.
 */
async function freePort(): Promise<number> {
  for (;;) {
    const port = 10_000 + Math.floor(Math.random() * 15_000)
    const all = [0, 1, 2, 2000, 2001, 2002, 3200].map((more) => isFree(port + more))
    if ((await Promise.all(all)).every(Boolean)) return port
  }
}

/** Generates a template, validates the configurations, and starts the servers in the folder. */
async function started(template: string, ...flags: string[]) {
  const cwd = temporaryFolder()
  const port = String(await freePort())
  const {files} = await nats.json([
    'server',
    'generate',
    cwd,
    '--template',
    template,
    '--port',
    port,
    ...flags,
  ])
  expect(readdirSync(cwd).sort()).toEqual(files.sort())

  const configs = readdirSync(cwd).filter((file) => file.endsWith('.conf'))
  // The newest server validates them when it starts below.
  for (const server of [installedServer('2.9'), installedServer('2.10')]) {
    for (const config of configs) {
      const {stderr, status} = spawnSync(server!, ['-t', '-c', config], {cwd, encoding: 'utf8'})
      expect({stderr, status}).toEqual({stderr: expect.stringContaining('is valid'), status: 0})
    }
  }

  const running = configs.map((config) =>
    nats.start(['server', 'run', '--config', config], {cwd, env}),
  )
  await Promise.all(running.map((server) => server.waitFor('stdout', /\n/)))
  return {cwd, count: configs.length}
}

test.each([['development'], ['cluster'], ['operator'], ['tls']])(
  'the servers of %s store a message, and answer the system account',
  async (template) => {
    const flags: string[] = []
    if (template === 'tls') {
      const authority = await certificateAuthority()
      const {cert, key} = await authority.issue('server')
      flags.push('--cert', cert, '--key', key, '--ca', authority.ca)
    }

    const {cwd, count} = await started(template, ...flags)
    const app = (words: string) => nats(`${words} --context ./app.json`, {cwd})
    const add = () => app(`stream add S --subjects s --replicas ${count} --defaults`)

    // A cluster has no leader at first.
    await expect.poll(async () => (await add()).code, {timeout: 100_000}).toBe(0)
    expect((await app('publish s hello --jetstream')).code).toBe(0)
    expect((await app('stream cat S --raw')).stdout).toBe('hello\n')
    const ping = `request $SYS.REQ.SERVER.PING '' --raw --replies ${count} --context ./sys.json`
    expect((await nats(ping, {cwd})).stdout.match(/"server":/g)).toHaveLength(count)
  },
)

test('a message reaches the hub from the leaf node', async () => {
  const {cwd} = await started('leafnode')
  const hub = nats.start('subscribe greetings --raw --count 1 --context ./hub.json', {cwd})
  const publish = () => nats('publish greetings hello --context ./app.json', {cwd})
  await expect
    .poll(async () => (await publish()).code === 0 && hub.stdout(), {timeout: 100_000})
    .toBe('hello\n')
})

test('replaces files only after confirmation', async () => {
  const cwd = temporaryFolder()
  writeFileSync(join(cwd, 'local.conf'), 'mine')
  const line = 'server generate . --template development'
  await nats.fails(line, 2, 'Overwrite local.conf in .?"', {cwd})
  expect(readdirSync(cwd)).toEqual(['local.conf'])
  expect((await nats(`${line} --force`, {cwd})).code).toBe(0)
  expect(readFileSync(join(cwd, 'local.conf'), 'utf8')).toMatch(/^server_name: "local"\n/)
})

test('servers on several hosts connect by name, and require a login', async () => {
  const cwd = temporaryFolder()
  await nats(
    'server generate x --template cluster --name east --hosts a.example,b.example,c.example',
    {cwd},
  )

  const config = readFileSync(join(cwd, 'x', 'east-2.conf'), 'utf8')
  expect(config).toContain('listen: "0.0.0.0:4222"')
  expect(config.match(/@[abc]\.example:6222"/g)).toHaveLength(3)
  await nats('server generate y --template development --hosts a.example', {cwd})
  expect(readFileSync(join(cwd, 'y', 'local.conf'), 'utf8')).not.toContain('no_auth_user')
})

test('prompts for the template and the folder', async () => {
  const cwd = temporaryFolder()
  const terminal = nats.inTerminal('server generate', {cwd, cols: 120})
  await terminal.waitFor('stdout', /Template/)
  terminal.write('\r')
  await terminal.waitFor('stdout', /Folder to write to/)
  terminal.write('\r')
  expect((await terminal.done).code).toBe(0)

  expect(readdirSync(join(cwd, 'development')).sort()).toEqual([
    'app.json',
    'local.conf',
    'sys.json',
  ])
})

test('lists the templates', async () => {
  const names = (await nats.json('server generate --list')).map(({name}: {name: string}) => name)
  expect(names).toEqual(['development', 'cluster', 'leafnode', 'operator', 'callout', 'tls'])
})

testRefusals('server generate', [
  ['x', 'cannot prompt for "Template"\nnats: hint: pass --template instead'],
  ['--template cluster', 'cannot prompt for "Folder to write to"\nnats: hint: pass TARGET instead'],
  ['x --template other', '--template'],
  ['x --template cluster --hosts a,b', '--hosts: 2 hosts for 3 servers; give one, or one for each'],
  ['x --template cluster --hosts a:1', '--hosts: "a:1" is not a host name or IPv4 address'],
  [
    'x --template cluster --name a/b',
    '--name: "a/b" is invalid: use only letters, digits, - and _',
  ],
  [
    'x --template cluster --port 65000',
    '--port: "65000" is not a port for clients; give a number from 1 to 60000',
  ],
  ['x --template cluster --operator O', '--operator can only be used with the template "operator"'],
  [
    'x --template cluster --cert x',
    '--cert, --key and --ca can only be used with the template "tls"',
  ],
  [
    'x --template tls',
    'cannot prompt for "Certificate of the server"\nnats: hint: pass --cert instead',
  ],
  ['x --template tls --cert /none --key /none', '--cert: cannot read the file "/none"'],
])

test('the template operator offers the operator in the store', async () => {
  const {options, run, json, home} = place()
  await run('auth operator add ACME')
  const {token} = await json('auth operator info ACME')
  const trustsStore = (folder: string) =>
    readFileSync(join(home, folder, 'local.conf'), 'utf8').includes(token)

  for (const [folder, keys] of Object.entries({stored: '\r', other: '\u001b[B\r'})) {
    const terminal = nats.inTerminal(`server generate ${folder} --template operator`, options)
    await terminal.waitFor('stdout', /ACME, from the store/)
    terminal.write(keys)
    expect((await terminal.done).code).toBe(0)
  }
  const {stderr} = await nats('server generate script --template operator', options)

  expect(stderr).toContain('give --operator ACME')
  expect(['stored', 'other', 'script'].map(trustsStore)).toEqual([true, false, false])
})
