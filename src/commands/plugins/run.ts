import {NotFoundError} from '#core/base/errors.ts'
import {didYouMean} from '#core/base/flag-words.ts'
import {quote} from '#core/base/text.ts'
import {Args, examples, mayBeEmpty} from '#core/flags/flags.ts'
import {RunsPlugin} from '#topics/plugins/command.ts'
import {allPlugins} from '#topics/plugins/find.ts'

export default class PluginsRun extends RunsPlugin {
  readonly impact = 'writes'
  static override summary = 'Run a plugin, even if a command has its name'
  static override description =
    'Everything after the name is passed to the plugin. Flags of nats, such as --context, go before the name.'
  static override examples = examples('old --verbose')
  static override args = {
    name: Args.string({required: true, description: 'Name of the plugin'}),
    arguments: Args.string({...mayBeEmpty, multiple: true, description: 'Arguments of the plugin'}),
  }

  async run() {
    const {args} = await this.parse(PluginsRun)
    const plugins = allPlugins(this.program?.commands)
    const plugin = plugins.find(({name}) => name === args.name)
    if (!plugin) {
      const near = didYouMean(
        args.name,
        plugins.map(({name}) => name),
      )
      throw new NotFoundError(
        `no plugin ${quote(args.name)}`,
        near ?? 'to list the plugins, run `nats plugins ls`',
      )
    }
    await this.runPlugin([plugin.command, ...(args.arguments ?? [])])
  }
}
