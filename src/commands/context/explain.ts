import {CliError} from '#core/base/errors.ts'
import type {Probe} from '#core/connection/probe.ts'
import {
  probeSections,
  type ShownLogin,
  type ShownSetting,
  settingsSections,
  showLogins,
  showSettings,
} from '#core/connection/show-settings.ts'
import {Args, examples, Flags} from '#core/flags/flags.ts'
import {renderRecord} from '#core/output/layout/record.ts'
import {ContextBaseCommand} from '#topics/context/base-command.ts'

type Explanation = {
  context: string | null
  read_only: boolean
  settings: ShownSetting[]
  credentials: ShownLogin[]
  servers?: Probe[]
}

export default class ContextExplain extends ContextBaseCommand {
  readonly impact = 'reads'
  protected override readonly explainsSettings = true
  static override summary = 'Show where each connection setting comes from'
  static override description =
    'A flag wins over an environment variable. A variable wins over the selected context, and must agree with one that --context or NATS_CONTEXT names. --connect connects to each server and shows each step; the exit code is that of the failure, or 9 if only some servers fail.'
  static override examples = examples(
    '',
    'local --connect',
    '--server tls://nats.example.com --connect',
  )
  static override args = {
    name: Args.string({description: 'Context to explain (default: the one in use)'}),
  }
  static override flags = {
    connect: Flags.boolean({summary: 'Connect to each server, and show each step'}),
  }

  async run() {
    const {args, flags} = await this.parse(ContextExplain)
    // All connection flags are used, except that a name replaces --context and --no-context.
    this.warnOfUnusedFlags((flag) => args.name === undefined || !flag.endsWith('context'))
    if (args.name !== undefined) this.useContext(args.name)

    const settings = await this.settings()
    const logins = showLogins(settings)
    const headline = settings.context
      ? `Connection with context "${settings.context}"`
      : 'Connection without a context'
    this.log(`${renderRecord(headline, settingsSections(settings, logins))}\n`)
    const explained: Explanation = {
      context: settings.context ?? null,
      // `readOnly` is the source of the restriction, if there is one.
      read_only: settings.readOnly !== undefined,
      settings: showSettings(settings),
      credentials: logins,
    }
    if (!flags.connect) return explained

    const {probe, probeError} = await import('#core/connection/probe.ts')
    const servers = await probe(settings, this.reporter).catch((error) => {
      throw withResult(error, explained)
    })
    this.log(`${renderRecord('Connecting', probeSections(servers))}\n`)
    const result = {...explained, servers}
    if (servers.every(({ok}) => ok)) return result
    throw withResult(probeError(servers), result)
  }
}

/** Copies an expected error with its exit code and hint, and adds the result for --json. */
const withResult = (error: Error, result: object): Error =>
  error instanceof CliError ? new CliError(error.message, {...error, result}) : error
