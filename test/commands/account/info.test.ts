import {expect, test} from 'vitest'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer} from '#support/servers/server.ts'

const config = `
  jetstream: {max_mem: 100MB, max_file: 2GB}
  accounts {
    USERS: {jetstream: enabled, users: [{user: u, password: p}]}
    LIMITED: {
      jetstream: {max_mem: 10MB, max_file: 20MB, max_streams: 3, max_consumers: 4, max_ack_pending: 50, max_bytes_required: true}
      users: [{user: lim, password: p}]
    }
    NOJS: {users: [{user: nojs, password: p}]}
    STRICT: {users: [{user: strict, password: p, permissions: {
      publish: {allow: ["orders.>", "$SYS.REQ.USER.INFO"], deny: "orders.eu"}
      subscribe: "_INBOX.>"
      allow_responses: {max: 2, expires: "1m"}
    }}]}
    $SYS: {users: [{user: sys, password: p}]}
  }
  no_auth_user: u`
const {nats} = await startServer({config, jetstream: true})

test('account info shows limits, and warns if they are almost reached', async () => {
  const login = '--user lim --password p'
  for (const name of ['A', 'B', 'C']) {
    const created = await nats(
      `stream add ${name} --subjects ${name} --max-bytes 1MB --defaults ${login}`,
    )
    expect(created.code).toBe(0)
  }

  const {stdout, stderr} = await nats(`account info ${login}`)
  for (const line of [
    'Stream Requires Max Bytes Set: true',
    'Consumer Maximum Ack Pending: 50',
    'Memory: 0 B of 10 MiB',
    'Storage: 0 B of 20 MiB (3.0 MiB reserved)',
    'Streams: 3 of 3',
    'Consumers: Maximum 4 per stream',
  ]) {
    expect(stdout).toContain(`${line}\n`)
  }

  expect(stderr).toMatch(/^\d\d:\d\d:\d\d WARNING: streams: 3 of 3 are used or reserved\n$/)
  expect((await nats.json(`account nfo ${login}`)).jetstream).toMatchObject({
    streams: 3,
    limits: {max_streams: 3},
  })

  await nats.fails(
    `stream add D --subjects D --max-bytes 1MB --defaults ${login}`,
    1,
    'maximum number of streams reached',
  )
})

test('account info reports that JetStream is disabled, with exit code 0', async () => {
  const {stdout, code} = await nats('a info --user nojs --password p')
  expect(code).toBe(0)
  expect(stdout).toContain(
    '\n\n    Could not obtain account information: JetStream not enabled for account (10039)\n',
  )

  const system = await nats.json('account info --user sys --password p')
  expect(system).toMatchObject({
    account: '$SYS ($SYS)',
    system_account: true,
    jetstream: {error: expect.any(String)},
  })
})

test('account info shows the permissions of the user', async () => {
  const {stdout, stderr, code} = await nats('account info --user strict --password p')
  expect({stderr, code}).toEqual({stderr: '', code: 0})
  expect(stdout.replace(/^ +/gm, ' ')).toContain(` TLS Connection: no

Connection Permissions:

 Publish:

 Allow: $SYS.REQ.USER.INFO
 orders.>
 Deny: orders.eu

 Subscribe:

 Allow: _INBOX.>

 Responses:

 Maximum Messages: 2
 Maximum Time: 1m0s
`)

  expect((await nats.json('account info --user strict --password p')).permissions).toMatchObject({
    // Servers return them in any order.
    publish: {
      allow: expect.arrayContaining(['orders.>', '$SYS.REQ.USER.INFO']),
      deny: ['orders.eu'],
    },
  })
})

test('account info shows the encryption and the JetStream domain', async () => {
  const {ca, issue} = await certificateAuthority('test authority')
  const secure = await startServer({
    config: `${tlsConfig(await issue('server'))}\njetstream: {domain: hub}`,
    jetstream: true,
  })
  const server = `tls://localhost:${secure.port}`
  const {stdout, stderr, code} = await nats(['account', 'info', '-s', server, '--tlsca', ca])
  expect({stderr, code}).toEqual({stderr: '', code: 0})
  expect(stdout).toMatch(
    /\n +TLS Version: 1\.3 using TLS_[A-Z0-9_]+\n +TLS Server: localhost\n +TLS Verified: issuer CN=test authority\n/,
  )
  expect(stdout).toMatch(
    /\n\nJetStream Account Information for domain hub:\n\nAccount Usage:\n\n +Domain: hub\n +Storage: /,
  )
  expect(await nats.json(['account', 'info', '-s', server, '--tlsca', ca])).toMatchObject({
    tls: true,
    tls_connection: {version: '1.3', server: 'localhost', issuer: 'CN=test authority'},
  })
})

test('account info fails without a server, or with the wrong credentials', async () => {
  await nats.fails(`account info -s ${NOWHERE}`, 5, NOWHERE)
  await nats.fails('account info --user bad --password bad', 4, 'nats: error:')
  await nats.fails('account info extra', 2, 'unexpected argument "extra"')
})
