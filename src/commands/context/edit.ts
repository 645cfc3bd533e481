import {contextPath, readContext} from '../../lib/core/connection/context-store/store.ts'
import {Args} from '../../lib/core/flags/flags.ts'
import {ContextCommand, pickContext, saveFlags} from '../../lib/topics/context/command.ts'
import {editContext} from '../../lib/topics/context/edit.ts'

export default class ContextEdit extends ContextCommand {
  readonly impact = 'writes'
  static override summary = 'Edit a context in your editor'
  static override description =
    'Opens the settings as YAML, including secrets. Invalid text is not saved, and you can edit it again. With --[no-]read-only or --[no-]minimal-requests, it opens no editor and saves only the flags, never NATS_… variables.'
  static override aliases = ['vi']
  static override examples = [
    'nats context edit prod',
    'nats context edit prod --read-only',
    `EDITOR="sed -i.old 's/^url:.*/url: nats:\\/\\/b.example.net/'" nats context edit prod`,
  ]
  static override args = {
    name: Args.string({description: 'Context to edit (default: choose from a list)'}),
  }
  static override flags = {'read-only': saveFlags['read-only']}

  async run() {
    const {args, flags} = await this.parse(ContextEdit)
    const name = args.name ?? (await pickContext('Which context to edit?'))

    if (flags['read-only'] !== undefined || flags['minimal-requests'] !== undefined) {
      // This fails for a misspelt name, which `save` would create.
      readContext(name)
      return this.save(name, flags, {env: {}})
    }

    const {context, changed} = await editContext(name, this.warn)

    if (!changed) this.notice('Nothing changed')
    return this.show({name, path: contextPath(name), context})
  }
}
