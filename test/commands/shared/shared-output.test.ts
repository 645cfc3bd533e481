// What people pass on to others, or leave on a disk, does not reveal logins.
import {randomUUID} from 'node:crypto'
import {chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {startOperator} from '#support/fixtures/auth-operator.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const SECRET = randomUUID()
const server = await startServer({jetstream: true})

test('the JWT of a bearer is masked in --json and in events', async () => {
  const {home, options, run, json, push, server} = await startOperator()
  await run(
    'auth account edit APP --bearer',
    'auth account keys add APP web --bearer',
    'auth user add eve APP --key web --credential eve.creds',
    push('APP'),
  )
  const [jwt] = /^eyJ.*/m.exec(readFileSync(join(home, 'eve.creds'), 'utf8'))!
  expect((await json('auth user info eve APP')).token).toBe('***')
  expect((await json('auth user info eve APP --secrets')).token).toBe(jwt)
  expect((await json('auth user info app APP')).token).toMatch(/^eyJ/)

  const there = `--no-context --server ${server.url}`
  const events = nats.start(`events --all --cloudevent --creds sys.creds ${there}`, options)
  await events.waitFor('stderr', /Listening/)
  await run(`pub a b --jwt ${jwt} ${there}`)
  await events.waitFor('stdout', /client_disconnect/)
  expect(events.stdout()).not.toContain(jwt.split('.')[2])
})

test.each([
  `latency --duration 100ms --server-b ${server.url.replace('//', `//app:${SECRET}@`)}`,
  `bench pub a --msgs 5 --header Authorization:${SECRET} -HOther:${SECRET} --html r.html`,
  `bench run {"stages":[{"name":"a","jobs":[{"kind":"pub","subject":"a","msgs":5,"header":["A:${SECRET}"]}]}]} --html r.html`,
])('the result has no secret: %s', async (line) => {
  const cwd = temporaryFolder()
  const {code, stdout, stderr} = await server.nats([...line.split(' '), '--json'], {cwd})
  expect(code, stderr).toBe(0)
  const reports = readdirSync(cwd).map((name) => readFileSync(join(cwd, name), 'utf8'))
  expect(stdout + reports.join()).not.toContain(SECRET)
  expect(stdout).toContain(':***')
})

test('a report omits the secrets of an older result', async () => {
  const cwd = temporaryFolder()
  const {stdout} = await server.nats('bench pub a --msgs 5 --header A:value --json')
  writeFileSync(join(cwd, 'old.json'), stdout.replaceAll('A:***', `A:${SECRET}`))
  expect((await nats('bench compare old.json --html r.html', {cwd})).code).toBe(0)
  expect(readFileSync(join(cwd, 'r.html'), 'utf8')).not.toContain(SECRET)
})

test('a benchmark still sends the values of its headers', async () => {
  const inbox = await (await connectTo(server.url)).listen('headers')
  await server.nats('bench pub headers --msgs 1 --repeat 2 --header A:value')
  const messages = await inbox.until(2)
  expect(messages.map(({headers}) => headers?.get('A'))).toEqual(['value', 'value'])
})

test.each([
  `context add a --socks-proxy socks5://app:one,${SECRET},three@127.0.0.1:1`,
  `context add a --server nats://app:one,${SECRET},three@127.0.0.1:1`,
  `rtt --server nats://app:1,${SECRET},three@127.0.0.1:1`,
  `rtt --server 127.0.0.1:1 --http-proxy socks5://app:one,${SECRET},three@127.0.0.1:1`,
  `rtt --server app:one,${SECRET},three@127.0.0.1:1`,
  `server ls --monitor http://app:${SECRET},two@127.0.0.1:1`,
  `context ls nats://app:one,${SECRET},three@127.0.0.1:1`,
])('a password with commas is masked: %s', async (line) => {
  const lines = [line, 'context info a', 'context info a --json', 'context explain a', 'context ls']
  const results = await nats.each(lines, {home: temporaryFolder()})
  expect(JSON.stringify(results)).not.toContain(SECRET)
})

test('--trace masks a password where it cuts a body', async () => {
  const body = `${' '.repeat(4080)}${SECRET}`
  const {stderr} = await server.nats(['request', 'nobody', body, '--trace', '--token', SECRET])
  expect(stderr).toContain('(4116 bytes)')
  expect(stderr).not.toContain(SECRET.slice(0, 8))
})

test('the files of a backup are private, or keep the mode that they had', async () => {
  await server.nats.each(['kv add SECRETS', 'kv put SECRETS key value'])
  const cwd = temporaryFolder()
  const listModes = (folder: string) =>
    readdirSync(join(cwd, folder)).map((name) => statSync(join(cwd, folder, name)).mode & 0o777)
  const backUp = async (line: string, folder: string) => {
    const {code, stderr} = await server.nats.shell(`umask 022; nats ${line} ${folder}`, {cwd})
    expect(code, stderr).toBe(0)
    return listModes(folder)
  }

  for (const name of ['plain', 'shared', 'edited']) mkdirSync(join(cwd, name))
  for (const name of ['shared', 'edited']) chmodSync(join(cwd, name), 0o2770)
  expect(await backUp('backup stream KV_SECRETS', 'plain')).toEqual([0o600, 0o600])
  expect(await backUp('backup stream KV_SECRETS', 'shared')).toEqual([0o640, 0o640])
  expect(await backUp('backup edit plain', 'edited')).toEqual([0o640, 0o640])

  for (const name of readdirSync(join(cwd, 'plain'))) chmodSync(join(cwd, 'plain', name), 0o664)
  expect(await backUp('backup stream KV_SECRETS', 'plain')).toEqual([0o664, 0o664])
})
