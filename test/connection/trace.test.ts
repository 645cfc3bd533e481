import {connect, headers} from '@nats-io/transport-node'
import {expect, onTestFinished, test} from 'vitest'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {SILENT} from '#core/output/reporter.ts'
import {operatorAuth, passwordAuth} from '#support/fixtures/auth.ts'
import {nats} from '#support/run/cli.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

async function traced(server: TestServer, flags: Record<string, string> = {}) {
  const trace: string[] = []
  const settings = resolveSettings({server: server.url, ...flags}, {})
  const connection = await openConnection(settings, {
    reporter: SILENT,
    trace: (text) => trace.push(text),
  })
  onTestFinished(() => closeConnection(connection))
  return {connection, trace}
}

test('shows the server of the connection', async () => {
  const server = await startServer()
  const {code, stderr} = await nats(['pub', 'probe', '', '-q', '-s', server.url, '--trace'])
  expect(code).toBe(0)
  expect(stderr).toMatch(new RegExp(`^\\d\\d:\\d\\d:\\d\\d >>> Connected to ${server.url}\n$`))
})

test('shows all kinds of requests, and their replies', async () => {
  const server = await startServer()
  const {connection, trace} = await traced(server, {'inbox-prefix': 'my.inbox'})
  const service = await connect({servers: server.url})
  onTestFinished(() => service.close())

  const answered = headers()
  answered.set('Kind', 'test')
  service.subscribe('ask', {
    callback: (_, message) => void message.respond('"yes"', {headers: answered}),
  })
  await service.flush()

  await connection.request('ask', '{"n":1}')
  await connection.request('ask', '', {noMux: true, timeout: 60_000})
  connection.publish('news', 'no request')
  await expect(connection.request('nobody')).rejects.toThrow()

  expect(trace.slice(1)).toEqual([
    '>>> ask\n{"n":1}',
    '<<< ask\nNATS/1.0\nKind: test\n"yes"',
    '>>> ask',
    '<<< ask\nNATS/1.0\nKind: test\n"yes"',
    '>>> nobody',
    '<<< nobody\nNATS/1.0 503\nNats-Subject: nobody',
  ])
})

test('shows the beginning of a long body', async () => {
  const {connection, trace} = await traced(await startServer())
  await connection.request('nobody', 'x'.repeat(5000)).catch(() => {})
  expect(trace[1]).toBe(`>>> nobody\n${'x'.repeat(4096)}… (5000 bytes)`)
})

test('hides passwords, tokens, seeds and JWTs', async () => {
  const server = await startServer({config: passwordAuth([{user: 'app', password: 'p4ssw0rd'}])})
  const user = operatorAuth().user()
  const {connection, trace} = await traced(server, {
    user: 'app',
    password: 'p4ssw0rd',
    token: 't0ken',
  })

  const body = `p4ssw0rd, t0ken, ${user.seed} and ${user.jwt} for app`
  await connection.request('nobody', body).catch(() => {})
  expect(trace[1]).toBe('>>> nobody\n***, ***, *** and *** for app')
})

test('hides a password that was given by its location', async () => {
  const server = await startServer({config: passwordAuth([{user: 'app', password: 'p4ssw0rd'}])})
  const password = `data:;base64,${btoa('p4ssw0rd')}`
  const {connection, trace} = await traced(server, {user: 'app', password})
  await connection.request('nobody', 'it is p4ssw0rd').catch(() => {})
  expect(trace[1]).toBe('>>> nobody\nit is ***')
})

test('hides values of keys, also in direct responses', async () => {
  const server = await startServer({jetstream: true})
  const {connection, trace} = await traced(server)
  const bucket = {name: 'KV_CFG', subjects: ['$KV.CFG.>'], allow_direct: true}
  await connection.request('$JS.API.STREAM.CREATE.KV_CFG', JSON.stringify(bucket))
  await connection.request('$KV.CFG.password', 's3cret')
  await connection.request('$JS.API.DIRECT.GET.KV_CFG.$KV.CFG.password')
  await connection.request('$JS.API.STREAM.MSG.GET.KV_CFG', '{"seq":1}')

  const shown = trace.join('\n')
  expect(shown).toContain('(6 bytes)')
  expect(shown).not.toContain('s3cret')
  expect(shown).not.toContain(Buffer.from('s3cret').toString('base64'))
})
