import {describe, expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

/** In each account, users who may send all requests, system requests, or neither. */
const account = (name: string) => `${name} {users: [
  {user: ${name}, password: p}
  {user: ${name}-monitor, password: p, permissions: {publish: ["$SYS.REQ.>", "$JS.API.INFO"]}}
  {user: ${name}-few, password: p, permissions: {publish: ["$SYS.REQ.USER.INFO", "$JS.API.INFO"]}}
  {user: ${name}-denied, password: p, permissions: {publish: {deny: "$SYS.REQ.SERVER.>"}}}
  {user: ${name}-none, password: p, permissions: {publish: "$JS.API.INFO"}}
]}`
const ACCOUNTS = `accounts {\n${['SYS', 'ADMIN', 'APP'].map(account).join('\n')}\n}`

async function ask({nats}: TestServer, user: string) {
  const line = `account info --user ${user} --password p`
  const {stdout, stderr, code} = await nats(line)
  // That user may not ask who it is.
  const others = user.endsWith('-none') ? stderr.replace(/.*nats auth explain.*\n/, '') : stderr
  expect({stderr: others, code}).toEqual({stderr: '', code: 0})
  const json = await nats.json(line)
  const text = /System Account: (.*)/.exec(stdout)?.[1]
  expect(json.system_account_measured).toBe(text !== 'not measured')
  return [text, json.system_account]
}

describe.each(['2.9', '2.10', 'newest'] as const)('nats-server %s', async (version) => {
  const server = await startServer({version, config: `${ACCOUNTS}\nsystem_account: ADMIN`})

  test.each([
    ['ADMIN', true],
    ['ADMIN-monitor', true],
    ['SYS', false],
    ['SYS-monitor', false],
    ['APP', false],
  ])('the server decides whether %s is in the system account', async (user, isSystem) => {
    expect(await ask(server, user)).toEqual([String(isSystem), isSystem])
  })

  test('SYS is not the system account if system_account is missing', async () => {
    const forgotten = await startServer({version, config: ACCOUNTS})
    expect(await ask(forgotten, 'SYS')).toEqual(['false', false])
  })

  test.each(['ADMIN-few', 'ADMIN-none', 'APP-denied'])('%s gets no verdict', async (user) => {
    expect(await ask(server, user)).toEqual(['not measured', false])
  })
})

test('a request that is known to be refused is not sent, and JSON keeps its guess', async () => {
  const server = await startServer({config: `${ACCOUNTS}\nsystem_account: SYS`})
  expect(await ask(server, 'SYS')).toEqual(['true', true])
  expect(await ask(server, 'SYS-few')).toEqual(['not measured', true])
  expect(await ask(server, 'SYS-denied')).toEqual(['not measured', true])
  expect(server.log()).not.toContain('Violation')
})

test('a service that answers every request does not make a system account', async () => {
  const server = await startServer({config: `${ACCOUNTS}\nno_auth_user: APP`})
  const {nc} = await connectTo(server.url)
  nc.subscribe('$SYS.REQ.SERVER.>', {callback: (_, message) => void message.respond('{}')})
  await nc.flush()
  expect(await ask(server, 'APP')).toEqual(['false', false])
})
