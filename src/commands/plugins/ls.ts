import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {allPlugins} from '#topics/plugins/find.ts'

export default class PluginsLs extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List plugins'
  static override aliases = ['plugins:list']
  static override examples = examples('')

  async run() {
    await this.parse(PluginsLs)
    const plugins = allPlugins(this.program?.commands)
    const rows = plugins.map(({name, summary, command}) => [name, summary, command])

    for (const {name} of plugins.filter(({hidden}) => hidden)) {
      this.reporter.warnUnlessJson(
        `${name} is a built-in command; run the plugin with: ${shellLine`nats plugins run ${name}`}`,
      )
    }

    this.log(
      plugins.length > 0
        ? renderTable('Plugins', ['Name', 'Summary', 'Command'], rows, {
            shorten: ['Summary', 'Command', 'Name'],
            drop: ['Summary'],
          })
        : 'No plugins',
    )
    return plugins
  }
}
