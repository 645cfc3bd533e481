import {UsageError} from '#core/base/errors.ts'
import {copyDeeply} from '#core/base/objects.ts'
import {shellLine} from '#core/base/text.ts'
import {nameProblem} from '#core/connection/context-store/context.ts'
import {confirmationFlags, examples, Flags} from '#core/flags/flags.ts'
import {readTextIfExists} from '#core/os/files.ts'
import {compareAccess} from '#topics/auth/access/compare.ts'
import {announceEdit} from '#topics/auth/access/effect.ts'
import {addRevocation} from '#topics/auth/account/revocations.ts'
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

export default class AuthUserRm extends AccountCommand {
  readonly impact = 'deletes'
  static override summary = 'Remove a user'
  static override description =
    'Existing credentials stay valid until they expire or are revoked. --revoke revokes them; push the account afterwards with `nats auth account push`. With --revoke, NAME can be the public key of a user without stored files.'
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
    const {user, file, name, key} =
      findTarget(account, args.name, flags.revoke) ??
      identify(await chooseUser(this.reporter, args, flags.operator))
    const revoke = shellLine`nats auth account edit ${account.name} --revoke ${key || 'PUBLIC_KEY'}`
    if (flags.revoke && !key) {
      throw new UsageError(
        `--revoke: the public key of user ${name} is unknown, because ${file} is damaged`,
        `remove the user without --revoke, find the key with \`nats auth explain CREDENTIALS\`, then: ${revoke}`,
      )
    }

    const result = {
      name,
      public_key: key,
      removed: file !== undefined,
      revoked: flags.revoke ?? false,
    }

    const also = flags.revoke ? ', and revoke it' : ''
    const effect = file
      ? `remove user ${name} of account ${account.name}${also}`
      : `revoke user ${name}`
    if (flags['dry-run']) return this.changes.preview(effect, result)

    // Before the question, so that the answer can be to start again with --revoke.
    if (user) {
      const claims = copyDeeply(account.claims) as typeof account.claims
      if (flags.revoke) addRevocation(claims.nats, account, key)
      announceEdit(this.reporter, compareAccess({before: {...user, account: {...account, claims}}}))
    } else if (file && !flags.revoke) {
      this.warn(
        `the file of user ${name} is damaged, but its credentials may still work; revoke them, then push the account:\n  ${revoke}`,
      )
    }

    await this.changes.confirm(
      file ? `Remove the user ${name} of account ${account.name}?` : `Revoke the user ${name}?`,
      flags,
    )

    if (flags.revoke) {
      await changeAccount(this.reporter, account, ({nats}) => addRevocation(nats, account, key))
    }
    if (file) await removeUser({name, file, account})

    this.log(file ? `Removed user ${name} of account ${account.name}` : `Revoked user ${name}`)
    if (flags.revoke) {
      this.notice(
        `push the revocation to the servers: ${shellLine`nats auth account push ${account.name}`}`,
      )
    }

    return result
  }
}

/** A damaged file has no `user`, and its `key` may be empty. A key to revoke needs no `file`. */
type Target = {name: string; key: string; file?: string; user?: User}

const identify = (user: User): Target => ({
  user,
  file: user.file,
  name: user.name,
  key: user.claims.sub,
})

/** Finds a user although its file, or that of another user, is damaged. */
function findTarget(account: Account, name?: string, revokes = false): Target | undefined {
  if (name === undefined) return undefined
  const users = listUsers(account, ignoreBroken)
  const user =
    users.find((one) => one.name === name) ?? users.find((one) => one.claims.sub === name)
  if (user) return identify(user)
  if (revokes && kindOfKey(name) === 'user') return {name, key: name}

  const file = userFile(account, name)
  const isDamaged =
    !nameProblem(name) && readTextIfExists(file) !== undefined && !findUserInFile(file)
  if (!isDamaged) return undefined

  const copy = findUserInFile(credsFile(account.operator.name, account.name, name))
  return {name, file, key: copy?.name === name ? copy.sub : ''}
}
