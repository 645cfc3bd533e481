import {changeOperator} from '../../../lib/auth/change.ts'
import {applyOperatorFlags, operatorFlags, tagFlag} from '../../../lib/auth/flags.ts'
import {renderOperator, storedOperator} from '../../../lib/auth/render.ts'
import {chooseOperator, operatorArg} from '../../../lib/auth/select.ts'
import {NatsCommand} from '../../../lib/command.ts'
import {examples} from '../../../lib/flags/flags.ts'

export default class AuthOperatorEdit extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Edit an operator'
  static override description =
    'Settings without a flag are kept; an empty --account-server removes it. --service replaces all URLs, --tags adds tags. Servers read the operator JWT when they start: restart them with the new one.'
  static override aliases = ['update']
  static override examples = examples('ACME --account-server nats://127.0.0.1:4222 --no-tags prod')
  static override args = {name: operatorArg}
  static override flags = {...operatorFlags, 'no-tags': tagFlag('Tag to remove')}

  async run() {
    const {args, flags} = await this.parse(AuthOperatorEdit)
    const operator = await chooseOperator(args.name)

    const changed = await changeOperator(operator, (nats) =>
      applyOperatorFlags(nats, flags, flags['no-tags']),
    )

    this.log(renderOperator(changed))
    return storedOperator(changed)
  }
}
