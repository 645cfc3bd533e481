import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {nats} from '#support/run/cli.ts'

async function withRole(subjects: string) {
  const store = place()
  await store.run('auth init O', `auth account keys add APP team --sub-allow '${subjects}'`)
  const add = (name: string, flags = '') => `auth user add '${name}' APP --key team ${flags}`.trim()
  const listNames = async () =>
    (await store.json('auth user ls APP')).map((user: {name: string}) => user.name)
  return {...store, add, listNames}
}

test('a wildcard is refused only in a name or tag that the role inserts', async () => {
  const {run, fails, add, listNames} = await withRole(
    'user.{{name()}},team.{{tag(Team)}},at.{{account-tag(site)}}',
  )
  for (const name of ['*', 'a.>']) await fails(add(name), 2, 'wildcard in the name')
  await fails(add('kim', "--tags 'team:*'"), 2, 'wildcard in the tag "team:*"')
  await run(add('kim', "--tags 'other:*'"), add('a*b'), "auth user add '>' APP --defaults")

  await fails("auth user edit kim APP --tags 'team:>'", 2, 'wildcard in the tag')
  await fails("auth account edit APP --tags 'site:*'", 2, 'of account "APP"')
  await fails("auth account keys edit APP team --pub-allow '{{tag(other)}}'", 2, 'of user "kim"')
  await run(
    "auth account keys edit APP team --pub-deny '{{name()}}'",
    'auth account edit APP --tags site:a',
  )
  expect(await listNames()).toEqual(['>', 'a*b', 'app', 'kim'])
})

test.each([
  ['kim', 'kim.a'],
  ['kim.a.b', 'kim'],
])('beside %s, the name %s is refused if their subjects overlap', async (first, second) => {
  const {run, fails, add} = await withRole('user.{{name()}}.>')
  await run(add(first), add('kim@example.com'), add('lee.a'), add('lee.b'))
  await fails(add(second), 2, 'gives user "kim" subjects of user "kim.a')
  await run(`auth user add ${second} APP --defaults`)
})

test('such names can share a role until an edit makes their subjects overlap', async () => {
  const {run, fails, add} = await withRole(
    'user.{{name()}},chat.{{name()}}.*,chat.*.{{name()}},all.>',
  )
  await run(add('kim'), add('kim.a'))
  await fails("auth account keys edit APP team --pub-allow '{{name()}}.>'", 2, 'gives user "kim"')
})

test('existing users can still be managed, and auth check reports them', async () => {
  const {run, add, rewrite, options} = await withRole('all')
  await run(add('*'), add('kim'), add('kim.a'))
  const check = async () => (await nats('auth check', options)).stdout
  expect(await check()).not.toContain('subjects of others')

  rewrite(({nats}) => (nats.signing_keys[0].template.sub.allow = ['{{name()}}.>']), 'APP')
  expect(await check()).toMatch(/wildcard in the name of user "\*".*subjects of user "kim.a"/s)
  await run(
    "auth user edit '*' APP --tags a:b",
    "auth user credential - '*' APP --expire 1h",
    'auth account keys edit APP team --description Teams',
    'auth account edit APP --tags a:b',
    add('lee'),
    "auth user rm '*' APP --revoke --force",
    'auth user rm kim.a APP --revoke --force',
  )
  expect(await check()).not.toContain('subjects of others')
})

test('an account that requires signing keys never signs a user with its own key', async () => {
  const {run, fails, rewrite, claimsOf, options} = place()
  await run('auth init O')
  rewrite(({nats}) => (nats.strict_signing_key_usage = true), 'APP')
  expect((await nats('auth check', options)).stdout).toMatch(/user app of APP: signed by A/)
  await fails('auth user add kim APP --defaults', 1, 'nats auth account edit APP')

  await run('auth account edit APP', 'auth user add kim APP --defaults', 'auth user edit app APP')
  const signers = ['kim', 'app'].map((user) => claimsOf('APP', user).iss)
  const [key] = claimsOf('APP').nats.signing_keys
  expect(signers).toEqual([key, key])
  expect((await nats('auth check', options)).stdout).not.toContain('signed by')
})
