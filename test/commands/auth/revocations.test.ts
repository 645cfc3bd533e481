import {cpSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {startOperator} from '#support/fixtures/auth-operator.ts'
import {place} from '#support/fixtures/auth-store.ts'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'

const ACCEPTED = 0
const REFUSED = 4

/** Two stores with the user eve, and a server that has their account. */
async function startTeam() {
  const store = await startOperator()
  const {home, run, codes, server, push} = store
  await run('auth user add eve APP --defaults --credential eve.creds')
  const colleague = place()
  cpSync(home, colleague.home, {recursive: true})

  const pull = push('APP --save --force').replace('push', 'pull')
  const logIn = async (creds = 'eve.creds') =>
    (await codes(`rtt 1 --no-context --server ${server.url} --creds ${creds}`))[0]
  return {...store, colleague, pull, logIn}
}

test('an outdated store sends nothing, until it follows the advice', async () => {
  const {run, push, pull, colleague, logIn} = await startTeam()
  await run('auth user rm eve APP --revoke --force', push('APP'))
  await colleague.run('auth account edit APP --connections 50', 'auth account add NEW --defaults')

  for (const words of ['APP', 'APP --force', 'APP --dry-run', '--all --force']) {
    const {stderr} = await colleague.fails(push(words), 8, 'undo the revocation of user eve')
    expect(stderr).toMatch(/account pull APP --save.*--rm-revocation/)
  }
  await colleague.fails(push('NEW').replace('push', 'query'), 3, 'the servers have no account')
  expect(await logIn()).toBe(REFUSED)

  await colleague.run(pull, 'auth account edit APP --connections 50', push('APP'))
  expect(await logIn()).toBe(REFUSED)
  await colleague.run('auth account edit APP --rm-revocation eve', push('APP'))
  expect(await logIn()).toBe(ACCEPTED)
})

test('a push keeps the revocation of an activation token', async () => {
  const {run, push, colleague, rewrite, claimsOf} = await startTeam()
  const exports = ['a.*', '*.b'].map((subject) => ({subject, type: 'stream', token_req: true}))
  const revoked = [{...exports[0], revocations: {[claimsOf('SYSTEM').sub]: 1000}}, exports[1]]
  rewrite(({nats}) => (nats.exports = revoked), 'APP')
  await run(push('APP'), push('APP'))

  colleague.rewrite(({nats}) => (nats.exports = exports), 'APP')
  await colleague.fails(push('APP --force'), 8, 'undo the revocation of account SYSTEM')
})

test('a signing key needs a confirmation, unless it was added here', async () => {
  const {home, run, push, colleague} = await startTeam()
  await run('auth account keys add APP web', push('APP'))
  cpSync(home, colleague.home, {recursive: true})
  await run('auth account keys rm APP --key web --force', push('APP'))

  await colleague.run('auth account edit APP --connections 50')
  await colleague.fails(push('APP'), 2, 'Add 1 signing key')
  await colleague.run(push('APP --force'))
})

test('a push fails if the servers then lack its revocation', async () => {
  const {run, fails, push, server} = await startTeam()
  // The proxy confirms each push without passing it on.
  const {url} = await startProxy(server, (client, upstream) => {
    upstream.pipe(client)
    splitOperations(client, (line, bytes) => {
      const [, reply] = /^PUB \S+\.CLAIMS\.UPDATE (\S+) /.exec(line) ?? []
      const done = JSON.stringify({server: {name: server.name}, data: {code: 200}})
      upstream.write(reply ? `PUB ${reply} ${done.length}\r\n${done}\r\n` : bytes)
    })
  })

  await run('auth account edit APP --revoke eve')
  for (const words of ['APP', '--all --force']) {
    await fails(push(words).replace(server.url, url), 1, 'lacks the revocation of user eve')
  }
})

test('a pull keeps a revocation that was not pushed yet', async () => {
  const {run, fails, push, pull, colleague, claimsOf, logIn} = await startTeam()
  await run('auth account edit APP --revoke eve')
  await colleague.run('auth account edit APP --connections 50', push('APP'))

  await fails(pull, 0, 'kept the revocation of user eve')
  expect(claimsOf('APP').nats.limits.conn).toBe(50)
  expect((await fails(push('APP'), 0, '')).stderr).toBe('')
  expect(await logIn()).toBe(REFUSED)
  expect((await fails(pull, 0, '')).stderr).not.toContain('kept')
})

test('a pull that cannot sign changes nothing', async () => {
  const {run, fails, push, pull, claimsOf, seedFile} = await startTeam()
  await run('auth account edit APP --revoke eve')
  const before = claimsOf('APP')
  rmSync(seedFile(before.iss))

  await fails(pull, 8, 'the store has no key of operator O')
  expect(claimsOf('APP')).toEqual(before)
  await run(push('APP app.jwt').replace('push', 'pull'), 'auth import app.jwt --force')
  expect(claimsOf('APP').nats.revocations).toBeUndefined()
})

test('removing a user revokes credentials from a clock that is ahead', async () => {
  const {home, run, push, colleague, claimsOf, logIn} = await startTeam()
  colleague.rewrite((claims) => (claims.iat += 7200), 'APP', 'eve')
  const jwt = readFileSync(colleague.file('stores/O/accounts/APP/users/eve.jwt'), 'utf8')
  const creds = readFileSync(join(home, 'eve.creds'), 'utf8')
  writeFileSync(join(home, 'ahead.creds'), creds.replace(/^eyJ.*/m, jwt))
  expect(await logIn('ahead.creds')).toBe(ACCEPTED)

  await run('auth user rm eve APP --revoke --force', push('APP'))
  expect(await logIn('ahead.creds')).toBe(REFUSED)
  await run('auth user add eve APP --defaults --credential new.creds', 'auth check')
  expect(await logIn('new.creds')).toBe(ACCEPTED)

  const {sub} = claimsOf('APP', 'eve')
  await run(`auth user rm ${sub} APP --revoke --force`)
  expect(claimsOf('APP').nats.revocations[sub]).toBeLessThanOrEqual(Date.now() / 1000)
})
