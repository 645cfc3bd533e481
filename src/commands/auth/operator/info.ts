import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {secretsFlag} from '#topics/auth/flags.ts'
import {renderOperator, storedOperator} from '#topics/auth/show/render.ts'
import {chooseOperator, operatorArg} from '#topics/auth/store/select.ts'

export default class AuthOperatorInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show an operator'
  static override aliases = ['auth:operator:i', 'auth:operator:show', 'auth:operator:view']
  static override examples = examples('ACME')
  static override args = {name: operatorArg}
  static override flags = {secrets: secretsFlag}

  async run() {
    const {args, flags} = await this.parse(AuthOperatorInfo)
    const operator = await chooseOperator(this.reporter, args.name)

    this.log(renderOperator(operator))
    return storedOperator(operator, flags)
  }
}
