import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {credsAuthenticator} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {createAuthFixture} from '#support/fixtures/auth-examples.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {hasFix} from '#support/servers/fixes.ts'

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
