import {cpSync, rmSync} from 'node:fs'
import {expect, test} from 'vitest'
import {startOperator} from '#support/fixtures/auth-operator.ts'
import {place, readServerConfig} from '#support/fixtures/auth-store.ts'
import {nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'

const QUIET = {code: 0, stderr: ''}

test("warns that it undoes a colleague's edit, and needs a yes", async () => {
  const {home, run, push} = await startOperator()
  const old = place()
  cpSync(home, old.home, {recursive: true})
  await run('auth account edit APP --subscriptions 5', push('APP'))
  await old.run('auth account edit APP --connections 50')
  const undone = 'the push replaces a different version of account APP'

  await old.fails(push('--all --dry-run'), 10, undone)
  const asking = nats.inTerminal(push('APP'), old.options)
  await asking.waitFor('stdout', /Replace the servers' version of account APP\?.*y\/N/s)
  expect(asking.stdout()).not.toContain('continues')
  asking.write('n\r')
  expect(await asking.done).toMatchObject({code: 1})

  await old.fails(push('APP'), 2, 'pass --force')
  const {code, stderr} = await nats(push('APP --force'), old.options)
  expect({code, stderr}).toEqual({code: 0, stderr: expect.stringContaining(undone)})
  expect(stderr).toContain('the push changes limits.conn: -1 → 50')
})

test('neither warns nor asks about changes of its own store', async () => {
  const {options, run, push} = await startOperator()
  await run('auth account edit APP --revoke app --connections 5', push('APP'))
  await run('auth account edit APP --rm-revocation app', 'auth account edit APP --connections 9')
  const {code, stdout} = await nats.shownInTerminal(push('APP'), options)
  expect({code, stdout}).toEqual({code: 0, stdout: expect.not.stringMatching(/WARNING|Replace/)})
})

test('shows what a push from a fresh checkout removes', async () => {
  const {options, file, run, push} = await startOperator()
  await run('auth account keys add APP packer --pub-allow parcels', push('APP'))
  await run(
    'auth account keys rm APP --key packer --force',
    'auth account edit APP --connections 3',
  )
  rmSync(file('lineage'), {recursive: true})

  // It grants no new access, so a terminal does not ask either.
  const {code, stdout: stderr} = await nats.shownInTerminal(push('APP'), {...options, cols: 300})
  expect(code).toBe(0)
  expect(stderr).toContain('the push removes the role packer')
  expect(stderr).toContain('the push changes limits.conn: -1 → 3')
  // The author of the differences is unknown, so the warning names none.
  expect(stderr).toContain('the push replaces a different version of account APP on the servers;')
  expect(await nats(push('APP'), options)).toMatchObject(QUIET)
})

test('refuses after the files of the store went back to an earlier version', async () => {
  const {home, options, file, run, push} = await startOperator()
  cpSync(file('stores'), `${home}/earlier`, {recursive: true})
  await run('auth account edit APP --revoke app', push('APP'), 'auth account edit APP --tags a')
  cpSync(`${home}/earlier`, file('stores'), {recursive: true})
  await run('auth account edit APP --tags b')
  await nats.fails(push('APP'), 8, 'would undo the revocation of user app', options)
})

test('reads the version of a memory resolver, and applies the same rules', async () => {
  const {home, run} = place()
  await run(
    'auth init O',
    'auth user credential sys.creds sys SYSTEM',
    'auth user credential app.creds app APP',
  )
  const config = readServerConfig(home, 'O').replace(/resolver: \{[^}]*\}/, 'resolver: MEMORY')
  const server = `--no-context --server ${(await startServer({config})).url}`
  const sys = `${server} --creds sys.creds`
  const old = place()
  cpSync(home, old.home, {recursive: true})

  // The server loads an account when its first user connects.
  await run(`rtt 1 ${server} --creds app.creds`, 'auth account edit APP --connections 5')
  await run(`auth account push APP ${sys}`)
  await old.run('auth account edit APP --subscriptions 50')
  await old.fails(`auth account push APP ${sys}`, 2, 'pass --force')

  await run('auth account edit APP --revoke app', `auth account push APP ${sys}`)
  const {stderr} = await old.fails(`auth account push APP --force ${sys}`, 8, 'would undo')
  const [, pull] = /`nats (auth account pull .*?)`/.exec(stderr)!
  await old.run(`${pull} --force ${sys}`, 'auth account edit APP --subscriptions 50')
  const pushed = await nats(`auth account push APP ${sys} --json`, old.options)
  expect(JSON.parse(pushed.stdout)).toMatchObject({kept: false, servers: [{ok: true}]})
  await old.fails(`rtt 1 ${server} --creds app.creds`, 4, 'Authorization Violation')
})

test('fails for a signing key that the servers do not trust', async () => {
  const {options, run, push} = await startOperator()
  const [added] = await run('auth operator keys add O')
  const [key] = /O[A-Z2-7]{55}/.exec(added!)!
  await run(`auth account add LATE --defaults --key ${key}`, 'auth account add FINE --defaults')

  expect(await nats(push('LATE'), options)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining(`it does not trust the signing key ${key}`),
  })
  expect(await nats(push('FINE'), options)).toMatchObject(QUIET)

  // Servers before 2.15.4 have stored it, so they do not differ.
  const isStored = (await nats(push('LATE').replace('push', 'query'), options)).code === 0
  const unknown = 'the signing key of account LATE is unknown to'
  await nats.fails(push('--all --force'), isStored ? 0 : 1, unknown, options)
})

test('--all names accounts that only the servers have', async () => {
  const {options, run, push} = await startOperator()
  await run('auth account add GONE --defaults', push('GONE'))
  expect(await nats(push('--all'), options)).toMatchObject(QUIET)

  await run('auth account rm GONE --force')
  const {code, stdout, stderr} = await nats(push('--all --json'), options)
  expect(code).toBe(0)
  expect(JSON.parse(stdout).only_on_servers).toMatchObject([{name: 'GONE'}])
  expect(stderr).toMatch(/WARNING: the account GONE \(\w+\) exists only on the servers/)
})

test('a user who may only push is told what was not checked', async () => {
  const {options, run, push} = await startOperator()
  await run(
    'auth user edit sys SYSTEM --pub-deny $SYS.REQ.SERVER.PING.VARZ,$SYS.REQ.CLAIMS.LIST --credential sys.creds',
    'auth account edit APP --tags a',
  )
  const {code, stdout, stderr} = await nats(push('--all --force'), options)
  expect({code, stdout}).toEqual({code: 0, stdout: expect.stringContaining('Success 1')})
  expect(stderr.match(/not checked/g)).toHaveLength(2)
})

test('says how to get a user of the system account', async () => {
  const {run, fails, server} = await startOperator()
  const push = `auth account push APP --no-context --server ${server.url}`
  await run('auth user credential app.creds app APP')
  await fails(`${push} --creds app.creds`, 4, 'nats auth user credential sys.creds sys SYSTEM')

  await run('auth user rm sys SYSTEM --force')
  await fails(push, 4, 'nats auth user add sys SYSTEM --defaults --credential sys.creds')
})
