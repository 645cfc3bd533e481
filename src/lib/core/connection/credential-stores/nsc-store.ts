import {existsSync, realpathSync} from 'node:fs'
import {join} from 'node:path'
import {UsageError} from '#core/base/errors.ts'
import {isObject, parseJson} from '#core/base/json.ts'
import {looksLikeId} from '#core/base/key-text.ts'
import {readTextIfExists} from '#core/os/files.ts'
import {listKeyFolders, listStoreFolders, locate, locateSeed} from './nsc-folders.ts'

/** Other forms, such as those with a query, need the program nsc. */
const USER_URL = /^nsc:\/\/([^/\\?.][^/\\?]*)\/([^/\\?.][^/\\?]*)\/([^/\\?.][^/\\?]*)$/

export type StoredUser = {
  /** Reads the JWT and the seed. */
  readCredentials(): string
  /** The service URLs of the operator. */
  servers: unknown
}

/**
 * Finds `nsc://OPERATOR/ACCOUNT/USER` in the store of nsc and `nats auth`.
 *
 * @param where the setting in errors
 * @throws UsageError unless exactly one store has the user, with its seed
 */
export function findStoredUser(where: string, url: string): StoredUser {
  const [, operator, account, user] = USER_URL.exec(url) ?? []
  if (!operator || !account || !user) {
    throw new UsageError(
      `${where}: nsc is not installed or not in PATH`,
      'without nsc, use the form nsc://OPERATOR/ACCOUNT/USER',
    )
  }

  const path = join(operator, 'accounts', account, 'users', `${user}.jwt`)
  const stores = listStoreFolders().filter((store) => existsSync(join(store, path)))
  const [store, other] = new Set(stores.map((one) => realpathSync(one)))
  if (!store) {
    throw new UsageError(
      `${where}: the store has no user ${url}`,
      '`nats auth user ls` lists the users; or give a credentials file',
    )
  }
  if (other) {
    throw new UsageError(
      `${where}: ${url} is in two stores: ${store} and ${other}`,
      'give a credentials file, or remove the copy that you no longer use',
    )
  }

  const readCredentials = () => {
    const jwt = readTextIfExists(join(store, path)) ?? ''
    const key = String(readClaims(jwt).sub)
    const seed = looksLikeId('U', key) ? readTextIfExists(locateSeed(key)) : undefined
    const text = seed
      ? `${jwt}\n${seed}`
      : readTextIfExists(locate(listKeyFolders(), 'creds', operator, account, `${user}.creds`))
    if (text !== undefined) return text
    throw new UsageError(`${where}: the store has no seed for ${url}`, 'give a credentials file')
  }

  const {nats} = readClaims(readTextIfExists(join(store, operator, `${operator}.jwt`)) ?? '')
  return {readCredentials, servers: isObject(nats) ? nats.operator_service_urls : undefined}
}

/** Empty for a damaged JWT. Servers check the signature. */
function readClaims(jwt: string): {[name: string]: unknown} {
  try {
    const claims = parseJson(Buffer.from(jwt.split('.')[1] ?? '', 'base64url').toString())
    return isObject(claims) ? claims : {}
  } catch {
    return {}
  }
}
