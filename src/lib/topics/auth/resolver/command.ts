import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {AccountCommand} from '../command.ts'
import {isSystem} from '../store/select.ts'
import {ignoreBroken, listAccounts, listUsers, type Operator} from '../store/store.ts'
import {type Audience, serverNames} from './resolver.ts'

/** The base of commands that ask the servers about accounts. */
export abstract class ResolverCommand extends AccountCommand {
  /** @param operator for the hint if the user is not of the system account */
  protected async findAudience(operator?: Operator): Promise<Audience> {
    try {
      const names = await serverNames(await this.servers())
      return {nc: await this.connect(), names, timeout: (await this.settings()).timeout.value}
    } catch (cause) {
      const {exitCode, message} = describeError(cause)
      if (exitCode !== ExitCode.Auth || !operator) throw cause
      throw new CliError(message, {exitCode, cause, hint: explainSystemLogin(operator)})
    }
  }
}

function explainSystemLogin(operator: Operator): string {
  const system = listAccounts(operator, ignoreBroken).find(isSystem)
  if (!system) {
    return operator.claims.nats.system_account
      ? `give --creds of a user of the system account of operator ${operator.name}, which is not stored here`
      : `this needs a system account, and operator ${operator.name} has none; add one with a user: ${shellLine`nats auth init ${operator.name}`}`
  }

  const [user] = listUsers(system, ignoreBroken)
  const command = user
    ? shellLine`nats auth user credential sys.creds ${user.name} ${system.name} --operator ${operator.name}`
    : shellLine`nats auth user add sys ${system.name} --defaults --credential sys.creds --operator ${operator.name}`
  return `log in as a user of the system account: run \`${command}\`, then add --creds sys.creds`
}
