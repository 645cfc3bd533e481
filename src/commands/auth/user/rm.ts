import {UsageError} from '#core/base/errors.ts'
import {toId} from '#core/base/key-ids.ts'
import {copyDeeply} from '#core/base/objects.ts'
import {shellLine} from '#core/base/text.ts'
import {nameProblem} from '#core/connection/context-store/context.ts'
import {confirmationFlags, examples, Flags} from '#core/flags/flags.ts'
import {readTextIfExists} from '#core/os/files.ts'
import {compareAccess} from '#topics/auth/access/compare.ts'
import {announceEdit} from '#topics/auth/access/effect.ts'
import {addRevocation, revokeRetiredKey} from '#topics/auth/account/revocations.ts'
import {changeAccount} from '#topics/auth/change/change.ts'
import {removeUser} from '#topics/auth/change/user.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {kindOfKey} from '#topics/auth/jwt/nkeys.ts'
import {findUserInFile} from '#topics/auth/show/replaced.ts'
import {chooseUser, operatorFlag, userArgs} from '#topics/auth/store/select.ts'
import {
  type Account,
  credsFile,
  ignoreBroken,
  listUsers,
  type User,
  userFile,
} from '#topics/auth/store/store.ts'

/**
 * The user to remove or revoke, with its public key.
 *
 * - `stored`: its file in the store can be read.
 * - `damaged`: its file cannot be read. `key` is from its credentials in the store, or else empty.
 * - `key-only`: the command line has the public key to revoke, and there is no file to remove.
 */
type Target = {name: string; key: string} & (
  | {kind: 'stored'; file: string; user: User}
  | {kind: 'damaged'; file: string}
  | {kind: 'key-only'}
)

export default class AuthUserRm extends AccountCommand {
  readonly impact = 'deletes'
  static override summary = 'Remove a user'
  static override description =
    'Existing credentials stay valid until they expire or are revoked. --revoke revokes them, also if they are dated up to a day ahead; push the account afterwards with `nats auth account push`. With --revoke, NAME can be a public key, also of a user without stored files; only credentials that were issued until now are then revoked.'
  static override aliases = ['auth:user:remove', 'auth:user:delete']
  static override examples = examples('alice SHOP --revoke --force')
  static override args = userArgs
  static override flags = {
    operator: operatorFlag,
    revoke: Flags.boolean({summary: "Revoke the user's credentials"}),
    ...confirmationFlags,
  }

  async run() {
    const {args, flags, account} = await this.parseAccount(AuthUserRm)
    const target =
      findTarget(account, args.name, flags.revoke) ??
      toStoredTarget(await chooseUser(this.reporter, args, flags.operator))
    const {name, key} = target
    const revokeCommand = shellLine`nats auth account edit ${account.name} --revoke ${key || 'PUBLIC_KEY'}`
    if (flags.revoke && target.kind === 'damaged' && !key) {
      throw new UsageError(
        `--revoke: the public key of user ${name} is unknown, because ${target.file} is damaged`,
        `remove the user without --revoke, find the key with \`nats auth explain CREDENTIALS\`, then: ${revokeCommand}`,
      )
    }

    const hasFile = target.kind !== 'key-only'
    const result = {name, public_key: key, removed: hasFile, revoked: flags.revoke ?? false}
    const also = flags.revoke ? ', and revoke it' : ''
    const effect = hasFile
      ? `remove user ${name} of account ${account.name}${also}`
      : `revoke user ${name}`
    if (flags['dry-run']) return this.changes.preview(effect, result)

    // Before the question, so that the answer can be to start again with --revoke.
    if (target.kind === 'stored') {
      this.warnAboutRemoval(target.user, account, flags)
    } else if (target.kind === 'damaged' && !flags.revoke) {
      this.warn(
        `the file of user ${name} is damaged, but its credentials may still work; revoke them, then push the account:\n  ${revokeCommand}`,
      )
    }

    await this.changes.confirm(
      hasFile ? `Remove the user ${name} of account ${account.name}?` : `Revoke the user ${name}?`,
      flags,
    )

    if (flags.revoke) {
      // A key that the line names may belong to somebody else, who needs new credentials for it.
      const revoke = args.name === key ? addRevocation : revokeRetiredKey
      await changeAccount(this.reporter, account, ({nats}) => revoke(nats, account, key))
    }
    if (hasFile) await removeUser({name, file: target.file, account})

    this.log(hasFile ? `Removed user ${name} of account ${account.name}` : `Revoked user ${name}`)
    if (flags.revoke) {
      this.notice(
        `push the revocation to the servers: ${shellLine`nats auth account push ${account.name}`}`,
      )
    }

    return result
  }

  /** Warns if the user's credentials will still work, or if it is the user of an auth callout. */
  private warnAboutRemoval(user: User, account: Account, flags: {revoke?: boolean}): void {
    const claims = copyDeeply(account.claims) as typeof account.claims
    if (flags.revoke) addRevocation(claims.nats, account, user.claims.sub)
    // A change without `after` is a removal.
    announceEdit(this.reporter, compareAccess({before: {...user, account: {...account, claims}}}))
  }
}

const toStoredTarget = (user: User): Target => ({
  kind: 'stored',
  user,
  file: user.file,
  name: user.name,
  key: user.claims.sub,
})

/** Finds a user although its file, or that of another user, is damaged. */
function findTarget(account: Account, name?: string, revokes = false): Target | undefined {
  if (name === undefined) return undefined
  const users = listUsers(account, ignoreBroken)
  const key = toId(name)
  const user = users.find((one) => one.name === name) ?? users.find((one) => one.claims.sub === key)
  if (user) return toStoredTarget(user)
  if (revokes && kindOfKey(key) === 'user') return {kind: 'key-only', name: key, key}

  const file = userFile(account, name)
  const isDamaged =
    !nameProblem(name) && readTextIfExists(file) !== undefined && !findUserInFile(file)
  if (!isDamaged) return undefined

  const credentials = findUserInFile(credsFile(account.operator.name, account.name, name))
  return {kind: 'damaged', name, file, key: credentials?.name === name ? credentials.sub : ''}
}
