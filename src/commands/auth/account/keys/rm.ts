import {shellLine} from '#core/base/text.ts'
import {confirmationFlags, examples, textFlag} from '#core/flags/flags.ts'
import {counted} from '#core/output/human.ts'
import {changeAccount} from '#topics/auth/change/change.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {accountArg, findRole, operatorFlag} from '#topics/auth/store/select.ts'
import {listUsers} from '#topics/auth/store/store.ts'

export default class AuthAccountKeysRm extends AccountCommand {
  readonly impact = 'deletes'
  static override summary = 'Remove a role or signing key'
  static override description = 'Its users can no longer connect after `nats auth account push`.'
  static override aliases = ['auth:account:keys:remove', 'auth:account:keys:delete']
  static override examples = examples('SHOP --key service --force')
  static override args = {account: accountArg}
  static override flags = {
    operator: operatorFlag,
    key: textFlag('ROLE', 'Role: its name, or its public key (default: the only one)'),
    ...confirmationFlags,
  }

  async run() {
    const {flags, account} = await this.parseAccount(AuthAccountKeysRm)
    const {key, role} = findRole(account, flags.key)
    const users = listUsers(account).filter(({claims}) => claims.iss === key)
    const also = users.length > 0 ? `, and lock out ${counted(users.length, 'user')}` : ''
    const effect = `${role ? `the role ${role}` : `the key ${key}`} of account ${account.name}${also}`
    const result = {public_key: key, role, users: users.map(({name}) => name)}
    if (flags['dry-run']) return this.changes.preview(`remove ${effect}`, result)
    await this.changes.confirm(`Remove ${effect}?`, flags)

    await changeAccount(this.reporter, account, ({nats}) => {
      nats.signing_keys = nats.signing_keys?.filter(
        (other) => (typeof other === 'string' ? other : other.key) !== key,
      )
    })

    this.log(`key "${key}" removed`)
    this.notice(
      `its users can log in until the push: ${shellLine`nats auth account push ${account.name}`}`,
    )
    return result
  }
}
