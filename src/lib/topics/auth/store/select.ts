import {join} from 'node:path'
import {NotFoundError, UsageError} from '#core/base/errors.ts'
import {didYouMean} from '#core/base/flag-words.ts'
import {isObject, parseJson, toJson} from '#core/base/json.ts'
import {toId} from '#core/base/key-ids.ts'
import {quote, shellLine} from '#core/base/text.ts'
import {Args, textFlag} from '#core/flags/flags.ts'
import {readTextIfExists, writePrivateFile} from '#core/os/files.ts'
import {configFolder} from '#core/os/platform.ts'
import {pickName} from '#core/output/prompt/ask.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Role} from '../jwt/claims.ts'
import {kindOfKey} from '../jwt/nkeys.ts'
import {
  type Account,
  listAccounts,
  listOperators,
  listUsers,
  type Operator,
  type User,
} from './store.ts'
import {warnAboutCopies} from './two-stores.ts'

export const operatorFlag = textFlag(
  'OPERATOR',
  'Operator of the account (default: the selected one, or the only one)',
)
export const operatorArg = Args.string({
  description: 'Operator (default: the selected one, or the only one)',
})
export const accountArg = Args.string({description: 'Account (default: the only one)'})
export const userArgs = {
  name: Args.string({description: 'User (default: the only one)'}),
  account: accountArg,
}

const configFile = () => join(configFolder(), 'cli', 'config.json')

function readConfig(): {select_operator?: unknown} {
  try {
    const config = parseJson(readTextIfExists(configFile()) ?? '{}')
    return isObject(config) ? config : {}
  } catch {
    return {}
  }
}

/** The name of the selected operator, which may no longer exist. */
export function selectedOperator(): string | undefined {
  const {select_operator: name} = readConfig()
  return typeof name === 'string' && name !== '' ? name : undefined
}

export const selectOperator = (name: string): void =>
  writePrivateFile(configFile(), toJson({...readConfig(), select_operator: name}))

type Named = {name: string; claims: {sub: string}}

type Search<T> = {
  noun: string
  /** The one or two names of an item, in order of precedence. */
  names: (item: T) => (string | undefined)[]
  /** The text for an item in errors. */
  label: (item: T) => string
  /** How to create an item. */
  hint?: string
}

/** Finds an item by one of its names. Without a name it must be the only one. */
export function findOne<T>(
  items: T[],
  wanted: string | undefined,
  {noun, names, label, hint}: Search<T>,
): T {
  const name = wanted && toId(wanted)
  // An item that matches by its first name wins over those that match by their second.
  const matchesByPrecedence = [0, 1].map((at) => items.filter((item) => names(item)[at] === name))
  const candidates =
    wanted === undefined ? items : (matchesByPrecedence.find(({length}) => length > 0) ?? [])
  const [first] = candidates
  if (first !== undefined && candidates.length === 1) return first

  const labels = (candidates.length > 0 ? candidates : items).map(label).join(', ')
  if (candidates.length > 1) {
    throw new UsageError(`several ${noun}s exist`, `give one of them: ${labels}`)
  }
  const suggestion = didYouMean(
    wanted ?? '',
    items.flatMap((item) => names(item)[0] ?? []),
  )
  throw new NotFoundError(
    wanted === undefined ? `there is no ${noun}` : `${noun} not found: ${quote(name!)}`,
    suggestion ?? (labels ? `existing: ${labels}` : hint),
  )
}

const findEntity = <T extends Named>(items: T[], wanted: string, noun: string, hint?: string): T =>
  findOne(items, wanted, {
    noun,
    hint,
    names: ({name, claims}) => [name, claims.sub],
    label: ({name}) => name,
  })

/**
 * Prompts for one of several items.
 *
 * @param hint how to select an item without a terminal
 */
async function pick<T extends Named>(items: T[], type: string, hint = 'give its name'): Promise<T> {
  const names = items.map(({name}) => name)
  if (!canAsk({needsStderr: true})) {
    throw new UsageError(`several ${type}s exist: ${names.join(', ')}`, hint)
  }
  return findEntity(items, await pickName(`Which ${type}?`, names), type)
}

/**
 * Returns the named operator, or else the selected one, the only one, or the one that the user
 * picks.
 */
export async function chooseOperator(reporter: Reporter, name?: string): Promise<Operator> {
  const operator = await findOperator(name)
  warnAboutCopies(operator.name, reporter)
  return operator
}

async function findOperator(name?: string): Promise<Operator> {
  const all = listOperators()
  const hint = 'create one: nats auth init NAME, or nats auth operator add NAME'
  const wanted = name ?? selectedOperator()
  // If the store is empty, the error says so, instead of naming a selected operator.
  if (wanted !== undefined && (name !== undefined || all.length > 0)) {
    return findEntity(all, wanted, 'operator', hint)
  }

  const [first] = all
  if (!first) throw new NotFoundError('no operator exists', hint)
  return all.length === 1
    ? first
    : pick(all, 'operator', 'give --operator, or select one: nats auth operator select')
}

export const isSystem = ({claims, operator}: Account): boolean =>
  claims.sub === operator.claims.nats.system_account

/**
 * Returns the named account, or else the only one besides the system account, or the one that the
 * user picks.
 */
export async function chooseAccount(
  reporter: Reporter,
  name: string | undefined,
  operatorName?: string,
): Promise<Account> {
  const operator = await chooseOperator(reporter, operatorName)
  const all = listAccounts(operator)
  const hint = 'create one: nats auth account add NAME'
  if (name !== undefined) return findEntity(all, name, 'account', hint)
  const [first, second] = all.filter((account) => !isSystem(account))
  if (all.length === 0) throw new NotFoundError(`operator ${operator.name} has no account`, hint)
  return first && !second ? first : pick(all, 'account')
}

/** Returns the user that `userArgs` name, or else the only one, or the one that the user picks. */
export async function chooseUser(
  reporter: Reporter,
  args: {name?: string; account?: string},
  operatorName?: string,
): Promise<User> {
  const account = await chooseAccount(reporter, args.account, operatorName)
  const all = listUsers(account)
  const hint = `create one: ${shellLine`nats auth user add NAME ${account.name}`}`
  if (args.name !== undefined) return findEntity(all, args.name, 'user', hint)

  const [first] = all
  if (!first) throw new NotFoundError(`account ${account.name} has no user`, hint)
  return all.length === 1 ? first : pick(all, 'user')
}

/** The public key of a user, which need not be in the store if it is given as one. */
export const findUserKey = (account: Account, user: string): string =>
  kindOfKey(toId(user)) === 'user'
    ? toId(user)
    : findEntity(listUsers(account), user, 'user').claims.sub

/** Like `findUserKey`, for an account. */
export const findAccountKey = (operator: Operator, account: string): string =>
  kindOfKey(toId(account)) === 'account'
    ? toId(account)
    : findEntity(listAccounts(operator), account, 'account').claims.sub

/** A signing key of an account. Only roles have a template. */
export type SigningKey = {key: string} & Partial<Role>

export const listSigningKeys = ({claims}: Account): SigningKey[] =>
  (claims.nats.signing_keys ?? []).map((key) => (typeof key === 'string' ? {key} : key))

/** Finds a signing key by its public key, even one without a role, or by the name of its role. */
export const findRole = (account: Account, wanted?: string): SigningKey =>
  findOne(listSigningKeys(account), wanted, {
    noun: 'role',
    names: ({role, key}) => [key, role],
    label: ({role, key}) => (role ? `${role} (${key})` : key),
    hint: `create one: ${shellLine`nats auth account keys add ${account.name} ROLE`}`,
  })
