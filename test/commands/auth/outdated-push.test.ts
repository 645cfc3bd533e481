// Servers 2.15.4 and later refuse a JWT that is older than theirs, or than the account's deletion.
import {cpSync, rmSync} from 'node:fs'
import {expect, test} from 'vitest'
import {startOperator} from '#support/fixtures/auth-operator.ts'
import {place} from '#support/fixtures/auth-store.ts'
import {startStrictResolver} from '#support/proxies/strict-resolver.ts'
import {nats} from '#support/run/cli.ts'

const SIGNED_AGAIN = 'signed account APP again'

/** The server has APP from a clock that is five minutes ahead. */
async function startAhead() {
  const store = await startOperator()
  const {home, server, run, rewrite} = store
  const {url} = await startStrictResolver(server)
  const account = (words: string) =>
    `auth account ${words} --no-context --server ${url} --creds sys.creds --timeout 20s`

  rewrite((claims) => (claims.iat += 300), 'APP')
  await run(account('push APP'), 'auth user credential app.creds app APP')
  const copy = () => {
    const other = place()
    cpSync(home, other.home, {recursive: true})
    return other
  }
  const logIn = async () =>
    (await store.codes(`rtt 1 --no-context --server ${server.url} --creds app.creds`))[0]
  return {...store, account, copy, logIn}
}

test.each(['APP', '--all'])('a revocation arrives with push %s --force', async (what) => {
  const {run, fails, account, logIn, claimsOf} = await startAhead()
  const ahead = claimsOf('APP').iat
  await run('auth account edit APP --revoke app')
  expect(claimsOf('APP').iat).toBeLessThan(ahead)
  await fails(account(`push ${what}`), 2, '--force')
  expect(await logIn()).toBe(0)

  const {stdout} = await fails(account(`push ${what} --force`), 0, SIGNED_AGAIN)
  expect(stdout).not.toContain('Update failed')
  expect(await logIn()).toBe(4)
  expect(claimsOf('APP').iat).toBe(ahead + 1)
  expect((await fails(account('push APP'), 0, '')).stderr).toBe('')
})

test('a yes to the question signs the account again', async () => {
  const {run, options, account, logIn} = await startAhead()
  await run('auth account edit APP --revoke app')
  const asking = nats.inTerminal(account('push APP'), {...options, cols: 200})
  await asking.waitFor('stdout', /Replace a newer version.*y\/N/s)
  asking.write('y\r')
  expect(await asking.done).toMatchObject({code: 0, stdout: expect.stringContaining(SIGNED_AGAIN)})
  expect(await logIn()).toBe(4)
})

test("without the operator's key, the account fails and the others are pushed", async () => {
  const {run, fails, account, claimsOf, seedFile} = await startAhead()
  await run('auth account edit APP --revoke app', 'auth account add SHOP --defaults')
  const {iss} = claimsOf('APP')
  rmSync(seedFile(iss))

  const {stdout} = await fails(account('push --all --force'), 9, 'some accounts were not updated')
  expect(stdout).toMatch(new RegExp(`Update failed.*${iss}.*account SHOP.*Update completed`, 's'))
})

test('an account that is dated ahead is deleted, and comes back only by its name', async () => {
  const {run, account, copy, logIn} = await startAhead()
  const old = copy()
  await run('auth account edit APP --connections 5', account('rm APP --push --force'))
  expect(await logIn()).toBe(4)

  const before = old.claimsOf('APP')
  await old.fails(account('push APP'), 1, 'by its name with --force')
  await old.fails(account('push --all --force'), 1, 'by its name with --force')
  expect(old.claimsOf('APP')).toEqual(before)
  await old.fails(account('push APP --force'), 0, SIGNED_AGAIN)
  expect(await logIn()).toBe(0)
})

test('a deletion that is later than every known time is explained', async () => {
  const {run, account, copy} = await startAhead()
  await run('auth account edit APP --connections 5')
  const old = copy()
  await run(account('rm APP --push --force'))
  const {stdout, stderr} = await old.fails(account('push APP --force'), 1, 'not updated')
  expect(stdout).toContain('push again after that time')
  expect(stderr).not.toContain('--force')
})

test('an account is not signed again to undo a revocation', async () => {
  const {run, account, copy, logIn} = await startAhead()
  const old = copy()
  await run('auth account edit APP --revoke app', account('push APP --force'))

  const before = old.claimsOf('APP')
  for (const what of ['--all', 'APP']) {
    await old.fails(account(`push ${what} --force`), 8, 'would undo the revocation of user app')
  }
  expect(old.claimsOf('APP')).toEqual(before)
  expect(await logIn()).toBe(4)
})
