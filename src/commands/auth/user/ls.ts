import {examples, Flags} from '#core/flags/flags.ts'
import {formatNumber} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {withRoleLimits} from '#topics/auth/access/applied.ts'
import {restricts} from '#topics/auth/account/user-limits.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {accountArg, operatorFlag} from '#topics/auth/store/select.ts'
import {findUserRole, listUsers} from '#topics/auth/store/store.ts'

export default class AuthUserLs extends AccountCommand {
  readonly impact = 'reads'
  static override summary = 'List users'
  static override description = 'Unreadable files are reported on stderr.'
  static override aliases = ['auth:user:list']
  static override examples = examples('SHOP')
  static override args = {account: accountArg}
  static override flags = {
    operator: operatorFlag,
    names: Flags.boolean({summary: 'Print only the names, one per line'}),
  }

  async run() {
    const {flags, account} = await this.parseAccount(AuthUserLs)

    const result = listUsers(account, ({message}) => void this.inform(message)).map((user) => {
      const role = findUserRole(user)
      const {pub, sub, subs = 0} = role?.template ? withRoleLimits(role.template) : user.claims.nats
      return {
        name: user.name,
        subject: user.claims.sub,
        role: role?.role,
        publish_restricted: restricts(pub),
        subscribe_restricted: restricts(sub),
        subscriptions: subs,
      }
    })

    if (flags.names) {
      for (const {name} of result) this.log(name)
    } else if (result.length === 0) {
      this.log('No users found')
    } else {
      const tick = (value: boolean) => (value ? '✓' : '')
      const rows = result.map((user) => [
        user.name,
        user.subject,
        String(user.role !== undefined),
        tick(user.publish_restricted),
        tick(user.subscribe_restricted),
        user.subscriptions === -1 ? 'Unlimited' : formatNumber(user.subscriptions),
      ])

      const head = ['Name', 'Subject', 'Scoped', 'Pub Perms', 'Sub Perms', 'Max Subscriptions']
      this.log(
        renderTable(`Users in account ${account.name}`, head, rows, {
          right: ['Max Subscriptions'],
          shorten: ['Subject'],
          drop: ['Max Subscriptions'],
        }),
      )
    }

    return result
  }
}
