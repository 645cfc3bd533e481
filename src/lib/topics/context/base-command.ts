import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {SETTINGS} from '#core/connection/settings/table.ts'
import {globalFlags} from '#core/flags/flags.ts'

/**
 * The settings by the name of their flag. `key` is the key in a context file, and a setting without
 * one, such as --timeout, is not saved. `env` is the environment variable.
 */
export const savedSettings: Record<string, {key?: string; env?: string}> = {
  ...SETTINGS,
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
  private readonly warnedFlags = new Set<string>()

  /** Warns of each written connection flag that `isUsed` rejects, once in all calls together. */
  protected warnOfUnusedFlags(isUsed: (flag: string) => unknown = () => false): void {
    for (const flag of this.flagsWrittenByUser) {
      if (this.warnedFlags.has(flag)) continue
      if (!(flag in globalFlags) || OUTPUT_FLAGS.includes(flag) || isUsed(flag)) continue
      this.warnedFlags.add(flag)
      this.warn(`--${flag} is ignored${this.explainIgnored(flag)}`)
    }
  }

  /** Prints which variables take precedence over the selected context. */
  protected noteOverrides(env = process.env): void {
    const {NATS_CONTEXT, ...others} = env
    // `nats shell` sets NATS_CONTEXT for its commands, and reports itself that it keeps its
    // context. So that variable needs no notice there.
    const isInShell = this.program?.session !== undefined
    for (const text of describeOverrides(isInShell ? others : {...others, NATS_CONTEXT})) {
      this.notice(text)
    }
  }

  private explainIgnored(flag: string): string {
    if (savedSettings[flag]?.key) return '; to save it, pass it to `nats context edit NAME`'
    if (flag in savedSettings) return '; contexts do not save it'
    if (flag === 'context' && this.ctor.id === 'context:add') {
      return '; only a new context can be a copy'
    }
    return this.ctor.args?.name ? '; this command takes the context as an argument' : ''
  }
}

/** Notes about variables that take precedence over the selected context. */
export function describeOverrides(env: NodeJS.ProcessEnv): string[] {
  const variables = Object.values(savedSettings).flatMap(({key, env: variable}) =>
    key && variable && env[variable] ? [variable] : [],
  )
  const contextName = env.NATS_CONTEXT && quote(env.NATS_CONTEXT)

  return [
    ...(contextName
      ? [`NATS_CONTEXT takes precedence over the selected context: commands use ${contextName}`]
      : []),
    ...(variables.length > 0
      ? [`environment variables override the context: ${variables.join(', ')}`]
      : []),
  ]
}
