import type {KeyPair} from '@nats-io/nkeys'
import {decodeText} from '#core/base/decode-text.ts'
import {CliError} from '#core/base/errors.ts'
import {isObject, toJson} from '#core/base/json.ts'
import {parseJsonDocument} from '#core/documents/json-file.ts'
import type {Type} from '../jwt/claims.ts'
import {readJwt} from '../jwt/jwt.ts'
import {extractKey, fromBase64, getSeed, seal, unseal} from '../jwt/nkeys.ts'
import type {WholeKeys} from '../jwt/whole-keys.ts'
import {storedAccount, storedOperator} from '../show/render.ts'
import {type Account, findKey, listAccounts, type Operator} from '../store/store.ts'
import type {WholeOperator} from './change.ts'

/**
 * Creates a backup in the format of the Go client, with all seeds.
 *
 * @param key a curve key to encrypt it for
 */
export function createBackup(operator: Operator, key?: KeyPair): string {
  const accounts = listAccounts(operator).map((account) => ({
    ...storedAccount(account, {secrets: true}),
    calloutKey: findCalloutKey(account),
  }))
  const text = toJson({...storedOperator(operator, {secrets: true}), accounts})
  return key ? Buffer.from(seal(Buffer.from(text), key, key)).toString('base64') : text
}

/** The Go client ignores this field. */
function findCalloutKey({claims}: Account): {key: string} | undefined {
  const {xkey} = claims.nats.authorization ?? {}
  const key = xkey && findKey(xkey)
  return key ? {key: getSeed(key)} : undefined
}

/** In bytes; enough for several hundred thousand users. */
export const MAX_BACKUP_SIZE = 256 * 2 ** 20

/** Whether a file contains an encrypted backup. Its prefix `xkv1` begins with `eGt2` in base64. */
export const isEncrypted = (bytes: Uint8Array, file: string): boolean =>
  decodeText(bytes, file).trimStart().startsWith('eGt2')

/**
 * Reads and checks a backup.
 *
 * @param file its name in errors
 */
export function readBackup(bytes: Uint8Array, file: string, key?: KeyPair): WholeOperator {
  let text = decodeText(bytes, file)
  if (isEncrypted(bytes, file)) {
    if (!key) {
      throw new CliError(`${file} is encrypted`, {
        hint: 'give the curve key it was encrypted for: --key FILE',
      })
    }

    text = decodeText(unseal(fromBase64(bytes), key, key), file)
  }

  const keys: KeyPair[] = []

  /** Checks an operator, account or user, and collects its keys. */
  const readEntity = (entity: unknown, type: Type, signers?: WholeKeys) => {
    if (!isObject(entity) || typeof entity.name !== 'string' || typeof entity.token !== 'string') {
      throw new CliError(`${file} is not a backup of an operator`)
    }

    const {name, token, key, signingKeys, calloutKey} = entity
    for (const seed of [key, calloutKey, ...asList(signingKeys)]) {
      if (isObject(seed)) {
        keys.push(extractKey(String(seed.key), `${file}: the key of ${type} ${name}`))
      }
    }

    const {jwt, wholeKeys} = readJwt(token, `${file}: ${type} ${name}`, type, signers)
    return {name, jwt, wholeKeys, entity}
  }

  const operator = readEntity(parseJsonDocument(file, text), 'operator')
  const accounts = asList(operator.entity.accounts).map((stored) => {
    const {name, jwt, wholeKeys, entity} = readEntity(stored, 'account', operator.wholeKeys)
    return {
      name,
      jwt,
      users: asList(entity.users).map((user) => readEntity(user, 'user', wholeKeys)),
    }
  })
  return {name: operator.name, jwt: operator.jwt, accounts, keys}
}

const asList = (value: unknown): unknown[] => (Array.isArray(value) ? value : [])
