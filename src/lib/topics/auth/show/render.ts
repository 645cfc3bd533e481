import {nameAlgorithm} from '#core/base/key-ids.ts'
import {MASK} from '#core/base/secrets.ts'
import {dateTime} from '#core/output/human.ts'
import {type Row, renderRecord, type Section} from '#core/output/layout/record.ts'
import {type Applied, applyToRole, applyToUser, withRoleLimits} from '../access/applied.ts'
import {hasJetStream, limitSections} from '../account/limits.ts'
import {hasPermissions, permissionSections, subjectSections} from '../account/user-limits.ts'
import {
  type AccountClaims,
  type Claims,
  type Export,
  getIdentityKey,
  type Import,
  type Role,
  type Seconds,
} from '../jwt/claims.ts'
import {getSeed} from '../jwt/nkeys.ts'
import {isSystem} from '../store/select.ts'
import {
  type Account,
  findKey,
  findUserRole,
  ignoreBroken,
  isRevoked,
  listAccounts,
  listUsers,
  type Operator,
  type User,
} from '../store/store.ts'

// Renders operators, accounts and users as text (`render…`), or as the JSON of the Go client
// (`stored…`).

export const shownTime = (seconds: Seconds | undefined): string | undefined =>
  seconds === undefined ? undefined : dateTime(new Date(Number(seconds) * 1000))

const renderConfiguration = (headline: string, rows: Row[], sections: Section[] = []): string =>
  renderRecord(headline, [{title: 'Configuration', rows}, ...sections])

const algorithmRow = (key: string): Row => ['Algorithm', nameAlgorithm(key) ?? 'Ed25519']

export function renderOperator(operator: Operator): string {
  const {sub, exp, nats} = operator.claims
  const accounts = listAccounts(operator, ignoreBroken)
  const system = accounts.find(isSystem)
  return renderConfiguration(`Operator ${operator.name} (${sub})`, [
    ['Name', operator.name],
    ['Subject', sub],
    algorithmRow(sub),
    ['Tags', nats.tags],
    ['Service URL(s)', nats.operator_service_urls?.join(', ') || undefined],
    ['Account Server', nats.account_server_url || undefined],
    ['Expiry', shownTime(exp || undefined)],
    ['Accounts', accounts.length],
    [
      'System Account',
      system ? `${system.name} (${system.claims.sub})` : nats.system_account || 'not set',
    ],
    ['Signing Keys', nats.signing_keys?.length ? nats.signing_keys : undefined],
    ['Requires Signing Keys', nats.strict_signing_key_usage || undefined],
  ])
}

export function renderAccount(account: Account): string {
  const extraRows: Row[] = [
    ['Operator', account.operator.name],
    ['System Account', isSystem(account)],
  ]
  const {name, claims, operator} = account
  const users = listUsers(account, ignoreBroken)
  const entities = [...users, ...listAccounts(operator, ignoreBroken)]
  const label = (key: string) => {
    const owner = entities.find((one) => one.claims.sub === key)
    return owner ? `${owner.name} (${key})` : key
  }

  return renderRecord(`Account ${name} (${claims.sub})`, [
    ...accountSections(name, claims, extraRows, users.length),
    ...accessSections(claims.nats, label),
  ])
}

/** @param label turns a public key into the text to show, such as `alice (UA…)` */
function accessSections(nats: AccountClaims, label = (key: string) => key): Section[] {
  const {authorization: callout, default_permissions: defaults = {}, revocations = {}} = nats
  const sections = hasPermissions(defaults) ? subjectSections('Default Permissions', defaults) : []

  if (callout?.auth_users?.length) {
    const rows: Row[] = [
      ['Service Users', callout.auth_users.map(label)],
      ['Allowed Accounts', callout.allowed_accounts?.map(label) ?? 'only this one'],
      ['Encryption Key', callout.xkey ?? 'none'],
    ]
    sections.push({title: 'Auth Callout', rows})
  }

  const revoked = Object.entries(revocations).map(
    ([key, until]): Row => [
      `Issued until ${shownTime(until)}`,
      key === '*' ? 'all users' : label(key),
    ],
  )
  return revoked.length > 0
    ? [...sections, {title: 'Revoked Credentials', rows: revoked}]
    : sections
}

/** Renders the claims of an account that may not be in the store. */
export function renderAccountClaims(
  name: string,
  claims: Claims<AccountClaims>,
  extraRows: Row[] = [],
): string {
  return renderRecord(`Account ${name} (${claims.sub})`, [
    ...accountSections(name, claims, extraRows),
    ...accessSections(claims.nats),
  ])
}

export function accountSections(
  name: string,
  claims: Claims<AccountClaims>,
  extraRows: Row[] = [],
  userCount?: number,
): Section[] {
  const {sub, iss, exp, nats} = claims
  const identity = getIdentityKey(claims)
  const count = (items: (Import | Export)[] = [], kind: string) =>
    items.filter(({type}) => type === kind).length
  const rows: Row[] = [
    ['Name', name],
    ['Issuer', iss],
    ['Identity Key', identity === sub ? undefined : identity],
    algorithmRow(identity),
    ['Requires Signing Keys', nats.strict_signing_key_usage || undefined],
    ...extraRows,
    ['Description', nats.description || undefined],
    ['Tags', nats.tags],
    ['JetStream', hasJetStream(nats.limits)],
    ['Expiry', shownTime(exp || undefined)],
    ['Users', userCount],
    ['Revocations', Object.keys(nats.revocations ?? {}).length],
    ['Service Exports', count(nats.exports, 'service')],
    ['Stream Exports', count(nats.exports, 'stream')],
    ['Service Imports', count(nats.imports, 'service')],
    ['Stream Imports', count(nats.imports, 'stream')],
  ]
  return [{title: 'Configuration', rows}, ...limitSections(nats)]
}

export function renderUser(user: User): string {
  const {sub, iss, exp, nats} = user.claims
  const role = findUserRole(user)
  const {account} = user
  const applied = applyToUser(user)
  const {effective: limits} = applied

  const rows: Row[] = [
    ['Account', `${account.name} (${account.claims.sub})`],
    ['Issuer', iss],
    algorithmRow(sub),
    ['Scoped', role !== undefined],
    ['Role', role?.role],
    ['Tags', nats.tags],
    ['Expiry', shownTime(exp || undefined)],
    ['Revoked', isRevoked(user) || undefined],
    calloutRow(user),
    ['Locale', limits.times_location || undefined],
    ['Bearer Token', limits.bearer_token ?? false],
  ]
  return renderConfiguration(`User ${user.name} (${sub})`, rows, appliedSections(applied))
}

export const appliedSections = ({effective: limits, usesDefaults}: Applied): Section[] =>
  permissionSections(limits, usesDefaults ? 'the default permissions of the account' : undefined)

/** Says so if the permissions of a user do not count, because a callout replaces them. */
export function calloutRow({claims, account}: Pick<User, 'claims' | 'account'>): Row {
  const {auth_users: serviceUsers = []} = account.claims.nats.authorization ?? {}
  const usesCallout = serviceUsers.length > 0 && !serviceUsers.includes(claims.sub)
  return ['Auth Callout', usesCallout ? 'decides about each login, and its permissions' : undefined]
}

export function renderRole({key, role, description, template}: Role, account: Account): string {
  const rows: Row[] = [
    ['Description', description || undefined],
    ['Key', key],
    algorithmRow(key),
    ['Role', role],
    ['Locale', template.times_location || undefined],
    ['Bearer Token', template.bearer_token ?? false],
  ]
  return renderRecord(`Scoped Signing Key ${key}`, [
    {title: 'Config', rows},
    ...(hasPermissions(template)
      ? permissionSections(withRoleLimits(template))
      : appliedSections(applyToRole(template, account.claims))),
  ])
}

type Options = {
  /** Include seeds instead of `***`. */
  secrets?: boolean
}

/** `key` is the seed, or its mask. With `secrets`, returns null if the seed is not stored. */
function storedKey(publicKey: string, {secrets}: Options) {
  if (!secrets) return {key: MASK}
  const key = findKey(publicKey)
  return key ? {key: getSeed(key)} : null
}

const storedKeys = (keys: (string | {key: string})[] | undefined, options: Options) =>
  keys?.length
    ? keys.flatMap((key) => storedKey(typeof key === 'string' ? key : key.key, options) ?? [])
    : null

export const storedOperator = (operator: Operator, options: Options = {}) => ({
  name: operator.name,
  key: storedKey(operator.claims.sub, options),
  token: operator.jwt,
  signingKeys: storedKeys(operator.claims.nats.signing_keys, options),
  accounts: listAccounts(operator).map((account) => storedAccount(account, options)),
})

export function storedAccount(account: Account, options: Options = {}) {
  const users = listUsers(account).map((user) => storedUser(user, options))
  return {
    name: account.name,
    key: storedKey(getIdentityKey(account.claims), options),
    token: account.jwt,
    signingKeys: storedKeys(account.claims.nats.signing_keys, options),
    users: users.length > 0 ? users : null,
  }
}

/** The JWT of a bearer user is a login. A role can make its users bearers at any time. */
export const storedUser = ({name, claims, jwt, account}: User, options: Options = {}) => ({
  name,
  key: storedKey(claims.sub, options),
  token:
    (claims.nats.bearer_token || findUserRole({claims, account})) && !options.secrets ? MASK : jwt,
})
