import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, confirmationFlags, examples} from '#core/flags/flags.ts'
import {counted} from '#core/output/human.ts'
import {changeOperator} from '#topics/auth/change/change.ts'
import {chooseOperator, findOne} from '#topics/auth/store/select.ts'
import {listAccounts} from '#topics/auth/store/store.ts'

export default class AuthOperatorKeysRm extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Remove an operator signing key'
  static override description =
    'Servers started with the new operator JWT reject accounts signed with this key.'
  static override aliases = ['auth:operator:keys:delete']
  static override examples = examples('OLD $(nats auth operator keys ls OLD) --force')
  static override args = {
    name: Args.string({description: 'Operator'}),
    key: Args.string({description: 'Public key to remove (default: the only one)'}),
  }
  static override flags = confirmationFlags

  async run() {
    const {args, flags} = await this.parse(AuthOperatorKeysRm)
    const operator = await chooseOperator(this.reporter, args.name)
    const keys = operator.claims.nats.signing_keys ?? []
    const key = findOne(keys, args.key, {
      noun: 'signing key',
      names: (one) => [one],
      label: (one) => one,
    })
    const signed = listAccounts(operator).filter(({claims}) => claims.iss === key)
    const also = signed.length > 0 ? `, which has signed ${counted(signed.length, 'account')}` : ''
    const result = {public_key: key, accounts: signed.map(({name}) => name)}
    if (flags['dry-run']) {
      return this.changes.preview(`remove the signing key ${key}${also}`, result)
    }
    await this.changes.confirm(`Remove the signing key ${key}${also}?`, flags)

    await changeOperator(operator, (nats) => {
      nats.signing_keys = nats.signing_keys?.filter((other) => other !== key)
    })

    this.log(`Signing key removed: ${key}`)
    this.notice(
      `servers trust the key until they restart with a new configuration: ${shellLine`nats server generate --operator ${operator.name}`}`,
    )
    for (const {name} of signed) {
      this.notice(
        `account ${name} must be signed again: ${shellLine`nats auth account edit ${name}`}, then ${shellLine`nats auth account push ${name}`}`,
      )
    }
    return result
  }
}
