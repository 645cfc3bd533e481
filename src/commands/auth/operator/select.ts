import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {pickName} from '#core/output/prompt/ask.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import {chooseOperator, selectOperator} from '#topics/auth/store/select.ts'
import {listOperators} from '#topics/auth/store/store.ts'

export default class AuthOperatorSelect extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Select the default operator'
  static override examples = examples('ACME')
  static override args = {
    name: Args.string({description: 'Operator to select (default: choose from a list)'}),
  }

  async run() {
    const {args} = await this.parse(AuthOperatorSelect)
    const names = listOperators().map(({name}) => name)
    const choose = args.name === undefined && names.length > 1 && canAsk()

    const {name} = await chooseOperator(
      this.reporter,
      choose ? await pickName('Which operator?', names) : args.name,
    )
    selectOperator(name)

    this.log(`Selected operator "${name}" as default`)
    return {name}
  }
}
