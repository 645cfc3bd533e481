import {existsSync, readdirSync} from 'node:fs'
import {join} from 'node:path'
import type {KeyPair} from '@nats-io/nkeys'
import {CliError} from '#core/base/errors.ts'
import {maxOfList} from '#core/base/integers.ts'
import {isPostQuantum} from '#core/base/key-text.ts'
import {shellLine} from '#core/base/text.ts'
import {
  listKeyFolders,
  listStoreFolders,
  locate,
  locateSeed,
} from '#core/connection/credential-stores/nsc-folders.ts'
import {isMissing, readTextIfExists, replaceFile, writePrivateFile} from '#core/os/files.ts'
import {
  type AccountClaims,
  getIdentityKey,
  type OperatorClaims,
  type Revocations,
  type Role,
  type Type,
  type UserLimits,
} from '../jwt/claims.ts'
import {type ReadJwt, readJwt} from '../jwt/jwt.ts'
import {extractKey, getSeed} from '../jwt/nkeys.ts'

/*
 * The store of nsc, which the Go client also uses:
 *
 *   stores/OPERATOR/OPERATOR.jwt
 *   stores/OPERATOR/accounts/ACCOUNT/ACCOUNT.jwt
 *   stores/OPERATOR/accounts/ACCOUNT/users/USER.jwt
 *   keys/keys/A/BC/ABC….nk                            the seed (private key) of each key
 *   keys/keys/A/PQ2/QR/APQ2QR….nk                     that of a post-quantum key, by its ID
 *   keys/creds/OPERATOR/ACCOUNT/USER.creds            credentials files
 */

export type Entity<C> = ReadJwt<C> & {name: string; file: string}
export type Operator = Entity<OperatorClaims>
export type Account = Entity<AccountClaims> & {operator: Operator}
export type User = Entity<UserLimits> & {account: Account}

export const keysFolder = (): string => listKeyFolders()[0]!
export const operatorFolder = (operator: string) => locate(listStoreFolders(), operator)
export const accountFolder = (operator: string, account: string) =>
  join(operatorFolder(operator), 'accounts', account)
export const operatorFile = (name: string) => join(operatorFolder(name), `${name}.jwt`)
export const accountFile = ({name: operator}: Operator, name: string) =>
  join(accountFolder(operator, name), `${name}.jwt`)
export const userFile = ({name: account, operator}: Account, name: string) =>
  join(accountFolder(operator.name, account), 'users', `${name}.jwt`)
export const keyFile = locateSeed
export const credsFile = (operator: string, account: string, user: string): string =>
  locate(listKeyFolders(), 'creds', operator, account, `${user}.creds`)

/** Called for each JWT that cannot be read. By default, the command fails at the first one. */
export type OnBroken = (error: Error) => void
/** Skips unreadable JWTs, for commands that can do without them. `auth check` reports them. */
export const ignoreBroken: OnBroken = () => {}
const fail: OnBroken = (error) => {
  throw error
}

export const listOperators = (onBroken = fail): Operator[] =>
  readAll(listStoreFolders(), '', onBroken, readOperator)

export const listAccounts = (operator: Operator, onBroken = fail): Account[] =>
  readAll([join(operatorFolder(operator.name), 'accounts')], '', onBroken, (name) =>
    readAccount(operator, name),
  )

/** @param isWanted selects users by their names, before their JWTs are read */
export const listUsers = (account: Account, onBroken = fail, isWanted = (_name: string) => true) =>
  readAll(
    [join(accountFolder(account.operator.name, account.name), 'users')],
    '.jwt',
    onBroken,
    (name) => (isWanted(name) ? readUser(account, name) : undefined),
  )

export const readOperator = (name: string) =>
  readEntity<OperatorClaims>(name, operatorFile(name), 'operator')

export function readAccount(operator: Operator, name: string): Account | undefined {
  const account = readEntity<AccountClaims>(name, accountFile(operator, name), 'account', operator)
  return account && {...account, operator}
}

export function readUser(account: Account, name: string): User | undefined {
  const user = readEntity<UserLimits>(name, userFile(account, name), 'user', account)
  return user && {...user, account}
}

/** A JWT whose post-quantum signer the parent no longer has is read without a check. */
function readEntity<C>(name: string, file: string, type: Type, parent?: Entity<unknown>) {
  const text = readTextIfExists(file)
  if (text === undefined) return undefined
  return {name, file, ...readJwt<C>(text, file, type, parent?.wholeKeys)}
}

/** Like `readJwt`, for a JWT whose post-quantum signer may be anywhere in the store. */
export const readOutsideJwt = <T>(text: string, where: string, type?: Type): ReadJwt<T> =>
  readJwt<T>(text, where, type, {get: findWholeKey})

function findWholeKey(id: string): string | undefined {
  const operators = listOperators(ignoreBroken)
  const owners = id.startsWith('O')
    ? operators
    : operators.flatMap((operator) => listAccounts(operator, ignoreBroken))
  return owners.find(({wholeKeys}) => wholeKeys.has(id))?.wholeKeys.get(id)
}

/** Reads the visible entries whose names have `ending`, sorted. `read` gets a name without it. */
function readAll<T>(
  folders: string[],
  ending: string,
  onBroken: OnBroken,
  read: (name: string) => T | undefined,
): T[] {
  const names = [...new Set(folders.flatMap(namesIn))]
    .sort()
    .filter((name) => name.endsWith(ending) && !name.startsWith('.'))
  return names.flatMap((name) => {
    try {
      return read(name.slice(0, name.length - ending.length)) ?? []
    } catch (error) {
      onBroken(error as Error)
      return []
    }
  })
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder)
  } catch (error) {
    if (isMissing(error)) return []
    throw error
  }
}

export const hasKey = (publicKey: string): boolean => existsSync(keyFile(publicKey))

/** Returns a key with its seed, or undefined if the seed is not stored. */
export function findKey(publicKey: string): KeyPair | undefined {
  const file = keyFile(publicKey)
  const text = readTextIfExists(file)
  if (text === undefined) return undefined
  const key = extractKey(text, file)
  if (key.getPublicKey() !== publicKey) throw new CliError(`${file} contains a different key`)
  return key
}

export function saveKey(key: KeyPair): void {
  writePrivateFile(keyFile(key.getPublicKey()), getSeed(key))
  const ignore = join(keysFolder(), '.gitignore')
  if (!existsSync(ignore)) replaceFile(ignore, '**/*.nk\n**/*.creds\n')
}

/**
 * Returns the first of these keys with a stored seed.
 *
 * @param owner its name in errors, such as `operator O`
 */
export function signerAmong(publicKeys: string[], owner: string): KeyPair {
  for (const publicKey of publicKeys) {
    const key = findKey(publicKey)
    if (key) return key
  }
  throw new CliError(`signing this needs the seed of ${owner}, which is not stored here`, {
    hint: publicKeys[0]
      ? `save it in ${keyFile(publicKeys[0])}, or set NKEYS_PATH to the folder with the keys`
      : 'there is no signing key: nats auth operator keys add',
  })
}

/** Ed25519 keys cannot sign all JWTs, and are removed at the end of a migration. */
const postQuantumFirst = (keys: string[]) =>
  keys.toSorted((a, b) => Number(isPostQuantum(b)) - Number(isPostQuantum(a)))

/** The public keys of an operator that may sign its accounts. */
export const listAccountSigners = ({claims: {sub, nats}}: Operator): string[] =>
  postQuantumFirst([...(nats.strict_signing_key_usage ? [] : [sub]), ...(nats.signing_keys ?? [])])

/**
 * Whether the operator still has the key that signed an account; otherwise servers reject the
 * account.
 */
export const isTrusted = ({claims, operator}: Account): boolean =>
  listAccountSigners(operator).includes(claims.iss)

/** Whether the identity key of an account may not sign its users. */
export const requiresSigningKeys = (operator: Operator, {nats}: Account['claims']): boolean =>
  Boolean(operator.claims.nats.strict_signing_key_usage || nats.strict_signing_key_usage)

/** The keys that may sign activation tokens, and users without a role. */
export const listPlainKeys = ({claims, operator}: Account): string[] =>
  postQuantumFirst([
    ...(requiresSigningKeys(operator, claims) ? [] : [getIdentityKey(claims)]),
    ...(claims.nats.signing_keys ?? []).flatMap((key) => (typeof key === 'string' ? [key] : [])),
  ])

/** Returns a key of `listPlainKeys` with its seed, if possible the `preferred` one. */
export function findPlainSigner(account: Account, preferred?: string): KeyPair {
  const keys = listPlainKeys(account).toSorted(
    (a, b) => Number(b === preferred) - Number(a === preferred),
  )
  if (keys.length > 0) return signerAmong(keys, `account ${account.name}`)

  const hint = account.claims.nats.signing_keys?.length
    ? "choose one of the account's roles with --key ROLE"
    : `add one: ${shellLine`nats auth account edit ${account.name}`}`
  throw new CliError(
    `signing keys are required, but account ${account.name} has no signing key without a role`,
    {hint},
  )
}

/** The roles of an account: signing keys that determine the permissions of their users. */
export const listRoles = ({claims}: Account): Role[] =>
  (claims.nats.signing_keys ?? []).flatMap((key) => (typeof key === 'string' ? [] : [key]))

/** The public keys of an account that may sign its users. */
export const listUserSigners = (account: Account): string[] => [
  ...listPlainKeys(account),
  ...listRoles(account).map(({key}) => key),
]

type UserInAccount = Pick<User, 'claims' | 'account'>

export const findUserRole = ({claims, account}: UserInAccount) =>
  listRoles(account).find(({key}) => key === claims.iss)

/** A role of an account, with those of these users that have it. */
export const toMembers = (
  {claims: account}: Account,
  role: Role,
  users: Pick<User, 'claims'>[],
) => ({
  role,
  account,
  users: users.map(({claims}) => claims).filter(({iss}) => iss === role.key),
})

/** Whether a user has, or had, a role: it then has no limits of its own. */
export const isScoped = ({nats}: User['claims']): boolean =>
  nats.issuer_account !== undefined && nats.subs === undefined && nats.payload === undefined

/**
 * An account or export revokes the JWTs for a key that were issued up to this time, in seconds
 * since 1970. It is -1 if there is no revocation for the key or for all keys (`*`).
 */
export const revokedUntil = ({nats}: {nats: {revocations?: Revocations}}, user: string): number =>
  maxOfList(
    [user, '*'].map((key) => Number(nats.revocations?.[key] ?? -1)),
    -1,
  )

export const isRevoked = ({claims, account}: UserInAccount) =>
  revokedUntil(account.claims, claims.sub) >= (claims.iat ?? 0)

/** Whether a user is a bearer user although the account does not allow it. */
export const isBearerRefused = (user: UserInAccount): boolean =>
  Boolean(
    (findUserRole(user)?.template ?? user.claims.nats).bearer_token &&
      user.account.claims.nats.limits?.disallow_bearer,
  )
