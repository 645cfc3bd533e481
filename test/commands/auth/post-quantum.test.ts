// Stores with ML-DSA keys. post-quantum-logins.slow.test.ts uses them with servers.
import {cpSync, readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {decodeClaims, place} from '#support/fixtures/auth-store.ts'
import {nats} from '#support/run/cli.ts'
import {signJwt} from '#topics/auth/jwt/jwt.ts'
import {createKeyFromBytes, extractKey, getSeed, newKey} from '#topics/auth/jwt/nkeys.ts'
import {getWholeKey} from '#topics/auth/jwt/post-quantum.ts'
import {collectKeys} from '#topics/auth/jwt/whole-keys.ts'

type Store = ReturnType<typeof place>

async function init(algorithm = 'mldsa44') {
  const store = place()
  await store.run(`auth init O --alg ${algorithm}`)
  return store
}

const listFiles = ({file}: Store, folder = '') =>
  readdirSync(file(folder), {recursive: true, encoding: 'utf8'}).sort()
const jwtOf = ({file}: Store, path: string) => file('stores', 'O', 'accounts', 'APP', path)

/** Writes a JWT with another name and the old signature. */
function forge(store: Store, path: string): string {
  const [head, , signature] = readFileSync(path, 'utf8').split('.')
  const claims = {...decodeClaims(readFileSync(path, 'utf8')), name: 'other'}
  const body = Buffer.from(JSON.stringify(claims)).toString('base64url')
  writeFileSync(join(store.home, 'changed.jwt'), [head, body, signature].join('.'))
  return 'changed.jwt'
}

test('a new key has the algorithm of its signer or owner, unless --alg is given', async () => {
  const {run, claimsOf} = await init('mldsa65')
  const [operatorKey, edKey] = await run(
    'auth operator keys add O',
    'auth operator keys add O --alg ed25519',
  )
  await run(
    'auth account add SAME --defaults',
    `auth account add OLD --key ${edKey!.trim()} --defaults`,
    'auth account keys add APP strong --alg mldsa87',
    'auth account keys add APP usual',
    'auth user add kim APP --key strong',
    'auth user add old APP --alg ed25519 --defaults',
  )

  const [strong, usual] = claimsOf('APP').nats.signing_keys.map(({key}: {key: string}) => key)
  const keys = [operatorKey, claimsOf('SAME').sub, strong, usual, claimsOf('APP', 'kim').sub]
  expect(keys.map((key) => key.slice(0, 4))).toEqual(['OPQ3', 'APQ3', 'APQ5', 'APQ3', 'UPQ5'])
  expect([claimsOf('OLD').sub.length, claimsOf('APP', 'old').sub.length]).toEqual([56, 56])
  expect([strong.length, claimsOf('APP', 'kim').nats.public_key.length]).toEqual([4156, 4156])

  // The Ed25519 key that has signed this account cannot sign its new key, which then signs users.
  await run('auth account keys add OLD --plain --alg mldsa44', 'auth user add new OLD --defaults')
  expect([claimsOf('OLD').iss.slice(0, 4), claimsOf('OLD', 'new').sub.slice(0, 4)]).toEqual([
    'OPQ3',
    'UPQ2',
  ])
})

test('what servers reject is refused, and nothing is written', async () => {
  const store = await init('ed25519')
  const before = listFiles(store)
  for (const line of [
    'auth operator keys add O',
    'auth account add NEW --defaults',
    'auth account keys add APP role',
    'auth user add kim APP --defaults',
  ]) {
    await store.fails(`${line} --alg mldsa44`, 2, 'cannot sign for a post-quantum key')
  }
  await store.fails('auth init O --alg mldsa44', 8, 'already exists with the algorithm ed25519')
  await store.fails('auth nkey gen curve --alg mldsa44', 2, 'not for a curve key')
  expect(listFiles(store)).toEqual(before)
  expect(store.claimsOf('APP').nats).not.toHaveProperty('public_key')
})

test('commands show IDs and the algorithm, and take whole keys', async () => {
  const store = await init()
  const {run, claimsOf} = store
  await run('auth operator keys add O', 'auth account keys add APP role')
  const shown = await run(
    'auth operator info O',
    'auth account info APP',
    'auth user info app APP',
    `auth account keys info APP ${claimsOf('APP').nats.signing_keys[0].key}`,
    'auth operator keys ls O --all',
    'auth account keys ls APP',
    'auth check',
    `jwt decode ${jwtOf(store, 'APP.jwt')}`,
    `auth explain ${jwtOf(store, 'users/app.jwt')}`,
  )
  for (const text of shown.slice(0, 4)) expect(text).toContain('Algorithm: ML-DSA-44')
  expect(shown.join()).not.toMatch(/[A-Z2-7]{200}/)

  const {sub, nats} = claimsOf('APP', 'app')
  await run(`auth account edit APP --revoke ${nats.public_key}`)
  expect(Object.keys(claimsOf('APP').nats.revocations)).toEqual([sub])
})

test('a changed JWT is refused if the store has its signer, and is never passed in silence', async () => {
  const [store, other] = [await init(), await init()]
  const known = forge(store, jwtOf(store, 'users/app.jwt'))
  for (const command of ['jwt decode', 'auth explain', 'auth import']) {
    await store.fails(`${command} ${known}`, 1, 'the signature of the JWT is not valid')
  }

  const unknown = jwtOf(other, 'users/app.jwt')
  await store.fails(`auth import ${unknown}`, 1, 'the signature was not checked')
  for (const command of ['jwt decode', 'auth explain']) {
    const {stdout} = await store.fails(
      `${command} ${unknown} --json`,
      0,
      'the signature was not checked',
    )
    expect(JSON.parse(stdout).signature_checked).toBe(false)
    expect((await other.json(`${command} ${unknown}`)).signature_checked).not.toBe(false)
  }

  const lines = [unknown, jwtOf(other, 'APP.jwt'), unknown].map((path) => `jwt decode ${path}\n`)
  const {stderr} = await nats('shell', {...store.options, stdin: lines.join('')})
  expect(stderr.match(/not checked/g)).toHaveLength(3)

  cpSync(join(store.home, known), jwtOf(store, 'users/app.jwt'))
  await store.fails('auth user info app APP', 1, 'not valid')
})

test('an activation token of another store is accepted with a warning', async () => {
  const [store, other] = [await init(), await init('mldsa87')]
  const token = join(store.home, 'token.jwt')
  await other.run(
    'auth account exports add stock stock APP --service --activation',
    `auth account exports activation stock APP --target-account ${store.claimsOf('APP').sub} --output ${token}`,
  )
  await store.fails(`auth account imports add --activation ${token}`, 0, 'The servers check it')
  expect(store.claimsOf('APP').nats.imports).toHaveLength(1)
})

test('after its signing key is removed, an account is backed up, restored and signed again', async () => {
  const store = await init()
  const key = (await store.run('auth operator keys add O'))[0]!.trim()
  const backup = join(store.home, 'backup.json')
  await store.run(
    `auth account add LOST --key ${key} --defaults`,
    `auth operator keys rm O ${key} --force`,
    'auth account info LOST',
    `auth operator backup O ${backup}`,
  )
  const restored = place()
  await restored.run(`auth operator restore O ${backup}`, 'auth account edit LOST')
  expect(restored.claimsOf('LOST').iss).toBe(restored.claimsOf('APP').iss)

  const changed = readFileSync(join(store.home, forge(store, jwtOf(store, 'APP.jwt'))), 'utf8')
  writeFileSync(
    backup,
    readFileSync(backup, 'utf8').replace(readFileSync(jwtOf(store, 'APP.jwt'), 'utf8'), changed),
  )
  await place().fails(`auth operator restore O ${backup}`, 1, 'not valid')
})

/** Gives the account APP more keys, as nsc does, and imports it with their seeds. */
async function importAccount(store: Store, nats: object, key: ReturnType<typeof newKey>) {
  const claims = store.claimsOf('APP')
  const {iss} = claims
  const seed = store.file('keys', 'keys', 'O', iss.slice(1, 4), iss.slice(4, 6), `${iss}.nk`)
  const operator = extractKey(readFileSync(seed, 'utf8'), 'it')
  const jwt = signJwt({...claims, nats: {...claims.nats, ...nats}}, operator, {
    wholeKeys: collectKeys([key]),
  })
  writeFileSync(join(store.home, 'new.jwt'), `${jwt}\n${getSeed(key)}\n`)
  await store.run('auth import new.jwt --force')
}

test('an account with a new identity key signs with that, and keeps its ID', async () => {
  const store = await init()
  const {sub} = store.claimsOf('APP')
  const key = newKey('account', 'mldsa87')
  await importAccount(store, {public_key: getWholeKey(key)}, key)

  const [info] = await store.run('auth account edit APP --tags a', 'auth user edit app APP')
  expect(info).toContain(`Identity Key: ${key.getPublicKey()}`)
  expect(store.claimsOf('APP')).toMatchObject({sub, nats: {public_key: getWholeKey(key)}})
  expect(store.claimsOf('APP', 'app')).toMatchObject({
    iss: key.getPublicKey(),
    nats: {issuer_account: sub},
  })
})

test('an X-Wing key is kept in edits and backups, but not used', async () => {
  const store = await init()
  const key = createKeyFromBytes('curve', crypto.getRandomValues(new Uint8Array(32)), 'xwing')
  const authorization = {auth_users: [store.claimsOf('APP', 'app').sub], xkey: getWholeKey(key)}
  await importAccount(store, {authorization}, key)
  const backup = join(store.home, 'backup.json')
  await store.run('auth account edit APP --tags a', `auth operator backup O ${backup}`)
  const restored = place()
  await restored.run(`auth operator restore O ${backup}`)
  expect(listFiles(restored, 'keys/keys')).toEqual(listFiles(store, 'keys/keys'))
  expect(restored.claimsOf('APP').nats.authorization).toEqual(authorization)

  writeFileSync(join(store.home, 'x.xk'), getSeed(key))
  for (const line of [
    `auth account edit APP --callout-xkey ${getWholeKey(key)}`,
    'auth operator backup O sealed --key x.xk',
  ]) {
    await store.fails(line, 1, 'use an X25519 key')
  }
})

test('nkey gen, show, sign and verify', async () => {
  const {run, json, fails, home} = place()
  const {public_key: whole} = await json('auth nkey gen user --alg mldsa44 --output my.nk')
  expect(await json('auth nkey show my.nk')).toMatchObject({
    public_key: whole,
    id: expect.stringMatching(/^UPQ2.{56}$/),
  })
  writeFileSync(join(home, 'signature'), (await run('auth nkey sign my.nk my.nk'))[0]!)
  await run(`auth nkey verify my.nk signature ${whole}`)
  await fails(`auth nkey verify signature signature ${whole}`, 1, 'does not match')

  const seed = readFileSync(join(home, 'my.nk'), 'utf8')
  writeFileSync(
    join(home, 'bad.nk'),
    seed.slice(0, 20) + (seed[20] === 'A' ? 'B' : 'A') + seed.slice(21),
  )
  for (const [line, code] of [
    ['auth nkey show', 1],
    ['pub a b --server 127.0.0.1:1 --nkey', 2],
  ] as const) {
    expect((await fails(`${line} bad.nk`, code, 'damaged')).stderr).not.toContain(
      seed.slice(22, 40),
    )
  }
})
