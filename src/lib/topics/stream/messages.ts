// The commands that read a stream share this file. It prints messages, which have three shapes:
// `StoredMessage` is the server's response to a get, `StreamMessage` is the form that is printed,
// and `StoredRecord` is the JSON output. It also has the flags that select messages. Their values
// are a `Range`, which `resolveSlice` turns into a `Slice`: the subjects, start and end to read.
import {type Integer, minInteger} from '#core/base/integers.ts'
import type {Printing} from '#core/codecs/printing.ts'
import {countFlag, Flags, type FlagValues, textFlag, withFacts} from '#core/flags/flags.ts'
import type {Contradictions} from '#core/flags/usage.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {
  currentEnd,
  isAfterLast,
  retryInOutage,
  type StreamSummary,
  waitForState,
} from '#core/jetstream/api/stream-state.ts'
import {checkPosition} from '#core/jetstream/read/check-sequence.ts'
import {startOfLast} from '#core/jetstream/read/last.ts'
import {stateIfPermitted} from '#core/jetstream/read/method.ts'
import {byServerClock, type Position, positionFlag} from '#core/jetstream/read/position.ts'
import type {Slice} from '#core/jetstream/read/slice.ts'
import type {StoredMessage} from '#core/jetstream/read/stored-message.ts'
import {decodeHeaders, type HeaderList, type Message} from '#core/message/headers.ts'
import {encodeRecord, headerLines, type MessageRecord, renderBody} from '#core/message/record.ts'
import {checkSubject} from '#core/message/subject.ts'
import {dateTime, duration} from '#core/output/human.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Delivered, Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {findUnfinished} from './consumer-range.ts'

/** A message of a stream. The time is in milliseconds since the epoch. */
export type StreamMessage = {message: Message; sequence: Integer; time: number}

/** The body is not copied. The reply subject belongs to the consumer, not to the message. */
export function toStreamMessage(frame: Frame, {sequence, time}: Delivered): StreamMessage {
  const message: Message = {subject: frame.subject, data: frame.body}
  // The headers lie between `headersStart` and `start`, where the body begins.
  if (frame.start > frame.headersStart) message.headers = decodeHeaders(frame.headers)
  return {message, sequence, time}
}

function renderAsText({message, sequence, time}: StreamMessage): Uint8Array {
  const headline = `[${sequence}] Subject: ${message.subject} Received: ${dateTime(new Date(time))}\n`
  return renderWithBody(headline + renderHeaders(message.headers, ''), message)
}

/** Renders a message for `stream get`, with its exact time in UTC and its age. */
export function renderItem(
  stream: string,
  {seq, time, subject}: StoredMessage,
  message: Message,
): Uint8Array {
  const age = duration(Math.max(0, Date.now() - Date.parse(time)))
  const received = time.replace('T', ' ').replace('Z', ' +0000 UTC')
  const headline = `Item: ${stream}#${seq} received ${received} (${age}) on Subject ${subject}\n\n`
  return renderWithBody(headline + renderHeaders(message.headers, 'Headers:\n'), message)
}

/** Indented headers below a title; empty without headers. */
function renderHeaders(headers: HeaderList = [], title: string): string {
  const lines = headerLines(headers).map((line) => `  ${line}\n`)
  return lines.length > 0 ? `${title}${lines.join('')}\n` : ''
}

const renderWithBody = (head: string, {data}: Message): Uint8Array =>
  Buffer.concat([Buffer.from(head), renderBody(data, {raw: true}), Buffer.from('\n')])

/** The JSON of a message of a stream. */
export type StoredRecord = MessageRecord & {stream: string; sequence: Integer}

/**
 * Writes messages of a stream to stdout: as text, as bodies only, or as JSON lines for
 * `publish --ndjson`.
 */
export class MessageWriter {
  readonly output = new OutputStream()
  private readonly stream: string
  private readonly printing: Printing

  constructor(stream: string, printing: Printing) {
    this.stream = stream
    this.printing = printing
  }

  writeFrame(frame: Frame, delivered: Delivered): void {
    const {form, decoder} = this.printing
    const endsLine = true
    // For speed, bodies are copied to the output without creating objects.
    if (form === 'raw' && !decoder) this.output.write(frame.chunk, frame.start, frame.end, endsLine)
    else this.write(toStreamMessage(frame, delivered))
  }

  /**
   * @param streamMessage needs its `stream` if messages are from several streams
   * @param extraJson more fields for the JSON, as text: `,"name":value`
   */
  write(streamMessage: StreamMessage & {stream?: string}, extraJson = ''): void {
    const {message, sequence, time} = streamMessage
    const {form, format, decoder} = this.printing
    decoder?.decodeInPlace(message)

    if (format) {
      this.output.write(format.render({stream: this.stream, ...streamMessage}))
    } else if (form === 'text') {
      this.output.write(renderAsText(streamMessage))
    } else if (form === 'raw') {
      this.output.write(renderBody(message.data, {raw: true}))
    } else {
      const positionJson = `,"stream":${JSON.stringify(this.stream)},"sequence":${sequence}${extraJson}`
      this.output.writeText(`${encodeRecord(message, time, positionJson)}\n`)
    }
  }
}

export const consumerFlag = textFlag(
  'CONSUMER',
  "Only messages after this consumer's ack floor, without consuming them",
)

export const rangeFlags = {
  subject: withFacts(
    Flags.string({
      helpValue: 'SUBJECT',
      multiple: true,
      multipleNonGreedy: true,
      summary: 'Only messages on this subject (wildcards allowed, repeatable)',
    }),
    {isOneSubject: true},
  ),
  from: positionFlag({
    summary:
      'Start at this sequence or time: 1042, 2026-11-21T21:16:59Z, "2026-11-21 21:16", 2h (ago)',
  }),
  to: positionFlag({summary: 'Stop at this sequence or time'}),
  last: countFlag({summary: 'Only this many of the newest messages'}),
  consumer: consumerFlag,
  follow: Flags.boolean({summary: 'Keep printing new messages'}),
}

export type Range = FlagValues<typeof rangeFlags>

/** The messages that a range selects from a stream, or from its backup. */
export type MessageSource = {
  stream: string
  /** Absent if the range is known to be empty. */
  read?(receiver: Receiver): Promise<void>
}

export const RANGE_CONTRADICTIONS: Contradictions<Range> = {
  last: ['from', 'to'],
  follow: ['to'],
  consumer: ['subject', 'from', 'last'],
}

/**
 * Resolves the flags to a part of the stream as it is now; undefined if it is empty. The slice has
 * a last sequence (`end`) except with --follow, and also a last time (`until`) if --to is a time.
 *
 * @param reporter gets a line if the user is not permitted to find out where the stream ends
 * @throws ApiError if the stream does not exist; CliError if --last is not permitted
 */
export async function resolveSlice(
  api: JetStreamApi,
  stream: string,
  range: Range,
  reporter: Reporter,
): Promise<Slice | undefined> {
  for (const subject of range.subject ?? []) {
    // `checkSubject` refuses all white space. But other clients can store subjects with Unicode
    // spaces, so these are hidden from the check.
    checkSubject(subject.replace(/[^\S \t\r\n]/g, '_'), '--subject', {wildcards: true})
  }

  const {consumer, last, follow} = range
  // With --consumer, its filters and its position take the place of --subject and --from.
  const {subject: subjects = [], from: givenFrom = {sequence: 1}} =
    consumer === undefined ? range : await findUnfinished(api, stream, consumer, reporter)
  const streamAndSubjects = {stream, subjects}
  if (last !== undefined) {
    const state = await waitForState(api, stream)
    // The search may create consumers, which needs the meta leader. After an outage, that leader
    // can be elected later than the leader of the stream, so the search is retried.
    const search = () => startOfLast(api, stream, subjects, last, state)
    const start = {sequence: await retryInOutage(api, stream, search)}
    return follow
      ? {...streamAndSubjects, start, state}
      : withStateUnlessEmpty({...streamAndSubjects, start, end: state.lastSequence}, state)
  }

  const checkPositions = (state: StreamSummary | undefined) => {
    for (const position of [givenFrom, range.to]) {
      checkPosition(position, {stream, last: state?.lastSequence}, reporter)
    }
  }
  if (follow) {
    // Following needs no end, so the state is read only to check --from, and only if permitted.
    const state = range.from ? await stateIfPermitted(api, stream) : undefined
    checkPositions(state)
    return {...streamAndSubjects, start: await byServerClock(api, stream, givenFrom, state), state}
  }

  // If the user may not read the state, it is undefined, and the end is `pending`.
  const {state, end: streamEnd} = await currentEnd(api, stream, reporter)
  checkPositions(state)
  const from = await byServerClock(api, stream, givenFrom, state)
  const to = await byServerClock(api, stream, range.to, state)
  if (!to) return withStateUnlessEmpty({...streamAndSubjects, start: from, end: streamEnd}, state)
  if ('time' in to) {
    return withStateUnlessEmpty(
      {...streamAndSubjects, start: from, end: streamEnd, until: to.time},
      state,
    )
  }
  return withStateUnlessEmpty(
    {
      ...streamAndSubjects,
      start: from,
      end: minInteger(to.sequence, state?.lastSequence ?? to.sequence),
    },
    state,
  )
}

/** Adds the state to a slice, or returns undefined if the state shows that the slice is empty. */
function withStateUnlessEmpty(
  slice: Slice & {start: Position},
  state: StreamSummary | undefined,
): Slice | undefined {
  const {start, end} = slice
  if (!state) return slice
  const hasEndSequence = end !== undefined && end !== 'pending'
  const startsAfterEnd =
    'time' in start ? isAfterLast(start.time, state) : hasEndSequence && start.sequence > end
  return state.messages === 0 || startsAfterEnd ? undefined : {...slice, state}
}

/** The headings in the help of `stream cat` and `grep`. */
export const messageHelpGroups = {
  'Choosing messages': [
    'subject',
    'from',
    'to',
    'last',
    'consumer',
    'follow',
    'limit',
    'expression',
  ],
  Matching: ['in', 'json-path', 'fixed-strings', 'ignore-case', 'invert-match'],
  'Showing messages': ['before-context', 'after-context', 'around', 'count', 'raw', 'format'],
  'Decoding bodies': ['decode', 'schema', 'import-path', 'emit-defaults'],
}
