import {secretsFlag} from '../../../lib/auth/flags.ts'
import {renderUser, storedUser} from '../../../lib/auth/render.ts'
import {chooseUser, operatorFlag, userArgs} from '../../../lib/auth/select.ts'
import {NatsCommand} from '../../../lib/command.ts'
import {examples} from '../../../lib/flags/flags.ts'

export default class AuthUserInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show a user'
  static override aliases = ['i', 'show', 'view']
  static override examples = examples('alice SHOP')
  static override args = userArgs
  static override flags = {operator: operatorFlag, secrets: secretsFlag}

  async run() {
    const {args, flags} = await this.parse(AuthUserInfo)
    const user = await chooseUser(args, flags.operator)

    this.log(renderUser(user))
    return storedUser(user, flags)
  }
}
