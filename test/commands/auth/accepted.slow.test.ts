import {mkdirSync, readFileSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import type {KeyPair} from '@nats-io/nkeys'
import {credsAuthenticator} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {place, saying, signOld} from '#support/fixtures/auth-store.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {freePorts, startServer} from '#support/servers/server.ts'
import type {Claims} from '#topics/auth/jwt/claims.ts'
import {readJwt, signJwt} from '#topics/auth/jwt/jwt.ts'
import {extractKey, getSeed, newKey} from '#topics/auth/jwt/nkeys.ts'

/** Functions that write JWTs and seeds to a store, as other tools do. */
function toolFor({file}: ReturnType<typeof place>) {
  const write = (path: string, text: string) => {
    mkdirSync(dirname(file(path)), {recursive: true})
    writeFileSync(file(path), text, {mode: 0o600})
  }

  const keyPath = (id: string) => `keys/keys/${id[0]}/${id.slice(1, 3)}/${id}.nk`
  const read = (path: string) =>
    readJwt<Record<string, unknown>>(readFileSync(file(path), 'utf8'), path).claims
  return {
    write,
    read,
    save: (key: KeyPair) => write(keyPath(key.getPublicKey()), getSeed(key)),
    key: (id: string) => extractKey(readFileSync(file(keyPath(id)), 'utf8'), id),
    /** Changes fields of a JWT, and signs it again. */
    change: (path: string, changes: object, signer: KeyPair, claims: Claims = read(path)) =>
      write(path, signJwt({...claims, nats: {...claims.nats, ...changes}}, signer)),
  }
}

const issuerOf = (jwt: string) => readJwt(jwt, 'the JWT').claims.iss

test('users get credentials only from keys that their account still has', async () => {
  const store = place()
  const {home, run, fails, json} = store
  await run(
    'auth operator add O',
    'auth account add A --defaults',
    'auth account keys add A reader --sub-allow x',
    'auth user add u A --defaults',
    'auth user add r A --key reader --credential r.creds',
  )

  const tool = toolFor(store)
  const accountFile = 'stores/O/accounts/A/A.jwt'
  const userFile = 'stores/O/accounts/A/users/u.jwt'
  const account = tool.read(accountFile)
  const signer = newKey('account')
  tool.save(signer)

  const keys = [...(account.nats.signing_keys as object[]), signer.getPublicKey()]
  tool.change(accountFile, {signing_keys: keys}, tool.key(account.iss))
  tool.change(userFile, {issuer_account: account.sub}, signer)

  const [listed = ''] = await run('auth account keys ls A')
  const rows = listed.split('\n')
  expect(rows.find((row) => row.includes('reader'))).not.toContain(signer.getPublicKey())
  expect(rows.filter((row) => row.includes(signer.getPublicKey()))).toHaveLength(1)

  await run('auth user credential u.creds u A')
  expect(issuerOf(readFileSync(join(home, 'u.creds'), 'utf8'))).toBe(signer.getPublicKey())
  await run(
    `auth account keys rm A --key ${signer.getPublicKey()} -f`,
    'auth account keys rm A --key reader -f',
  )
  await run('auth user credential u.creds u A -f')
  expect(issuerOf(readFileSync(join(home, 'u.creds'), 'utf8'))).toBe(account.sub)
  expect(await json('auth explain r.creds')).toMatchObject({valid: false, revoked: false})

  const gone = 'account A no longer has the role of user "r"'
  await fails('auth user credential r.creds r A', 1, gone)
  await fails('auth user credential r.creds r A --expire 1h', 1, gone)
  await fails('auth user edit r A --tags x', 1, gone)

  tool.change(
    accountFile,
    {revocations: {'*': Math.floor(Date.now() / 1000)}},
    tool.key(account.iss),
  )
  await fails('auth user credential u.creds u A -f', 1, 'the credentials of user u are revoked')
  await run('auth user edit u A', 'auth user credential u.creds u A -f')

  const {stdout} = await fails('auth check --json', 10, '')
  const found = JSON.parse(stdout).findings.map(
    ({check, object}: Record<string, string>) => `${check} ${object}`,
  )
  expect(found).toEqual(expect.arrayContaining(['signers user r of A', 'revoked user r of A']))
  expect(found).not.toContain('revoked user u of A')
})

test('tags are in lower case, and those of earlier releases are found in any case', async () => {
  const store = place()
  const {run, json} = store
  await run(
    'auth operator add O',
    'auth account add A --defaults',
    'auth user add u A --tags " Team:Blue" --defaults',
    'auth account keys add A role --sub-allow "{{tag(team)}}.>" --sub-deny "{{tag(site)}}.x"',
  )

  const tagsOf = async () => saying((await json('auth user info u A')).token).nats.tags
  expect(await tagsOf()).toEqual(['team:blue'])
  await store.fails(
    'auth user add v A --key role --tags team:red',
    2,
    'requires the user to have a tag site:…',
  )
  await run('auth user add v A --key role --tags team:red --tags site:east')

  const tool = toolFor(store)
  const path = 'stores/O/accounts/A/users/u.jwt'
  tool.change(path, {tags: ['Team:Blue', 'Old']}, tool.key(tool.read(path).iss))
  const {stdout} = await (await import('#support/run/cli.ts')).nats('auth check', store.options)
  expect(stdout).toContain('user u of A: Team:Blue, Old')
  await run('auth user edit u A --no-tags old')
  expect(await tagsOf()).toEqual(['team:blue'])
})

test('JWTs that become valid later are not valid yet', async () => {
  const store = place()
  const {run, json} = store
  await run(
    'auth operator add O',
    'auth account add A --defaults',
    'auth account add B --defaults',
    'auth user add u A --pub-allow x',
    'auth account exports add svc svc A --service --activation',
    'auth account imports add svc svc B --source A --service',
  )

  const tool = toolFor(store)
  const fileB = 'stores/O/accounts/B/B.jwt'
  const fileU = 'stores/O/accounts/A/users/u.jwt'
  const b = tool.read(fileB)
  const u = tool.read(fileU)
  const later = {nbf: Math.floor(Date.now() / 1000) + 3600}
  tool.change(fileU, {}, tool.key(u.iss), {...u, ...later})

  const [imported] = b.nats.imports as [{token: string}]
  const {claims} = readJwt(imported.token, 'the token')
  const token = signJwt({...claims, ...later}, tool.key(claims.iss))
  tool.change(fileB, {imports: [{...imported, token}]}, tool.key(b.iss))

  expect(await json(`auth explain ${store.file(fileU)}`)).toMatchObject({
    valid: false,
    revoked: false,
  })

  const {stdout} = await store.fails('auth check', 10, '')
  expect(stdout).toMatch(
    /WARNING Settings that servers reject\n {2}user u of A: not valid yet: becomes valid in 59m/,
  )
  expect(stdout).toContain('account B: svc: account A does not accept the activation token')
})

test('operators that require signing keys, and JWTs of version 1, work with a generated configuration', async () => {
  const store = place()
  const {home, run, fails, json} = store
  const [port] = await freePorts(1)
  const url = `nats://127.0.0.1:${port}`
  await run(`auth operator add O --service ${url}`)

  const tool = toolFor(store)
  const operator = tool.read('stores/O/O.jwt')
  const signer = tool.key((operator.nats.signing_keys as string[])[0]!)
  tool.change('stores/O/O.jwt', {strict_signing_key_usage: true}, tool.key(operator.sub))
  expect((await fails('auth check --json', 10, '')).stdout).toContain('"object": "account SYSTEM"')

  await run(
    'auth account edit SYSTEM',
    'auth account add A --defaults',
    'auth user add a A --defaults --credential a.creds',
    'auth account exports add ev ev.> A',
    'auth account exports add svc svc.* A --service --activation',
  )

  const a = tool.read('stores/O/accounts/A/A.jwt')
  expect(a.iss).toBe(signer.getPublicKey())
  expect(a.nats.signing_keys).toContain(issuerOf(readFileSync(join(home, 'a.creds'), 'utf8')))

  const key = newKey('account')
  const signing = newKey('account')
  const activator = tool.key((a.nats.signing_keys as string[])[0]!)
  for (const one of [key, signing]) tool.save(one)

  const token = signOld(
    {
      sub: key.getPublicKey(),
      type: 'activation',
      issuer_account: a.sub,
      nats: {subject: 'svc.one', type: 'service'},
    },
    activator,
  )

  const imports = [
    {name: 'ev', subject: 'ev.>', account: a.sub, to: 'old', type: 'stream'},
    {name: 'svc', subject: 'ask', account: a.sub, to: 'svc.one', type: 'service', token},
  ]

  const limits = {
    subs: -1,
    data: -1,
    payload: -1,
    imports: -1,
    exports: -1,
    wildcards: true,
    conn: -1,
    leaf: -1,
  }

  const old = {imports, limits, signing_keys: [signing.getPublicKey()]}
  const claims = {name: 'B', sub: key.getPublicKey(), type: 'account', tags: ['first'], nats: old}
  tool.write('stores/O/accounts/B/B.jwt', signOld(claims, signer))
  await run(
    'auth user add b B --defaults --credential b.creds',
    'auth init O',
    'auth check',
    `server generate conf --operator O --port ${port}`,
  )

  const {created, unchanged} = await json('auth init O')
  expect([created, unchanged.map(({kind}: {kind: string}) => kind)]).toEqual([
    [],
    [
      'Operator',
      'Accounts',
      'Accounts',
      'Users',
      'Credentials',
      'Contexts',
      'Users',
      'Credentials',
      'Contexts',
      'Configuration',
    ],
  ])

  const config = readFileSync(join(home, 'conf', 'local.conf'), 'utf8').replace(
    './jwt',
    temporaryFolder(),
  )
  await startServer({port, config: config.replace(/jetstream \{[^}]*\}/, '')})

  const as = async (name: string) =>
    (
      await connectTo(url, {
        authenticator: credsAuthenticator(readFileSync(join(home, `${name}.creds`))),
      })
    ).nc

  const one = await as('a')
  const two = await as('b')
  const heard: string[] = []
  two.subscribe('>', {
    callback: (_, {subject}) => void (subject.startsWith('_') || heard.push(subject)),
  })
  one.subscribe('svc.one', {callback: (_, request) => void request.respond('17')})
  await Promise.all([one.flush(), two.flush()])

  const works = async () => {
    heard.length = 0
    one.publish('ev.1')
    await until(() => heard.includes('old.ev.1'))
    expect((await two.request('ask', '', {timeout: 50_000})).string()).toBe('17')
  }

  await works()
  expect(await json('auth account imports ls B')).toMatchObject([
    {subject: 'ev.>', local_subject: 'old.ev.>'},
    {subject: 'svc.one', local_subject: 'ask'},
  ])

  await run(
    'auth account imports edit old.ev.> B --traceable',
    'auth account imports edit ask B --share',
    'auth account push B --context O-sys',
  )
  expect(saying((await json('auth account info B')).token).nats).toMatchObject({
    version: 2,
    tags: ['first'],
  })
  await works()
})
