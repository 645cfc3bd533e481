import {mkdirSync, readdirSync, rmSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {nkeyAuth, operatorAuth, secretFile} from '#support/fixtures/auth.ts'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {nats} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer} from '#support/servers/server.ts'
import {Store} from './support.ts'

testRefusals('context add', [
  [[], "required argument 'name' not provided"],
  [['../up'], 'not a context name: "../up" contains ".."'],
  [['a/b'], 'not a context name: "a/b" contains a slash'],
  [[''], 'the argument NAME is empty'],
  [['bad', '--server', '::bad::'], '--server'],
  [['bad', '--colors', 'pink'], 'Expected --colors=pink'],
  [['bad', '--embeded'], "unknown flag '--embeded'"],
  [['one', 'two'], 'unexpected argument "two"'],
])

test('several context add at the same time keep the settings of all', async () => {
  const store = new Store()
  const flags = ['token', 'description', 'js-domain', 'inbox-prefix']
  await Promise.all(flags.map((flag) => store.succeed(['add', 'one', `--${flag}`, flag])))
  const {token, description, jetstream_domain, inbox_prefix} = store.saved('one')
  expect([token, description, jetstream_domain, inbox_prefix]).toEqual(flags)
})

test('a context of an unreachable server can be selected, and --connect reports it', async () => {
  const store = new Store()
  const {stdout, code} = await store.context([
    'add',
    'dead',
    '--server',
    NOWHERE,
    '--select',
    '--json',
  ])

  expect(JSON.parse(stdout)).toMatchObject({
    name: 'dead',
    selected: true,
    connection: {ok: false, exitCode: 5},
  })
  expect(code).toBe(0)

  const shown = await store.context(['info', '--connect'])
  expect(shown.stdout).toMatch(/ {3}Connection: .*127\.0\.0\.1:/)
  expect(shown.stderr).toContain('nats context explain')
  expect(shown.code).toBe(5)
})

test('--embed saves an nkey, which connects without its file', async () => {
  const {config, seed} = nkeyAuth()
  const {ca, issue} = await certificateAuthority()
  const {cert, key} = await issue('client')
  const tls = tlsConfig(await issue('server'), {ca, verify: true})
  const secure = await startServer({config: config + tls})
  const nkey = await secretFile('user.nk', seed)

  const store = new Store()
  const flags = ['--nkey', nkey, '--tlsca', ca, '--tlscert', cert, '--tlskey', key, '--embed']
  await store.succeed(['add', 'all', '-s', `tls://localhost:${secure.port}`, ...flags])
  // TLS files are saved as paths, because the Go client accepts nothing else in these fields.
  expect(store.saved('all')).toMatchObject({ca, cert, key})
  rmSync(nkey)
  expect(await store.succeed(['info', 'all', '--connect'])).toMatch(/Connection: OK\n/)
})

test('--embed saves credentials, a JWT and its seed, which connect without their files and are never shown', async () => {
  const {config, user} = operatorAuth()
  const {jwt, seed, creds} = user()
  const {url} = await startServer({config})
  const files = [
    await secretFile('u.jwt', jwt),
    await secretFile('u.seed', seed),
    await secretFile('u.creds', creds),
  ]

  const store = new Store()
  await store.succeed(['add', 'file', '-s', url, '--creds', files[2]!])
  expect(await store.succeed(['validate', 'file'])).toContain('.creds (OK)\n')
  await store.context(['rm', 'file', '--force'])
  await store.succeed(['add', 'jwt', '-s', url, '--jwt', files[0]!, '--seed', files[1]!, '--embed'])
  await store.succeed(['add', 'creds', '-s', url, '--creds', files[2]!, '--embed'])
  for (const file of files) rmSync(file)
  expect(await store.succeed(['validate', '--connect'])).toMatch(
    /Connection: OK\n.*Connection: OK\n/s,
  )

  for (const words of [['ls', '--json'], ['validate'], ['info', 'jwt', '--json']]) {
    const stdout = await store.succeed(words)
    expect(stdout).not.toContain(seed)
    expect(stdout).not.toContain(Buffer.from(creds).toString('base64'))
  }
})

test.each([
  ['', []],
  ['sed -i.old s/first/FIRST/ "$1";', ['nats-edit-']],
])(
  'a signal during context edit (%j) ends the editor too, and keeps only changed text',
  async (work, left) => {
    const store = new Store()
    store.put('one', '{"description": "first one"}')
    mkdirSync(join(store.home, 'tmp'))
    const env = {EDITOR: `${work} echo open; exec tail -f`, TMPDIR: join(store.home, 'tmp')}
    const editing = nats.start('context edit one', {home: store.home, env})
    await editing.waitFor('stdout', /open\n/)
    editing.kill('SIGTERM')

    // `done` waits until all processes with this stdout have ended, including the editor.
    const {code, stderr} = await editing.done
    expect(code).toBe(143)
    expect(readdirSync(join(store.home, 'tmp')).map((name) => name.slice(0, 10))).toEqual(left)
    expect(/the edited text is kept in/.test(stderr)).toBe(left.length > 0)
    expect(store.saved('one').description).toBe('first one')
  },
)
