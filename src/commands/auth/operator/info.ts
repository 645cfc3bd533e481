import {secretsFlag} from '../../../lib/auth/flags.ts'
import {renderOperator, storedOperator} from '../../../lib/auth/render.ts'
import {chooseOperator, operatorArg} from '../../../lib/auth/select.ts'
import {NatsCommand} from '../../../lib/command.ts'
import {examples} from '../../../lib/flags/flags.ts'

export default class AuthOperatorInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show an operator'
  static override aliases = ['i', 'show', 'view']
  static override examples = examples('ACME')
  static override args = {name: operatorArg}
  static override flags = {secrets: secretsFlag}

  async run() {
    const {args, flags} = await this.parse(AuthOperatorInfo)
    const operator = await chooseOperator(args.name)

    this.log(renderOperator(operator))
    return storedOperator(operator, flags)
  }
}
