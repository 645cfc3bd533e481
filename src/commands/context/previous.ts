import {NotFoundError} from '../../lib/core/base/errors.ts'
import {previousContext} from '../../lib/core/connection/context-store/store.ts'
import {ContextCommand} from '../../lib/topics/context/command.ts'

export default class ContextPrevious extends ContextCommand {
  readonly impact = 'writes'
  static override summary = 'Switch back to the previous context'
  static override aliases = ['-']
  static override examples = ['nats context previous', 'nats context -']

  async run() {
    await this.parse(ContextPrevious)
    this.warnOfIgnored()
    const name = previousContext()
    if (name === undefined) {
      throw new NotFoundError('no context was selected before', 'select one: nats context select')
    }
    return this.select(name)
  }
}
