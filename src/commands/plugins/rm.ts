import {rmSync} from 'node:fs'
import {NotFoundError} from '#core/base/errors.ts'
import {didYouMean} from '#core/base/flag-words.ts'
import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, confirmationFlags, examples} from '#core/flags/flags.ts'
import {allPlugins, registrationFile} from '#topics/plugins/find.ts'

export default class PluginsRm extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Unregister a plugin'
  static override description = 'The program itself is kept.'
  static override examples = examples('old --force')
  static override args = {name: Args.string({required: true, description: 'Name of the plugin'})}
  static override flags = confirmationFlags

  async run() {
    const {args, flags} = await this.parse(PluginsRm)
    const plugins = allPlugins(this.program?.commands)
    const plugin = plugins.find(({name}) => name === args.name)
    if (!plugin?.registered) {
      const near = didYouMean(
        args.name,
        plugins.map(({name}) => name),
      )
      const hint = plugin
        ? `it comes from PATH: ${plugin.command}`
        : (near ?? 'to list the plugins, run `nats plugins ls`')
      throw new NotFoundError(`no plugin ${quote(args.name)} is registered`, hint)
    }
    if (flags['dry-run']) {
      return this.changes.preview(`unregister the plugin ${plugin.name}`, {name: plugin.name})
    }
    await this.changes.confirm(`Unregister the plugin ${plugin.name}?`, flags)

    rmSync(registrationFile(plugin.name))

    this.log(`Plugin ${plugin.name} was removed`)
    return {name: plugin.name}
  }
}
