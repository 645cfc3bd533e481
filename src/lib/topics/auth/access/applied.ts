import {hasPermissions} from '../account/user-limits.ts'
import type {AccountClaims, Claims, Permissions, Rules, UserLimits} from '../jwt/claims.ts'
import {findUserRole, type User} from '../store/store.ts'

/*
 * The permissions that servers apply: `buildInternalNkeyUser` and `processUserPermissionsTemplate`
 * in their source.
 */

export type Applied = {
  /** As stored in the user or role. */
  own: UserLimits
  /** With the account's defaults, and with the values of functions. */
  limits: UserLimits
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

/** A single permission of its own replaces all of the defaults. */
function withDefaults(own: UserLimits, limits: UserLimits, {nats}: Claims<AccountClaims>): Applied {
  const defaults: Permissions = nats.default_permissions ?? {}
  const usesDefaults = !hasPermissions(own) && hasPermissions(defaults)
  return {own, limits: usesDefaults ? {...limits, ...defaults} : limits, usesDefaults}
}

const CALL = /(\{\{.*?\}\})/

/** One subject for each combination of tags; none if a tag is missing. */
function expandFunctions(subject: string, account: Claims, user?: Claims): string[] {
  let subjects = ['']
  for (const part of subject.split(CALL)) {
    const values = evaluate(part, account, user) ?? [part]
    subjects = subjects.flatMap((start) => values.map((value) => start + value))
  }
  return subjects
}

function evaluate(call: string, account: Claims, user?: Claims): string[] | undefined {
  const [, ofAccount, name, tag] =
    /^\{\{\s*(account-)?(name|subject|tag)\((.*)\)\s*\}\}$/.exec(call.toLowerCase()) ?? []
  const owner = ofAccount ? account : user
  if (!name || !owner) return undefined
  if (name !== 'tag') return [name === 'name' ? (owner.name ?? '') : owner.sub]

  const prefix = `${tag}:`
  const tags = owner.nats.tags ?? []
  return tags.filter((one) => one.startsWith(prefix)).map((one) => one.slice(prefix.length))
}
