import {unselectContext} from '#core/connection/context-store/write.ts'
import {examples} from '#core/flags/flags.ts'
import {ContextBaseCommand} from '#topics/context/base-command.ts'

export default class ContextUnselect extends ContextBaseCommand {
  readonly impact = 'writes'
  static override summary = 'Clear the default context'
  static override examples = examples('')

  async run() {
    await this.parse(ContextUnselect)
    this.warnOfUnusedFlags()

    const name = await unselectContext()

    this.log(
      name === undefined ? 'No context currently selected' : `Unselected the "${name}" context`,
    )
    return {unselected: name ?? null}
  }
}
