import {resolve} from 'node:path'
import {quote, shellLine} from '#core/base/text.ts'
import {findPipeOrDevice, readTextIfExists} from '#core/os/files.ts'
import type {ReplacedSetting, Replacement} from '#core/output/layout/replaced.ts'
import type {Claims} from '../jwt/claims.ts'
import {readJwt} from '../jwt/jwt.ts'
import {credsFile, type User} from '../store/store.ts'
import {shownTime} from './render.ts'

/** The user in a file, if it has a readable one. Pipes and devices are not read. */
export function findUserInFile(file: string): Claims | undefined {
  try {
    const text = findPipeOrDevice(file) === undefined ? readTextIfExists(file) : undefined
    return text === undefined ? undefined : readJwt<object>(text, file, 'user').claims
  } catch {
    return undefined
  }
}

/**
 * What new credentials of a user replace in `file`, and in the store's own file, which `changeUser`
 * always writes again.
 *
 * @param options.hasExpiry whether the user gave an expiry for `file`
 */
export function listReplacedCredentials(
  user: User,
  file: string | undefined,
  {hasExpiry = false} = {},
): Replacement[] {
  const stored = credsFile(user.account.operator.name, user.account.name, user.name)
  if (file === undefined) return [compareCredentials(stored, user)]

  const named = compareCredentials(file, user, hasExpiry)
  return resolve(file) === resolve(stored) ? [named] : [named, compareCredentials(stored, user)]
}

/** What the credentials of a user replace in one file. */
export function compareCredentials(
  file: string,
  {name, claims, account}: User,
  hasExpiry = false,
): Replacement {
  const title = `the credentials in ${quote(file)}`
  const old = findUserInFile(file)
  const settings: ReplacedSetting[] = []
  if (old && old.sub !== claims.sub) {
    settings.push({name: 'user', old: `${old.name} (${old.sub})`, new: `${name} (${claims.sub})`})
  }
  if (!old || hasExpiry || (old.exp ?? 0) === (claims.exp ?? 0)) return {title, settings}

  const show = ({exp}: Claims) => (exp ? shownTime(exp) : 'never')
  settings.push({name: 'expires', old: show(old), new: show(claims)})
  const hint = `To set an expiry: ${shellLine`nats auth user credential ${file} ${name} ${account.name} --expire DURATION --force`}`
  return {title, settings, hint}
}
