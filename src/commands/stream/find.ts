import type {GoCompatibility} from '#core/base/compat.ts'
import {NatsCommand} from '#core/command.ts'
import {countFlag, examples, Flags, ignoredAll, withGroups} from '#core/flags/flags.ts'
import {checkComplete} from '#core/jetstream/api/pages.ts'
import {styled} from '#core/output/sanitize.ts'
import {findFlags, findHelpGroups, findStreams} from '#topics/stream/find.ts'
import {renderStreams} from '#topics/stream/report.ts'

export default class StreamFind extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Find streams by state or configuration'
  static override description =
    'Lists streams that match all filters, including those of key-value buckets and object stores. --invert inverts each filter. Without it, --empty, --idle and --consumers leave out the streams of MQTT. `nats help expressions` describes --expression.'
  static override aliases = ['stream:query']
  static override examples = examples(
    '--empty --idle 7d --names',
    `--expression 'state.messages > 1000 and config.storage == "memory"'`,
  )
  static override commonFlags = ['subject', 'empty', 'idle', 'consumers', 'names']
  static override flags = withGroups(findHelpGroups, {
    all: ignoredAll,
    ...findFlags,
    'api-level': countFlag({
      summary: 'Only streams that require at least this JetStream API level',
    }),
    names: Flags.boolean({char: 'n', summary: 'Print only stream names'}),
  })
  static override goClient: GoCompatibility = {
    successes: ['incomplete list'],
    difference: {flags: ['invert', 'expression'], text: '--invert also inverts --expression'},
  }

  async run() {
    const {flags} = await this.parse(StreamFind)
    const {items, missing} = await findStreams(await this.jetstream(), flags, this.reporter)
    const names = items.map(({config}) => config.name).sort()
    const title = flags.subject ? `Streams matching ${flags.subject}` : 'Streams'

    if (names.length > 0) {
      this.log(flags.names ? names.join('\n') : styled`${renderStreams(title, items)}\n`)
    } else if (!flags.names && missing.length === 0) {
      this.log('No Streams found')
    }
    checkComplete(missing, names)
    return names
  }
}
