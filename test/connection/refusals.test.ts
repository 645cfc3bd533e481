import {afterEach, describe, expect, test, vi} from 'vitest'
import {explainAttempt} from '#core/connection/explain-attempt.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {operatorAuth, passwordAuth, secretFile} from '#support/fixtures/auth.ts'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {Store} from '../commands/context/support.ts'

describe('a refused login names its reason', () => {
  test('the connection limit of an account', async () => {
    const {port} = await startServer({
      config: 'accounts {A {limits {max_connections: 1}, users: [{user: a, password: p}]}}',
    })
    const url = `nats://a:p@127.0.0.1:${port}`
    await connectTo(url)
    const {stderr} = await nats.fails(`pub a b -s ${url}`, 4, 'reached its connection limit')
    expect(stderr).not.toMatch(/credentials|rejected/)
  })

  test('the connection limit in the JWT of an account', async () => {
    const operator = operatorAuth({conn: 0})
    const server = await startServer({config: operator.config})
    const creds = await secretFile('user.creds', operator.user().creds)
    await server.nats.fails(`pub a b --creds ${creds}`, 4, 'reached its connection limit')
  })

  test('the connection limit of a server with TLS, as a possible reason', async () => {
    const authority = await certificateAuthority()
    const server = await startServer({
      config: `max_connections: 1\n${tlsConfig(await authority.issue('server'))}`,
    })
    const first = server.nats.start(`sub a --tlsca ${authority.ca}`)
    await first.waitFor('stderr', /Subscribing/)
    await server.nats.fails(`pub a b --tlsca ${authority.ca}`, 5, '`max_connections`')
  })

  test('what the JWT of the user shows', async () => {
    const operator = operatorAuth()
    const server = await startServer({config: operator.config})
    const expired = operator.user('old', {expiresIn: -60})
    const limited = (limits: object) => operator.user('limited', {limits})
    for (const [user, text] of [
      [expired, /\(--creds\), which expired on \d{4}-.*\n.*get new credentials/],
      [limited({src: ['192.0.2.0/24']}), /limited to certain addresses/],
      [limited({allowed_connection_types: ['MQTT']}), /limited to certain connection types/],
      [operator.revoked, /may be revoked/],
    ] as const) {
      const creds = await secretFile('user.creds', user.creds)
      const {code, stderr} = await server.nats(`pub a b --creds ${creds}`)
      expect({code, stderr}).toEqual({code: 4, stderr: expect.stringMatching(text)})
      expect(stderr).not.toContain('same server')
    }
    await server.nats.fails(`pub a b --jwt ${expired.jwt} --seed ${expired.seed}`, 4, 'expired on')
  })
})

test.each(['publish', 'subscribe'])('a user who may not %s can connect', async (action) => {
  const permissions = {[action]: {deny: ['>']}}
  const server = await startServer({
    jetstream: true,
    config: passwordAuth([{user: 'a', password: 'p', permissions}]),
  })
  const store = new Store()
  await store.succeed(['add', 'a', '--server', `nats://a:p@127.0.0.1:${server.port}`])
  await store.succeed(['validate', 'a', '--connect'])
  for (const flags of [[], ['--js-domain', 'hub']]) {
    const {stderr, code} = await nats(['context', 'explain', 'a', '--connect', ...flags], {
      home: store.home,
    })
    expect(stderr).toMatch(`logged in, but cannot check JetStream on nats://`)
    expect(stderr).toContain(`not permitted to ${action}`)
    expect(code).toBe(4)
  }
})

describe('a failure at the default server', () => {
  afterEach(() => vi.unstubAllEnvs())

  function findHint(store: Store, flags = {}): string {
    vi.stubEnv('XDG_CONFIG_HOME', `${store.home}/.config`)
    const settings = resolveSettings(flags, {})
    const error = Object.assign(new Error('refused'), {code: 'ECONNREFUSED'})
    const server = settings.server.value[0]!
    const login = {sent: [], unused: []}
    return explainAttempt({error, stage: 'connect', server, settings, login}).hint
  }

  test('names the saved contexts, unless one is selected or a server is given', async () => {
    const store = new Store()
    expect(findHint(store)).toMatch(/nats server run --jetstream$/)
    store.put('office', '{}')
    expect(findHint(store)).toMatch(/nats context select office$/)
    expect(findHint(store, {server: 'other'})).not.toContain('context')
    store.put('home', '{}')
    expect(findHint(store)).toMatch(/\(home, office\): nats context select NAME$/)
    await store.succeed(['select', 'home'])
    expect(findHint(store)).not.toContain('context')
  })
})
