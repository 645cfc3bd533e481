import {UsageError} from '#core/base/errors.ts'
import {joinWithAnd} from '#core/base/text.ts'
import {Args, confirmationFlags, examples, Flags} from '#core/flags/flags.ts'
import {counted} from '#core/output/human.ts'
import {describeKeptSeeds, listImporters, removeFolder} from '#topics/auth/change/remove.ts'
import {ResolverCommand} from '#topics/auth/resolver/command.ts'
import {removeFromServers} from '#topics/auth/resolver/resolver.ts'
import {listAccountKeys} from '#topics/auth/store/keys.ts'
import {isSystem, operatorFlag} from '#topics/auth/store/select.ts'
import {listAccounts, listUsers} from '#topics/auth/store/store.ts'
import {refuseCopies} from '#topics/auth/store/two-stores.ts'

export default class AuthAccountRm extends ResolverCommand {
  readonly impact = 'deletes'
  static override summary = 'Remove an account'
  static override description =
    'Removes its JWT and those of its users from the store. Their seeds are kept. The servers keep accepting the account unless --push is given, which needs a user of the system account and `allow_delete` in the resolver. Its streams stay on their disks: `nats server account purge` deletes them.'
  static override aliases = ['auth:account:remove', 'auth:account:delete']
  static override examples = examples('OTHER --force', 'OTHER --push --dry-run --context ACME-sys')
  static override args = {
    account: Args.string({required: true, description: 'Name or public key of the account'}),
  }
  static override flags = {
    operator: operatorFlag,
    push: Flags.boolean({summary: 'Remove it from the servers too, and disconnect its clients'}),
    ...confirmationFlags,
  }

  async run() {
    const {flags, account} = await this.parseAccount(AuthAccountRm)
    const {name, claims, operator} = account
    if (isSystem(account)) {
      const hint = 'choose another one first: nats auth operator edit --system-account NAME'
      throw new UsageError(`${name} is the system account of operator ${operator.name}`, hint)
    }

    refuseCopies(operator.name)
    const users = listUsers(account)
    const seeds = describeKeptSeeds(listAccountKeys(account))
    const importers = listImporters(account, listAccounts(operator))
    if (importers.length > 0) {
      const verb = importers.length === 1 ? 'imports' : 'import'
      this.warn(`${name} has exports that ${joinWithAnd(importers)} ${verb}`)
    }

    const audience = flags.push ? await this.findAudience(operator) : undefined
    const where = audience
      ? `the store and ${counted(audience.names.length, 'server')}`
      : 'the store'
    const effect = `account ${name} of operator ${operator.name} with ${counted(users.length, 'user')} from ${where}`
    const result = {name, public_key: claims.sub, users: users.map((user) => user.name)}
    if (flags['dry-run']) return this.changes.preview(`remove ${effect}`, result)
    await this.changes.confirm(`Remove ${effect}?`, flags)

    // The store comes last, so that the command can be repeated.
    if (audience) await removeFromServers(audience, account)
    await removeFolder(account, users)

    this.changes.logDeletion(`Removed ${effect}; ${seeds}`)
    if (!audience) this.inform('servers that have the account keep accepting its users')
    return result
  }
}
