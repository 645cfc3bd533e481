import {quote, shellLine} from '#core/base/text.ts'
import {covers} from '#core/message/subject.ts'
import {statIfExists} from '#core/os/files.ts'
import {isWindows} from '#core/os/platform.ts'
import {duration} from '#core/output/human.ts'
import type {Finding} from '#core/output/layout/findings.ts'
import {findSharedSubjects} from './account/inserted-names.ts'
import {checkImportExportLimits, hasJetStream} from './account/limits.ts'
import {hasPermissions, splitSubjects} from './account/user-limits.ts'
import {checkCallout} from './callout/settings.ts'
import {localSubject} from './change/exports.ts'
import {checkRenaming} from './change/imports.ts'
import {cleanTag} from './flags.ts'
import {insertHashes} from './jwt/account-hash.ts'
import {
  type ActivationClaims,
  type Claims,
  type Export,
  getIdentityKey,
  type Permissions,
  type UserLimits,
} from './jwt/claims.ts'
import {isCurrent, readJwt} from './jwt/jwt.ts'
import {isSystem} from './store/select.ts'
import {
  type Account,
  credsFile,
  findUserRole,
  hasKey,
  isBearerRefused,
  isRevoked,
  isTrusted,
  keyFile,
  listAccounts,
  listOperators,
  listRoles,
  listUserSigners,
  listUsers,
  type Operator,
  revokedUntil,
  toMembers,
  type User,
} from './store/store.ts'
import {describeCopies} from './store/two-stores.ts'

export const CHECKS = {
  damaged: {title: 'Unreadable JWTs'},
  expired: {title: 'Expired JWTs, and JWTs that expire soon', why: 'Servers reject them.'},
  signers: {title: 'JWTs signed with a wrong key', why: 'Servers reject them.'},
  rejected: {title: 'Settings that servers reject'},
  commas: {
    title: 'Permissions with a comma',
    why: 'Servers read a list as one subject, so it allows or denies none of its entries.',
  },
  shared: {
    title: 'Users that get the subjects of others',
    why: 'Servers insert names and tags into the subjects of a role as they are.',
  },
  copies: {title: 'Operators in two stores', why: 'Only the first copy is checked.'},
  tags: {title: 'Tags with upper case letters', why: 'Roles and servers do not match them.'},
  imports: {title: 'Imports without an export', why: 'They receive no messages.'},
  callout: {
    title: 'Mistakes in an auth callout',
    why: 'Clients only get "Authorization Violation".',
  },
  readable: {title: 'Secrets readable by other users of this machine'},
  revoked: {title: 'Users whose credentials are revoked'},
  permissions: {title: 'Users with full permissions in their account'},
  keys: {title: 'Missing seeds', why: 'JWTs signed with them cannot be changed here.'},
}

/**
 * Checks all operators, accounts and users in the store.
 *
 * @param only the name of one operator to check
 * @param warnWithinMs JWTs that expire within this time are reported
 */
export function checkStore(only: string | undefined, warnWithinMs: number) {
  const damaged: Finding[] = []
  const onBroken = ({message}: Error) => damaged.push(critical('damaged', 'store', message))
  const operators = listOperators(onBroken).filter(({name}) => only === undefined || name === only)
  const accounts = operators.flatMap((operator) => listAccounts(operator, onBroken))
  const users = accounts.flatMap((account) => listUsers(account, onBroken))

  const findings = [
    ...damaged,
    ...operators.flatMap((operator) => [...checkOperator(operator, warnWithinMs)]),
    ...accounts.flatMap((account) => [...checkAccount(account, accounts, warnWithinMs)]),
    ...accounts.flatMap((account) => checkRoles(account, users)),
    ...users.flatMap((user) => [...checkUser(user, warnWithinMs)]),
  ]
  return {
    findings,
    counts: {operators: operators.length, accounts: accounts.length, users: users.length},
  }
}

type Check = keyof typeof CHECKS

const critical = (check: Check, object: string, evidence: string): Finding => ({
  check,
  severity: 'critical',
  object,
  evidence,
})
const warning = (check: Check, object: string, evidence: string): Finding => ({
  check,
  severity: 'warning',
  object,
  evidence,
})

function* checkOperator({name, claims}: Operator, warnWithinMs: number): Iterable<Finding> {
  const object = `operator ${name}`
  yield* checkClaims(object, claims, warnWithinMs)
  const copies = describeCopies(name)
  if (copies) yield warning('copies', object, copies)
}

function* checkAccount(
  account: Account,
  accounts: Account[],
  warnWithinMs: number,
): Iterable<Finding> {
  const object = `account ${account.name}`
  yield* checkClaims(object, account.claims, warnWithinMs)
  yield* checkCommas(object, account.claims.nats.default_permissions)
  for (const {role, template} of listRoles(account)) {
    yield* checkCommas(`role ${role} of ${account.name}`, template)
  }

  if (!isTrusted(account)) yield critical('signers', object, `signed by ${account.claims.iss}`)
  for (const evidence of describeRejectedSettings(account)) {
    yield critical('rejected', object, evidence)
  }
  if (isSystem(account) && hasJetStream(account.claims.nats.limits)) {
    const evidence =
      'the system account has JetStream, so servers cannot start; turn it off, and push'
    const command = shellLine`nats auth account edit ${account.name} --no-jetstream --operator ${account.operator.name}`
    yield {...critical('rejected', object, evidence), command}
  }
  for (const evidence of describeUnusableImports(account, accounts)) {
    yield critical('imports', object, evidence)
  }
  for (const {severity, evidence} of checkCallout(account, accounts)) {
    yield {check: 'callout', severity, object, evidence}
  }
}

const checkRoles = (account: Account, users: User[]): Finding[] =>
  listRoles(account)
    .flatMap((role) => findSharedSubjects(toMembers(account, role, users)))
    .map((evidence) => warning('shared', `account ${account.name}`, evidence))

function* checkUser(user: User, warnWithinMs: number): Iterable<Finding> {
  const {account, claims} = user
  const object = `user ${user.name} of ${account.name}`
  yield* checkClaims(object, claims, warnWithinMs)
  yield* checkCommas(object, claims.nats)
  if (!listUserSigners(account).includes(claims.iss)) {
    yield critical('signers', object, `signed by ${claims.iss}`)
  }

  const role = findUserRole(user)
  if (role && hasOwnSettings(claims.nats)) {
    const evidence = `it has limits or permissions, but its signing key is now the role ${role.role}; add it again with that role or another key`
    yield critical('signers', object, evidence)
  }
  if (isBearerRefused(user)) {
    yield critical('rejected', object, 'its account does not allow bearer users')
  }
  if (isRevoked(user)) {
    const remedy = 'create new ones: nats auth user edit, then nats auth user credential'
    yield warning('revoked', object, remedy)
  }

  const permissions = role?.template ?? claims.nats
  if (!hasPermissions(permissions) && !hasPermissions(account.claims.nats.default_permissions)) {
    yield warning('permissions', object, 'no permissions set')
  }
  yield* checkFileMode(object, credsFile(account.operator.name, account.name, user.name))
}

/** Checks tags, validity times and the seed. `object` names their owner: `account SHOP`. */
function* checkClaims(object: string, claims: Claims, warnWithinMs: number): Iterable<Finding> {
  const {nbf = 0, exp, nats} = claims
  const tags = nats.tags?.filter((tag) => tag !== cleanTag(tag)) ?? []
  if (tags.length > 0) yield warning('tags', object, tags.join(', '))

  const left = exp ? Number(exp) * 1000 - Date.now() : Infinity
  if (left <= 0) yield critical('expired', object, `expired ${duration(-left)} ago`)
  else if (left < warnWithinMs) yield warning('expired', object, `expires in ${duration(left)}`)

  const wait = Number(nbf) * 1000 - Date.now()
  if (wait > 0) {
    yield warning('rejected', object, `not valid yet: becomes valid in ${duration(wait)}`)
  }

  const key = getIdentityKey(claims)
  if (hasKey(key)) yield* checkFileMode(object, keyFile(key))
  else yield warning('keys', object, keyFile(key))
}

function* checkFileMode(object: string, file: string): Iterable<Finding> {
  if (isAccessibleToOthers(file)) {
    yield {...critical('readable', object, file), command: shellLine`chmod 600 ${file}`}
  }
}

function* checkCommas(object: string, {pub, sub}: Permissions = {}): Iterable<Finding> {
  for (const kind of ['allow', 'deny'] as const) {
    const toFinding = kind === 'deny' ? critical : warning
    for (const subject of new Set([...(pub?.[kind] ?? []), ...(sub?.[kind] ?? [])])) {
      const isOneSubject = splitSubjects(subject).length === 1
      if (!isOneSubject) yield toFinding('commas', object, `${kind} ${quote(subject)}`)
    }
  }
}

/** Servers accept a user of a role only if it has no permissions or limits of its own. */
const hasOwnSettings = (nats: UserLimits): boolean =>
  hasPermissions(nats) ||
  Boolean(nats.subs || nats.data || nats.payload || nats.bearer_token || nats.times_location) ||
  [nats.src, nats.times, nats.allowed_connection_types].some((list) => list?.length)

/** Whether other users have any access to a file. On Windows the mode does not show this. */
function isAccessibleToOthers(file: string): boolean {
  const mode = statIfExists(file)?.mode ?? 0
  return !isWindows && (mode & 0o077) !== 0
}

/**
 * Describes settings that servers reject: too many imports or exports, and invalid local subjects.
 */
function describeRejectedSettings({name, claims}: Account): string[] {
  // Compared with an empty account, every excess counts as new.
  const empty = {...claims, nats: {type: 'account' as const}}
  const checks = [
    () => checkImportExportLimits(claims.nats, {name, claims: empty}),
    ...(claims.nats.imports ?? []).map(
      (item) => () => checkRenaming(item.subject, localSubject(item)),
    ),
  ]

  return checks.flatMap((check) => {
    try {
      check()
      return []
    } catch (error) {
      return (error as Error).message
    }
  })
}

/**
 * Describes imports that the exporting account does not export to this account. Skips accounts that
 * are not stored.
 */
function describeUnusableImports({claims}: Account, accounts: Account[]): string[] {
  return (claims.nats.imports ?? []).flatMap((imported) => {
    const source = accounts.find((account) => account.claims.sub === imported.account)
    if (!source) return []

    const wanted = insertHashes(imported.subject, claims.sub, imported.account)
    const exported = source.claims.nats.exports?.find(
      ({type, subject}) =>
        type === imported.type && covers(insertHashes(subject, imported.account), wanted),
    )
    if (!exported) {
      return [
        `${localSubject(imported)}: account ${source.name} does not export ${imported.subject}`,
      ]
    }

    const {token} = imported
    if (!exported.token_req || (token && isAcceptedActivation(token, source, exported, wanted))) {
      return []
    }
    return `${localSubject(imported)}: account ${source.name} does not accept the activation token`
  })
}

/**
 * Whether an activation token is valid now and not revoked, and the exporting account still has
 * the key that signed it.
 */
function isAcceptedActivation(
  token: string,
  source: Account,
  exported: Export,
  subject: string,
): boolean {
  try {
    const {claims} = readJwt<ActivationClaims>(
      token,
      'activation token',
      'activation',
      source.wholeKeys,
    )
    if (!covers(claims.nats.subject, subject)) return false
    if (revokedUntil({nats: exported}, claims.sub) >= (claims.iat ?? 0)) return false
    const identity = source.claims.nats.strict_signing_key_usage
      ? []
      : [getIdentityKey(source.claims)]
    return isCurrent(claims) && [...identity, ...listUserSigners(source)].includes(claims.iss)
  } catch {
    return false
  }
}
