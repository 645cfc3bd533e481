import {expression, PRINT_CONTRADICTIONS, printFlags} from '#core/codecs/flags.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, countFlag, examples, Flags, withGroups} from '#core/flags/flags.ts'
import {writeMessages} from '#core/jetstream/read/output.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {openSource} from '#topics/backup/stream-or-backup.ts'
import {
  MessageWriter,
  messageHelpGroups,
  RANGE_CONTRADICTIONS,
  rangeFlags,
  type StoredRecord,
  toStreamMessage,
} from '#topics/stream/messages.ts'

export default class StreamCat extends NatsCommand<StoredRecord> {
  readonly impact = 'reads'
  static override summary = 'Print messages to stdout'
  static override description =
    `Stops at the last message present when the command started, unless --follow is given. Server restarts and leader changes cause no lost or repeated messages.

A path, such as ./orders-backup, reads a backup from nats-server 2.15, without a server. A stream takes precedence over a folder of the same name.

--json prints one JSON object per line, which \`nats publish --ndjson\` can read.`
  static override examples = examples(
    'ORDERS',
    'ORDERS --from 2h --subject "orders.eu.>" --raw',
    'ORDERS --last 10 --follow',
    'ORDERS --consumer DISPATCH --limit 5',
    './orders-backup --from 2 --to 4 --json',
    'ORDERS --json | nats --context other publish --ndjson',
  )
  static override args = {
    stream: Args.string({description: 'Stream to read, or the path of a backup folder'}),
  }
  static override commonFlags = ['subject', 'from', 'last', 'follow', 'raw']
  static override flags = withGroups(messageHelpGroups, {
    ...rangeFlags,
    limit: countFlag({summary: 'Stop after this many messages'}),
    raw: Flags.boolean({summary: 'Print only message bodies, one per line'}),
    ...printFlags,
    expression,
  })
  static override contradictions = [RANGE_CONTRADICTIONS, PRINT_CONTRADICTIONS]

  async run() {
    const {args, flags} = await this.parse(StreamCat)
    const {follow, limit = Infinity} = flags
    const printing = await this.codecs.printing(flags, 'stored')
    const {filter, decoder} = printing
    const interrupt = follow ? this.interrupt : undefined
    const context = {connect: () => this.jetstream(), reporter: this.reporter, interrupt}
    const {stream, read} = await openSource(args.stream, flags, context)
    // There is no `read` function if the range is known to be empty.
    if (!read || limit === 0) return

    const writer = new MessageWriter(stream, printing)
    let written = 0
    /** Returns true to stop reading. */
    const onMessage: Receiver['message'] = (frame, delivery) => {
      if (filter && !filter.matches(toStreamMessage(frame, delivery).message, delivery)) {
        return false
      }
      writer.writeFrame(frame, delivery)
      written++
      return written >= limit
    }

    await writeMessages(writer.output, onMessage, read, {follow})
    // These warn of fields that no message had, and fail if bodies could not be decoded.
    filter?.finish()
    decoder?.finish()
  }
}
