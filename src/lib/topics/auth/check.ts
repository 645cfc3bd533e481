import {quote} from '#core/base/text.ts'
import {covers} from '#core/message/subject.ts'
import {statIfExists} from '#core/os/files.ts'
import {isWindows} from '#core/os/platform.ts'
import {duration} from '#core/output/human.ts'
import type {Finding, Severity} from '#core/output/layout/findings.ts'
import {checkNumbers} from './account/limits.ts'
import {hasPermissions, splitSubjects} from './account/user-limits.ts'
import {checkCallout} from './callout/settings.ts'
import {localSubject} from './change/exports.ts'
import {checkRenaming} from './change/imports.ts'
import {cleanTag} from './flags.ts'
import type {Claims, Export, Permissions, UserLimits} from './jwt/claims.ts'
import {isCurrent, readJwt} from './jwt/jwt.ts'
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
  listRoles,
  listUserSigners,
  listUsers,
  operators,
  revokedUntil,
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
 * @param expiry milliseconds: JWTs that expire within this time are reported
 */
export function checkStore(only: string | undefined, expiry: number) {
  const findings: Finding[] = []
  const find = (
    check: keyof typeof CHECKS,
    severity: Severity,
    object: string,
    evidence: string,
    command?: string,
  ) => void findings.push({check, severity, object, evidence, command})

  const onBroken = ({message}: Error) => find('damaged', 'critical', 'store', message)
  const checkMode = (object: string, file: string) => {
    if (isOpen(file)) find('readable', 'critical', object, file, `chmod 600 ${file}`)
  }

  const checkCommon = (object: string, {nbf = 0, exp, sub, nats}: Claims) => {
    const tags = nats.tags?.filter((tag) => tag !== cleanTag(tag)) ?? []
    if (tags.length > 0) find('tags', 'warning', object, tags.join(', '))

    const left = exp === undefined ? Infinity : Number(exp) * 1000 - Date.now()
    if (left <= 0) find('expired', 'critical', object, `expired ${duration(-left)} ago`)
    else if (left < expiry) find('expired', 'warning', object, `expires in ${duration(left)}`)

    const wait = Number(nbf) * 1000 - Date.now()
    if (wait > 0) {
      find('rejected', 'warning', object, `not valid yet: becomes valid in ${duration(wait)}`)
    }

    if (hasKey(sub)) checkMode(object, keyFile(sub))
    else find('keys', 'warning', object, keyFile(sub))
  }

  const checkCommas = (object: string, {pub, sub}: Permissions = {}) => {
    for (const kind of ['allow', 'deny'] as const) {
      for (const subject of new Set([...(pub?.[kind] ?? []), ...(sub?.[kind] ?? [])])) {
        if (splitSubjects(subject).length === 1) continue
        find(
          'commas',
          kind === 'deny' ? 'critical' : 'warning',
          object,
          `${kind} ${quote(subject)}`,
        )
      }
    }
  }

  const all = operators(onBroken).filter(({name}) => only === undefined || name === only)
  const accounts = all.flatMap((operator) => listAccounts(operator, onBroken))
  const users = accounts.flatMap((account) => listUsers(account, onBroken))
  for (const {name, claims} of all) {
    checkCommon(`operator ${name}`, claims)
    const copies = describeCopies(name)
    if (copies) find('copies', 'warning', `operator ${name}`, copies)
  }

  for (const account of accounts) {
    const object = `account ${account.name}`
    checkCommon(object, account.claims)
    checkCommas(object, account.claims.nats.default_permissions)
    for (const {role, template} of listRoles(account)) {
      checkCommas(`role ${role} of ${account.name}`, template)
    }
    if (!isTrusted(account)) find('signers', 'critical', object, `signed by ${account.claims.iss}`)
    for (const evidence of rejectedSettings(account)) find('rejected', 'critical', object, evidence)
    for (const evidence of lostImports(account, accounts)) {
      find('imports', 'critical', object, evidence)
    }
    for (const {severity, evidence} of checkCallout(account, accounts)) {
      find('callout', severity, object, evidence)
    }
  }

  for (const user of users) {
    const object = `user ${user.name} of ${user.account.name}`
    checkCommon(object, user.claims)
    checkCommas(object, user.claims.nats)
    if (!listUserSigners(user.account).includes(user.claims.iss)) {
      find('signers', 'critical', object, `signed by ${user.claims.iss}`)
    }

    const role = findUserRole(user)
    if (role && hasOwnSettings(user.claims.nats)) {
      const evidence = `it has limits or permissions, but its signing key is now the role ${role.role}; add it again with that role or another key`
      find('signers', 'critical', object, evidence)
    }

    if (isBearerRefused(user)) {
      find('rejected', 'critical', object, 'its account does not allow bearer users')
    }

    if (isRevoked(user)) {
      find(
        'revoked',
        'warning',
        object,
        'create new ones: nats auth user edit, then nats auth user credential',
      )
    }

    const own = role?.template ?? user.claims.nats
    if (!hasPermissions(own) && !hasPermissions(user.account.claims.nats.default_permissions)) {
      find('permissions', 'warning', object, 'no permissions set')
    }

    checkMode(object, credsFile(user.account.operator.name, user.account.name, user.name))
  }

  return {findings, counts: {operators: all.length, accounts: accounts.length, users: users.length}}
}

/** Servers accept a user of a role only without any. */
const hasOwnSettings = (nats: UserLimits): boolean =>
  hasPermissions(nats) ||
  Boolean(nats.subs || nats.data || nats.payload || nats.bearer_token || nats.times_location) ||
  [nats.src, nats.times, nats.allowed_connection_types].some((list) => list?.length)

/** Whether other users can read a file. On Windows the mode does not show this. */
function isOpen(file: string): boolean {
  const mode = statIfExists(file)?.mode ?? 0
  return !isWindows && (mode & 0o077) !== 0
}

/**
 * Describes settings that servers reject: too many imports or exports, and invalid local subjects.
 */
function rejectedSettings({name, claims}: Account): string[] {
  const empty = {...claims, nats: {type: 'account' as const}}
  const checks = [
    () => checkNumbers(claims.nats, {name, claims: empty}),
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
function lostImports({claims}: Account, accounts: Account[]): string[] {
  return (claims.nats.imports ?? []).flatMap((imported) => {
    const source = accounts.find((account) => account.claims.sub === imported.account)
    if (!source) return []

    const exported = source.claims.nats.exports?.find(
      ({type, subject}) => type === imported.type && covers(subject, imported.subject),
    )
    if (!exported) {
      return [
        `${localSubject(imported)}: account ${source.name} does not export ${imported.subject}`,
      ]
    }

    const isAllowed =
      !exported.token_req || (imported.token && isActivation(imported.token, source, exported))
    return isAllowed
      ? []
      : [`${localSubject(imported)}: account ${source.name} does not accept the activation token`]
  })
}

/**
 * Whether an activation token is valid now and not revoked, and the exporting account still has
 * the key that signed it.
 */
function isActivation(token: string, source: Account, exported: Export): boolean {
  try {
    const {claims} = readJwt(token, 'activation token', 'activation')
    if (revokedUntil({nats: exported}, claims.sub) >= (claims.iat ?? 0)) return false
    return isCurrent(claims) && [source.claims.sub, ...listUserSigners(source)].includes(claims.iss)
  } catch {
    return false
  }
}
