// Stores with what only nsc or the Go client writes.
import {existsSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {nats} from '#support/run/cli.ts'

const fromNow = (seconds: number) => Math.floor(Date.now() / 1000) + seconds
const DAY = 86_400

async function createStore(...lines: string[]) {
  const store = place()
  await store.run('auth operator add O', 'auth account add SHOP --defaults', ...lines)
  return store
}

describe('a revocation until a future time', () => {
  test.each([
    'auth user add late SHOP --defaults',
    'auth user edit kim SHOP --payload 5',
    'auth user edit kim SHOP --credential kim.creds',
  ])('refuses %s, until it is lifted', async (line) => {
    const {run, fails, rewrite, claimsOf} = await createStore('auth user add kim SHOP --defaults')
    const before = claimsOf('SHOP', 'kim')
    rewrite(({nats}) => (nats.revocations = {'*': fromNow(DAY)}), 'SHOP')

    const {stderr} = await fails(line, 1, 'old credentials become valid again')
    expect(claimsOf('SHOP', 'kim')).toEqual(before)
    await run(/valid again\): nats (.*)/.exec(stderr)![1]!, line)
  })

  test('from a clock that is a little ahead refuses nothing', async () => {
    const {run, rewrite, claimsOf} = await createStore()
    const until = fromNow(280)
    rewrite(({nats}) => (nats.revocations = {'*': until}), 'SHOP')
    await run('auth user add late SHOP --defaults')
    expect(claimsOf('SHOP', 'late').iat).toBe(until + 1)
  })

  test("is not what --revoke '*' makes of a user who is dated ahead", async () => {
    const {run, rewrite, claimsOf} = await createStore('auth user add kim SHOP --defaults')
    rewrite((claims) => (claims.iat += DAY), 'SHOP', 'kim')
    await run("auth account edit SHOP --revoke '*'", 'auth user add late SHOP --defaults')
    const {sub, iat} = claimsOf('SHOP', 'kim')
    expect(claimsOf('SHOP').nats.revocations[sub]).toBe(iat)
  })
})

test('a backup has the encryption key of a callout, and no other output has', async () => {
  const {home, run, claimsOf, seedFile} = await createStore(
    'auth user add service SHOP --defaults',
    'auth account edit SHOP --callout-user service --callout-xkey generate',
  )
  const {xkey} = claimsOf('SHOP').nats.authorization
  const seed = readFileSync(seedFile(xkey), 'utf8')
  const shown = await run('auth operator backup O o.backup --json', 'auth operator info O --json')

  const other = place()
  expect(existsSync(other.seedFile(xkey))).toBe(false)
  shown.push(...(await other.run(`auth operator restore O '${join(home, 'o.backup')}' --json`)))
  expect(readFileSync(other.seedFile(xkey), 'utf8')).toBe(seed)
  expect(shown.join()).not.toContain(seed)
})

test.each([{}, {pub: {allow: ['orders']}}])(
  'a role with only %j is unlimited',
  async (template) => {
    const {run, fails, rewrite} = await createStore('auth account keys add SHOP team')
    rewrite(({nats}) => (nats.signing_keys[0].template = template), 'SHOP')
    await run('auth user add bob SHOP --key team --credential bob.creds')

    const lines = ['account keys info SHOP team', 'user info bob SHOP', 'explain bob.creds']
    for (const stdout of await run(...lines.map((line) => `auth ${line}`))) {
      expect(stdout.match(/Max (Payload|Data|Subscriptions): unlimited/g)).toHaveLength(3)
    }
    const {stderr} = await fails('auth account keys edit SHOP team --payload 100', 0, '')
    expect(stderr).not.toContain('rises')
  },
)

test('an import is edited beside another of its name, but not added', async () => {
  const {run, fails, rewrite} = await createStore(
    'auth account add BUYER --defaults',
    'auth account exports add a a SHOP',
    'auth account exports add b b SHOP',
    'auth account exports add c c SHOP',
    'auth account imports add a a BUYER --source SHOP',
    'auth account imports add b b BUYER --source SHOP',
  )
  rewrite(({nats}) => (nats.imports[1].name = 'a'), 'BUYER')
  await run('auth account imports edit b BUYER --local stock')
  await fails('auth account imports add a c BUYER --source SHOP', 8, 'already imported')
})

test.each(['', '--js-tier 3'])('--js-disk %s keeps the limits that are not 0', async (tier) => {
  const {run, rewrite, claimsOf} = await createStore()
  rewrite(({nats}) => Object.assign(nats.limits, {streams: 5, consumer: 7}), 'SHOP')
  await run(`auth account edit SHOP --js-disk 1GiB ${tier}`)
  const {limits} = claimsOf('SHOP').nats
  expect(tier ? limits.tiered_limits.R3 : limits).toMatchObject({
    disk_storage: 2 ** 30,
    streams: 5,
    consumer: 7,
    max_ack_pending: -1,
  })
})

describe('auth check', () => {
  async function listCritical({options}: ReturnType<typeof place>) {
    const {stdout} = await nats('auth check --json', options)
    return JSON.parse(stdout).findings.filter(
      ({severity}: {severity: string}) => severity === 'critical',
    )
  }

  test.each([
    ['the importer', 60, 1],
    ['*', 60, 1],
    ['*', -DAY, 0],
  ])('with activations of %s revoked until %i s has %i findings', async (whose, seconds, count) => {
    const store = await createStore(
      'auth account add BUYER --defaults',
      'auth account exports add feed feed SHOP --activation',
      'auth account imports add feed feed BUYER --source SHOP',
    )
    const key = whose === '*' ? whose : store.claimsOf('BUYER').sub
    store.rewrite(({nats}) => (nats.exports[0].revocations = {[key]: fromNow(seconds)}), 'SHOP')
    expect(await listCritical(store)).toMatchObject(Array(count).fill({check: 'imports'}))
  })

  test('finds a user whose signing key has become a role', async () => {
    const store = await createStore(
      'auth account keys add SHOP team',
      'auth user add bob SHOP --key team',
    )
    const [key] = await store.run('auth account keys add SHOP --plain')
    await store.run(`auth user add kim SHOP --defaults --key ${key!.trim()}`)
    expect(await listCritical(store)).toEqual([])

    const role = {kind: 'user_scope', key: key!.trim(), role: 'late', template: {}}
    store.rewrite(({nats}) => (nats.signing_keys[1] = role), 'SHOP')
    expect(await listCritical(store)).toMatchObject([{object: 'user kim of SHOP'}])
  })
})
