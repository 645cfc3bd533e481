import {cpSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {credsAuthenticator} from '@nats-io/transport-node'
import {beforeAll, describe, expect, test} from 'vitest'
import {type AuthFixture, createAuthFixture} from '#support/fixtures/auth-examples.ts'
import {place, readServerConfig} from '#support/fixtures/auth-store.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {freePorts, startServer} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'

/**
 * A server of the newest version. A test changes only accounts and settings that later tests do not
 * need.
 */
let shared: AuthFixture

beforeAll(async () => {
  shared = await createAuthFixture({jetstream: true})
})

const ALLOWED = 0
const REFUSED = 4

/** A time range that does not include the current time of the server. */
function anotherTime(): string {
  const hour = String((new Date().getUTCHours() + 12) % 24).padStart(2, '0')
  return `${hour}:00-${hour}:30`
}

test.each(['2.9', 'newest'] as const)(
  'nats-server %s accepts only permitted users',
  async (version) => {
    const {server, run, codes} = version === 'newest' ? shared : await createAuthFixture({version})
    const login = (name: string) => `rtt --server ${server.url} --creds ${name}.creds`
    expect(await codes(login('alice')), 'the account was not pushed').toEqual([REFUSED])

    const users = {
      role: '--key service',
      few: '--pub-allow a --sub-allow _INBOX.>',
      far: '--address 10.0.0.0/8',
      near: '--address 127.0.0.0/8',
      late: `--hours ${anotherTime()}`,
      web: '--connection ws',
      gone: '--defaults',
    }

    await run(
      ...Object.entries(users).map(
        ([name, flags]) => `auth user add ${name} SHOP ${flags} --credential ${name}.creds`,
      ),
      'auth user credential short.creds alice SHOP --expire 2s',
      'auth account push SHOP --context ACME-sys',
    )
    expect(
      await codes(...['alice', 'role', 'near', 'gone', 'far', 'late', 'web'].map(login)),
    ).toEqual([ALLOWED, ALLOWED, ALLOWED, ALLOWED, REFUSED, REFUSED, REFUSED])

    const publish = (name: string, subject: string) =>
      `pub ${subject} x --server ${server.url} --creds ${name}.creds`
    expect(
      await codes(
        publish('few', 'a'),
        publish('few', 'b'),
        publish('role', 'svc.x'),
        publish('role', 'b'),
      ),
    ).toEqual([ALLOWED, REFUSED, ALLOWED, REFUSED])
    await until(async () => (await codes(login('short')))[0] === REFUSED)

    await run(
      'auth user rm gone SHOP --revoke --force',
      'auth account push SHOP --context ACME-sys',
    )
    expect(await codes(login('gone'), login('alice'))).toEqual([REFUSED, ALLOWED])
    await server.restart()
    expect(await codes(login('gone'), login('alice'))).toEqual([REFUSED, ALLOWED])
  },
)

test('messages, requests and buckets are shared between accounts', async () => {
  const {home, server, run, fails, json} = shared
  const {url} = server
  await run(
    ...['BUYER', 'OTHER'].map(
      (account) => `auth user add u ${account} --defaults --credential ${account}.creds`,
    ),
    'auth account exports add prices prices.get SHOP --service --activation',
    'auth account exports add mine mine.* SHOP --token-position 2',
    'auth account imports add prices prices.get OTHER --source SHOP --service --local cost',
    'auth account imports add mine mine.* OTHER --source SHOP --local for-me',
    'auth account imports kv SETTINGS shop SHOP BUYER',
    'auth account mappings add BUYER here there',
    ...['SHOP', 'BUYER', 'OTHER'].map(
      (account) => `auth account push ${account} --context ACME-sys`,
    ),
  )

  const as = async (name: string) => {
    const authenticator = credsAuthenticator(readFileSync(join(home, `${name}.creds`)))
    return (await connectTo(url, {authenticator})).nc
  }

  const shop = await as('alice')
  const buyer = await as('BUYER')
  const other = await as('OTHER')
  const received: string[] = []

  for (const [name, nc] of Object.entries({buyer, other})) {
    nc.subscribe('>', {
      callback: (_, {subject}) =>
        void (/^(_|\$)/.test(subject) || received.push(`${name} ${subject}`)),
    })
  }

  shop.subscribe('prices.get', {callback: (_, request) => void request.respond('17')})
  for (const nc of [shop, buyer, other]) await nc.flush()
  const {token} = await json('auth account info OTHER')
  const otherKey = JSON.parse(Buffer.from(token.split('.')[1], 'base64url').toString()).sub

  for (const subject of ['ev.1', 'private', `mine.${otherKey}`, 'mine.x']) shop.publish(subject)
  buyer.publish('here')
  await until(() => received.length >= 3)
  expect(received.sort()).toEqual(['buyer shop.1', 'buyer there', 'other for-me'])
  expect((await other.request('cost', '', {timeout: 50_000})).string()).toBe('17')

  const settings = `--server ${url} --creds BUYER.creds --js-api-prefix shop`
  await run(
    `kv add SETTINGS --server ${url} --creds alice.creds`,
    `kv put SETTINGS a 1 ${settings}`,
  )
  expect(
    await run(`kv get SETTINGS a --raw ${settings}`, `kv ls SETTINGS ${settings} --names`),
  ).toEqual(['1', 'a\n'])

  // Its subscription to all subjects would receive the request.
  await buyer.drain()
  await fails(`kv rm SETTINGS --force ${settings}`, 7, 'imports shop.STREAM.DELETE.KV_SETTINGS')
  expect(await run(`kv get SETTINGS a --raw ${settings}`)).toEqual(['1'])
})

describe('account push', () => {
  test('updates all servers of a cluster from `nats server run`', async () => {
    const {home, run, codes} = shared
    const running = nats.start('server run --operator ACME --cluster 3 --port 0', {
      home,
      env: {NATS_SERVER_BIN: installedServer('newest')},
    })
    await running.waitFor('stdout', /nats:\/\/.*\n/)

    const url = running.stdout().trim()
    await run(
      'auth account add NEW --defaults',
      'auth user add n NEW --defaults --credential n.creds',
    )

    let shown = ''
    // The servers of a new cluster take a moment to count each other.
    await until(async () => {
      shown = (
        await nats(`auth account push NEW --force --context ACME-sys --server ${url}`, {home})
      ).stdout
      return shown.includes('Expected 3')
    })
    expect(shown).toMatch(
      /^Updating account NEW \(A\w+\) on 3 server\(s\)\n\n(✓ Update completed on \S+\n){3}\nSuccess 3 Failed 0 Expected 3\n$/,
    )
    expect(
      await codes(...url.split(',').map((one) => `rtt --server ${one} --creds n.creds`)),
    ).toEqual([0, 0, 0])

    const [found] = await run(`auth account query NEW new.jwt --context ACME-sys --server ${url}`)
    expect(found).toMatch(/^Account NEW \(A/)
    expect((await run('auth explain new.jwt'))[0]).toContain('operator ACME')
    running.kill('SIGTERM')
    expect(await running.done).toMatchObject({code: 0})
  })

  test('accepts servers that only cache accounts', async () => {
    const {home, run, codes, fails} = shared
    const [routes, more] = await freePorts(2)
    const config = readServerConfig(home)
    const start = (port: number, resolver: string) =>
      startServer({
        config: `cluster {name: c, listen: "127.0.0.1:${port}", routes: ["nats://127.0.0.1:${routes}"]}
          ${config.replace(/resolver: \{[^}]*\}/, `resolver: ${resolver}`)}`,
      })

    const cache = await start(more!, `{type: cache, dir: "${temporaryFolder()}"}`)
    await run(
      'auth account add CACHED --defaults',
      'auth user add c CACHED --defaults --credential c.creds',
    )

    const push = `auth account push CACHED --context ACME-sys --server ${cache.url} --timeout 50s`
    await fails(push, 1, 'the account was not updated on')
    const full = await start(routes!, `{type: full, dir: "${temporaryFolder()}"}`)

    // The server that only caches accounts does not answer requests for them.
    await until(async () =>
      (await nats(`${push} --force`, {home})).stdout.includes('Success 2 Failed 0 Expected 2'),
    )

    // Until the servers count each other, `query` may ask only the cache.
    const query = push.replace('push', 'query')
    await until(async () => (await nats(query, {home})).stdout.startsWith('Account CACHED'))
    expect(
      await codes(...[cache, full].map(({url}) => `rtt --server ${url} --creds c.creds`)),
    ).toEqual([0, 0])
  })

  test('replaces a newer version only with --force', async () => {
    const {home, run} = shared
    const old = place()
    cpSync(home, old.home, {recursive: true})

    // JWTs have their time of issue in whole seconds, so the next version has to wait for another
    // second.
    const second = Math.floor(Date.now() / 1000)
    await until(() => Date.now() / 1000 > second + 1)
    const push = 'auth account push SHOP --context ACME-sys'
    await run('auth account edit SHOP --connections 7', push)
    await old.fails(push, 2, 'Replace a newer version of account SHOP, issued at 20')
    expect((await run('auth account query SHOP --context ACME-sys'))[0]).toMatch(/Connections: 7\n/)
    await old.run(`${push} --force`)
    expect((await run('auth account query SHOP --context ACME-sys'))[0]).toMatch(
      /Connections: unlimited\n/,
    )
  })

  test('explains memory resolvers, missing permissions and unknown accounts', async () => {
    const {home, server, fails} = shared
    const preload = readServerConfig(home).replace(/resolver: \{[^}]*\}/, 'resolver: MEMORY')
    const {url} = await startServer({config: preload})
    const sys = `--context ACME-sys --server ${url}`

    const {stderr} = await fails(
      `auth account push SHOP ${sys}`,
      1,
      'the account was not updated on',
    )
    expect(stderr).toContain('no server has a resolver that stores accounts: after a restart')
    await fails(`auth account query SHOP ${sys}`, 7, 'no server stores accounts')

    await fails(
      'auth account push SHOP --context ACME',
      4,
      'this command needs a system account user',
    )

    await fails(
      'auth account query NOPE --context ACME-sys',
      3,
      'the servers have no account "NOPE"',
    )
    await server.stop()
    await fails('auth account push SHOP --context ACME-sys', 5, 'cannot connect')
  })
})
