import {NatsCommand} from '#core/command.ts'
import {examples, Flags, withGroups} from '#core/flags/flags.ts'
import {isSystemStream} from '#core/jetstream/api/name.ts'
import {checkComplete} from '#core/jetstream/api/pages.ts'
import {balance, checkAllMoved} from '#core/jetstream/cluster/balance.ts'
import {streamGroup} from '#core/jetstream/cluster/step-down.ts'
import {findFlags, findHelpGroups, findStreams} from '#topics/stream/find.ts'

export default class StreamClusterBalance extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Distribute stream leaders evenly across servers'
  static override description = 'Without filters, all streams are balanced.'
  static override examples = examples('', '--cluster "^east" --replicas 3 --invert')
  static override commonFlags = ['cluster', 'server-name', 'subject', 'leader']
  static override flags = withGroups(findHelpGroups, {
    all: Flags.boolean({
      char: 'a',
      allowNo: true,
      default: true,
      summary: 'Include the streams of key-value buckets and object stores',
    }),
    ...findFlags,
  })

  async run() {
    const {flags} = await this.parse(StreamClusterBalance)
    const api = await this.jetstream()
    const {items, missing} = await findStreams(
      api,
      flags,
      this.reporter,
      (name) => flags.all || !isSystemStream(name),
    )
    const streams = items.map(({config, cluster}) => ({name: config.name, cluster}))

    const result = await balance(
      api,
      streams,
      'stream',
      (name) => streamGroup(api, name),
      this.reporter,
    )

    this.log(`Balanced ${result.balanced.length} streams.`)
    checkComplete(missing, result)
    checkAllMoved(result, 'stream')
    return result
  }
}
