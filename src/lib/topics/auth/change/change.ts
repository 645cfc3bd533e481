import {join} from 'node:path'
import {isDeepStrictEqual} from 'node:util'
import type {KeyPair} from '@nats-io/nkeys'
import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {type Algorithm, algorithmOf} from '#core/base/key-ids.ts'
import {copyDeeply} from '#core/base/objects.ts'
import {quote} from '#core/base/text.ts'
import {checkName} from '#core/connection/context-store/context.ts'
import {nscFolder} from '#core/connection/credential-stores/nsc-folders.ts'
import {readTextIfExists, writePrivateFile} from '#core/os/files.ts'
import {withLock} from '#core/os/lock.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {compareAccess} from '../access/compare.ts'
import {announceEdit} from '../access/effect.ts'
import {findUnreachedUsers} from '../access/unreached.ts'
import {refuseSharedSubjects} from '../account/inserted-names.ts'
import {checkImportExportLimits, hasJetStream, UNLIMITED} from '../account/limits.ts'
import {withTags} from '../flags.ts'
import {
  type AccountClaims,
  type Claims,
  getIdentityKey,
  type OperatorClaims,
  type Type,
} from '../jwt/claims.ts'
import {canSign, readJwt, signJwt} from '../jwt/jwt.ts'
import {newKey} from '../jwt/nkeys.ts'
import {collectKeys, type WholeKeys} from '../jwt/whole-keys.ts'
import {recordEdit} from '../store/lineage.ts'
import {isSystem} from '../store/select.ts'
import {
  type Account,
  accountFile,
  accountFolder,
  type Entity,
  ignoreBroken,
  isTrusted,
  listAccountSigners,
  listRoles,
  listUsers,
  type Operator,
  operatorFile,
  operatorFolder,
  readAccount,
  readOperator,
  requiresSigningKeys,
  saveKey,
  signerAmong,
  toMembers,
} from '../store/store.ts'
import {refuseCopies, warnAboutNewOperator} from '../store/two-stores.ts'

/** The name of the system account of new operators. */
export const SYSTEM_ACCOUNT = 'SYSTEM'

/**
 * Changes an operator's part of the store under a lock. `work` must be synchronous, and read the
 * files that it changes, because another process may have changed them before.
 */
export async function withStoreLock<T>(operator: string, work: () => T): Promise<T> {
  refuseCopies(operator)
  try {
    return await withLock(join(nscFolder(), 'store.lock'), work)
  } catch (cause) {
    // Errors of the file system have a `code`, such as EACCES.
    if (!('code' in (cause as Error))) throw cause
    throw new CliError(`cannot change the store: ${(cause as Error).message}`, {
      cause,
      hint: `it is in ${nscFolder()}; set XDG_DATA_HOME to a writable folder`,
    })
  }
}

export function refuseTaken(file: string, type: Type, name: string): void {
  if (readTextIfExists(file) === undefined) return
  throw new CliError(`${type} ${quote(name)} already exists`, {
    exitCode: ExitCode.Conflict,
    hint: 'choose another name',
  })
}

/**
 * Changes, signs and saves claims. Unchanged claims need no key and are not written.
 *
 * @param options.isAccepted whether servers accept the saved JWT; otherwise it is always signed
 *   again
 * @param options.keys new keys to save; `change` can add some
 */
export function changeAndSign<C>(
  saved: Entity<C>,
  change: (claims: Claims<C>) => void,
  sign: (claims: Claims<C>, wholeKeys: WholeKeys) => string,
  {isAccepted = true, keys = []}: {isAccepted?: boolean; keys?: KeyPair[]} = {},
): Entity<C> {
  const claims = copyDeeply(saved.claims) as Claims<C>
  change(claims)
  if (isAccepted && isDeepStrictEqual(claims, saved.claims)) return saved

  // Earlier releases kept the case of tags, but servers only find them in lower case.
  Object.assign(claims.nats, withTags(claims.nats.tags))
  const jwt = sign(claims, collectKeys(keys, saved))

  // First the keys: if saving one fails, the JWT must not trust a key whose seed is lost.
  for (const key of keys) saveKey(key)
  writePrivateFile(saved.file, jwt)
  return {...saved, ...readJwt<C>(jwt, saved.file)}
}

type Signed = {name: string; jwt: string}

export type WholeOperator = Signed & {accounts: (Signed & {users: Signed[]})[]; keys: KeyPair[]}

/**
 * Saves a new operator. Its own JWT is written last, so that other processes never see an
 * incomplete operator.
 */
export async function addOperator(
  {name, jwt, accounts, keys}: WholeOperator,
  reporter: Reporter,
): Promise<Operator> {
  checkName(name, 'operator')
  for (const account of accounts) {
    checkName(account.name, 'account')
    for (const user of account.users) checkName(user.name, 'user')
  }

  const file = operatorFile(name)
  return withStoreLock(name, () => {
    refuseTaken(file, 'operator', name)
    for (const key of keys) saveKey(key)
    for (const account of accounts) {
      const folder = accountFolder(name, account.name)
      writePrivateFile(join(folder, `${account.name}.jwt`), account.jwt)
      for (const user of account.users) {
        writePrivateFile(join(folder, 'users', `${user.name}.jwt`), user.jwt)
      }
    }

    // The tool nsc describes an operator's folder with this file.
    const nscInfo = {managed: false, name, kind: 'operator', version: '1'}
    writePrivateFile(join(operatorFolder(name), '.nsc'), JSON.stringify(nscInfo))
    writePrivateFile(file, jwt)
    warnAboutNewOperator(name, reporter)
    return {name, file, ...readJwt<OperatorClaims>(jwt, file, 'operator')}
  })
}

/**
 * Creates an operator with a system account.
 *
 * @param keys its signing keys
 * @param algorithm of its identity key, and that of the system account
 */
export async function createOperator(
  reporter: Reporter,
  name: string,
  nats: OperatorClaims & {tags?: string[]},
  keys: KeyPair[] = [],
  algorithm?: Algorithm,
) {
  const key = newKey('operator', algorithm)
  const system = newKey('account', algorithm)
  const sub = key.getPublicKey()
  const system_account = system.getPublicKey()
  const wholeKeys = collectKeys([key, system, ...keys])
  const claims = {name, iss: '', sub, nats: {type: 'operator' as const, ...nats, system_account}}
  const jwt = signJwt(claims, key, {wholeKeys})

  const account = {
    name: SYSTEM_ACCOUNT,
    iss: '',
    sub: system_account,
    nats: {type: 'account' as const, limits: UNLIMITED},
  }

  const accounts = [
    {
      name: SYSTEM_ACCOUNT,
      jwt: signJwt(account, nats.strict_signing_key_usage ? keys[0]! : key, {wholeKeys}),
      users: [],
    },
  ]
  return addOperator({name, jwt, accounts, keys: [key, system, ...keys]}, reporter)
}

export async function addSystemAccount(operator: Operator): Promise<void> {
  if (operator.claims.nats.system_account) return

  // If the identity key is not stored, this call fails before anything is changed.
  signerAmong([operator.claims.sub], `operator ${operator.name}`)
  const {claims} =
    readAccount(operator, SYSTEM_ACCOUNT) ??
    (await createAccount(operator, SYSTEM_ACCOUNT, {nats: {type: 'account', limits: UNLIMITED}}))
  await changeOperator(operator, (nats) => {
    nats.system_account = claims.sub
  })
}

/**
 * Changes an operator, which only its identity key can sign.
 *
 * @param keys new keys to save
 */
export async function changeOperator(
  operator: Operator,
  change: (nats: Operator['claims']['nats']) => void,
  keys: KeyPair[] = [],
): Promise<Operator> {
  return withStoreLock(operator.name, () => {
    const saved = readOperator(operator.name) ?? operator
    return changeAndSign(
      saved,
      (claims) => change(claims.nats),
      (claims, wholeKeys) =>
        signJwt(claims, signerAmong([saved.claims.sub], `operator ${saved.name}`), {wholeKeys}),
      {keys},
    )
  })
}

/**
 * Creates an account.
 *
 * @param signer one of the operator's public keys (default: the first with a stored seed)
 * @param algorithm of its key (default: that of the signer)
 */
export async function createAccount(
  operator: Operator,
  name: string,
  claims: Partial<Account['claims']>,
  signer?: string,
  algorithm?: Algorithm,
): Promise<Account> {
  checkName(name, 'account')
  const signers = listAccountSigners(operator)
  if (signer !== undefined && !signers.includes(signer)) {
    throw new UsageError(
      `${quote(signer)} is not a signing key of operator ${operator.name}`,
      `use ${signers.join(' or ')}`,
    )
  }

  const file = accountFile(operator, name)
  return withStoreLock(operator.name, () => {
    refuseTaken(file, 'account', name)
    const signing = signerAmong(
      signer === undefined ? signers : [signer],
      `operator ${operator.name}`,
    )
    const key = newKey('account', algorithm ?? algorithmOf(signing.getPublicKey()))
    const nats = {type: 'account' as const, ...claims.nats}
    const created = {...claims, name, iss: '', sub: key.getPublicKey(), nats}
    const keys = [key, ...addSigningKeyIfRequired(operator, created)]
    const jwt = signJwt(created, signing, {wholeKeys: collectKeys(keys)})
    for (const one of keys) saveKey(one)
    writePrivateFile(file, jwt)
    return {name, file, ...readJwt<AccountClaims>(jwt, file), operator}
  })
}

/**
 * Changes an account, and warns about access that this grants as a side effect. It is signed again
 * even without changes if its operator no longer has the key that signed it.
 *
 * @param keys new keys to save; `change` can add some
 * @param cleared the public key of the account or role that got --clear-permissions
 */
export async function changeAccount(
  reporter: Reporter,
  account: Account,
  change: (claims: Account['claims']) => void,
  keys: KeyPair[] = [],
  cleared?: string,
): Promise<Account> {
  const {operator} = account
  return withStoreLock(operator.name, () => {
    const saved = readAccount(operator, account.name) ?? account
    const changed = changeAndSign(
      saved,
      (claims) => {
        change(claims)
        keys.push(...addSigningKeyIfRequired(operator, claims))
        checkImportExportLimits(claims.nats, saved)
        checkRoles(saved, {...saved, claims})
        const getsJetStream =
          hasJetStream(claims.nats.limits) && !hasJetStream(saved.claims.nats.limits)
        if (getsJetStream && isSystem(saved)) {
          throw new UsageError(
            `${saved.name} is the system account: with JetStream, its servers could not start`,
            'enable JetStream for another account',
          )
        }
      },
      (claims, wholeKeys) => signJwt(claims, findAccountSigner({...saved, claims}), {wholeKeys}),
      {isAccepted: isTrusted(saved), keys},
    )

    const after = {...changed, operator}
    announceEdit(reporter, compareAccess({before: saved, after}), cleared)
    announceEdit(reporter, findUnreachedUsers(saved, after))
    recordEdit(saved, after)
    return after
  })
}

/** @throws UsageError if a changed role or tag gives a user the subjects of another one */
function checkRoles(before: Account, after: Account): void {
  const hasSameTags = isDeepStrictEqual(before.claims.nats.tags, after.claims.nats.tags)
  for (const oldRole of listRoles(before)) {
    const role = listRoles(after).find(({key}) => key === oldRole.key)
    if (!role || (hasSameTags && isDeepStrictEqual(role, oldRole))) continue
    const users = listUsers(before, ignoreBroken)
    refuseSharedSubjects(toMembers(after, role, users), toMembers(before, oldRole, users))
  }
}

/**
 * Signs an account again, without a change.
 *
 * @param earliest its earliest time of issue, in seconds
 * @throws CliError if the operator's seed is missing, or the account was edited since it was read
 */
export async function reissueAccount(account: Account, earliest: number): Promise<Account> {
  const {operator, name} = account
  return withStoreLock(operator.name, () => {
    if (readAccount(operator, name)?.jwt !== account.jwt) {
      throw new CliError(`account ${name} was changed in the store meanwhile`)
    }

    const jwt = signJwt(account.claims, findAccountSigner(account), {
      earliest,
      wholeKeys: account.wholeKeys,
    })
    writePrivateFile(account.file, jwt)
    const after = {...account, ...readJwt<AccountClaims>(jwt, account.file)}
    recordEdit(account, after)
    return after
  })
}

/** Prefers the key that signed the account before, because the servers already trust it. */
export function findAccountSigner({claims, operator}: Account): KeyPair {
  const isPreferred = (key: string) => Number(key === claims.iss && canSign(key, claims))
  const signers = listAccountSigners(operator).toSorted((a, b) => isPreferred(b) - isPreferred(a))
  return signerAmong(signers, `operator ${operator.name}`)
}

/**
 * Adds a signing key if the operator or the account requires one.
 *
 * @returns the new keys to save
 */
function addSigningKeyIfRequired(operator: Operator, claims: Account['claims']): KeyPair[] {
  if (!requiresSigningKeys(operator, claims) || claims.nats.signing_keys?.length) return []
  const key = newSigningKey(claims)
  claims.nats.signing_keys = [key.getPublicKey()]
  return [key]
}

/** @param algorithm default: that of the identity key of the operator or account */
export const newSigningKey = (owner: Claims, algorithm = algorithmOf(getIdentityKey(owner))) =>
  newKey(owner.nats.type === 'operator' ? 'operator' : 'account', algorithm)
