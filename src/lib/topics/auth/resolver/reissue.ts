// Servers 2.15.4 and later refuse a JWT that is older than the stored one, or than the deletion of
// its account. If the user agrees, the push then reissues the account, which means signing it again
// with a later time, and sends it a second time. Where that fails or does not help, the
// `explain…` functions replace the messages of the refusals.

import {describeError} from '#core/base/errors.ts'
import {delay} from '#core/base/timer.ts'
import {reissueAccount} from '../change/change.ts'
import type {Account} from '../store/store.ts'
import {
  type Audience,
  findLatestIssue,
  getIssueTime,
  type Update,
  type VersionOnServers,
} from './resolver.ts'

/** Also true if the JWT is older than a deletion. */
const isRefusedAsOutdated = ({message}: Update): boolean => message.includes('must be re-issued')

const isRefusedAsDeleted = (update: Update): boolean =>
  isRefusedAsOutdated(update) && update.message.includes('deleted')

/**
 * Whether to reissue an account after these responses. A deleted account is brought back only if
 * the command line names it, and not with --all.
 */
export const needsReissue = (updates: Update[], isGivenByName: boolean): boolean =>
  updates.some(isRefusedAsOutdated) && (isGivenByName || !updates.some(isRefusedAsDeleted))

/** The hint for refusals that a new signature would resolve, if there are any. */
export function suggestReissue(updates: Update[]): string | undefined {
  if (updates.some(isRefusedAsDeleted)) {
    return 'to bring back a deleted account, push it by its name with --force, which signs it again'
  }
  return updates.some(isRefusedAsOutdated)
    ? 'a server has a newer version; to replace it, add --force, which signs the account again'
    : undefined
}

/** Replaces the refusals with the reason why the account could not be signed again. */
export function explainSigningError(updates: Update[], error: unknown): Update[] {
  const {message, hint = 'push it again'} = describeError(error)
  const reason = `it needs a JWT with a later time, but ${message}; ${hint}`
  return updates.map((update) =>
    isRefusedAsOutdated(update) ? {...update, message: reason} : update,
  )
}

/**
 * Explains the responses to a reissued account. If a server still refuses it as deleted, the
 * deletion is dated in the future.
 */
export const explainLateDeletion = (updates: Update[]): Update[] =>
  updates.map((update) =>
    isRefusedAsDeleted(update) ? {...update, message: LATE_DELETION} : update,
  )

const LATE_DELETION =
  'the deletion is dated in the future, like the last version of the account; push again after that time'

/**
 * Signs an account again after servers have refused it, with a time that they accept.
 *
 * @param before the servers' version before the push, which older servers have replaced
 * @throws as reissueAccount
 */
export async function reissue(
  audience: Audience,
  account: Account,
  refusals: Update[],
  before: VersionOnServers,
): Promise<Account> {
  const {sub, iat = 0} = account.claims
  // Servers do not say when an account was deleted: in the past, or at the time of its JWT.
  const deletedAt = refusals.some(isRefusedAsDeleted) ? Math.floor(Date.now() / 1000) : 0
  const latestOnServers = Math.max(getIssueTime(before), await findLatestIssue(audience, sub))
  const earliest = 1 + Math.max(latestOnServers, deletedAt, Number(iat))

  // A JWT that is dated ahead would be newer than an edit right after the push. So wait for its
  // time, unless that takes more than a second.
  const aheadMs = earliest * 1000 - Date.now()
  if (aheadMs > 0 && aheadMs <= 1000) await delay(aheadMs)
  return reissueAccount(account, earliest)
}
