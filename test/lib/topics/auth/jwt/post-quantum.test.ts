import {describe, expect, test} from 'vitest'
import {algorithmOf, isPostQuantumId, toId} from '#core/base/key-ids.ts'
import {base32, decodeKey, encodeKey, fromBase32, looksLikeId} from '#core/base/key-text.ts'
import {maskSeeds} from '#core/base/secrets.ts'
import {generator} from '#support/random/random.ts'
import {listSeeds} from '#support/random/seeds.ts'
import {readJwt, signJwt} from '#topics/auth/jwt/jwt.ts'
import {createKeyFromBytes, extractKey, getSeed, kindOfKey, newKey} from '#topics/auth/jwt/nkeys.ts'
import {getWholeKey} from '#topics/auth/jwt/post-quantum.ts'
import {collectKeys} from '#topics/auth/jwt/whole-keys.ts'

const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'
const KINDS = ['user', 'account', 'operator', 'server', 'cluster'] as const
/** The letters of a public key, and of an ID. */
const LENGTHS = {mldsa44: [2108, 60], mldsa65: [3132, 85], mldsa87: [4156, 111]}

test.each(listSeeds(5))('base32 and checksums keep any bytes, seed %i', (seed) => {
  const {below, bytes} = generator(seed)
  for (let i = 0; i < 200; i++) {
    const data = bytes(1 + below(80))
    expect(fromBase32(base32(data))).toEqual(data)
    expect(decodeKey(encodeKey(data))).toEqual(data)
  }
})

describe.each(['mldsa44', 'mldsa65', 'mldsa87'] as const)('%s', (algorithm) => {
  test.each(listSeeds(5))('a key is read back, and no changed text passes, seed %i', (seed) => {
    const {below, bytes} = generator(seed)
    const kind = KINDS[below(KINDS.length)]!
    const key = createKeyFromBytes(kind, bytes(32), algorithm)
    const [secret, whole, id] = [getSeed(key), getWholeKey(key), key.getPublicKey()]
    expect([secret.length, whole.length, id.length]).toEqual([61, ...LENGTHS[algorithm]])
    expect([kindOfKey(id), algorithmOf(id), toId(whole), toId(id)]).toEqual([
      kind,
      algorithm,
      id,
      id,
    ])
    expect(looksLikeId(id[0]!, id)).toBe(true)
    expect(maskSeeds(`a ${secret} b`)).toBe('a *** b')

    const data = bytes(below(100))
    const signature = extractKey(`\ufeff${secret}\r\n`, 'it').sign(data)
    expect(extractKey(whole, 'it').verify(data, signature)).toBe(true)
    expect(extractKey(whole, 'it').verify(data, signature.subarray(1))).toBe(false)
    expect(() => extractKey(id, 'it')).toThrow('only the ID')

    for (let i = 0; i < 100; i++) {
      const text = [secret, whole, id][i % 3]!
      const at = 5 + below(text.length - 5)
      const other = ALPHABET.replace(text[at]!, '')[below(31)]
      const middle = [other, '', text[at]! + other][below(3)]
      const changed = text.slice(0, at) + middle + text.slice(at + 1)
      expect(() => extractKey(changed, 'it')).toThrow(
        /^it (has a damaged|does not contain an) nkey/,
      )
      expect([toId(changed), isPostQuantumId(changed)]).toEqual([changed, false])
    }
  })
})

// nsc 2.16 has printed this ID for the seed of 32 zero bytes.
test('a seed gives the ID that nsc derives', () => {
  expect(createKeyFromBytes('user', new Uint8Array(32), 'mldsa44').getPublicKey()).toBe(
    'UPQ2QKTFDVCVGYXK74Z4O2I6N6NSMQGLTNWC5IITY6ZR4KHRTQ43662DHSKQ',
  )
})

describe('JWTs', () => {
  const operator = newKey('operator', 'mldsa44')
  const account = newKey('account', 'mldsa65')
  const claims = {name: 'A', iss: '', sub: account.getPublicKey(), nats: {type: 'account' as const}}
  const jwt = signJwt(claims, operator, {wholeKeys: collectKeys([account])})

  test('are verified only with the keys that the caller gives', () => {
    expect(readJwt(jwt, 'it', 'account', collectKeys([operator])).isVerified).toBe(true)
    expect(readJwt(jwt, 'it').isVerified).toBe(false)
    expect(() => readJwt(jwt.slice(0, -8), 'it', 'account', collectKeys([operator]))).toThrow(
      'not valid',
    )
  })

  test('cannot trust a key by its ID alone', () => {
    const signer = newKey('account', 'mldsa44').getPublicKey()
    const withId = {...claims, nats: {...claims.nats, signing_keys: [signer]}}
    for (const text of [
      signJwt(claims, operator),
      signJwt(withId, operator, {wholeKeys: collectKeys([account])}),
    ]) {
      expect(() => readJwt(text, 'it')).toThrow('lacks a public key')
    }
  })
})
