import type {KeyPair} from '@nats-io/nkeys'
import {CliError, ExitCode, NotFoundError} from '#core/base/errors.ts'
import {copyDeeply} from '#core/base/objects.ts'
import {quote, shellLine} from '#core/base/text.ts'
import {checkName} from '#core/connection/context-store/context.ts'
import {writePrivateFile} from '#core/os/files.ts'
import {compareAccess} from '../access/compare.ts'
import {describeGains} from '../access/effect.ts'
import {
  describeRevocations,
  listDroppedRevocations,
  restoreRevocations,
} from '../access/revocations.ts'
import {describeDifferences} from '../differences.ts'
import type {AccountClaims} from '../jwt/claims.ts'
import {type ReadJwt, readJwt, signJwt} from '../jwt/jwt.ts'
import {recordEdit} from '../store/lineage.ts'
import {
  type Account,
  accountFile,
  type Entity,
  hasKey,
  isTrusted,
  listAccountSigners,
  listAccounts,
  listUsers,
  type Operator,
  saveKey,
  userFile,
} from '../store/store.ts'
import {findAccountSigner, withStoreLock} from './change.ts'

/** Where a JWT from outside goes in the store, and what it replaces there. */
export type PlannedImport = {
  /** `account SHOP` */
  title: string
  operator: string
  file: string
  jwt: string
  /** How it differs from the stored version; empty if none is stored. */
  differences: string[]
  /** Warnings about what it allows beyond the stored version. */
  gains: string[]
  warning?: string
  /** Set if `jwt` is not the JWT from outside, but was edited from it. */
  edit?: {before: Account; after: Account}
}

type Imported = ReadJwt<object>

export function planAccountImport(operator: Operator, imported: Imported): PlannedImport {
  const {name, differences, stored} = matchWithStore(listAccounts(operator), imported, 'account')
  const isTrusted = listAccountSigners(operator).includes(imported.claims.iss)
  const warning = `operator ${operator.name} has not signed account ${name}, so servers reject it; check it, and sign it with: ${shellLine`nats auth account edit ${name}`}`
  return {
    title: `account ${name}`,
    file: accountFile(operator, name),
    jwt: imported.jwt,
    operator: operator.name,
    differences,
    gains: stored
      ? describeGains(compareAccess({before: stored, after: {...stored, ...imported}}))
      : [],
    warning: isTrusted ? undefined : warning,
  }
}

/**
 * Plans to save the servers' version of an account, with the revocations that only the store has.
 *
 * @throws CliError if there are such revocations, but the account cannot be signed
 */
export function planAccountPull(operator: Operator, pulled: Imported): PlannedImport {
  const stored = listAccounts(operator).find(({claims}) => claims.sub === pulled.claims.sub)
  if (!stored) return planAccountImport(operator, pulled)
  const before = {...stored, ...pulled} as Account
  const dropped = listDroppedRevocations(stored.claims.nats, before.claims.nats)
  if (dropped.length === 0) return planAccountImport(operator, pulled)

  const {name} = stored
  const revocations = describeRevocations(stored, dropped)
  // Servers before 2.15.4 store JWTs with any signature. Signing such a JWT would make it valid.
  if (!isTrusted(before) || !listAccountSigners(operator).some(hasKey)) {
    const reason = isTrusted(before)
      ? `the store has no key of operator ${operator.name}`
      : `operator ${operator.name} has not signed their version`
    throw new CliError(`the servers lack ${revocations}, which cannot be kept: ${reason}`, {
      exitCode: ExitCode.Conflict,
      hint: `to drop it, write their version to a file and import that: ${shellLine`nats auth account pull ${name} FILE`}, then \`nats auth import FILE\``,
    })
  }

  const claims = copyDeeply(before.claims) as Account['claims']
  restoreRevocations(stored.claims.nats, claims.nats)
  const jwt = signJwt(claims, findAccountSigner(before), {wholeKeys: pulled.wholeKeys})
  const signed = readJwt<AccountClaims>(jwt, stored.file)
  return {
    ...planAccountImport(operator, signed),
    edit: {before, after: {...stored, ...signed}},
    warning: `kept ${revocations}, which the servers lack; the next push sends it. If somebody has removed it on purpose, run: ${shellLine`nats auth account edit ${name} --rm-revocation ${dropped[0]!}`}`,
  }
}

export function planUserImport(operator: Operator, imported: Imported): PlannedImport {
  const {iss, nats} = imported.claims
  const key = nats.issuer_account ?? iss
  const account = listAccounts(operator).find(({claims}) => claims.sub === key)
  if (!account) {
    const hint = `import the account first, or run: ${shellLine`nats auth account pull ${key} --save`}`
    throw new NotFoundError(`this user's account was not found in operator ${operator.name}`, hint)
  }

  const {name, differences, stored} = matchWithStore(listUsers(account), imported, 'user')
  const title = `user ${name} of account ${account.name}`
  const gains = stored
    ? describeGains(compareAccess({before: stored, after: {...stored, ...imported}}))
    : []
  return {
    title,
    operator: operator.name,
    file: userFile(account, name),
    jwt: imported.jwt,
    differences,
    gains,
  }
}

/**
 * Finds the stored version by its public key. If there is none, the name comes from the JWT.
 *
 * @throws CliError if that name is invalid or taken
 */
function matchWithStore<T extends Entity<unknown>>(
  stored: T[],
  {claims}: Imported,
  type: 'account' | 'user',
) {
  const same = stored.find((one) => one.claims.sub === claims.sub)
  if (same) {
    return {name: same.name, stored: same, differences: describeDifferences(same.claims, claims)}
  }

  const name = claims.name || claims.sub
  checkName(name, type)
  if (stored.some((one) => one.name.toLowerCase() === name.toLowerCase())) {
    throw new CliError(`the store has another ${type} with the name ${quote(name)}`, {
      exitCode: ExitCode.Conflict,
      hint: `remove that one first: ${shellLine`nats auth ${type} rm ${name}`}`,
    })
  }
  return {name, differences: []}
}

export const describeImportConflict = ({title, differences}: PlannedImport): string =>
  [`The store has another version of ${title}, which this changes:`, ...differences].join('\n  ')

export const saveImport = (
  {operator, file, jwt, edit}: PlannedImport,
  keys: KeyPair[] = [],
): Promise<void> =>
  withStoreLock(operator, () => {
    for (const key of keys) saveKey(key)
    writePrivateFile(file, jwt)
    if (edit) recordEdit(edit.before, edit.after)
  })
