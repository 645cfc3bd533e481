import {Args, examples} from '#core/flags/flags.ts'
import {ContextCommand, pickContext} from '#topics/context/command.ts'

export default class ContextSelect extends ContextCommand {
  readonly impact = 'writes'
  static override summary = 'Select the default context'
  static override aliases = ['context:switch', 'context:set']
  static override examples = examples('prod')
  static override args = {
    name: Args.string({description: 'Context to select (default: choose from a list)'}),
  }

  async run() {
    const {args} = await this.parse(ContextSelect)
    this.warnOfUnusedFlags()
    return this.select(args.name ?? (await pickContext('Which context to select?')))
  }
}
