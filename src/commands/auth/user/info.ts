import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {secretsFlag} from '#topics/auth/flags.ts'
import {renderUser, storedUser} from '#topics/auth/show/render.ts'
import {chooseUser, operatorFlag, userArgs} from '#topics/auth/store/select.ts'

export default class AuthUserInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show a user'
  static override aliases = ['auth:user:i', 'auth:user:show', 'auth:user:view']
  static override examples = examples('alice SHOP')
  static override args = userArgs
  static override flags = {operator: operatorFlag, secrets: secretsFlag}

  async run() {
    const {args, flags} = await this.parse(AuthUserInfo)
    const user = await chooseUser(this.reporter, args, flags.operator)

    this.log(renderUser(user))
    return storedUser(user, flags)
  }
}
