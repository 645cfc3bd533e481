import {expect, test} from 'vitest'
import {operatorAuth, secretFile} from '#support/fixtures/auth.ts'
import {nats} from '#support/run/cli.ts'
import type {Claims} from '#topics/auth/jwt/claims.ts'
import {signJwt} from '#topics/auth/jwt/jwt.ts'
import {getSeed, type KeyKind, newKey} from '#topics/auth/jwt/nkeys.ts'

const auth = operatorAuth()

function sign(signer: KeyKind, subject: KeyKind, claims: object) {
  const sub = newKey(subject).getPublicKey()
  return {sub, jwt: signJwt({iss: '', sub, name: 'N', nats: claims} as Claims, newKey(signer))}
}

test('reads a token, a file and stdin under all names, and never shows the seed', async () => {
  const {creds, jwt, seed, publicKey} = auth.user('alice')
  const file = await secretFile('alice.creds', creds)
  const {stdout} = await nats(['jwt', 'decode', file])
  expect(stdout).toContain(`User alice (${publicKey})\n\nToken:`)
  expect(stdout).not.toContain(seed)
  expect(stdout).not.toContain('Validation Issues')

  for (const line of [`jwt d ${jwt}`, `auth jwt ${file}`, `auth jwt decode ${file}`, 'jwt de -']) {
    expect(await nats(line, {stdin: creds})).toMatchObject({stdout, code: 0})
  }

  const claims = JSON.parse(Buffer.from(jwt.split('.')[1] ?? '', 'base64url').toString())
  expect(await nats.json(['jwt', 'decode', file])).toEqual(claims)
  const refused = await nats.fails(['jwt', 'decode', seed], 2, 'give a secret in a file')
  expect(refused.stderr).not.toContain(seed)
})

test('an expired JWT is an issue, and no failure', async () => {
  expect(await nats(['jwt', 'decode', auth.user('old', {expiresIn: -60}).jwt])).toMatchObject({
    stdout: expect.stringMatching(/Validation Issues:\n\n +Expired: /),
    code: 0,
  })
})

test.each([
  [
    'Operator',
    'operator',
    'operator',
    {strict_signing_key_usage: true},
    'strict_signing_key_usage: true',
  ],
  [
    'Account',
    'operator',
    'account',
    {mappings: {a: [{subject: 'b'}]}},
    'mappings: a: [{"subject":"b"}]',
  ],
  ['Activation', 'account', 'account', {subject: 'a.>', kind: 'stream'}, 'Import Subject: a.>'],
  ['Authorization Request', 'server', 'account', {user_nkey: 'U1'}, 'User NKey: U1'],
  ['Authorization Response', 'account', 'user', {error: 'no'}, 'Error: no'],
] as const)('shows an %s', async (kind, signer, subject, claims, line) => {
  const {sub, jwt} = sign(signer, subject, {type: kind.toLowerCase().replace(' ', '_'), ...claims})
  const {stdout} = await nats(['jwt', 'decode', jwt])
  expect(stdout).toContain(`${kind} N (${sub})`)
  expect(stdout).toContain(line)
})

test('hides secrets in claims', async () => {
  const secret = crypto.randomUUID()
  const seed = getSeed(newKey('user'))
  const login = {user: 'alice', pass: secret, auth_token: secret, name: seed}
  const {jwt} = sign('server', 'account', {type: 'authorization_request', connect_opts: login})

  for (const {stdout} of await nats.each([`jwt decode ${jwt}`, `jwt decode ${jwt} --json`])) {
    expect(stdout).toContain('alice')
    expect(stdout).not.toContain(secret)
    expect(stdout).not.toContain(seed)
  }
})

test('refuses damaged JWTs', async () => {
  const [head, claims] = auth.user().jwt.split('.')
  await nats.fails(`jwt decode ${head}.${claims}`, 1, 'the JWT is incomplete')
  await nats.fails(`jwt decode ${head}.${claims}.AAAA`, 1, 'the signature of the JWT is not valid')

  const {jwt} = sign('operator', 'account', {type: 'account', exports: 5})
  await nats.fails(`jwt decode ${jwt}`, 1, 'the JWT has invalid claims')
})
