import {compareValues, type Integer, minus, plus} from '#core/base/integers.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags, force} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {allStreamsFlag, pickStream, streamArg} from '#core/jetstream/api/pick.ts'
import {canListDeleted, mayCrossLeaf} from '#core/jetstream/api/response-size.ts'
import {infoWithDeleted} from '#core/jetstream/api/stream-details.ts'
import {toStreamSummary, waitForInfo} from '#core/jetstream/api/stream-state.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {Progress} from '#core/output/live/progress.ts'
import {styled} from '#core/output/sanitize.ts'
import type {Receiver} from '#core/wire/receiver.ts'

/** The server lists at most this number of deleted messages. For more, the stream must be read. */
const MAX_LISTED = 100_000

/** The first and last sequence of deleted messages. */
type Gap = [first: Integer, last: Integer]

export default class StreamGaps extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show deleted messages'
  static override description =
    'With more than 100,000 deleted messages the whole stream must be read, after asking for confirmation.'
  static override examples = examples('ORDERS --force')
  static override args = {stream: streamArg}
  static override flags = {
    all: allStreamsFlag,
    force: {...force, summary: 'Read a large stream without confirmation'},
    progress: Flags.boolean({allowNo: true, default: true, summary: 'Show progress'}),
  }

  async run() {
    const {args, flags} = await this.parse(StreamGaps)
    const api = await this.jetstream()
    const picked = await pickStream(api, args.stream, {all: flags.all, select: !flags.force})
    const info = await waitForInfo(api, picked)
    const stream = info.config.name
    const {num_deleted: deleted = 0, last_seq: last} = info.state
    if (deleted > MAX_LISTED) {
      this.reporter.warnUnlessJson(
        `finding the gaps requires reading all ${formatNumber(info.state.messages)} messages of ${stream}`,
      )
      await this.changes.confirm(`Really read all of Stream ${stream}?`, flags)
    }

    // A response above `max_payload` would disconnect a leaf node, so the stream is read instead.
    // The confirmation above is only for more deleted messages than the server lists.
    const isListTooLarge =
      mayCrossLeaf(api, toStreamSummary(info)) && !canListDeleted(api, deleted, last)
    const gaps =
      deleted > MAX_LISTED || isListTooLarge
        ? await this.readGaps(api, info, flags.progress)
        : await listGaps(api, info)

    const title = `${counted(gaps.length, 'gap')} found in Stream ${stream}`
    const rows = () => gaps.map((gap) => gap.map((sequence) => formatNumber(sequence)))
    if (gaps.length === 0) this.log(`No deleted messages in ${stream}`)
    else this.log(() => styled`${renderTable(title, ['First Message', 'Last Message'], rows())}\n`)
    return gaps
  }

  /** Finds the gaps by reading the headers of all messages. */
  private async readGaps(
    api: JetStreamApi,
    {config, state}: StreamInfo,
    showsProgress: boolean,
  ): Promise<Gap[]> {
    const progress = showsProgress ? new Progress(state.messages) : undefined
    const gaps: Gap[] = []
    let nextSequence = state.first_seq
    let readCount = 0

    const receiver: Receiver = {
      message(_frame, {sequence}) {
        if (sequence > nextSequence) gaps.push([nextSequence, minus(sequence, 1)])
        nextSequence = plus(sequence, 1)
        readCount++
      },
      // Called after each read of the socket.
      chunk: () => progress?.update(readCount),
    }

    const range = {start: {sequence: nextSequence}, end: state.last_seq}
    await readSlice(
      api,
      {stream: config.name, subjects: [], ...range, headersOnly: true},
      receiver,
      {reporter: this.reporter},
    )
    progress?.finish()

    // The newest messages may be deleted, too.
    if (nextSequence <= state.last_seq) gaps.push([nextSequence, state.last_seq])
    return gaps
  }
}

async function listGaps(api: JetStreamApi, info: StreamInfo): Promise<Gap[]> {
  // Server 2.10 lists the sequence 0 for a stream that never had a message.
  if (!info.state.num_deleted) return []

  const {state} = await infoWithDeleted(api, info.config.name)
  const gaps: Gap[] = []
  for (const sequence of [...(state.deleted ?? [])].sort(compareValues)) {
    const last = gaps.at(-1)
    if (last && plus(last[1], 1) === sequence) last[1] = sequence
    else gaps.push([sequence, sequence])
  }

  return gaps
}
