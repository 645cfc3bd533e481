import {hasPermissions} from '../account/user-limits.ts'
import type {AccountClaims, Claims, Permissions, Rules, UserLimits} from '../jwt/claims.ts'
import {findUserRole, type User} from '../store/store.ts'

/*
 * The permissions that servers apply to a user can differ from those in its JWT. A user of a role
 * has those of the role's template, whose subjects may contain functions such as `{{name()}}`. If
 * the user or role has no permissions, the account's defaults apply. In the source of the server,
 * see `buildInternalNkeyUser` and `processUserPermissionsTemplate`.
 */

/** The permissions and limits of a user or role. `UserLimits` holds both. */
export type Applied = {
  /** As written in the user or role. */
  stored: UserLimits
  /** As servers enforce them: with functions expanded, or with the account's defaults. */
  effective: UserLimits
  usesDefaults: boolean
}

export function applyToUser(user: Pick<User, 'claims' | 'account'>): Applied {
  const role = findUserRole(user)
  return role
    ? applyToRole(role.template, user.account.claims, user.claims)
    : withDefaults(user.claims.nats, user.claims.nats, user.account.claims)
}

/** A limit that is missing in a role is unlimited, unlike one of a user. */
export const withRoleLimits = (template: UserLimits): UserLimits => ({
  subs: -1,
  data: -1,
  payload: -1,
  ...template,
})

/** Without a user, the functions that depend on one stay as they are. */
export function applyToRole(
  template: UserLimits,
  account: Claims<AccountClaims>,
  user?: Claims,
): Applied {
  const expand = (subjects?: string[]) =>
    subjects?.flatMap((subject) => expandFunctions(subject, account, user))
  const expandRules = (rules: Rules = {}): Rules => {
    const allow = expand(rules.allow)
    // If no allowed subject is left, servers deny all. An empty list would allow all.
    const isEmptied = Boolean(rules.allow?.length) && !allow?.length
    return isEmptied ? {deny: ['>']} : {allow, deny: expand(rules.deny)}
  }

  const limits = {
    ...withRoleLimits(template),
    pub: expandRules(template.pub),
    sub: expandRules(template.sub),
  }
  return withDefaults(template, limits, account)
}

/** A single stored permission replaces all of the account's defaults. */
function withDefaults(
  stored: UserLimits,
  limits: UserLimits,
  {nats}: Claims<AccountClaims>,
): Applied {
  const defaults: Permissions = nats.default_permissions ?? {}
  const usesDefaults = !hasPermissions(stored) && hasPermissions(defaults)
  return {stored, effective: usesDefaults ? {...limits, ...defaults} : limits, usesDefaults}
}

const FUNCTION_CALL = /(\{\{.*?\}\})/

/** One subject for each combination of tags; none if a tag is missing. */
function expandFunctions(subject: string, account: Claims, user?: Claims): string[] {
  let subjects = ['']
  for (const part of subject.split(FUNCTION_CALL)) {
    const values = expandPart(part, account, user)
    subjects = subjects.flatMap((start) => values.map((value) => start + value))
  }
  return subjects
}

/**
 * The values of a function, such as `{{tag(team)}}`. Other text stays as it is, and so does a
 * function of the user if no user is given.
 */
function expandPart(part: string, account: Claims, user?: Claims): string[] {
  const [, ofAccount, name, tag] =
    /^\{\{\s*(account-)?(name|subject|tag)\((.*)\)\s*\}\}$/.exec(part.toLowerCase()) ?? []
  const owner = ofAccount ? account : user
  if (!name || !owner) return [part]
  if (name !== 'tag') return [name === 'name' ? (owner.name ?? '') : owner.sub]

  const prefix = `${tag}:`
  const tags = owner.nats.tags ?? []
  return tags.filter((one) => one.startsWith(prefix)).map((one) => one.slice(prefix.length))
}
