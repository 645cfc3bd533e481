import {NatsCommand} from '#core/command.ts'
import {Args, confirmationFlags, examples} from '#core/flags/flags.ts'
import {counted} from '#core/output/human.ts'
import {describeKeptSeeds, removeFolder} from '#topics/auth/change/remove.ts'
import {listOperatorKeys} from '#topics/auth/store/keys.ts'
import {chooseOperator, selectedOperator, selectOperator} from '#topics/auth/store/select.ts'
import {listAccounts, listUsers} from '#topics/auth/store/store.ts'

export default class AuthOperatorRm extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Remove an operator'
  static override description =
    'Removes its JWT and those of its accounts and users from the store. Their seeds are kept, and servers are not changed. `nats auth operator backup` saves everything first.'
  static override aliases = ['auth:operator:remove', 'auth:operator:delete']
  static override examples = examples('OLD --force')
  static override args = {name: Args.string({required: true, description: 'Name of the operator'})}
  static override flags = confirmationFlags

  async run() {
    const {args, flags} = await this.parse(AuthOperatorRm)
    const operator = await chooseOperator(this.reporter, args.name)
    const {name, claims} = operator
    const accounts = listAccounts(operator)
    const users = accounts.flatMap((account) => listUsers(account))
    const seeds = describeKeptSeeds(listOperatorKeys(operator))

    const effect = `operator ${name} with ${counted(accounts.length, 'account')} and ${counted(users.length, 'user')}`
    const result = {name, public_key: claims.sub, accounts: accounts.map((account) => account.name)}
    if (flags['dry-run']) return this.changes.preview(`remove ${effect}`, result)
    await this.changes.confirm(`Remove ${effect}?`, flags)

    await removeFolder(operator, users)
    if (selectedOperator() === name) selectOperator('')

    this.log(`Removed ${effect}; ${seeds}`)
    this.inform('servers that trust the operator keep accepting its users')
    return result
  }
}
