import {NatsCommand} from '../../lib/core/command.ts'
import {unselectContext} from '../../lib/core/connection/context-store/store.ts'
import {examples} from '../../lib/core/flags/flags.ts'

export default class ContextUnselect extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Clear the default context'
  static override examples = examples('')

  async run() {
    await this.parse(ContextUnselect)

    const name = await unselectContext()

    this.log(
      name === undefined ? 'No context currently selected' : `Unselected the "${name}" context`,
    )
    return {unselected: name ?? null}
  }
}
