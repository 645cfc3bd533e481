import {randomUUID} from 'node:crypto'
import {describe, expect, test} from 'vitest'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {startHttpProxy} from '#support/proxies/http.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const password = `p${randomUUID()}`
const user = (name: string, more = '') => `{user: ${name}, password: "${password}" ${more}}`
const config = `
  system_account: SYS
  accounts {
    SYS {users: [${user('sys')}, ${user('pinger', ', permissions: {publish: "$SYS.REQ.SERVER.PING"}')}]}
    A {users: [${user('a')}, ${user('guest', ', permissions: {publish: {deny: ">"}}')}]}
    B {users: [${user('b')}]}
  }\n`
const server = await startServer({config})
const urlOf = (name: string) => server.url.replace('://', `://${name}:${password}@`)
await connectTo(urlOf('b'))

const login = (name: string) => `--user ${name} --password ${password}`
const SWITCHED = {code: 0, stderr: expect.stringMatching(/^\S+ Using the context prod-sys, .*\n$/)}

/** Saves the contexts prod and prod-sys, and returns a function that runs commands with prod. */
async function withContexts(own: string, system: string, url = server.url) {
  const home = temporaryFolder()
  await nats.each(
    [`context add prod -s ${url} ${own}`, `context add prod-sys -s ${url} ${system}`],
    {home},
  )
  return (line: string) => nats(`${line} --context prod`, {home})
}

describe('the context NAME-sys', () => {
  test('is not used for what the own user may see', async () => {
    const run = await withContexts(login('a'), login('sys'))
    const accounts = async (line: string) => {
      const rows: {account: string; connections?: number}[] = JSON.parse(
        (await run(`server report ${line} --json`)).stdout,
      )
      return rows.filter(({connections}) => connections !== 0).map(({account}) => account)
    }
    expect(new Set(await accounts('connections'))).toEqual(new Set(['A']))
    expect(await accounts('accounts')).toEqual(['A'])
    expect(await accounts('connections --account B')).toEqual(['B'])
    expect(await accounts('accounts --all')).toContain('B')
  })

  test('is not used if the own user has the system account', async () => {
    const run = await withContexts(login('sys'), login('nobody'))
    expect(await run('server list')).toMatchObject({code: 0, stderr: ''})
    expect((await run('server check server --name x')).stdout).toContain('no server with name x')
  })

  test.each(['a', 'guest', 'pinger', 'nobody'])(
    'is used if the user %s is refused',
    async (name) => {
      const run = await withContexts(login(name), login('sys'))
      expect(await run('server request variables')).toMatchObject(SWITCHED)
      if (name !== 'a') expect(await run('server report connections')).toMatchObject(SWITCHED)
    },
  )

  test('is used if a subscriber takes the requests of the own user', async () => {
    const other = await startServer({config})
    const run = await withContexts(login('a'), login('sys'), other.url)
    const {nc} = await connectTo(other.url.replace('://', `://a:${password}@`))
    nc.subscribe('>')
    expect(await run('server list')).toMatchObject(SWITCHED)
  })

  test('replaces a login in the URL', async () => {
    const home = temporaryFolder()
    await nats.each(
      [`context add prod -s ${urlOf('a')}`, `context add prod-sys -s ${urlOf('sys')}`],
      {home},
    )
    expect(await nats('server list --context prod', {home})).toMatchObject(SWITCHED)
  })

  test.each([
    ['server list', 2],
    ['server doctor', 1],
    ['server check server --name x', 2],
  ])('keeps the proxy and the authority of %s', async (line, connections) => {
    const authority = await certificateAuthority()
    const behind = await startServer({
      config: config + tlsConfig(await authority.issue('server')),
    })
    const {address, asked} = await startHttpProxy({port: behind.port})
    const run = await withContexts(login('a'), login('sys'))

    const {stdout, stderr} = await run(
      `${line} --http-proxy http://${address} --tlsca ${authority.ca}`,
    )
    expect(stdout + stderr).not.toContain('cannot connect')
    expect(asked).toHaveLength(connections)
  })

  test('may have a client certificate as its login', async () => {
    const authority = await certificateAuthority()
    const tls = tlsConfig(await authority.issue('server'), {ca: authority.ca, verify: true})
    const {url} = await startServer({
      config: `${tls.replace('verify', 'verify_and_map')}
        system_account: SYS
        accounts {SYS {users: [{user: "sys@a.test"}]}, A {users: [{user: "a@a.test"}]}}`,
    })
    const certified = async (name: string) => {
      const {cert, key} = await authority.issue(name, {hosts: [`${name}@a.test`]})
      return `--tlscert ${cert} --tlskey ${key}`
    }
    const run = await withContexts(await certified('a'), await certified('sys'), url)
    expect(await run(`server list --tlsca ${authority.ca}`)).toMatchObject(SWITCHED)
  })

  test('does not send its login without TLS if it requires TLS', async () => {
    const {ca} = await certificateAuthority()
    const run = await withContexts(login('a'), `${login('sys')} --tlsca ${ca}`)
    expect(await run('server list')).toMatchObject({
      code: 5,
      stderr: expect.stringContaining('does not support TLS'),
    })
  })
})
