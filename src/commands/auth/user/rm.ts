import {copyDeeply} from '../../../lib/core/base/objects.ts'
import {confirmation, examples, Flags} from '../../../lib/core/flags/flags.ts'
import {compareAccess} from '../../../lib/topics/auth/access/compare.ts'
import {announceEdit} from '../../../lib/topics/auth/access/effect.ts'
import {changeAccount} from '../../../lib/topics/auth/change.ts'
import {removeUser} from '../../../lib/topics/auth/change-user.ts'
import {AccountCommand} from '../../../lib/topics/auth/command.ts'
import {kindOfKey} from '../../../lib/topics/auth/nkeys.ts'
import {addRevocation} from '../../../lib/topics/auth/revocations.ts'
import {chooseUser, operatorFlag, userArgs} from '../../../lib/topics/auth/select.ts'
import {listUsers, type User} from '../../../lib/topics/auth/store.ts'

export default class AuthUserRm extends AccountCommand {
  readonly impact = 'deletes'
  static override summary = 'Remove a user'
  static override description =
    'Existing credentials stay valid until they expire or are revoked. --revoke revokes them; push the account afterwards with `nats auth account push`. With --revoke, NAME can be the public key of a user without stored files.'
  static override aliases = ['remove', 'delete']
  static override examples = examples('alice SHOP --revoke --force')
  static override args = userArgs
  static override flags = {
    operator: operatorFlag,
    revoke: Flags.boolean({summary: "Revoke the user's credentials"}),
    ...confirmation,
  }

  async run() {
    const {args, flags, account} = await this.parseAccount(AuthUserRm)
    const given = args.name
    const isKey = flags.revoke && given !== undefined && kindOfKey(given) === 'user'
    const isUnknown = isKey && !listUsers(account).some(({claims}) => claims.sub === given)
    const {user, name, key} = isUnknown
      ? {user: undefined, name: given, key: given}
      : identify(await chooseUser(args, flags.operator))

    const result = {
      name,
      public_key: key,
      removed: user !== undefined,
      revoked: flags.revoke ?? false,
    }

    const also = flags.revoke ? ', and revoke it' : ''
    const effect = user
      ? `remove user ${name} of account ${account.name}${also}`
      : `revoke user ${name}`
    if (flags['dry-run']) return this.changes.preview(effect, result)

    // Before the question, so that the answer can be to start again with --revoke.
    if (user) {
      const claims = copyDeeply(account.claims) as typeof account.claims
      if (flags.revoke) addRevocation(claims.nats, account, key)
      announceEdit(compareAccess({before: {...user, account: {...account, claims}}}))
    }

    await this.changes.confirm(
      user ? `Remove the user ${name} of account ${account.name}?` : `Revoke the user ${name}?`,
      flags,
    )

    if (flags.revoke) await changeAccount(account, ({nats}) => addRevocation(nats, account, key))
    if (user) await removeUser(user)

    this.log(user ? `Removed user ${name} of account ${account.name}` : `Revoked user ${name}`)
    if (flags.revoke) {
      this.notice(`push the revocation to the servers: nats auth account push ${account.name}`)
    }

    return result
  }
}

const identify = (user: User) => ({user, name: user.name, key: user.claims.sub})
