import {chooseOperator, operatorArg} from '../../../../lib/auth/select.ts'
import {hasKey} from '../../../../lib/auth/store.ts'
import {NatsCommand} from '../../../../lib/command.ts'
import {examples} from '../../../../lib/flags/flags.ts'

export default class AuthOperatorKeysList extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List operator signing keys'
  static override aliases = ['ls']
  static override examples = examples('ACME')
  static override args = {name: operatorArg}

  async run() {
    const {args} = await this.parse(AuthOperatorKeysList)

    const keys = (await chooseOperator(args.name)).claims.nats.signing_keys ?? []

    for (const key of keys) this.log(key)
    return keys.map((key) => ({public_key: key, seed_in_store: hasKey(key)}))
  }
}
