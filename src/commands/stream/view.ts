import {plus} from '#core/base/integers.ts'
import {PRINT_CONTRADICTIONS, printFlags} from '#core/codecs/flags.ts'
import {NatsCommand} from '#core/command.ts'
import {ageFlag} from '#core/flags/age.ts'
import {Args, countArg, examples, Flags, sequenceFlag, textOrNoneFlag} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {allStreamsFlag, pickStream} from '#core/jetstream/api/pick.ts'
import {checkSequence} from '#core/jetstream/read/check-sequence.ts'
import type {Position} from '#core/jetstream/read/position.ts'
import {toAge} from '#core/jetstream/read/position.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import {Translation} from '#core/message/program.ts'
import {askYes} from '#core/output/prompt/ask.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import {isOutputTerminal} from '#core/output/terminal.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {findUnfinished} from '#topics/stream/consumer-range.ts'
import {
  consumerFlag,
  MessageWriter,
  resolveSlice,
  type StoredRecord,
  type StreamMessage,
  toStreamMessage,
} from '#topics/stream/messages.ts'

const MAX_PAGE = 25
/** Without a terminal, messages are read and printed in batches, which these limit. */
const MAX_BATCH = 10_000
const MAX_BATCH_BYTES = 16 * 1024 ** 2

export default class StreamView extends NatsCommand<StoredRecord> {
  readonly impact = 'reads'
  static override summary = 'Browse messages page by page'
  static override description =
    'Without a terminal, all pages are printed. Messages are not consumed.'
  static override examples = examples('ORDERS', 'ORDERS 20 --since 1h --subject "orders.eu.>"')
  static override args = {
    stream: Args.string({description: 'Stream to read; prompts if omitted'}),
    size: countArg({description: 'Messages per page, maximum 25', default: 10}),
  }
  static override commonFlags = ['subject', 'since', 'id', 'raw']
  static override flags = {
    all: allStreamsFlag,
    id: sequenceFlag({summary: 'Start at this sequence'}),
    since: ageFlag({summary: 'Start with messages stored this long ago'}),
    raw: Flags.boolean({summary: 'Print only message bodies, one per line'}),
    translate: textOrNoneFlag('COMMAND', 'Command that converts each body, run without a shell'),
    subject: textOrNoneFlag('SUBJECT', 'Only messages on this subject (wildcards allowed)'),
    consumer: consumerFlag,
    ...printFlags,
  }
  static override contradictions = [
    {id: ['since'], consumer: ['id', 'since', 'subject'], translate: ['decode', 'schema']} as const,
    PRINT_CONTRADICTIONS,
  ]

  async run() {
    const {args, flags} = await this.parse(StreamView)
    const isPaged = canAsk() && isOutputTerminal()
    if (isPaged && args.size > MAX_PAGE) {
      this.notice(`Page size is limited to ${MAX_PAGE}, setting to ${MAX_PAGE}...`)
    }

    const size = isPaged ? Math.min(Math.max(args.size, 1), MAX_PAGE) : undefined
    const printing = await this.codecs.printing(
      flags.translate === undefined ? flags : {...flags, decode: 'none'},
      'stored',
    )
    const translation =
      flags.translate === undefined ? undefined : new Translation(flags.translate, this.reporter)
    const api = await this.jetstream()
    const stream = await pickStream(api, args.stream, {all: flags.all})
    const writer = new MessageWriter(stream, printing)
    if (flags.id) await checkSequence(api, stream, '--id', flags.id, this.reporter)

    const start: Position =
      flags.since === undefined ? {sequence: flags.id ?? 1} : toAge(flags.since)
    const rangeOfFlags = {subject: flags.subject === undefined ? [] : [flags.subject], from: start}
    // With --consumer: the subjects of its filters, from the first message after its ack floor.
    let {subject, from} =
      flags.consumer === undefined
        ? rangeOfFlags
        : await findUnfinished(api, stream, flags.consumer, this.reporter)
    for (;;) {
      const {page, isFull} = await this.readPage(api, stream, {subject, from}, size)
      await writePage(writer, page, translation)
      const last = page.at(-1)
      if (!last || !isFull) break
      // `--raw` is only named in the error without a terminal, which `isPaged` rules out.
      if (isPaged && !(await askYes('Next Page?', '--raw', true))) return
      from = {sequence: plus(last.sequence, 1)}
    }

    if (isPaged) this.notice('Reached apparent end of data')
    printing.decoder?.finish()
  }

  /** @param size the number of messages; without it, as many as fit well into memory */
  private async readPage(
    api: JetStreamApi,
    stream: string,
    range: {subject: string[]; from: Position},
    size: number | undefined,
  ) {
    const page: StreamMessage[] = []
    let bytes = 0
    const isFull = () =>
      size ? page.length === size : page.length === MAX_BATCH || bytes > MAX_BATCH_BYTES
    /** Returns true to stop reading. */
    const onMessage: Receiver['message'] = (frame, delivery) => {
      const stored = toStreamMessage(frame, delivery)
      // The body is a view of the network buffer, which is reused.
      stored.message.data = Buffer.from(stored.message.data)
      page.push(stored)
      bytes += stored.message.data.length
      return isFull()
    }

    const slice = await resolveSlice(api, stream, range, this.reporter)
    if (slice) await readSlice(api, slice, {message: onMessage}, {reporter: this.reporter})
    return {page, isFull: isFull()}
  }
}

async function writePage(writer: MessageWriter, page: StreamMessage[], translation?: Translation) {
  for (const stored of page) {
    const {message} = stored
    if (translation) message.data = await translation.bodyOf(message)
    writer.write(stored)
  }
  // This only waits until the page is written. The output stays open for the next one.
  await writer.output.end()
}
