import {NatsCommand} from '../../lib/command.ts'
import {unselectContext} from '../../lib/connection/context/store.ts'
import {examples} from '../../lib/flags/flags.ts'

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
