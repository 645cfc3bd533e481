import {contextExists, notFound, selectedContextName} from '#core/connection/context-store/store.ts'
import {removeContext} from '#core/connection/context-store/write.ts'
import {Args, confirmationFlags, examples, forceOverrideFlag, yes} from '#core/flags/flags.ts'
import {ContextCommand, pickContext} from '#topics/context/command.ts'

export default class ContextRm extends ContextCommand {
  readonly impact = 'deletes'
  static override summary = 'Delete a context'
  static override description =
    'Removing the selected context clears the selection. With --force a missing context is not an error.'
  static override aliases = ['context:remove']
  static override examples = examples('old --force')
  static override args = {
    name: Args.string({description: 'Context to remove (default: choose from a list)'}),
  }
  static override flags = {
    ...confirmationFlags,
    force: forceOverrideFlag('Skip the confirmation'),
    yes,
  }

  async run() {
    const {args, flags} = await this.parse(ContextRm)
    this.warnOfUnusedFlags()
    const name = args.name ?? (await pickContext('Which context to remove?'))
    const exists = contextExists(name)
    if (!exists && !flags.force) throw notFound(name)
    if (flags['dry-run']) {
      return this.changes.preview(
        exists ? `remove the context "${name}"` : `remove nothing: there is no context "${name}"`,
        {name, removed: exists, unselected: exists && selectedContextName() === name},
        exists,
      )
    }
    await this.changes.confirm(`Remove the context "${name}"?`, {force: flags.force || flags.yes})

    if (!exists) return {name, removed: false, unselected: false}
    const {unselected} = await removeContext(name)

    this.notice(`Removed the context "${name}"${unselected ? '; no context is selected now' : ''}`)
    return {name, removed: true, unselected}
  }
}
