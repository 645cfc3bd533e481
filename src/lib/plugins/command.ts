import {PassedOnExit, UsageError} from '../base/errors.ts'
import {NatsCommand} from '../command.ts'
import {chooseLogin} from '../connection/auth.ts'
import {withSecrets} from '../connection/location.ts'
import {type Settings, textSettings} from '../connection/settings.ts'
import {Args, mayBeEmpty} from '../flags/flags.ts'
import {goDuration} from '../output/human.ts'
import {runCommand} from '../output/programs.ts'
import {requestUrl, type Server} from '../wire/server.ts'

/** A command that runs plugins. */
export abstract class RunsPlugin extends NatsCommand {
  /**
   * Runs a program with the connection settings in its environment, and ends with its exit code.
   */
  protected async runPlugin(command: string[]): Promise<never> {
    const lost = Object.keys(this.globals).find((flag) => !PASSED.includes(flag))
    if (lost) {
      throw new UsageError(
        `--${lost} has no effect on plugins`,
        'plugins get their settings from environment variables, and this flag has none: save it in a context, or use a flag of the plugin',
      )
    }

    const settings = await withSecrets(await this.settings())
    const context = this.globals.context ?? process.env.NATS_CONTEXT ?? settings.context
    const env = {...process.env, ...connectionVariables(settings), NATS_CONTEXT: context}
    throw new PassedOnExit(await runCommand(command, env, (pass) => this.passSignals(pass)))
  }
}

/** Runs a plugin as a command: `-s URL -- /usr/bin/nats-hello --loud`. */
export class PluginCommand extends RunsPlugin {
  readonly impact = 'writes'
  static override args = {command: Args.string({...mayBeEmpty, required: true, multiple: true})}

  async run() {
    const {args} = await this.parse(PluginCommand)
    await this.runPlugin(args.command)
  }
}

/** The flags with an environment variable, which plugins receive. */
const PASSED: string[] = [
  'context',
  ...Object.entries(textSettings).flatMap(([flag, setting]) => ('env' in setting ? [flag] : [])),
]

/**
 * The variables with which a plugin connects to the same server. Undefined ones are removed from
 * the environment.
 */
function connectionVariables(settings: Settings): {[name: string]: string | undefined} {
  const variables: {[name: string]: string | undefined} = {}
  for (const [flag, setting] of Object.entries(textSettings)) {
    const value = settings[flag as 'user']?.value
    if ('env' in setting) variables[setting.env] = value
  }

  // A user without a password would be read as a token.
  if (!settings.password) variables.NATS_USER = undefined
  variables.NATS_URL = settings.server.value
    .map((server) => urlWithLogin(settings, server))
    .join(',')
  variables.NATS_TIMEOUT = goDuration(settings.timeout.value)
  return variables
}

/** A URL with its user, unless another one takes precedence. */
function urlWithLogin(settings: Settings, server: Server): string {
  const {user, password} = server
  const login = chooseLogin(settings, server)
  const isUsed =
    password === undefined
      ? login.token === user
      : login.user === user && login.password === password
  if (user === undefined || !isUsed) return requestUrl(server)

  const secret = password === undefined ? '' : `:${encodeURIComponent(password)}`
  return requestUrl(server).replace('://', () => `://${encodeURIComponent(user)}${secret}@`)
}
