import {writeFileSync} from 'node:fs'
import type {Socket} from 'node:net'
import {createAccount} from '@nats-io/nkeys'
import {describe, expect, test} from 'vitest'
import {operatorAuth, secretFile} from '#support/fixtures/auth.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {startServer} from '#support/servers/server.ts'

/** What happens to a login on its way: it arrives, is held back, or gets another password. */
type Login = 'good' | 'late' | 'wrong'

const LOGIN = '--user app --password right'
const CONFIG = 'authorization { user: app, password: right, timeout: 2 }'
const REJECTED = 'Authorization Violation: the server rejected user "app" (--user, --password)\n'

/** Starts a proxy that treats the logins of its connections in this order. Later ones arrive. */
async function startLoginProxy(server: {port: number}, logins: Login[]) {
  const left = [...logins]
  let newest: Socket
  const {url} = await startProxy(server, (client, upstream) => {
    const login = left.shift() ?? 'good'
    newest = client
    upstream.pipe(client)
    client.on('data', (data) => {
      if (login === 'good') upstream.write(data)
      if (login === 'wrong') upstream.write(String(data).replace('"right"', '"wrong"'))
    })
  })
  return {url, left, cut: () => newest.destroy()}
}

/** Starts `nats reply`, whose first login succeeds. */
async function startWorker(logins: Login[]) {
  const server = await startServer({config: CONFIG})
  const proxy = await startLoginProxy(server, ['good', ...logins])
  const worker = server.nats.start(`reply work done ${LOGIN} -s ${proxy.url}`)
  await worker.waitFor('stderr', /Listening/)
  return {server, proxy, worker}
}

/** Starts a server whose configuration can be replaced while it runs. */
async function startReloadable(config: string) {
  // A reload fails if the name is only on the command line.
  const named = (text: string) => `server_name: reloaded\n${text}`
  const file = await secretFile('server.conf', named(config))
  const server = await startServer({name: 'reloaded', args: ['--config', file]})
  const reload = (changed: string) => {
    writeFileSync(file, named(changed))
    process.kill(server.pid, 'SIGHUP')
  }
  return {server, reload}
}

describe('a login that reaches the server too late', () => {
  test.each(['2.9', '2.10', 'newest'] as const)('is a timeout with server %s', async (version) => {
    const server = await startServer({config: CONFIG, version})
    const {url} = await startLoginProxy(server, ['late'])
    expect(await server.nats(`pub a b ${LOGIN} -s ${url}`)).toMatchObject({
      code: 6,
      stderr: expect.stringMatching(
        /: Authentication Timeout: the login did not reach the server in time\nnats: hint: try again; /,
      ),
    })
  })
})

describe('a command that reconnects', () => {
  test.each<[Login[]]>([
    [['late', 'good', 'late', 'good']],
    [['late', 'late', 'late', 'good']],
    [['wrong', 'late', 'good']],
    [['late', 'wrong', 'good']],
    [['wrong', 'good', 'wrong', 'good']],
  ])('goes on after the logins %j', async (logins) => {
    const {server, proxy, worker} = await startWorker(logins)
    for (let count = 1; proxy.left.length > 0; count++) {
      proxy.cut()
      await worker.waitFor('stderr', (text) => text.split('>>> Reconnected').length > count)
    }

    await expect
      .poll(() => server.nats(`request work now --raw ${LOGIN}`))
      .toMatchObject({stdout: expect.stringContaining('done'), code: 0})
    expect(worker.stderr().includes('Authentication Timeout')).toBe(logins.includes('late'))
    worker.kill()
    expect((await worker.done).code).toBe(0)
  })

  test.each<[Login[]]>([
    [['wrong', 'wrong']],
    [['late', 'wrong', 'wrong']],
    [['wrong', 'late', 'wrong']],
  ])('ends with exit code 4 after the logins %j', async (logins) => {
    const {proxy, worker} = await startWorker(logins)
    proxy.cut()
    expect(await worker.done).toMatchObject({code: 4, stderr: expect.stringContaining(REJECTED)})
    expect(proxy.left).toEqual([])
  })

  test('ends with exit code 4 when a reload changes the password', async () => {
    const {server, reload} = await startReloadable(CONFIG)
    const worker = server.nats.start(`reply work done ${LOGIN}`)
    await worker.waitFor('stderr', /Listening/)

    reload(CONFIG.replace('right', 'new'))
    expect(await worker.done).toMatchObject({code: 4, stderr: expect.stringContaining(REJECTED)})
  })

  test('ends with exit code 4 when its user is revoked', async () => {
    const operator = operatorAuth()
    const {server, reload} = await startReloadable(operator.configBeforeRevocation)
    const creds = await secretFile('revoked.creds', operator.revoked.creds)
    const worker = server.nats.start(['reply', 'work', 'done', '--creds', creds])
    await worker.waitFor('stderr', /Listening/)

    reload(operator.config)
    expect(await worker.done).toMatchObject({
      code: 4,
      stderr: expect.stringContaining('the server rejected credentials file (--creds)\n'),
    })
  })
})

test('an auth callout that does not answer is a refusal, because the server reports one', async () => {
  const server = await startServer({
    config: `authorization {
      timeout: 2
      users: [{user: auth, password: auth}]
      auth_callout { issuer: ${createAccount().getPublicKey()}, auth_users: [auth] }
    }`,
  })
  await server.nats.fails(`pub a b ${LOGIN}`, 4, REJECTED)
})
