// A post-quantum key as a KeyPair of the NATS library. Its `getPublicKey` returns the ID, so that it
// can be compared with `iss` and `sub` like an Ed25519 key.
import {createPrivateKey, createPublicKey, hash, hkdfSync, type KeyObject, sign} from 'node:crypto'
import type {KeyPair} from '@nats-io/nkeys'
import {CliError} from '#core/base/errors.ts'
import {POST_QUANTUM, toId} from '#core/base/key-ids.ts'
import {decodeKey, encodeKey, fromBase32} from '#core/base/key-text.ts'
import {openMlDsaSeed, verifyMlDsa} from '#core/base/ml-dsa.ts'

type PostQuantumKey = KeyPair & {wholeKey: string}

/** The public key as configuration files and other programs need it. */
export const getWholeKey = (pair: KeyPair): string =>
  (pair as Partial<PostQuantumKey>).wholeKey ?? pair.getPublicKey()

export const encodeSeed = (
  typeLetter: string,
  algorithm: keyof typeof POST_QUANTUM,
  random: Uint8Array,
) => encodeKey(fromBase32(`S${typeLetter}PQ${POST_QUANTUM[algorithm].letter}AA`), random)

/** Stores and backups keep X-Wing keys, but nothing here uses them. */
export function refuseXWing(): never {
  throw new CliError('encryption with X-Wing keys is not supported', {
    hint: 'use an X25519 key: nats auth nkey gen curve',
  })
}

/** @throws RangeError unless the text is an undamaged seed or a whole public key */
export function openPostQuantumKey(text: string): PostQuantumKey {
  const isSeed = text.startsWith('S')
  if (isSeed ? !decodeKey(text) : toId(text) === text) throw new RangeError('damaged key')
  const {publicKey, privateKey} = isSeed ? openSeed(text) : {publicKey: text, privateKey: undefined}
  const id = toId(publicKey)

  return {
    wholeKey: publicKey,
    getPublicKey: () => id,
    getSeed() {
      if (!isSeed) throw new RangeError('no seed')
      return Buffer.from(text)
    },
    sign: (data) => sign(null, data, privateKey!),
    verify: (data, signature) => verifyMlDsa(publicKey, data, signature),
    clear() {},
    // This program never asks for the private key.
    getPrivateKey: refuseXWing,
    seal: refuseXWing,
    open: refuseXWing,
  }
}

const openSeed = (seed: string): {publicKey: string; privateKey?: KeyObject} =>
  seed.startsWith('SXPQW') ? {publicKey: deriveXWingKey(seed)} : openMlDsaSeed(seed)

/**
 * The store files a seed under its ID, which needs the public key. That has three parts: ML-KEM and
 * X25519 encrypt, and ML-DSA signs the sender.
 */
function deriveXWingKey(seed: string): string {
  const master = decodeKey(seed)!.subarray(-32)
  const expand = (info: string) =>
    Buffer.from(hkdfSync('sha256', master, 'NATS nkeys XPQW seed v1', info, 32))
  const kem = hash('shake256', expand('X-Wing'), {outputEncoding: 'buffer', outputLength: 96})
  const keys = [
    createPrivateKey({
      key: kem.subarray(0, 64),
      format: 'raw-seed',
      asymmetricKeyType: 'ml-kem-768',
    }),
    createPrivateKey({key: kem.subarray(64), format: 'raw-private', asymmetricKeyType: 'x25519'}),
    createPrivateKey({
      key: expand('ML-DSA-44'),
      format: 'raw-seed',
      asymmetricKeyType: 'ml-dsa-44',
    }),
  ]
  return encodeKey(
    fromBase32('XPQWA'),
    ...keys.map((key) => createPublicKey(key).export({format: 'raw-public'})),
  )
}
