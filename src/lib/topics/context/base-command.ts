import {parsePlainJson} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {booleanSettings, textSettings} from '#core/connection/settings/settings.ts'
import {globalFlags} from '#core/flags/flags.ts'
import {SHELL_FLAGS} from '#core/program.ts'

/** The flags and variables that are saved in a context. */
export const savedSettings: Record<string, {key?: string; env?: string}> = {
  ...textSettings,
  ...booleanSettings,
  nsc: {key: 'nsc'},
  description: {key: 'description'},
  decode: {key: 'decode'},
  schema: {key: 'schema'},
  'import-path': {key: 'import_path'},
  'read-only': {key: 'read_only'},
}

/** The connection flags that only concern the output, and so apply to every command. */
const OUTPUT_FLAGS = ['json', 'colors', 'trace']

/** The base of all context commands. */
export abstract class ContextBaseCommand extends NatsCommand {
  private readonly warned = new Set<string>()

  /** The names of the flags on the command line, without those that `nats shell` puts in front. */
  protected get typedFlags(): string[] {
    const added =
      this.program?.session?.flags ?? (parsePlainJson(process.env[SHELL_FLAGS] || '[]') as string[])
    const start = added.every((word, at) => this.argv[at] === word) ? added.length : 0
    return this.tokens.flatMap((token) =>
      'flag' in token && token.at >= start ? token.flag.name : [],
    )
  }

  /** Warns of each connection flag that the command does not use. */
  protected warnOfIgnored(isUsed: (flag: string) => unknown = () => false): void {
    for (const flag of this.typedFlags) {
      if (this.warned.has(flag)) continue
      if (!(flag in globalFlags) || OUTPUT_FLAGS.includes(flag) || isUsed(flag)) continue
      this.warned.add(flag)
      this.warn(`--${flag} is ignored${this.explainIgnored(flag)}`)
    }
  }

  /** Prints which variables take precedence over the selected context. */
  protected noteOverrides(env = process.env): void {
    const {NATS_CONTEXT, ...others} = env
    // `nats shell` sets this variable for its commands, and reports itself that it keeps its
    // context.
    const isOwn = this.program?.session !== undefined
    for (const text of overrides(isOwn ? others : {...others, NATS_CONTEXT})) this.notice(text)
  }

  private explainIgnored(flag: string): string {
    if (savedSettings[flag]?.key) return '; to save it, pass it to `nats context edit NAME`'
    if (flag in savedSettings) return '; contexts do not save it'
    return this.ctor.args?.name ? '; this command takes the context as an argument' : ''
  }
}

/** Notes about variables that take precedence over the selected context. */
export function overrides(env: NodeJS.ProcessEnv): string[] {
  const variables = Object.values(savedSettings).flatMap(({key, env: variable}) =>
    key && variable && env[variable] ? [variable] : [],
  )
  const named = env.NATS_CONTEXT && quote(env.NATS_CONTEXT)

  return [
    ...(named
      ? [`NATS_CONTEXT takes precedence over the selected context: commands use ${named}`]
      : []),
    ...(variables.length > 0
      ? [`environment variables override the context: ${variables.join(', ')}`]
      : []),
  ]
}
