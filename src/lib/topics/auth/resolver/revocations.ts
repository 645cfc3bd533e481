// Servers replace the whole account in a push, so an outdated store would let revoked users in again.

import {CliError, ExitCode} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {describeRevocations, listDroppedRevocations} from '../access/revocations.ts'
import {descendsFrom} from '../store/lineage.ts'
import type {Account} from '../store/store.ts'
import {type Audience, listVersions, suggestPull} from './resolver.ts'

/** @throws CliError (8) if a push would drop a revocation that was not removed by an edit here */
export async function refuseDroppedRevocations(audience: Audience, account: Account) {
  const [newest] = await listVersions(audience, account.claims.sub)
  if (!newest || descendsFrom(account, newest.jwt)) return

  const dropped = listDroppedRevocations(newest.claims.nats, account.claims.nats)
  if (dropped.length === 0) return

  const {name} = account
  const pull = suggestPull(account, newest)
  const lift = shellLine`nats auth account edit ${name} --rm-revocation USER`
  throw new CliError(
    `the push would undo ${describeRevocations(account, dropped)} in account ${name}; nothing was sent`,
    {
      exitCode: ExitCode.Conflict,
      hint: `get the servers' version with \`${pull}\`, and repeat your edit; to let a user in again on purpose, then run \`${lift}\``,
    },
  )
}

/**
 * Reads an account back after a push. Another push may have replaced it at the same time.
 *
 * @throws CliError with `result` if a server lacks one of its revocations
 */
export async function checkRevocationsArrived(
  audience: Audience,
  account: Account,
  result: object,
) {
  const {name, claims} = account
  const versions = await listVersions(audience, claims.sub)
  const missing = versions.flatMap((one) => listDroppedRevocations(claims.nats, one.claims.nats))
  if (missing.length === 0) return

  throw new CliError(
    `after the push, a server lacks ${describeRevocations(account, [...new Set(missing)])} in account ${name}`,
    {
      result,
      hint: `somebody else may have pushed it too; run \`${suggestPull(account, versions[0]!)}\`, which keeps the revocation, and push again`,
    },
  )
}
