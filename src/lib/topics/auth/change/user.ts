import {rmSync} from 'node:fs'
import type {KeyPair} from '@nats-io/nkeys'
import {CliError} from '#core/base/errors.ts'
import {type Algorithm, algorithmOf} from '#core/base/key-ids.ts'
import {quote, shellLine} from '#core/base/text.ts'
import {checkName} from '#core/connection/context-store/context.ts'
import {readTextIfExists, writePrivateFile} from '#core/os/files.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {compareAccess} from '../access/compare.ts'
import {announceEdit} from '../access/effect.ts'
import {findUnreachedCredentials} from '../access/unreached.ts'
import {areRelated, refuseSharedSubjects} from '../account/inserted-names.ts'
import {findEarliestIssue} from '../account/revocations.ts'
import {checkRoleTags} from '../account/user-limits.ts'
import {credentials} from '../files.ts'
import type {UserLimits} from '../jwt/claims.ts'
import {readJwt, signJwt} from '../jwt/jwt.ts'
import {newKey} from '../jwt/nkeys.ts'
import {collectKeys, type WholeKeys} from '../jwt/whole-keys.ts'
import {
  type Account,
  credsFile,
  findKey,
  findPlainSigner,
  findUserRole,
  ignoreBroken,
  isBearerRefused,
  isRevoked,
  isScoped,
  listPlainKeys,
  listUserSigners,
  listUsers,
  readAccount,
  readUser,
  saveKey,
  signerAmong,
  toMembers,
  type User,
  userFile,
} from '../store/store.ts'
import {changeAndSign, refuseTaken, withStoreLock} from './change.ts'

export const warnAboutBearer = ({name}: Account, reporter: Reporter): void =>
  reporter.warn(
    `servers reject bearer users until account ${name} allows them: ${shellLine`nats auth account edit ${name} --bearer`}`,
  )

/**
 * @param known the account as it was read before the lock; it is read again
 * @param signer the public key to sign with (default: a key of the account without a role)
 * @param algorithm of its key (default: that of the signer)
 */
export async function createUser(
  reporter: Reporter,
  known: Account,
  name: string,
  nats: UserLimits & {tags?: string[]},
  signer?: string,
  algorithm?: Algorithm,
) {
  checkName(name, 'user')
  return withStoreLock(known.operator.name, () => {
    const account = readAccount(known.operator, known.name) ?? known
    const file = userFile(account, name)
    refuseTaken(file, 'user', name)
    if (signer !== undefined && !listUserSigners(account).includes(signer)) {
      throw new CliError(`account ${account.name} no longer has the signing key ${signer}`)
    }

    const signingPair =
      signer === undefined
        ? findPlainSigner(account)
        : signerAmong([signer], `account ${account.name}`)

    const key = newKey('user', algorithm ?? algorithmOf(signingPair.getPublicKey()))
    const jwt = signUser(
      {name, iss: '', sub: key.getPublicKey(), nats: {type: 'user', ...nats}},
      account,
      signingPair,
      {wholeKeys: collectKeys([key])},
    )
    saveKey(key)
    writePrivateFile(file, jwt)

    const user = {name, file, ...readJwt<UserLimits>(jwt, file), account}
    announceEdit(reporter, compareAccess({after: user}))
    if (isBearerRefused(user)) warnAboutBearer(account, reporter)
    return user
  })
}

/**
 * Signs a user, unless it lacks a tag that its role needs, or would get the subjects of others.
 *
 * @param options.before undefined for a new user
 */
function signUser(
  claims: User['claims'],
  account: Account,
  signer: KeyPair,
  {wholeKeys, before}: {wholeKeys: WholeKeys; before?: User},
): string {
  const {issuer_account: _, ...nats} = claims.nats
  const {sub} = account.claims
  const iss = signer.getPublicKey()
  const user = {claims: {...claims, iss}, account}

  const role = findUserRole(user)
  if (role) {
    checkRoleTags(role, nats.tags, account.claims.nats.tags)
    const others = before
      ? [before]
      : listUsers(account, ignoreBroken, (name) => areRelated(name, claims.name!))
    refuseSharedSubjects(
      toMembers(account, role, [...others, user]),
      toMembers(account, role, others),
    )
  }
  const signed = {...claims, nats: iss === sub ? nats : {...nats, issuer_account: sub}}
  return signJwt(signed, signer, {earliest: findEarliestIssue(account, claims), wholeKeys})
}

/**
 * Changes a user and its stored credentials, and warns about access that this grants as a side
 * effect. A user that is revoked, or whose signing key is gone, is signed again even without changes.
 *
 * @param options.isCleared whether the user got --clear-permissions
 */
export async function changeUser(
  reporter: Reporter,
  user: User,
  change: (nats: User['claims']['nats']) => void,
  {isCleared = false} = {},
): Promise<User> {
  return withStoreLock(user.account.operator.name, () => {
    const account = readAccount(user.account.operator, user.account.name) ?? user.account
    const saved = {...(readUser(account, user.name) ?? user), account}
    const changed = changeAndSign(
      saved,
      (claims) => change(claims.nats),
      (claims, wholeKeys) =>
        signUser(claims, account, findUserSigner(saved), {wholeKeys, before: saved}),
      {isAccepted: listUserSigners(account).includes(saved.claims.iss) && !isRevoked(saved)},
    )

    const creds = credsFile(account.operator.name, account.name, user.name)
    const key = readTextIfExists(creds) === undefined ? undefined : findKey(changed.claims.sub)
    if (key) writePrivateFile(creds, credentials(changed.jwt, key))

    const after = {...changed, account}
    announceEdit(
      reporter,
      compareAccess({before: saved, after}),
      isCleared ? saved.claims.sub : undefined,
    )
    announceEdit(reporter, findUnreachedCredentials(saved, after))
    if (isBearerRefused(after)) warnAboutBearer(account, reporter)
    return after
  })
}

/**
 * Finds the key to sign a user with. If the user's role was removed, any other key would change its
 * permissions.
 */
function findUserSigner(user: User): KeyPair {
  const {name, claims, account} = user
  const role = findUserRole(user)
  if (!role && isScoped(claims) && !listPlainKeys(account).includes(claims.iss)) {
    throw new CliError(`account ${account.name} no longer has the role of user ${quote(name)}`, {
      hint: 'servers reject this user: remove it, and add it with another role',
    })
  }

  return role
    ? signerAmong([role.key], `account ${account.name}`)
    : findPlainSigner(account, claims.iss)
}

/** Creates a JWT with another expiry for a user, without storing it. */
export const userJwtUntil = (user: User, exp: number) =>
  signUser({...user.claims, exp}, user.account, findUserSigner(user), {
    wholeKeys: user.wholeKeys,
    before: user,
  })

/** Removes a user. Its key is kept, to identify the user later. */
export const removeUser = (user: Pick<User, 'name' | 'file' | 'account'>): Promise<void> =>
  withStoreLock(user.account.operator.name, () => {
    rmSync(user.file, {force: true})
    rmSync(credsFile(user.account.operator.name, user.account.name, user.name), {force: true})
  })
