import {randomBytes} from 'node:crypto'
import {createPair, fromSeed} from '@nats-io/nkeys'
import {describe, expect, test} from 'vitest'
import {
  createKeyFromBytes,
  extractKey,
  getSeed,
  KEY_KINDS,
  type KeyKind,
  keyFromEntropy,
  kindOfKey,
  vanityKey,
} from '#topics/auth/jwt/nkeys.ts'
import nacl from '../../../../../scripts/build/slim/nacl.cjs'

const signal = new AbortController().signal

describe('an nkey', () => {
  test.each(Object.keys(KEY_KINDS) as KeyKind[])(
    'of the kind %s is compatible with the nkeys library',
    (kind) => {
      const ours = createKeyFromBytes(kind, Buffer.alloc(32, 7))
      const random = createPair(KEY_KINDS[kind])
      expect(fromSeed(Buffer.from(getSeed(ours))).getPublicKey()).toBe(ours.getPublicKey())
      expect(ours.getPublicKey()[0]).toBe(random.getPublicKey()[0])
      expect(getSeed(ours).slice(0, 2)).toBe(getSeed(random).slice(0, 2))
      expect(kindOfKey(ours.getPublicKey())).toBe(kind === 'x25519' ? 'curve' : kind)
    },
  )

  test('is created from the first 32 bytes of a file', () => {
    const bytes = Buffer.alloc(40, 9)
    expect(getSeed(keyFromEntropy('user', bytes))).toBe(
      getSeed(createKeyFromBytes('user', bytes.subarray(0, 32))),
    )
    expect(() => keyFromEntropy('user', bytes.subarray(9))).toThrow(
      '--entropy: the file has 31 bytes',
    )
  })

  test('begins with the requested letters', async () => {
    expect((await vanityKey('account', 'q', signal)).getPublicKey()).toMatch(/^A.Q/)
    expect((await vanityKey('curve', '7', signal)).getPublicKey()).toMatch(/^X.7/)
    await expect(vanityKey('user', 'a1', signal)).rejects.toThrow('digits 2 to 7')
    await expect(vanityKey('user', 'ABCDE', signal)).rejects.toThrow('at most 4 letters')
  })

  test('is found in a text, and is not in the error if it is damaged', () => {
    const seed = getSeed(createKeyFromBytes('user', Buffer.alloc(32, 1)))
    expect(getSeed(extractKey(`x\r\n  ${seed}\r\n`, 'f'))).toBe(seed)
    const broken = seed.slice(0, -1) + (seed.endsWith('A') ? 'B' : 'A')
    expect(() => extractKey(broken, 'f')).toThrow('f has a damaged nkey: a character is wrong')
    expect(() => extractKey('nothing', 'f')).toThrow('f does not contain an nkey')
  })
})

test('seals and opens in node:crypto as in the library', () => {
  const [mine, yours] = [randomBytes(32), randomBytes(32)]
  const [me, you] = [createKeyFromBytes('curve', mine), createKeyFromBytes('curve', yours)]
  const [data, nonce] = [randomBytes(100), randomBytes(24)]
  const sealed = nacl.box(data, nonce, nacl.scalarMult.base(yours), mine)
  const open = (seed: Uint8Array) => nacl.box.open(sealed, nonce, nacl.scalarMult.base(mine), seed)

  expect(sealed).toEqual(me.seal(data, you.getPublicKey(), nonce).subarray(-sealed.length))
  expect(open(yours)).toEqual(new Uint8Array(data))
  expect(open(randomBytes(32))).toBeNull()
})

test('signs and verifies in node:crypto as in the library', () => {
  const seed = Buffer.alloc(32, 3)
  const data = Buffer.from('nonce')
  const {publicKey, secretKey} = nacl.sign.keyPair.fromSeed(seed)
  const signature = nacl.sign.detached(data, secretKey)

  // Equal signatures show equal public keys, too, because a signature depends on both keys.
  expect(signature).toEqual(createKeyFromBytes('user', seed).sign(data))
  expect(nacl.sign.detached.verify(data, signature, publicKey)).toBe(true)
  expect(nacl.sign.detached.verify(Buffer.from('another'), signature, publicKey)).toBe(false)
})
