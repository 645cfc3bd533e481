import {NotFoundError} from '../../lib/base/errors.ts'
import {previousContext} from '../../lib/connection/context/store.ts'
import {ContextCommand} from '../../lib/context/command.ts'

export default class ContextPrevious extends ContextCommand {
  readonly impact = 'writes'
  static override summary = 'Switch back to the previous context'
  static override aliases = ['-']
  static override examples = ['<%= config.bin %> <%= command.id %>', '<%= config.bin %> context -']

  async run() {
    await this.parse(ContextPrevious)
    const name = previousContext()
    if (name === undefined) {
      throw new NotFoundError('no context was selected before', 'select one: nats context select')
    }
    return this.select(name)
  }
}
