import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {place, saying} from '#support/fixtures/auth-store.ts'
import {type Nats, nats} from '#support/run/cli.ts'
import {until} from '#support/servers/client.ts'

describe('the store', () => {
  test('has the folders, the contents and the file modes of nsc', async () => {
    const {file, run} = place()
    const [added] = await run(
      'auth operator add ONE --tags Prod --tags prod --service nats://127.0.0.1:1/ --account-server http://127.0.0.1:2/jwt/v1',
      'auth account add ACC --defaults',
      'auth user add u ACC --defaults',
    )
    expect(added).toMatch(
      /^Operator ONE \((O[A-Z2-7]{55})\)\n\nConfiguration:\n\n +Name: ONE\n +Subject: \1\n +Algorithm: Ed25519\n +Tags: prod\n +Service URL\(s\): nats:\/\/127.0.0.1:1\n +Account Server: http:\/\/127.0.0.1:2\/jwt\/v1\n +Accounts: 1\n +System Account: SYSTEM \(A[A-Z2-7]{55}\)\n +Signing Keys: O[A-Z2-7]{55}\n$/,
    )

    const files = readdirSync(file(), {recursive: true, encoding: 'utf8'}).filter((name) =>
      statSync(file(name)).isFile(),
    )
    const keyless = files.map((name) =>
      name.replace(/[A-Z2-7]{2}\/([A-Z2-7]{56})/, (_, key) => `${key.slice(1, 3) && 'XX'}/KEY`),
    )

    expect(keyless.sort()).toEqual([
      'keys/.gitignore',
      'keys/keys/A/XX/KEY.nk',
      'keys/keys/A/XX/KEY.nk',
      'keys/keys/O/XX/KEY.nk',
      'keys/keys/O/XX/KEY.nk',
      'keys/keys/U/XX/KEY.nk',
      'stores/ONE/.nsc',
      'stores/ONE/ONE.jwt',
      'stores/ONE/accounts/ACC/ACC.jwt',
      'stores/ONE/accounts/ACC/users/u.jwt',
      'stores/ONE/accounts/SYSTEM/SYSTEM.jwt',
    ])
    for (const name of files) expect(statSync(file(name)).mode & 0o777, name).toBe(0o600)

    for (const folder of ['', 'keys', 'stores', 'stores/ONE/accounts']) {
      expect(statSync(file(folder)).mode & 0o777).toBe(0o700)
    }

    for (const name of files.filter((one) => one.endsWith('.nk'))) {
      const [, kind, shard, key] = /(\w)\/(\w\w)\/(\w+)\.nk$/.exec(name)!
      expect([key![0], key!.slice(1, 3)]).toEqual([kind, shard])
    }

    expect(saying(readFileSync(file('stores/ONE/accounts/ACC/ACC.jwt'), 'utf8'))).toEqual({
      name: 'ACC',
      nats: {
        limits: {
          conn: -1,
          data: -1,
          disallow_bearer: true,
          exports: -1,
          imports: -1,
          leaf: -1,
          payload: -1,
          subs: -1,
          wildcards: true,
        },
        type: 'account',
        version: 2,
      },
    })
  })

  test('keeps everything that an edit does not name, including unknown fields and 64-bit numbers', async () => {
    const {file, run, json} = place()
    await run(
      'auth operator add O',
      'auth account add A --jetstream --js-disk 1G --js-consumers 0 --payload 2K --expiry 1h --defaults',
    )

    const path = file('stores/O/accounts/A/A.jwt')
    const {token} = await json('auth account info A')
    expect((await run('auth account info A'))[0]).toContain('Max Consumers Per Stream: unlimited')

    // Add unknown fields, as a newer tool does, and sign them with the key in the store.
    const {key} = await json('auth operator info O --secrets')
    const {signJwt} = await import('#topics/auth/jwt/jwt.ts')
    const {extractKey} = await import('#topics/auth/jwt/nkeys.ts')
    const claims = JSON.parse(Buffer.from(token.split('.')[1], 'base64url').toString())
    const more = {...claims.nats.limits, streams: 9223372036854775807n, novel: {deep: [1]}}
    const theirs = signJwt(
      {...claims, nats: {...claims.nats, limits: more, newer: true}},
      extractKey(key.key, 'x'),
    )
    writeFileSync(path, `${theirs}\r\n\r\n`)

    await run('auth account edit A --connections 7')
    const changed = readFileSync(path, 'utf8')
    expect(saying(changed)).toEqual({
      ...saying(theirs),
      nats: {...saying(theirs).nats, limits: {...saying(theirs).nats.limits, conn: 7}},
    })
    expect(Buffer.from(changed.split('.')[1]!, 'base64url').toString()).toContain(
      '"streams":9223372036854775807',
    )
    await run('auth account edit A')
    expect(readFileSync(path, 'utf8'), 'nothing was to be changed').toBe(changed)
    await run('auth account edit A --expiry 0')
    expect(saying(readFileSync(path, 'utf8'))).not.toHaveProperty('exp')
  })

  test('keeps the changes of all commands that write at the same time', async () => {
    const {options, run, json} = place()
    await run('auth operator add O', 'auth account add A --defaults')
    const names = Array.from({length: 8}, (_, i) => `e${i}`)
    const results = await Promise.all(
      names.map((name) => nats(`auth account exports add ${name} ${name}.> A`, options)),
    )
    expect(results.map(({code, stderr}) => stderr || code)).toEqual(names.map(() => 0))
    expect(
      (await json('auth account exports ls A')).map(({name}: {name: string}) => name).sort(),
    ).toEqual(names)
  })

  test('can be read without seeds, and errors name a seed that is needed', async () => {
    const {file, run, fails, json} = place()
    await run(
      'auth operator add O --no-signing-key',
      'auth account add A --defaults',
      'auth user add u A --defaults',
    )
    rmSync(file('keys/keys'), {recursive: true})

    await run(
      'auth operator ls',
      'auth account ls',
      'auth account info A',
      'auth user info u A',
      'auth account edit A',
    )
    expect((await json('auth operator info O --secrets')).key).toBeNull()

    const {stderr} = await fails(
      'auth account edit A --connections 1',
      1,
      'signing this needs the seed of operator O',
    )
    expect(stderr).toMatch(/hint: save it in \/.*keys\/O\/..\/O\w{55}\.nk, or set NKEYS_PATH/)
    await fails('auth user credential x.creds u A', 3, 'the seed of user u is not in the store')
  })

  test('of another tool can be edited, with signing keys and unknown rules', async () => {
    const {file, run, json} = place()
    const {signJwt} = await import('#topics/auth/jwt/jwt.ts')
    const {newKey, getSeed} = await import('#topics/auth/jwt/nkeys.ts')
    const [operator, signer, account, second, user] = (
      ['operator', 'operator', 'account', 'account', 'user'] as const
    ).map((kind) => newKey(kind))

    const write = (path: string, text: string) => {
      mkdirSync(join(file(path), '..'), {recursive: true})
      writeFileSync(file(path), text)
    }

    const id = (key: typeof user) => key!.getPublicKey()
    const common = {iss: '', aud: 'NATS'}
    const strict = {type: 'operator', signing_keys: [id(signer)], strict_signing_key_usage: true}
    write(
      'stores/N/N.jwt',
      signJwt({...common, name: 'N', sub: id(operator), nats: strict as never}, operator!),
    )

    const shared = {
      type: 'account',
      signing_keys: [id(second)],
      default_permissions: {pub: {deny: ['x']}},
      trace: {dest: 't'},
    }
    write(
      'stores/N/accounts/A/A.jwt',
      signJwt({...common, name: 'A', sub: id(account), nats: shared as never}, signer!),
    )

    const old = {
      type: 'user',
      issuer_account: id(account),
      resp: {max: 5, ttl: 0},
      sub: {allow: ['a']},
    }
    write(
      'stores/N/accounts/A/users/u.jwt',
      signJwt({...common, name: 'u', sub: id(user), nats: old as never}, second!),
    )

    // Save only the signing keys, as if the identity keys were kept offline.
    for (const key of [signer, second]) {
      write(`keys/keys/${id(key)[0]}/${id(key).slice(1, 3)}/${id(key)}.nk`, getSeed(key!))
    }

    await run(
      'auth account edit A --connections 3',
      'auth user edit u A --pub-deny b',
      'auth user add v A --defaults',
    )

    const a = await json('auth account info A')
    const u = await json('auth user info u A')
    const v = await json('auth user info v A')
    const issuer = ({token}: {token: string}) =>
      JSON.parse(Buffer.from(token.split('.')[1]!, 'base64url').toString()).iss
    expect([a, u, v].map(issuer)).toEqual([id(signer), id(second), id(second)])
    expect(saying(a.token)).toMatchObject({aud: 'NATS', nats: {...shared, limits: {conn: 3}}})
    expect(saying(u.token).nats).toMatchObject({...old, pub: {deny: ['b']}})
    expect(saying(v.token).nats.issuer_account).toBe(id(account))

    const {findings} = JSON.parse(
      (await nats('auth check --json', {home: file('..', '..', '..', '..')})).stdout,
    )
    expect(
      findings.map(({check, object}: {check: string; object: string}) => `${check} ${object}`),
    ).toEqual(['keys operator N', 'keys account A', 'keys user u of A'])
  })

  test('reports unreadable files, and lists the rest', async () => {
    const {file, options, run} = place()
    await run(
      'auth operator add O',
      'auth account add GOOD --defaults',
      'auth account add BAD --defaults',
    )
    writeFileSync(file('stores/O/accounts/BAD/BAD.jwt'), 'eyJx.y')

    const {stdout, stderr, code} = await nats('auth account ls --names', options)
    expect({stdout, code}).toEqual({stdout: 'GOOD\nSYSTEM\n', code: 0})
    expect(stderr).toContain('BAD.jwt: the JWT is incomplete')
  })
})

test('an account never trusts a key whose seed could not be saved', async () => {
  const {file, run, fails} = place()
  await run('auth operator add O', 'auth account add A --defaults')
  const account = file('stores/O/accounts/A/A.jwt')
  const keys = file('keys/keys/A')
  const before = readFileSync(account, 'utf8')

  // Saving the seed of an account fails, as on a full disk.
  rmSync(keys, {recursive: true})
  writeFileSync(keys, '')
  await fails('auth account keys add A reader', 1, 'cannot change the store')
  expect(readFileSync(account, 'utf8')).toBe(before)
})

test('operators are backed up with their accounts, users and keys, and restored', async () => {
  const from = place()
  const to = place()
  await from.run(
    'auth operator add O',
    'auth account add A --jetstream --defaults',
    'auth account keys add A role --sub-allow x',
    'auth user add u A --key role',
    'auth nkey gen curve --output key.xk',
    'auth operator backup O plain.json',
    'auth operator backup O sealed --key key.xk',
  )

  const plain = JSON.parse(readFileSync(join(from.home, 'plain.json'), 'utf8'))
  expect(Object.keys(plain).sort()).toEqual(['accounts', 'key', 'name', 'signingKeys', 'token'])
  expect(plain.accounts[0].users[0]).toEqual({
    name: 'u',
    key: {key: expect.stringMatching(/^SU/)},
    token: expect.any(String),
  })
  expect(statSync(join(from.home, 'plain.json')).mode & 0o777).toBe(0o600)
  expect(readFileSync(join(from.home, 'sealed'), 'utf8')).toMatch(/^eGt2/)

  const sealed = join(from.home, 'sealed')
  await to.fails(`auth operator restore O ${sealed}`, 1, 'is encrypted')
  await to.run(`auth operator restore O ${sealed} --key ${join(from.home, 'key.xk')}`)
  const all = 'auth operator info O --secrets'
  expect(await to.json(all)).toEqual(await from.json(all))

  await to.fails(
    `auth operator restore O ${sealed} --key ${join(from.home, 'key.xk')}`,
    8,
    'operator "O" already exists',
  )
  await to.run('auth account edit A --connections 5', 'auth user add v A --key role')

  const evil = {...plain, accounts: [{...plain.accounts[0], name: '../../../../x'}]}
  writeFileSync(join(to.home, 'evil'), JSON.stringify({...evil, name: 'P'}))
  await to.fails(
    'auth operator restore P evil',
    2,
    'not an account name: "../../../../x" contains ".."',
  )
  expect(await to.run('auth operator ls --names')).toEqual(['O\n'])
})

test('seeds are shown only with --secrets', async () => {
  const {home, run} = place()
  const shown = await run(
    'auth init X',
    'auth user info app APP --json',
    'auth account info APP --json',
    'auth operator info --json',
    'auth check --json',
    'auth explain X --json',
    'auth account edit APP --bearer',
    'auth user add b APP --bearer --defaults --json',
  )
  expect(shown.join()).not.toMatch(/\bS[UAO][A-Z2-7]{56}/)

  const [secret] = await run('auth user info app APP --json --secrets')
  expect(JSON.parse(secret!).key.key).toMatch(/^SU[A-Z2-7]{56}$/)

  // The JWT of a bearer user is a secret as well.
  expect(JSON.parse(shown.at(-1)!).token).toBe('***')
  chmodSync(join(home, '.local/share/nats/nsc/keys/creds/X/APP/app.creds'), 0o644)
  const {stdout, code} = await nats('auth check', {home})
  expect(code).toBe(10)
  expect(stdout).toMatch(
    /CRITICAL Secrets readable by other users of this machine\n {2}user app of APP: .*app.creds\n {2}→ chmod 600/,
  )
})

test('auth check finds lists that were stored as one subject', async () => {
  const {options, run, json, file} = place()
  await run('auth init O', 'auth account keys add APP r --pub-deny a,b.{{tag(x,y)}}')
  expect((await run('auth check'))[0]).not.toContain('comma')

  const {readJwt, signJwt} = await import('#topics/auth/jwt/jwt.ts')
  const {extractKey} = await import('#topics/auth/jwt/nkeys.ts')
  const {key, users} = await json('auth account info APP --secrets')
  const {claims} = readJwt<object>(users[0].token, 'the user')
  const listed = {...claims, nats: {...claims.nats, pub: {deny: ['admin.>,billing.>']}}}
  const jwt = signJwt(listed, extractKey(key.key, 'the account'))
  writeFileSync(file('stores/O/accounts/APP/users/app.jwt'), jwt)

  const {stdout, code} = await nats('auth check', options)
  expect(code).toBe(10)
  expect(stdout).toContain('user app of APP: deny "admin.>,billing.>"')
})

test('auth check finds JWTs and imports that servers would reject', async () => {
  const {home, run, file} = place()
  await run(
    'auth operator add O',
    'auth account add A --defaults',
    'auth account add B --expiry 3d --defaults',
    'auth account exports add e e.> A',
    'auth account imports add e e.> B --source A',
    'auth account exports rm e A --force',
    'auth user add gone A --pub-allow x',
    'auth user add role A --pub-allow x',
    'auth user rm gone A --revoke --force',
  )

  // A user that is signed with a key that its account does not have.
  const {signJwt} = await import('#topics/auth/jwt/jwt.ts')
  const {newKey} = await import('#topics/auth/jwt/nkeys.ts')
  const stranger = newKey('account')
  const user = newKey('user')

  const claims = {
    name: 's',
    iss: '',
    sub: user.getPublicKey(),
    exp: 1,
    nats: {type: 'user' as const, pub: {allow: ['x']}},
  }
  writeFileSync(file('stores/O/accounts/A/users/s.jwt'), signJwt(claims, stranger))
  writeFileSync(file('stores/O/accounts/A/users/t.jwt'), 'nothing')

  const {stdout, code} = await nats('auth check --expire-warn 7d', {home})
  expect(code).toBe(10)
  for (const found of [
    /CRITICAL Unreadable JWTs\n {2}store: .*t.jwt: no JWT found/,
    /CRITICAL Expired JWTs, and JWTs that expire soon\n.*\n {2}user s of A: expired \S+ ago/,
    /WARNING Expired JWTs, and JWTs that expire soon\n.*\n {2}account B: expires in 2d23h/,
    /CRITICAL JWTs signed with a wrong key\n.*\n {2}user s of A: signed by A/,
    /CRITICAL Imports without an export\n.*\n {2}account B: e.>: account A does not export e.>/,
    /\d critical, \d warnings? in 1 operator, 3 accounts, 2 users\n$/,
  ]) {
    expect(stdout).toMatch(found)
  }
})

test('a user is revoked by its key, and can be revoked again', async () => {
  const {run, json} = place()
  await run('auth operator add O', 'auth account add A --defaults', 'auth user add u A --defaults')
  const [key] = await run('auth user info u A')
  const id = /\((U\w+)\)/.exec(key!)![1]!
  await run(`auth user rm ${id} A --revoke --force`)

  const revoked = async () => saying((await json('auth account info A')).token).nats.revocations[id]
  const first = await revoked()
  await until(() => Date.now() / 1000 > first + 1)
  expect(await run(`auth user rm ${id} A --revoke --force`)).toEqual([`Revoked user ${id}\n`])
  expect(await revoked()).toBeGreaterThan(first)
})

test.each([
  ['missing.creds', 3, '"missing.creds": there is no such file'],
  ['keys/missing', 2, '"keys/missing": there is no such file'],
  ['missing', 3, 'context not found: "missing"'],
])('auth explain %s names what does not exist', async (target, code, text) => {
  await nats.fails(`auth explain ${target}`, code, text, place().options)
})

test('auth explain reads credentials from stdin', async () => {
  const {home, options, run} = place()
  await run(
    'auth operator add O',
    'auth account add A --defaults',
    'auth user add u A --defaults --credential u.creds',
  )

  const stdin = readFileSync(join(home, 'u.creds')).toString().replaceAll('\n', '\r\n')
  const {stdout, code} = await nats('auth explain -', {...options, stdin})
  expect(code).toBe(0)
  expect(stdout).toMatch(
    /^User u \(U.*\n\n +Signed by: A\w+\n +account A of operator O\n +Issued: .*\n +Valid: always\n/,
  )
  expect(stdout).not.toMatch(/\bSU[A-Z2-7]{50}/)
})

test('completion offers operators, accounts, users and roles', async () => {
  const {options, run} = place()
  await run(
    'auth operator add O',
    'auth account add SHOP --defaults',
    'auth account keys add SHOP reader',
    'auth user add alice SHOP --defaults',
  )

  const offered = async (...words: string[]) =>
    (await nats(['__complete', 'fish', 'auth', ...words], options)).stdout
  expect(await offered('operator', 'info', '')).toContain('\nO\t')
  expect(await offered('account', 'info', 'S')).toContain('\nSHOP\t')
  expect(await offered('user', 'info', '')).toContain('\nalice\t')
  expect(await offered('user', 'add', 'bob', 'SHOP', '--key', '')).toContain('\nreader')
})

test('prompts in a terminal for settings without a flag', async () => {
  const {options, run, json} = place()
  await run('auth operator add O')
  const ask = async (program: Nats, line: string, answers: [RegExp, string][]) => {
    const running = program.inTerminal(line, options)
    for (const [question, answer] of answers) {
      await running.waitFor('stdout', question)
      running.write(answer)
    }
    expect(await running.done).toMatchObject({code: 0})
  }

  await ask(nats, 'auth account add A', [[/Allow JetStream\?/, 'y\r']])
  await ask(nats, 'auth user add u A', [
    [/publish to.*all/, 'a.> b\r'],
    [/subscribe to.*all/, '\r'],
  ])
  expect(
    (await json('auth account ls')).find(({name}: {name: string}) => name === 'A').jetstream,
  ).toBe(true)
  expect(saying((await json('auth user info u A')).token).nats).toMatchObject({
    pub: {allow: ['a.>', 'b']},
    payload: 1048576,
  })
})
