import {cpSync, mkdirSync, rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {createAuthFixture} from '#support/fixtures/auth-examples.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'

const {server, home, file, run, json} = await createAuthFixture()
/** Without the program nsc, and in another folder. */
const elsewhere = {home, cwd: temporaryFolder(), env: {PATH: temporaryFolder()}}
const rtt = (flags: string) => nats(`rtt 1 ${flags}`, elsewhere)
await run('auth account push SHOP --context ACME-sys')

test('nsc:// logs in as a user of the store', async () => {
  expect(await rtt(`-s ${server.url} --creds nsc://ACME/SHOP/alice`)).toMatchObject({code: 0})

  // The operator names the server.
  await run('context save stored --nsc nsc://ACME/SHOP/alice')
  expect(await rtt('--context stored')).toMatchObject({code: 0})
})

test('a context with a user of nsc has the servers of its operator', async () => {
  await run('context save firm --nsc nsc://ACME/SHOP/alice')
  const other = await startServer()
  const inShell = await nats(`shell --server ${other.url}`, {
    ...elsewhere,
    stdin: 'rtt 1 --context firm',
  })
  expect(inShell).toMatchObject({code: 0, stdout: expect.stringContaining(`:${server.port}`)})

  const withUrl = (NATS_URL: string) => ({...elsewhere, env: {...elsewhere.env, NATS_URL}})
  await nats.fails('rtt 1 --context firm', 2, 'NATS_URL disagree', withUrl(other.url))
  expect((await nats('rtt 1 --context firm', withUrl(server.url))).code).toBe(0)
})

test.each([
  ['nsc://ACME/SHOP/nobody', 'the store has no user'],
  ['nsc://ACME/../alice', 'use the form nsc://OPERATOR/ACCOUNT/USER'],
  ['nsc://ACME/SHOP/alice?store=x', 'nsc is not installed'],
])('%s is refused', async (url, error) => {
  await nats.fails(['rtt', '-s', server.url, '--creds', url], 2, error, elsewhere)
})

test('a saved path works in another folder', async () => {
  await run(`context add mine --server ${server.url} --creds alice.creds`)
  expect(await rtt('--context mine')).toMatchObject({code: 0})

  const kept = "context add kept --creds env://CREDS --tlsca ~/ca.pem --tlscert '$DIR/c.pem'"
  expect(await json(kept)).toMatchObject({creds: 'env://CREDS', ca: '~/ca.pem', cert: '$DIR/c.pem'})
})

test('a user without a seed, or in two stores, is refused', async () => {
  const line = `rtt -s ${server.url} --creds nsc://ACME/SHOP/alice`
  rmSync(file('keys'), {recursive: true})
  await nats.fails(line, 2, 'has no seed', elsewhere)

  const copy = join(home, 'copy')
  const settings = join(home, '.config', 'nats', 'nsc')
  cpSync(file('stores'), copy, {recursive: true})
  mkdirSync(settings, {recursive: true})
  writeFileSync(join(settings, 'nsc.json'), JSON.stringify({store_root: copy}))
  await nats.fails(line, 2, 'is in two stores', elsewhere)
})
