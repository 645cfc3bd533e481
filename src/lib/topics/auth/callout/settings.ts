import type {KeyPair} from '@nats-io/nkeys'
import {UsageError} from '#core/base/errors.ts'
import {algorithmOf} from '#core/base/key-ids.ts'
import {shellLine} from '#core/base/text.ts'
import {Flags, type FlagValues, repeatable, textFlag} from '#core/flags/flags.ts'
import {covers} from '#core/message/subject.ts'
import type {Problem} from '#core/output/layout/findings.ts'
import {applyToUser} from '../access/applied.ts'
import type {AccountClaims, Callout} from '../jwt/claims.ts'
import {kindOfKey, newKey} from '../jwt/nkeys.ts'
import {refuseXWing} from '../jwt/post-quantum.ts'
import {findAccountKey, findUserKey} from '../store/select.ts'
import {type Account, hasKey, ignoreBroken, listUsers, type User} from '../store/store.ts'
import {CALLOUT_SUBJECT} from './response.ts'

// The auth callout of an account, in operator mode.

export const calloutFlags = {
  'callout-user': repeatable(
    'USER',
    'User of the auth callout service, which bypasses the callout',
  ),
  'callout-account': repeatable(
    'ACCOUNT',
    "Account in which the callout may place clients, or '*'",
  ),
  'callout-xkey': textFlag(
    'KEY',
    'Public curve key to encrypt requests for, "generate", or "none"',
  ),
  callout: Flags.boolean({
    allowNo: true,
    summary: 'Keep the auth callout; --no-callout removes it',
  }),
}

/** @param keys receives a new key, which has to be saved */
export function applyCalloutFlags(
  nats: AccountClaims,
  account: Account,
  flags: FlagValues<typeof calloutFlags>,
  keys: KeyPair[],
): void {
  const {'callout-user': users, 'callout-account': accounts, 'callout-xkey': xkey} = flags
  if (flags.callout === false) delete nats.authorization
  if (!flags.callout && !users && !accounts && xkey === undefined) return

  const callout: Callout = {...nats.authorization}
  if (users) callout.auth_users = users.map((user) => findUserKey(account, user))
  if (accounts) callout.allowed_accounts = readAccounts(account, accounts)
  if (xkey !== undefined) callout.xkey = readXkey(xkey, keys)
  if (!callout.auth_users?.length) {
    throw new UsageError(
      'an auth callout needs a user for its service',
      `add one with \`${shellLine`nats auth user add service ${account.name}`}\`, and give --callout-user service`,
    )
  }
  nats.authorization = callout
}

function readAccounts({operator}: Account, names: string[]): string[] {
  if (!names.includes('*')) return names.map((name) => findAccountKey(operator, name))
  if (names.length > 1) {
    throw new UsageError("--callout-account '*' cannot be used with other accounts")
  }
  return names
}

function readXkey(given: string, keys: KeyPair[]): string | undefined {
  if (given === 'none') return undefined
  if (algorithmOf(given) === 'xwing') refuseXWing()
  if (kindOfKey(given) === 'curve') return given
  if (given !== 'generate') {
    throw new UsageError(
      '--callout-xkey is not a public curve key',
      'give one that begins with X, "generate", or "none"',
    )
  }

  const key = newKey('curve')
  keys.push(key)
  return key.getPublicKey()
}

/** The usual mistakes in the callout of an account. */
export function checkCallout(account: Account, accounts: Account[]): Problem[] {
  const {authorization = {}} = account.claims.nats
  const {auth_users: serviceUserKeys = [], allowed_accounts: allowed = [], xkey} = authorization
  const problems: Problem[] = []
  const warn = (evidence: string) => problems.push({severity: 'warning', evidence})
  const fail = (evidence: string) => problems.push({severity: 'critical', evidence})
  if (serviceUserKeys.length === 0) {
    if (allowed.length > 0) fail('it has allowed accounts, but no user for the service')
    return problems
  }

  const users = listUsers(account, ignoreBroken)
  for (const key of serviceUserKeys) {
    const user = users.find(({claims}) => claims.sub === key)
    if (!user) warn(`the user of the service is not in the store: ${key}`)
    else if (!mayReceive(user)) fail(`user ${user.name} may not subscribe to ${CALLOUT_SUBJECT}`)
  }
  if (users.every(({claims}) => serviceUserKeys.includes(claims.sub))) {
    warn('all its users bypass the callout: clients need the credentials of another, a sentinel')
  }

  if (allowed.length === 0) warn('no account is allowed, so clients can only join this one')
  for (const key of allowed.filter((one) => one !== '*')) {
    if (!accounts.some(({claims}) => claims.sub === key)) {
      warn(`the allowed account ${key} is unknown`)
    }
  }
  if (xkey && !hasKey(xkey)) warn(`the seed of its encryption key is not stored: ${xkey}`)
  return problems
}

function mayReceive(user: User): boolean {
  const {allow = [], deny = []} = applyToUser(user).effective.sub ?? {}
  // A rule can have a queue group after its subject.
  const matches = (rule: string) => covers(rule.split(' ')[0]!, CALLOUT_SUBJECT)
  return (allow.length === 0 || allow.some(matches)) && !deny.some(matches)
}
