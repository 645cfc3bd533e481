import {describe, expect, test} from 'vitest'
import {chooseLogin} from '#core/connection/login/auth.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {connectionVariables} from '#core/connection/variables.ts'

function choose(
  flags: Record<string, string>,
  saved: Record<string, string> = {},
  env: Record<string, string> = {},
) {
  const settings = resolveSettings(flags, env, {name: 'dev', context: saved})
  const {user, password, token, key, sent, unused} = chooseLogin(
    settings,
    settings.server.value[0]!,
  )
  return {sends: {user, password, token, key: key?.kind}, sent, unused}
}

const plain = {user: 'user', password: 'pass'}

describe('credentials for a server', () => {
  test.each<[string, Record<string, string>, Record<string, string>, object]>([
    ['user and password', plain, {}, plain],
    ['a user alone', {user: 'u'}, {}, {token: 'u'}],
    ['a password alone', {password: 'p'}, {}, {}],
    ['a URL with user and password', {server: 'user:pass@h'}, {}, plain],
    ['a URL with a token', {server: 's3cret@h'}, {}, {token: 's3cret'}],
    [
      'a URL before user and password by flag',
      {server: 'user:pass@h', user: 'user', password: 'wrong'},
      {},
      plain,
    ],
    ['a URL before a token by flag', {server: 's3cret@h', token: 'bad'}, {}, {token: 's3cret'}],
    ['a URL by flag before the context', {server: 'a:b@h'}, plain, {user: 'a', password: 'b'}],
    [
      'the context with a password by flag before a URL',
      {server: 'a:b@h', password: 'new'},
      plain,
      {user: 'user', password: 'new'},
    ],
    ['the URL before a token of the context', {server: 'user:pass@h'}, {token: 't'}, plain],
    ['flags before the URL of the context', plain, {url: 'a:b@h'}, plain],
    ['a token by flag before the URL of the context', {token: 't'}, {url: 'a:b@h'}, {token: 't'}],
    ['a token with user and password', {...plain, token: 't'}, {}, {...plain, token: 't'}],
    ['a token of the context with user and password', plain, {token: 't'}, {...plain, token: 't'}],
    ['a token by flag with those of the context', {token: 't'}, plain, {...plain, token: 't'}],
    [
      'a user by flag as a token with those of the context',
      {user: 'app'},
      plain,
      {...plain, token: 'app'},
    ],
    ['user and password with creds', {...plain, creds: 'c'}, {}, {...plain, key: 'creds'}],
    ['user and password before an nkey', {...plain, nkey: 'n'}, {}, plain],
    ['creds by flag before user and password of the context', {creds: 'c'}, plain, {key: 'creds'}],
    ['an nkey by flag before user and password of the context', {nkey: 'n'}, plain, {key: 'nkey'}],
    ['creds before an nkey', {creds: 'c', nkey: 'n'}, {}, {key: 'creds'}],
    ['an nkey before a JWT', {nkey: 'n', jwt: 'j', seed: 's'}, {}, {key: 'nkey'}],
    ['a JWT with its seed', {jwt: 'j', seed: 's'}, {}, {key: 'jwt'}],
    ['creds with a token', {creds: 'c', token: 't'}, {}, {key: 'creds', token: 't'}],
    [
      'creds with a user in the URL',
      {creds: 'c', server: 'user:pass@h'},
      {},
      {key: 'creds', ...plain},
    ],
    ['credentials that nsc keeps', {}, {nsc: 'nsc://O/A/U'}, {key: 'nsc'}],
    ['nothing', {}, {}, {}],
  ])('%s', (_, flags, saved, sends) => {
    expect(choose(flags, saved).sends).toEqual({
      user: undefined,
      password: undefined,
      token: undefined,
      key: undefined,
      ...sends,
    })
  })
})

describe('logins that exclude each other', () => {
  /** Each login as flags, as variables and in a context, and what it sends. */
  const LOGINS = {
    password: [plain, {NATS_USER: 'user', NATS_PASSWORD: 'pass'}, plain, plain],
    creds: [{creds: 'c'}, {NATS_CREDS: 'c'}, {creds: 'c'}, {key: 'creds'}],
    nkey: [{nkey: 'n'}, {NATS_NKEY: 'n'}, {nkey: 'n'}, {key: 'nkey'}],
    jwt: [{jwt: 'j'}, {NATS_JWT: 'j'}, {user_jwt: 'j'}, {key: 'jwt'}],
    token: [{token: 't'}, {NATS_TOKEN: 't'}, {token: 't'}, {token: 't'}],
    url: [{server: 'a:b@h'}, {NATS_URL: 'a:b@h'}, {url: 'a:b@h'}, {user: 'a', password: 'b'}],
  } as const
  const PAIRS = [
    ['password', 'creds'],
    ['password', 'nkey'],
    ['password', 'jwt'],
    ['creds', 'nkey'],
    ['creds', 'jwt'],
    ['nkey', 'jwt'],
    ['url', 'password'],
    ['url', 'token'],
  ] as const

  test.each([...PAIRS, ...PAIRS.map(([a, b]) => [b, a] as const)])(
    '%s wins over %s as a flag over a variable and a context, and as a variable over a context',
    (winner, loser) => {
      const [flags, env, , sends] = LOGINS[winner]
      const [, otherEnv, otherSaved] = LOGINS[loser]
      expect(choose(flags, {}, otherEnv).sends).toEqual(sends)
      expect(choose(flags, otherSaved).sends).toEqual(sends)
      expect(choose({}, otherSaved, env).sends).toEqual(sends)

      // So it does in a program that the command runs.
      const settings = resolveSettings(flags, otherEnv, {name: 'dev', context: otherSaved})
      const exported = connectionVariables(settings) as Record<string, string>
      expect(choose({}, otherSaved, exported).sends).toEqual(sends)
    },
  )
})

describe('the explanation', () => {
  test('names the source of sent credentials, without secrets', () => {
    const env = {NATS_USER: 'app', NATS_PASSWORD: 'p1'}
    expect(choose({}, {}, env).sent).toEqual(['user "app" (NATS_USER, NATS_PASSWORD)'])
    expect(choose({password: 'p2'}, plain).sent).toEqual([
      'user "user" (context "dev" (user), --password)',
    ])
    expect(choose({user: 'tok1'}).sent).toEqual(['token (--user, a user without a password)'])
    expect(choose({server: 'nats://u:p3@h'}).sent).toEqual(['user "u" in the URL (--server)'])
    expect(choose({server: 'nats://tok2@h'}).sent).toEqual(['token in the URL (--server)'])
    expect(choose({creds: 'a.creds'}).sent).toEqual(['credentials file (--creds)'])
    expect(choose({jwt: 'a', seed: 'b'}).sent).toEqual(['JWT (--jwt)'])
  })

  test('explains why credentials are not sent', () => {
    expect(choose({password: 'p'}).unused).toEqual(['--password: no user is given'])
    expect(choose({}, {user: 'u'}).unused).toEqual(['context "dev" (user): no password is given'])
    expect(choose({nkey: 'n'}, plain).unused).toEqual([
      'context "dev" (user): --nkey takes precedence',
    ])
    expect(choose({nkey: 'n', ...plain}).unused).toEqual([
      '--nkey: user and password take precedence',
    ])
    expect(choose({creds: 'c', nkey: 'n'}).unused).toEqual(['--nkey: --creds takes precedence'])
    expect(choose({server: 'a:b@h', ...plain}).unused).toEqual(['--user: the URL takes precedence'])
    expect(choose({}, {url: 'a:b@h', ...plain}).unused).toEqual([
      'the user in the URL: context "dev" (user) takes precedence',
    ])
  })
})
