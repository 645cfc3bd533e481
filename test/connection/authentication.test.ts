import {readFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {
  nkeyAuth,
  type OperatorAuth,
  operatorAuth,
  passwordAuth,
  secretFile,
  tokenAuth,
} from '#support/fixtures/auth.ts'
import {nats} from '#support/run/cli.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

const nkey = nkeyAuth()
const operator: OperatorAuth = operatorAuth()
const bob = operator.user('bob')

type Servers = Record<'open' | 'password' | 'token' | 'nkey' | 'operator', TestServer>
const configs = {
  open: '',
  password: passwordAuth([{user: 'user', password: 'pass'}]),
  token: tokenAuth('s3cret'),
  nkey: nkey.config,
  operator: operator.config,
}
const started = Object.entries(configs).map(
  async ([name, config]) => [name, await startServer({config})] as const,
)
const servers = Object.fromEntries(await Promise.all(started)) as Servers
const files = {
  creds: await secretFile('bob.creds', bob.creds),
  nkey: await secretFile('user.nk', `${nkey.seed}\n`),
  jwt: await secretFile('bob.jwt', bob.jwt),
  seed: await secretFile('bob.seed', bob.seed),
  text: await secretFile('text', 'nothing of interest\n'),
}

const probe = (server: keyof Servers, args: string[], env: Record<string, string> = {}) =>
  nats(['pub', 'probe', '', '-q', '-s', `127.0.0.1:${servers[server].port}`, ...args], {env})
const userinfo = (server: keyof Servers, login: string, ...args: string[]) =>
  nats([
    'pub',
    'probe',
    '',
    '-q',
    '-s',
    `nats://${login}@127.0.0.1:${servers[server].port}`,
    ...args,
  ])

const accepted = {code: 0, stderr: ''}
const refused = (text: string) => ({
  code: 4,
  stdout: '',
  stderr: expect.stringMatching(
    new RegExp(`^nats: error: cannot connect to nats://127.0.0.1:\\d+: ${text}`),
  ),
})
const misused = (text: string) => ({
  code: 2,
  stdout: '',
  stderr: expect.stringContaining(`nats: error: ${text}`),
})

describe('user and password', () => {
  test('are taken from flags, variables, and URLs', async () => {
    expect(await probe('password', ['--user', 'user', '--password', 'pass'])).toMatchObject(
      accepted,
    )
    expect(await probe('password', [], {NATS_USER: 'user', NATS_PASSWORD: 'pass'})).toMatchObject(
      accepted,
    )
    expect(
      await probe('password', ['--password', 'pass'], {NATS_USER: 'user', NATS_PASSWORD: 'x'}),
    ).toMatchObject(accepted)
    expect(await userinfo('password', 'user:pass')).toMatchObject(accepted)
    expect(
      await userinfo('password', 'user:pass', '--user', 'user', '--password', 'wrong'),
    ).toMatchObject(accepted)
  })

  test('are reported with their source if they are wrong', async () => {
    const wrong = await probe('password', ['--user', 'user', '--password', 'wr0ng'])
    expect(wrong).toMatchObject(
      refused('Authorization Violation: the server rejected user "user" \\(--user, --password\\)'),
    )
    expect(wrong.stderr).not.toContain('wr0ng')

    expect(await probe('password', ['--user', 'user'])).toMatchObject(
      refused(
        'Authorization Violation: the server rejected token \\(--user, a user without a password\\)',
      ),
    )
    expect(await probe('password', ['--password', 'pass'])).toMatchObject(
      refused('.*none were sent; not sent: --password: no user is given\n'),
    )
    expect(await probe('password', [])).toMatchObject(
      refused('.*the server requires credentials, but none were sent\n'),
    )

    expect(
      await userinfo('password', 'user:wrong', '--user', 'user', '--password', 'pass'),
    ).toMatchObject(
      refused(
        '.*user "user" in the URL \\(--server\\); not sent: --user: the URL takes precedence\n',
      ),
    )
  })
})

describe('a token', () => {
  test('is taken from its flag and variable, from the user without a password, and from a URL', async () => {
    expect(await probe('token', ['--token', 's3cret'])).toMatchObject(accepted)
    expect(await probe('token', ['--user', 's3cret'])).toMatchObject(accepted)
    expect(await probe('token', ['--user', 's3cret', '--token', 'bad'])).toMatchObject(accepted)
    expect(
      await probe('token', ['--token', 's3cret', '--user', 'u', '--password', 'p']),
    ).toMatchObject(accepted)
    expect(await probe('token', [], {NATS_TOKEN: 's3cret'})).toMatchObject(accepted)
    expect(await probe('token', [], {NATS_USER: 's3cret'})).toMatchObject(accepted)
    expect(await userinfo('token', 's3cret')).toMatchObject(accepted)
  })

  test('is reported with its source if it is wrong', async () => {
    expect(await probe('token', ['--token', 'bad'])).toMatchObject(
      refused('.*the server rejected token \\(--token\\)\n'),
    )
    expect(await probe('token', ['--token', 's3cret', '--user', 'bad'])).toMatchObject(
      refused('.*--user, a user without'),
    )
    expect(await probe('token', [])).toMatchObject(refused('.*none were sent'))
  })
})

describe('an nkey', () => {
  test('is read from a file', async () => {
    expect(await probe('nkey', ['--nkey', files.nkey])).toMatchObject(accepted)
    expect(await probe('nkey', ['--nkey', `file://${files.nkey}`])).toMatchObject(accepted)
    expect(await probe('nkey', [], {NATS_NKEY: files.nkey})).toMatchObject(accepted)
  })

  test('is refused by servers without this user or without nkeys', async () => {
    expect(await probe('operator', ['--nkey', files.nkey])).toMatchObject(
      refused('.*the server rejected nkey \\(--nkey\\)\n'),
    )
    expect(await probe('open', ['--nkey', files.nkey])).toMatchObject(
      refused('the server does not use nkeys\n'),
    )
  })

  test('must be an existing file with a seed', async () => {
    expect(await probe('nkey', ['--nkey', 'nofile.nk'])).toMatchObject(
      misused('--nkey: cannot read nofile.nk: there is no such file\n'),
    )
    expect(await probe('nkey', [], {NATS_NKEY: files.text})).toMatchObject(
      misused(`NATS_NKEY: ${files.text} has no nkey seed\n`),
    )
  })

  test('is reported as damaged without being shown', async () => {
    // Not the last letter, because some of its bits are unused.
    const damaged = nkey.seed.replace(/.(?=.{9}$)/, (letter) => (letter === 'A' ? 'B' : 'A'))
    const file = await secretFile('damaged.nk', damaged)
    const result = await probe('nkey', ['--nkey', file])
    expect(result).toMatchObject(misused(`--nkey: ${file} has a damaged nkey seed\n`))
    expect(result.stderr).not.toContain(damaged)
  })
})

describe('a password or token', () => {
  test('can be a reference to a variable, a file or embedded data', async () => {
    const secret = await secretFile('secret', 'pass\n')
    for (const password of ['env://SECRET', `file://${secret}`, 'data:;base64,cGFzcw==']) {
      expect(
        await probe('password', ['--user', 'user', '--password', password], {SECRET: 'pass'}),
      ).toMatchObject(accepted)
    }

    expect(await probe('token', ['--token', 'env://SECRET'], {SECRET: 's3cret'})).toMatchObject(
      accepted,
    )
    expect(await probe('token', ['--token', 'env://NOTSET'])).toMatchObject(
      misused('--token: the variable NOTSET is not set\n'),
    )
  })
})

describe('credentials', () => {
  test('are read from a path, file://, env:// and data:', async () => {
    const embedded = `data:;base64,${Buffer.from(bob.creds).toString('base64')}`
    expect(await probe('operator', ['--creds', files.creds])).toMatchObject(accepted)
    expect(await probe('operator', ['--creds', `file://${files.creds}`])).toMatchObject(accepted)
    expect(await probe('operator', ['--creds', 'env://MINE'], {MINE: bob.creds})).toMatchObject(
      accepted,
    )
    expect(await probe('operator', ['--creds', embedded])).toMatchObject(accepted)
    expect(await probe('operator', [], {NATS_CREDS: files.creds})).toMatchObject(accepted)
  })

  test('are read from a path with variables', async () => {
    const env = {FOLDER: dirname(files.creds), NAME: 'bob'}
    for (const path of ['$FOLDER/bob.creds', `$FOLDER/\${NAME}.creds`]) {
      expect(await probe('operator', ['--creds', path], env)).toMatchObject(accepted)
    }
    expect(await probe('operator', ['--creds', '$NOTSET/bob.creds'])).toMatchObject(
      misused('--creds: cannot read $NOTSET/bob.creds: there is no such file\n'),
    )
  })

  test('are read from a path that begins with ~', async () => {
    const home = join(files.creds, '..')
    const result = await nats(
      [
        'pub',
        'probe',
        '',
        '-q',
        '-s',
        `127.0.0.1:${servers.operator.port}`,
        '--creds',
        '~/bob.creds',
      ],
      {home},
    )
    expect(result).toMatchObject(accepted)
  })

  test('take precedence over an nkey, and are sent together with user and password', async () => {
    expect(await probe('operator', ['--creds', files.creds, '--nkey', files.nkey])).toMatchObject(
      accepted,
    )
    const login = ['--user', 'user', '--password', 'pass']
    expect(await probe('password', ['--creds', files.creds, ...login])).toMatchObject(accepted)
    expect(await probe('operator', ['--creds', files.creds, ...login])).toMatchObject(accepted)
  })

  test('must be an existing file with a JWT and a seed', async () => {
    expect(await probe('operator', ['--creds', 'no.creds'])).toMatchObject(
      misused('--creds: cannot read no.creds: there is no such file\n'),
    )
    expect(await probe('operator', ['--creds', files.text])).toMatchObject(
      misused(`--creds: ${files.text} has no JWT\n`),
    )
    expect(await probe('operator', ['--creds', files.jwt])).toMatchObject(
      misused(`--creds: ${files.jwt} has no nkey seed\n`),
    )
    expect(await probe('operator', ['--creds', 'env://NOTSET'])).toMatchObject(
      misused('--creds: the variable NOTSET is not set\n'),
    )
  })

  test('of a revoked or expired user are refused', async () => {
    const revoked = await secretFile('revoked.creds', operator.revoked.creds)
    const expired = await secretFile('expired.creds', operator.user('late', {expiresIn: -60}).creds)
    for (const creds of [revoked, expired]) {
      expect(await probe('operator', ['--creds', creds])).toMatchObject(
        refused('.*rejected credentials file \\(--creds\\)(, which expired on .*)?\n'),
      )
    }
  })

  test('of op need that program, and those of nsc a user in the store', async () => {
    expect(await probe('operator', ['--creds', 'nsc://OP/APP/bob'])).toMatchObject(
      misused('--creds: the store has no user nsc://OP/APP/bob\n'),
    )
    expect(await probe('operator', ['--creds', 'op://a/b/c'])).toMatchObject(
      misused('--creds: op is not installed or not in PATH\n'),
    )
  })
})

describe('a JWT with its seed', () => {
  test('can be given as text or as files', async () => {
    expect(await probe('operator', ['--jwt', bob.jwt, '--seed', bob.seed])).toMatchObject(accepted)
    expect(await probe('operator', ['--jwt', files.jwt, '--seed', files.seed])).toMatchObject(
      accepted,
    )
    expect(await probe('operator', [], {NATS_JWT: files.jwt, NATS_SEED: bob.seed})).toMatchObject(
      accepted,
    )
  })

  test('is refused without its seed, and a seed without its JWT', async () => {
    expect(await probe('operator', ['--jwt', files.jwt])).toMatchObject(
      refused('.*the server rejected JWT \\(--jwt\\)\n'),
    )
    expect(await probe('operator', ['--seed', files.seed])).toMatchObject(
      misused('--seed needs a JWT\n'),
    )
    expect(await probe('operator', ['--jwt', files.creds, '--seed', files.text])).toMatchObject(
      misused(`--seed: ${files.text} has no nkey seed\n`),
    )
  })
})

describe('no error', () => {
  test('shows a secret', async () => {
    const everything = [
      '--token',
      'tok-secret',
      '--user',
      'me',
      '--password',
      'pw-secret',
      '--jwt',
      bob.jwt,
      '--seed',
      bob.seed,
    ]

    const {code, stderr} = await probe('password', [...everything, '--trace'])
    expect(code).toBe(4)
    for (const secret of ['tok-secret', 'pw-secret', bob.jwt, bob.seed]) {
      expect(stderr).not.toContain(secret)
    }

    expect(readFileSync(files.creds, 'utf8')).toContain(bob.jwt)
  })
})
