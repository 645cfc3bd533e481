import {followsGoClient, type GoCompatibility} from '#core/base/compat.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags, textOrNoneFlag} from '#core/flags/flags.ts'
import {isSystemStream} from '#core/jetstream/api/name.ts'
import {checkComplete, describeMissing} from '#core/jetstream/api/pages.ts'
import {allStreamsFlag} from '#core/jetstream/api/pick.ts'
import {listReachableStreams, streamNames} from '#core/jetstream/api/streams.ts'
import {styled} from '#core/output/sanitize.ts'
import {renderStreams} from '#topics/stream/report.ts'

export default class StreamLs extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'List streams'
  static override description =
    'The table and JSON omit the streams of key-value buckets and object stores unless --all is given; --names without --json includes them.'
  static override aliases = ['stream:list', 'stream:l']
  static override examples = examples('', '--names --subject orders.new')
  static override flags = {
    all: allStreamsFlag,
    subject: textOrNoneFlag('SUBJECT', 'Only streams that store this subject'),
    names: Flags.boolean({char: 'n', summary: 'Print only stream names'}),
  }
  static override argumentAdvice = {invalid: '`nats stream info STREAM` shows one stream'}
  static override goClient: GoCompatibility = {successes: ['incomplete list']}

  async run() {
    const {flags} = await this.parse(StreamLs)
    const api = await this.jetstream()
    const isShown = (name: string) => flags.all || !isSystemStream(name)

    // Names need no information from each stream.
    if (flags.names || this.jsonOutput) {
      const names = await streamNames(api, flags.subject)
      if (names.length > 0) this.log(names.join('\n'))
      const shown = names.filter(isShown)
      if (flags.names && this.jsonOutput && followsGoClient() && shown.length < names.length) {
        this.warn(
          'unlike in the Go client, key-value and object store streams are omitted; use --all to include them',
        )
      }
      return shown
    }

    const listing = await listReachableStreams(api, flags.subject)
    const shown = listing.items.filter(({config}) => isShown(config.name))
    const missing = describeMissing(listing, (name) => (isShown(name) ? name : undefined))
    const title = flags.subject ? `Streams matching ${flags.subject}` : 'Streams'

    const none =
      listing.items.length > 0
        ? 'No Streams defined, pass -a to include system streams'
        : 'No Streams defined'

    if (shown.length > 0) this.log(styled`${renderStreams(title, shown)}\n`)
    else if (missing.length === 0) this.log(none)

    checkComplete(missing)
  }
}
