import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {credsAuthenticator} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {toServerHash} from '#core/jetstream/cluster/hash.ts'
import {createAuthFixture} from '#support/fixtures/auth-examples.ts'
import {place} from '#support/fixtures/auth-store.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {hasFix} from '#support/servers/fixes.ts'
import {readJwt} from '#topics/auth/jwt/jwt.ts'

const {server, home, options, run, json, fails} = await createAuthFixture()
await run(
  ...['SHOP', 'OTHER', 'BUYER'].map(
    (account) => `auth user add u ${account} --defaults --credential ${account}.creds`,
  ),
)

const push = () => run('auth account push --all --force --context ACME-sys')
const as = (account: string) =>
  connectTo(server.url, {
    authenticator: credsAuthenticator(readFileSync(join(home, `${account}.creds`))),
  })

test('a token for one subject of an export is all that its import needs', async () => {
  const activation = 'auth account exports activation'
  await run(
    'auth account exports add private private.* SHOP --activation',
    `${activation} private.b SHOP --target-account BUYER --output b.jwt`,
  )
  expect(await json('auth account imports add --activation b.jwt')).toMatchObject({
    name: 'private',
    subject: 'private.b',
    type: 'stream',
  })
  await fails(
    'auth account imports add all private.* BUYER --activation b.jwt',
    2,
    'is for "private.b"',
  )
  await fails('auth account imports add b private.b OTHER --activation b.jwt', 2, 'another account')
  await fails('auth account imports add', 2, "required argument 'name' not provided")
  await push()

  const inbox = await (await as('BUYER')).listen('private.*')
  await (await as('SHOP')).publish({subject: 'private.a'}, {subject: 'private.b'})
  expect((await inbox.until(1)).map(({subject}) => subject)).toEqual(['private.b'])

  const subjectOf = async (words: string) =>
    (await json(`${activation} ${words} --target-account BUYER`)).subject
  expect(await subjectOf('private SHOP')).toBe('private.*')
  expect(await subjectOf('private SHOP --subject private.c')).toBe('private.c')
  await fails(
    `${activation} private SHOP --subject private.> --target-account BUYER`,
    2,
    'not a subset',
  )
  await fails(`${activation} private.b.c SHOP --target-account BUYER`, 3, 'export not found')
})

test('imports from two accounts can have the same name', async () => {
  const add = (source: string) =>
    `auth account imports add stock stock BUYER --source ${source} --local ${source}.stock`
  await run(
    'auth account exports add stock stock SHOP',
    'auth account exports add stock stock OTHER',
    add('SHOP'),
    add('OTHER'),
  )

  await fails('auth account imports rm stock BUYER --force', 2, 'SHOP.stock')
  await run('auth account imports rm SHOP.stock BUYER --force')
  expect(await json('auth account imports info stock BUYER')).toMatchObject({
    local_subject: 'OTHER.stock',
  })
})

test('account info shows the name of a user beside its key', async () => {
  await push()
  const line = `account info --no-context --server ${server.url} --creds SHOP.creds`
  const {user, user_name: name} = await json(line)
  expect([user, name]).toEqual([expect.stringMatching(/^U\w{55}$/), 'u'])
  expect((await nats(line, options)).stdout).toContain(`User: u (${user})`)
})

test('the same service can be imported from two accounts, with a warning', async () => {
  const add = (source: string, name = source) =>
    `auth account imports add ${name} flow.> BUYER --source ${source} --service`
  await run(
    ...['SHOP', 'OTHER'].map((one) => `auth account exports add flow flow.> ${one} --service`),
  )

  expect(await nats(add('SHOP'), options)).toMatchObject({code: 0, stderr: ''})
  const second = await nats(add('OTHER'), options)
  expect(second.code).toBe(0)
  expect(second.stderr).toContain('also go to the account of the import "SHOP"')
  await fails(add('OTHER', 'again'), 8, 'is already imported')

  if (!hasFix(server, ['2.11.15', '2.12.6'])) {
    const pushed = await nats('auth account push BUYER --force --context ACME-sys', options)
    expect(pushed.stdout).toContain('overlapping subject namespace')
    expect(pushed.code).toBe(1)
    return
  }
  await push()

  const inboxes = [
    await (await as('SHOP')).listen('flow.>'),
    await (await as('OTHER')).listen('flow.>'),
  ]
  await (await as('BUYER')).publish({subject: 'flow.a'})
  for (const inbox of inboxes) expect(await inbox.until(1)).toHaveLength(1)
})

test('tokens for two subjects of one export get different names', async () => {
  const activation = 'auth account exports activation'
  await run(
    'auth account exports add parts parts.* SHOP --activation',
    `${activation} parts.a SHOP --target-account BUYER --output first.jwt`,
    `${activation} parts.b SHOP --target-account BUYER --output second.jwt`,
  )

  const add = 'auth account imports add --activation'
  expect(await json(`${add} first.jwt`)).toMatchObject({name: 'parts', subject: 'parts.a'})
  expect(await json(`${add} second.jwt`)).toMatchObject({name: 'parts.b', subject: 'parts.b'})
  await fails(`${add} first.jwt`, 8, '"parts.a" is already imported')
})

test('the hash of an account is accepted where server 2.15.4 replaces it', async () => {
  const {run, json, fails, options, home, rewrite} = place()
  const [own, source] = ['{{account-hash()}}', '{{account-hash-import()}}']
  await run('auth operator add O', 'auth account add A --defaults', 'auth account add B --defaults')
  await run(`auth account exports add own own.${own}.> A`)
  const add = (name: string, subject: string) =>
    `auth account imports add ${name} ${subject} B --source A`

  await run(`auth account mappings add A orders.* orders.${own}.$1`)
  await fails(`auth account mappings add A jobs jobs.${source}`, 2, `unknown function in ${source}`)
  await fails('auth account mappings add A jobs jobs.{{account-hash(1)}}', 2, 'unknown function')
  await fails(`server mappings jobs jobs.${own} jobs`, 2, `unknown function in ${own}`)

  // In the export the function means A, and in the import B.
  await fails(add('wrong', `own.${own}.>`), 2, 'does not export')
  const imported = await json(add('own', `own.${source}.>`))
  expect(imported.subject).toBe(`own.${source}.>`)

  // An import with a token has the hash itself.
  await run('auth account exports add private private.* A --activation')
  const {subject, token} = await json(add('private', `private.${source}`))
  expect(subject).toBe(`private.${toServerHash(imported.account)}`)

  const importer = readJwt(token, 'token').claims.sub
  await run(`auth account exports add inbox inbox.${toServerHash(importer)} A --service`)
  await fails(`${add('inbox', `inbox.${source}`)} --service`, 2, 'does not export')
  await run(`${add('inbox', `inbox.${own}`)} --service`)

  const [healthy] = await run('auth check')
  expect(healthy).not.toContain('does not')

  // A token that contains the function does not cover the hash.
  const literal = `private.${own}`
  await run(`auth account exports activation ${literal} A --target-account B --output literal.jwt`)
  await fails('auth account imports add --activation literal.jwt', 2, `is for "${literal}"`)
  const unusable = {
    ...imported,
    name: 'literal',
    subject: literal,
    token: readJwt(readFileSync(join(home, 'literal.jwt'), 'utf8'), 'token').jwt,
  }
  rewrite((claims) => claims.nats.imports.push(unusable), 'B')
  expect((await nats('auth check', options)).stdout).toContain(
    'does not accept the activation token',
  )

  await run(`auth account exports rm own.${own}.> A --force`)
  expect((await nats('auth check', options)).stdout).toContain('does not export own.')
})
