// The daily work of nsc, tested by its effect on a server.

import {existsSync, mkdirSync, readFileSync, renameSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {createAuthFixture} from '#support/fixtures/auth-examples.ts'
import {place} from '#support/fixtures/auth-store.ts'
import {nats} from '#support/run/cli.ts'
import {freePorts, startServer} from '#support/servers/server.ts'

const {home, options, server, run, codes, json, fails, file} = await createAuthFixture({
  jetstream: true,
})
const PUSH = 'auth account push --all --force --context ACME-sys'
const as = (user: string) => `--server ${server.url} --creds ${user}.creds`
const addUser = (name: string, words: string) =>
  `auth user add ${name} ${words} --credential ${name}.creds`

test('push --all shows what differs, and pushes only that', async () => {
  await run(PUSH, 'auth account edit BUYER --connections 10 --description Buyers')
  const {stdout, code} = await nats('auth account push --all --dry-run --context ACME-sys', options)
  expect([code, stdout]).toEqual([10, expect.stringMatching(/BUYER\n.*limits.conn: -1 → 10/s)])

  await fails('auth account push --all --context ACME-sys', 2, '--force')
  expect((await json(PUSH)).accounts).toMatchObject([{name: 'BUYER'}])
  expect((await json(PUSH)).accounts).toEqual([])
})

test('a service may reply, but not publish', async () => {
  await run(addUser('stock', 'SHOP --sub-allow stock.get --allow-pub-response'), PUSH)
  const service = nats.start(`reply stock.get 5 ${as('stock')}`, options)
  await service.waitFor('stderr', /Listening/)

  expect(await run(`request stock.get x --raw ${as('alice')}`)).toEqual(['5\n'])
  expect(await codes(`pub other x ${as('stock')}`)).toEqual([4])
})

test('default permissions apply to users without their own', async () => {
  await run(addUser('plain', 'BUYER --defaults'), 'auth account edit BUYER --pub-deny secret', PUSH)
  expect(await codes(`pub secret x ${as('plain')}`, `pub a x ${as('plain')}`)).toEqual([4, 0])
  await run('auth account edit BUYER --clear-permissions', PUSH)
  expect(await codes(`pub secret x ${as('plain')}`)).toEqual([0])
})

test('an edited role keeps its users, and a plain key signs users', async () => {
  const {key} = await json('auth account keys add SHOP --plain')
  await run(
    addUser('role', 'SHOP --key service'),
    addUser('signed', `SHOP --key ${key} --defaults`),
  )
  await run('auth account keys edit SHOP service --pub-allow new', PUSH)
  expect(
    await codes(`pub new x ${as('role')}`, `pub svc.a x ${as('role')}`, `pub a x ${as('signed')}`),
  ).toEqual([0, 4, 0])
})

test('revocations are listed, and can be undone', async () => {
  await run(addUser('one', 'OTHER --defaults'), addUser('two', 'OTHER --defaults'))
  const after = async (flags: string) => {
    await run(`auth account edit OTHER ${flags}`, PUSH)
    return codes(`rtt ${as('one')}`, `rtt ${as('two')}`)
  }

  expect(await after('--revoke one')).toEqual([4, 0])
  expect((await json('auth account info OTHER')).revocations).toMatchObject([{user: 'one'}])
  expect(await after('--rm-revocation one --revoke * --at 1h')).toEqual([0, 0])
  expect(await after('--revoke *')).toEqual([4, 4])
  expect(await after('--rm-revocation *')).toEqual([0, 0])
})

test('limits for a number of replicas', async () => {
  await run(
    'auth account add TIERS --js-tier 1 --js-streams 1',
    addUser('tiers', 'TIERS --defaults'),
    PUSH,
  )
  const add = (name: string) => `stream add ${name} --subjects ${name} --defaults ${as('tiers')}`
  expect((await codes(add('A'), add('B'))).map(Boolean)).toEqual([false, true])
  await fails('auth account edit SHOP --js-tier 3', 2, '--no-jetstream')
})

test('another store pulls an account, and imports a user and an activation token', async () => {
  const other = place()
  const {token} = await json('auth operator info ACME')
  writeFileSync(join(other.home, 'operator.jwt'), token)
  const {creds} = await json('context info ACME-sys')
  await other.run(
    'auth operator import operator.jwt',
    `auth account pull SHOP --save --server ${server.url} --creds ${creds}`,
    `auth import ${join(home, 'alice.creds')}`,
    'auth user credential copy.creds alice SHOP',
    `rtt --server ${server.url} --creds copy.creds`,
  )
  const keys = await other.json('auth operator keys list --all')
  expect(keys.filter((key: {seed_in_store: boolean}) => key.seed_in_store)).toMatchObject([
    {owner: 'user alice of SHOP'},
  ])

  const {public_key: buyer} = await json(
    `auth explain ${file('stores/ACME/accounts/BUYER/BUYER.jwt')}`,
  )
  await run(
    `auth account exports activation secret.get OTHER --target-account ${buyer} --output token.jwt`,
    'auth account imports add secret secret.get BUYER --source OTHER --service --activation token.jwt',
    PUSH,
  )
  await nats.start(`reply secret.get 7 ${as('one')}`, options).waitFor('stderr', /Listening/)
  expect(await run(`request secret.get x --raw ${as('plain')}`)).toEqual(['7\n'])
})

test('a removed account is refused by the server, and its seeds stay', async () => {
  await run('auth account add GONE --defaults', addUser('gone', 'GONE --defaults'), PUSH)
  await run(`rtt ${as('gone')}`)
  await fails('auth account rm GONE', 2, '--force')
  await fails('auth account rm SYSTEM --force', 2, 'is the system account')

  const {public_key: key} = await json('auth account rm GONE --push --force --context ACME-sys')
  expect(await codes(`rtt ${as('gone')}`)).toEqual([4])
  expect(await codes('auth account info GONE')).toEqual([3])
  expect(existsSync(file('keys', 'keys', 'A', key.slice(1, 3), `${key}.nk`))).toBe(true)
})

test('a server with the memory resolver requires signing keys, and has another system account', async () => {
  const own = place()
  await own.run(
    'auth init STRICT',
    'auth account add OPS --defaults',
    addUser('old', 'OPS --defaults'),
    'auth operator keys add STRICT',
    'auth operator edit --require-signing-keys --system-account OPS',
    ...['OPS', 'APP', 'SYSTEM'].map((name) => `auth account edit ${name}`),
    addUser('new', 'OPS --defaults'),
    'server generate conf --operator STRICT --mem-resolver',
  )
  const text = readFileSync(join(own.home, 'conf', 'local.conf'), 'utf8')
  const [port] = await freePorts(1)
  const {url} = await startServer({port, config: text.slice(text.indexOf('# Operator'))})

  const list = (user: string) => `server list --server ${url} --creds ${user}.creds`
  expect(await own.codes(list('old'), list('new'))).toEqual([4, 0])
  await own.run('auth operator rm STRICT --force')
  expect(await own.codes('auth operator info STRICT')).toEqual([3])
})

test('a store that nsc keeps elsewhere is found, beside the usual one', async () => {
  const own = place()
  await own.run('auth init MOVED')
  const [stores, keys, settings] = ['stores', 'vault', 'nsc'].map((name) => join(own.home, name))
  renameSync(own.file('stores'), stores!)
  renameSync(own.file('keys'), keys!)
  mkdirSync(settings!)
  writeFileSync(join(settings!, 'nsc.json'), JSON.stringify({store_root: stores}))
  await own.run('auth operator add USUAL')

  const env = {NSC_HOME: settings!, NKEYS_PATH: keys!}
  const results = await nats.each(
    ['MOVED', 'USUAL'].map((name) => `auth user add kim SYSTEM --defaults --operator ${name}`),
    {...own.options, env},
  )
  expect(results).toMatchObject([{code: 0}, {code: 0}])
  expect(existsSync(join(stores!, 'MOVED/accounts/SYSTEM/users/kim.jwt'))).toBe(true)
})
