// A post-quantum public key has thousands of letters, so a JWT names its signer and its subject by
// their IDs. Only `public_key`, `signing_keys` and `xkey` have whole keys, and a signature can only
// be checked with one of those. Our claims have IDs in these fields too, so that keys can be compared
// whatever their algorithm. The whole keys are kept beside the claims, and return when they are signed.
import type {KeyPair} from '@nats-io/nkeys'
import {isObject} from '#core/base/json.ts'
import {toId} from '#core/base/key-ids.ts'
import type {Claims} from './claims.ts'
import {getWholeKey} from './post-quantum.ts'

/** Post-quantum public keys by their IDs. */
export type WholeKeys = ReadonlyMap<string, string>

/** Converts the fields in which a JWT has whole keys. In a JWT from outside, they can have any type. */
export function convertKeys<T>(claims: Claims<T>, convert: (key: string) => string): Claims<T> {
  const within = (value: unknown, fields: string[]): unknown => {
    if (typeof value === 'string') return convert(value)
    if (Array.isArray(value)) return value.map((item) => within(item, fields))
    if (!isObject(value)) return value
    const converted = {...value}
    for (const field of fields.filter((one) => value[one] !== undefined)) {
      converted[field] = within(value[field], ['key', 'xkey'])
    }
    return converted
  }
  const nats = within(claims.nats, ['public_key', 'signing_keys', 'authorization'])
  return {...claims, nats} as Claims<T>
}

/** Replaces the whole keys of claims with their IDs. */
export function separateKeys<T>(signed: Claims<T>): {claims: Claims<T>; wholeKeys: WholeKeys} {
  const wholeKeys = new Map<string, string>()
  const claims = convertKeys(signed, (key) => {
    const id = toId(key)
    if (id !== key) wholeKeys.set(id, key)
    return id
  })
  return {claims, wholeKeys}
}

/** The whole keys of new key pairs, and those of the saved JWT that gets them. */
export const collectKeys = (pairs: KeyPair[], saved?: {wholeKeys: WholeKeys}): WholeKeys =>
  new Map([
    ...(saved?.wholeKeys ?? []),
    ...pairs.map((pair) => [pair.getPublicKey(), getWholeKey(pair)] as const),
  ])
