import {NatsCommand} from '#core/command.ts'
import {examples, Flags} from '#core/flags/flags.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {type KeyUse, listOperatorKeys} from '#topics/auth/store/keys.ts'
import {chooseOperator, operatorArg} from '#topics/auth/store/select.ts'
import {hasKey, type Operator} from '#topics/auth/store/store.ts'

export default class AuthOperatorKeysList extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List operator signing keys'
  static override aliases = ['auth:operator:keys:ls']
  static override examples = examples('ACME', 'ACME --all')
  static override args = {name: operatorArg}
  static override flags = {
    all: Flags.boolean({
      summary: 'List all keys of its accounts and users too, and which seeds are missing',
    }),
  }

  /** `--all` adds `owner` and `purpose`. */
  async run(): Promise<(Partial<KeyUse> & Pick<KeyUse, 'public_key' | 'seed_in_store'>)[]> {
    const {args, flags} = await this.parse(AuthOperatorKeysList)
    const operator = await chooseOperator(this.reporter, args.name)
    if (flags.all) return this.listAll(operator)

    const keys = operator.claims.nats.signing_keys ?? []
    for (const key of keys) this.log(key)
    return keys.map((key) => ({public_key: key, seed_in_store: hasKey(key)}))
  }

  private listAll(operator: Operator): KeyUse[] {
    const keys = listOperatorKeys(operator)
    const rows = keys.map((key) => [
      key.owner,
      key.purpose,
      key.seed_in_store ? 'stored' : 'MISSING',
      key.public_key,
    ])
    this.log(
      renderTable(`Keys of ${operator.name}`, ['Owner', 'Purpose', 'Seed', 'Key'], rows, {
        shorten: ['Key'],
      }),
    )
    return keys
  }
}
