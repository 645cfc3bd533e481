// Each server answers the JWT of an account with an `Update`. Servers from 2.15.4 on refuse a JWT
// that is older than `serverVersion`, the one that they have, or than the deletion of the account.
// The account can then be reissued: signed with a later time.

import {CliError, ExitCode} from '#core/base/errors.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Account} from '../store/store.ts'
import {isNewer, markUntrustedSigner, type TrustedKeys} from './push-review.ts'
import {
  explainLateDeletion,
  explainSigningError,
  needsReissue,
  reissue,
  suggestReissue,
} from './reissue.ts'
import {type Audience, push, type Update, type VersionOnServers} from './resolver.ts'

// `kept` is false if no server stores accounts, so that the push is lost at a restart.
export type Pushed = {name: string; public_key: string; kept: boolean; servers: Update[]}

/** The servers to push to, and where to report their answers. */
export type Target = Audience & {
  /** Undefined if the user may not ask which keys the servers trust. */
  trusted?: TrustedKeys
  reporter: Reporter
  /** Prints a line on stdout. */
  log(text: string): void
}

type SendFlags = {all?: boolean; show?: boolean; force?: boolean}

/** `lookUp` returns this if no server stores accounts, and none has shown the account. */
export const NO_STORING_RESOLVER = 'memory'

/** Prints the answer of each server. A refusal is returned, and not thrown. */
export async function pushAndReport(
  target: Target,
  account: Account,
  serverVersion: VersionOnServers,
  flags: SendFlags,
): Promise<Pushed> {
  const firstUpdates = await send(target, account, flags)
  const updates = await reissueIfRefused(target, account, serverVersion, firstUpdates, flags)

  const failed = updates.filter(({ok}) => !ok)
  for (const {server, ok, message} of updates) {
    target.log(ok ? `✓ Update completed on ${server}` : `X Update failed on ${server}: ${message}`)
  }

  target.log(
    `\nSuccess ${updates.length - failed.length} Failed ${failed.length} Expected ${target.names.length}`,
  )

  const kept = serverVersion !== NO_STORING_RESOLVER && !serverVersion?.isInMemory
  if (!kept) {
    target.reporter.inform(
      'no server has a resolver that stores accounts: after a restart, only the accounts in resolver_preload remain',
    )
  }

  return {name: account.name, public_key: account.claims.sub, kept, servers: updates}
}

/**
 * If servers have refused the JWT as too old, and the user has agreed to replace a newer version,
 * reissues the account and sends it again. With --all, it does not bring back a deleted account.
 *
 * @param updates the answers to the first attempt
 * @returns the answers to the last attempt
 */
async function reissueIfRefused(
  target: Target,
  account: Account,
  serverVersion: VersionOnServers,
  updates: Update[],
  flags: SendFlags,
): Promise<Update[]> {
  // With --all or a newer version, the user has answered a question by now.
  const isConfirmed = flags.force || flags.all || isNewer(serverVersion, account)
  const mayRestoreDeleted = !flags.all
  if (!isConfirmed || !needsReissue(updates, mayRestoreDeleted)) return updates

  let reissued: Account
  try {
    reissued = await reissue(target, account, updates, serverVersion)
  } catch (error) {
    return explainSigningError(updates, error)
  }
  target.reporter.inform(
    `signed account ${account.name} again, because the servers refuse an older JWT`,
  )
  return explainLateDeletion(await send(target, reissued, flags))
}

/** A server that does not trust the signing key counts as failed, even if it reports success. */
async function send(target: Target, account: Account, flags: SendFlags): Promise<Update[]> {
  const {name, jwt, claims} = account
  if (flags.show) target.log(`Account JWT for ${name}\n\n${jwt}\n`)
  target.log(`Updating account ${name} (${claims.sub}) on ${target.names.length} server(s)\n`)
  const responses = await push(target, jwt, claims.sub)
  return responses.map((update) => markUntrustedSigner(update, account, target.trusted))
}

/** @throws CliError with `result` if updates have failed: exit code 9 for some, and 1 for all */
export function checkAccepted(pushed: Pushed[], result: object): void {
  const updates = pushed.flatMap(({servers}) => servers)
  const failed = updates.filter(({ok}) => !ok)
  if (failed.length === 0) return

  const exitCode = failed.length < updates.length ? ExitCode.Partial : ExitCode.Failed
  const where = [...new Set(failed.map(({server}) => server))].join(', ')
  const what = pushed.length > 1 ? 'some accounts were' : 'the account was'
  throw new CliError(`${what} not updated on ${where}`, {
    exitCode,
    result,
    hint: suggestReissue(failed),
  })
}
