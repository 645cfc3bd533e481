import {NotFoundError} from '#core/base/errors.ts'
import {previousContextName} from '#core/connection/context-store/store.ts'
import {ContextCommand} from '#topics/context/command.ts'

export default class ContextPrevious extends ContextCommand {
  readonly impact = 'writes'
  static override summary = 'Switch back to the previous context'
  static override aliases = ['context:-']
  static override examples = ['nats context previous', 'nats context -']

  async run() {
    await this.parse(ContextPrevious)
    this.warnOfUnusedFlags()
    const name = previousContextName()
    if (name === undefined) {
      throw new NotFoundError('no context was selected before', 'select one: nats context select')
    }
    return this.select(name)
  }
}
