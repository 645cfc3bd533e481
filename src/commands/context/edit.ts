import {contextPath} from '../../lib/core/connection/context-store/store.ts'
import {Args} from '../../lib/core/flags/flags.ts'
import {ContextCommand, pickContext} from '../../lib/topics/context/command.ts'
import {editContext} from '../../lib/topics/context/edit.ts'

export default class ContextEdit extends ContextCommand {
  readonly impact = 'writes'
  static override summary = 'Edit a context in your editor'
  static override description =
    'Opens the settings as YAML, including secrets. Invalid text is not saved, and you can edit it again.'
  static override aliases = ['vi']
  static override examples = [
    'nats context edit prod',
    `EDITOR="sed -i.old 's/^url:.*/url: nats:\\/\\/b.example.net/'" nats context edit prod`,
  ]
  static override args = {
    name: Args.string({description: 'Context to edit (default: choose from a list)'}),
  }

  async run() {
    const {args} = await this.parse(ContextEdit)
    const name = args.name ?? (await pickContext('Which context to edit?'))

    const {context, changed} = await editContext(name, this.warn)

    if (!changed) this.notice('Nothing changed')
    return this.show({name, path: contextPath(name), context})
  }
}
