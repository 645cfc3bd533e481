// A login reaches only the servers that it is meant for.
import {randomUUID} from 'node:crypto'
import {writeFileSync} from 'node:fs'
import type {Socket} from 'node:net'
import {join} from 'node:path'
import {createUser} from '@nats-io/nkeys'
import {describe, expect, test} from 'vitest'
import {emptyContext} from '#core/connection/context-store/context.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {exportSettings} from '#core/connection/variables.ts'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'

const SECRET = randomUUID()
const NOTICE = 'Connecting without the login of context "prod"'
const encode = (part: object) => Buffer.from(JSON.stringify(part)).toString('base64url')
const BEARER = `${encode({alg: 'ed25519-nkey'})}.${encode({sub: 'U'})}.${'s'.repeat(86)}`

const SEED = new TextDecoder().decode(createUser().getSeed())
const toJwt = (nats: object) => BEARER.replace(/\..*\./, `.${encode({sub: 'U', nats})}.`)
const BEARER_WITH_SEED = toJwt({bearer_token: true})
const CREDS = join(temporaryFolder(), 'web.creds')
writeFileSync(CREDS, `${BEARER_WITH_SEED}\n${SEED}\n`)

const open = await startServer({jetstream: true})

/** A proxy that records what clients send. It reads `server.port` for each client. */
async function record(server: {port: number}) {
  let sent = ''
  const clients: Socket[] = []
  const {url} = await startProxy(server, (client, upstream) => {
    clients.push(client)
    client.on('data', (data) => (sent += data))
    client.pipe(upstream).pipe(client)
  })
  return {url, clients, sent: () => sent}
}

/** Returns a function that runs commands where this context is selected. */
async function select(flags: string) {
  const home = temporaryFolder()
  expect(await nats(`context add prod ${flags} --select`, {home})).toMatchObject({code: 0})
  return Object.assign((line: string | string[], options = {}) => nats(line, {home, ...options}), {
    home,
  })
}

const FAR = '--server nats://prod.invalid'
const PASSWORD = `--user app --password ${SECRET}`

describe('a context that is only selected', async () => {
  const run = await select(`${FAR} ${PASSWORD}`)

  test.each([
    ['password', PASSWORD, SECRET],
    ['token', `--token ${SECRET}`, SECRET],
    ['bearer JWT', `--jwt ${BEARER}`, BEARER],
    ['bearer JWT beside a seed', `--jwt ${BEARER_WITH_SEED} --seed ${SEED}`, BEARER_WITH_SEED],
    ['credentials of a bearer', `--creds ${CREDS}`, BEARER_WITH_SEED],
    ['credentials at a file: URL', `--creds file://${CREDS}`, BEARER_WITH_SEED],
    ['embedded credentials', `--creds ${CREDS} --embed`, BEARER_WITH_SEED],
  ])('keeps its %s from another host', async (_, login, secret) => {
    const run = await select(`${FAR} ${login}`)
    const {url, sent} = await record(open)
    for (const result of [
      await run(`pub a b --server ${url}`),
      await run('pub a b', {env: {NATS_URL: url}}),
    ]) {
      expect(result).toMatchObject({code: 0, stderr: expect.stringContaining(NOTICE)})
    }
    expect(sent()).not.toContain(secret)
  })

  test('sends a JWT that needs a signature', async () => {
    const run = await select(`${FAR} --jwt ${toJwt({})} --seed ${SEED}`)
    const {url, sent} = await record(open)
    expect((await run(`pub a b --server ${url}`)).stderr).not.toContain(NOTICE)
    expect(sent()).toContain(toJwt({}))
  })

  test.each(['stream ls', 'stream ls --user app', 'server check connection'])(
    'says how to send it if the server refuses `%s`',
    async (line) => {
      const {url} = await startServer({
        jetstream: true,
        config: `authorization {user: app, password: "${SECRET}"}`,
      })
      const {stdout, stderr} = await run(`${line} --server ${url}`)
      const [, flags] = /not sent: .*to send it, use (.*?)\)/.exec(stdout + stderr)!
      expect(flags).toBe(`--context prod --server ${url}`)
      expect((await run(`${line} ${flags}`)).stdout).not.toContain('Violation')
    },
  )

  test('keeps it in a shell, a program, a plugin, a benchmark and completion', async () => {
    const {url, sent} = await record(open)
    const folder = temporaryFolder()
    const plugin = '#!/bin/sh\necho "$NATS_PASSWORD"; nats rtt 1'
    writeFileSync(join(folder, 'nats-child'), plugin, {mode: 0o755})

    const {code, stdout, stderr} = await nats.shell(
      `set -e; PATH=${folder}:$PATH; export NATS_URL=${url}
      printf 'pub a b\\n!nats pub a b\\n' | nats shell
      nats child
      nats __complete fish stream info ''`,
      {home: run.home},
    )
    expect(code, stderr).toBe(0)
    const bench = await run(`bench pub a --clients 4 --msgs 8 --server ${url}`)
    expect(bench.stderr.split(NOTICE)).toHaveLength(2)
    expect(sent() + stdout).not.toContain(SECRET)
  })

  test("keeps it from another host that a worker's program names", async () => {
    const {url, sent} = await record(open)
    const context = {...emptyContext, url: 'prod.invalid', user: 'app', password: SECRET}
    const saved = {name: 'prod', path: '/prod.json', context, isOnlySelected: true} as const
    const env = await exportSettings(resolveSettings({}, {}, saved), {
      context: saved,
      inherited: {},
    })
    expect(env.NATS_PASSWORD).toBe(SECRET)
    expect((await run(`pub a b --server ${url}`, {env})).stderr).toContain(NOTICE)
    expect(sent()).not.toContain(SECRET)
  })

  test('says why in `context explain`', async () => {
    const {stdout} = await run(`context explain --server ${open.url}`)
    expect(stdout).toContain('the login of context "prod": it is for other hosts')
  })

  test.each([
    ['with --context', '--context prod', {}],
    ['with NATS_CONTEXT', '', {NATS_CONTEXT: 'prod'}],
    ['with NATS_COMPAT=go', '', {NATS_COMPAT: 'go'}],
  ])('sends it %s', async (_, flags, env) => {
    const {url, sent} = await record(open)
    const {stderr} = await run(`pub a b --server ${url} ${flags}`, {env})
    expect(stderr).not.toContain(NOTICE)
    expect(sent()).toContain(SECRET)
  })

  test('sends it in a shell only for a line that names the context', async () => {
    const {url, sent} = await record(open)
    await run('shell', {stdin: `use prod\npub a b --server ${url}\n`})
    expect(sent()).not.toContain(SECRET)
    await run('shell', {stdin: `use prod\npub a b --server ${url} --context prod\n`})
    expect(sent()).toContain(SECRET)
  })

  test.each(['--server localhost:1', '--server prod.invalid,[::1]:1', ''])(
    'sends it to loopback if it has "%s"',
    async (server) => {
      const run = await select(`${server} ${PASSWORD}`)
      const {url, sent} = await record(open)
      expect((await run(`pub a b --server ${url}`)).stderr).not.toContain(NOTICE)
      expect(sent()).toContain(SECRET)
    },
  )

  describe('on a server with accounts', async () => {
    const {url} = await startServer({
      jetstream: true,
      config: `no_auth_user: guest, accounts {
        APP { jetstream: enabled, users: [{user: app, password: "${SECRET}"}] }
        OPEN { jetstream: enabled, users: [{user: guest, password: guest}] }
      }`,
    })

    test('does nothing in another account, and its advice works', async () => {
      await run(`stream add ORDERS --subjects orders --defaults --no-context --server ${url}`)
      for (const line of ['stream rm ORDERS --force', 'stream ls', 'rtt 1']) {
        const {code, stderr} = await run(`${line} --server ${url}`)
        expect([code, stderr]).toEqual([2, expect.stringContaining('is in account "OPEN"')])
        expect(stderr).toContain(`add --no-context; to send it, use --context prod --server ${url}`)
      }

      expect((await run(`stream ls --names --no-context --server ${url}`)).stdout).toBe('ORDERS\n')
      expect((await run(`stream ls --names --context prod --server ${url}`)).stdout).toBe('')
    })

    test('leaves a login of the command alone', async () => {
      const lines = [
        `--server ${url} --user guest --password guest`,
        `-s ${url.replace('//', '//guest:guest@')}`,
      ]
      for (const flags of lines) {
        expect(await run(`stream ls --names ${flags}`)).toMatchObject({code: 0, stderr: ''})
      }
    })
  })

  test('only reads if the server does not name the account', async () => {
    const {url} = await startServer({
      jetstream: true,
      config: `no_auth_user: guest, authorization { users: [
        {user: guest, password: guest, permissions: {publish: {deny: ["$SYS.>"]}}}
      ] }`,
    })
    expect((await run(`stream ls --server ${url}`)).code).toBe(0)
    const {code, stderr} = await run(`stream add A --subjects a --defaults --server ${url}`)
    expect([code, stderr]).toEqual([2, expect.stringContaining('the server does not say which')])
  })
})

test('a connection that began with TLS reconnects only with TLS', async () => {
  const authority = await certificateAuthority()
  const config = `authorization {user: app, password: "${SECRET}"}\n`
  const secure = await startServer({config: config + tlsConfig(await authority.issue('server'))})
  const plain = await startServer({config})
  const target = {port: secure.port}
  const {url, clients, sent} = await record(target)

  const env = {SSL_CERT_FILE: authority.ca}
  const running = nats.start(`sub a --server ${url} ${PASSWORD}`, {env})
  await running.waitFor('stderr', /Subscribing/)
  const shell = nats.inTerminal(`shell --server ${url} ${PASSWORD}`, {env, cols: 200})
  await shell.waitFor('stdout', />/)
  shell.write('pub b 1\r')
  await shell.waitFor('stdout', /Published.*>/s)

  target.port = plain.port
  for (const client of clients) client.destroy()
  await shell.waitFor('stdout', /Disconnected/)
  shell.write('pub b 2\r')
  await shell.waitFor('stdout', /error:.*does not support TLS/)
  await running.waitFor('stderr', /does not support TLS; this connection began with TLS/)
  expect(sent()).not.toContain(SECRET)

  target.port = secure.port
  await running.waitFor('stderr', /Reconnected/)
})
