import type {GoCompatibility} from '#core/base/compat.ts'
import {NotFoundError} from '#core/base/errors.ts'
import {
  contextPath,
  readContext,
  selectedContextName,
} from '#core/connection/context-store/store.ts'
import {Args, examples, Flags} from '#core/flags/flags.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import {connectionFailure, tryConnection} from '#topics/context/check.ts'
import {ContextCommand, pickContext} from '#topics/context/command.ts'

export default class ContextInfo extends ContextCommand {
  readonly impact = 'reads'
  static override summary = 'Show a context'
  static override description =
    '--connect connects with only the settings of the context, and fails if that fails. `context explain` shows the settings in use, including flags and variables.'
  static override aliases = ['context:show', 'context:v', 'context:view']
  static override examples = examples('', 'prod --json', 'local --connect')
  static override args = {
    name: Args.string({description: 'Context to show (default: the selected one)'}),
  }
  static override flags = {connect: Flags.boolean({summary: 'Connect with the context'})}
  static override goClient: GoCompatibility = {
    difference: {
      flags: ['json'],
      text: '--json shows passwords and tokens as ***; the file at "path" has them',
    },
  }

  /** `--connect` adds `connection`. */
  async run() {
    const {args, flags} = await this.parse(ContextInfo)
    this.warnOfUnusedFlags((flag) => flag === 'timeout' && flags.connect)
    const name = args.name ?? selectedContextName() ?? (await this.pick())
    const saved = {name, path: contextPath(name), context: readContext(name)}
    const attempt = flags.connect ? await tryConnection(saved, flags, this.reporter) : undefined

    const record = this.show(saved, attempt)
    if (args.name === undefined) this.noteOverrides()
    if (attempt?.ok === false) throw connectionFailure(attempt, name, record)
    return record
  }

  private async pick(): Promise<string> {
    if (canAsk()) return pickContext('Which context to show?')
    throw new NotFoundError(
      'no context is selected and no name was given',
      'give a name, or select one: nats context select NAME',
    )
  }
}
