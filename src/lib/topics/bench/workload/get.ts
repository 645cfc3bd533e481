// These workloads read a stream with get requests instead of a consumer. Each client reads its
// `share` of the messages: `share.count` of them, from index `share.first`, which counts from 0.
// That index is not a sequence: the sequence of the stream's first message is `facts.first`.
import {CliError} from '#core/base/errors.ts'
import {isObject, parseJson, toJson} from '#core/base/json.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import type {StoredMessage} from '#core/jetstream/read/stored-message.ts'
import {readDigits, type Vary, writePadded} from '#core/wire/frames.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {type Frame, hasBytes} from '#core/wire/scanner.ts'
import {isOverdue} from '#core/wire/wait.ts'
import {clock, sleep, waitExactly} from '../measure/clock.ts'
import {chooseWindow} from './bandwidth.ts'
import type {BenchClient, ClientRun} from './client.ts'
import {Exchange, isNoResponders, type ReplyVerdict} from './exchange.ts'
import type {FrameTemplate, Layout} from './templates.ts'
import {
  onlyWhileConnected,
  type Workload,
  type WorkloadOptions,
  withPeriodicCheck,
} from './workload.ts'

export type GetFacts = {
  /** Sequence of the first message. */
  first: number
  last: number
  messages: number
  /** Whether the stream allows direct gets (ADR-31). */
  direct: boolean
  /** Whether sequences are missing. */
  gaps: boolean
}

const STATUS_END_OF_BATCH = 204
const STATUS_NOT_FOUND = 404
const STATUS_NO_RESPONDERS = 503
/** Digits of the largest exact number. */
const SEQUENCE_DIGITS = 16

/**
 * `bench js get sync`: gets one message at a time, by sequence or, if sequences are missing, the
 * next message. Without a number of messages it restarts at the end of the stream.
 */
export function getOneByOne({plan, client, facts}: WorkloadOptions<'stream'>): Workload {
  const {first, last, messages: storedMessages, direct, gaps} = facts as GetFacts
  const exchange = new Exchange(client, plan, {window: 1, isAnsweredOnce: true})
  const subject = `${client.api.prefix}.${direct ? 'DIRECT.GET' : 'STREAM.MSG.GET'}.${plan.stream.name}`
  /** `judgeStatus` also sets this, when a message turns out to be deleted. */
  let hasGaps = gaps
  /** Where the next request starts. Without gaps, the index of the message decides instead. */
  let nextSequence = first

  /** Returns the function that makes requests `{"seq":N…`, with N filled in for each message. */
  const prepareRequests = (restOfBody: string) => {
    const head = `{"seq":${'0'.repeat(SEQUENCE_DIGITS)}`
    const createSequenceWriter = (offsets: Layout): Vary => {
      const digitsEnd = offsets.body + head.length
      return (block, messageStart, benchmarkIndex) => {
        const sequence = hasGaps ? nextSequence : first + (benchmarkIndex % storedMessages)
        writePadded(block, messageStart + digitsEnd, SEQUENCE_DIGITS, sequence)
      }
    }
    const template: FrameTemplate = {
      message: {subject, data: Buffer.from(head + restOfBody)},
      vary: [createSequenceWriter],
    }
    return exchange.prepareMessages(template).make
  }

  const makeGetBySequence = prepareRequests('}')
  const makeGetNext = prepareRequests(',"next_by_subj":">"}')

  function judge(frame: Frame): ReplyVerdict {
    if (isNoResponders(frame)) return 'again'

    const reply = direct ? readDirectReply(frame) : readGetReply(frame)
    const isEndless = client.currentRun.share.count === Infinity
    if ('bytes' in reply) {
      // Without gaps, the sequence is not read from each reply. So if a gap appears during the run,
      // the client continues at the start of the stream.
      const sequence = hasGaps ? Number(reply.message?.seq ?? readSequence(frame)) : 0
      nextSequence = sequence >= last && isEndless ? first : sequence + 1
      return reply.bytes
    }

    return judgeStatus(reply, isEndless)
  }

  function judgeStatus({status, description}: Status, isEndless: boolean): ReplyVerdict {
    if (status !== STATUS_NOT_FOUND) {
      return new Error(`the stream returned an error: ${description} (${status})`)
    }
    if (hasGaps && !isEndless) return new Error('the stream has no more messages')

    // With gaps, an endless run has reached the end of the stream, and starts again. Without gaps,
    // the message was deleted after the setup, so the stream has gaps from now on.
    if (hasGaps) nextSequence = first
    hasGaps = true
    return 'again'
  }

  const make = (index: number, count: number) =>
    (hasGaps ? makeGetNext : makeGetBySequence)(index, count)
  return {
    async work(run) {
      nextSequence = first + (run.share.first % Math.max(1, storedMessages))
      if (storedMessages > 0) await exchange.run(run, {bytes: 0, make, judge})
    },
  }
}

/** The headers of the server follow those of the message. */
const readSequence = ({headers}: Frame): number => {
  const text = headers.toString('latin1')
  return Number(/\d+/.exec(text.slice(text.lastIndexOf('\r\nNats-Sequence: ')))?.[0])
}

const RETRY_DELAY_MS = 250

type BatchOptions = WorkloadOptions<'stream' | 'batch'>
/** Where the next batch starts, and how many matching messages the stream has from there. */
type BatchEnd = {nextSequence: number; remaining: number}
/** `again` means that the batch has to be requested again. */
type BatchOutcome = BatchEnd | 'again'

/**
 * `bench js get batch`: batched direct gets (ADR-31), one at a time. Only complete batches count,
 * because a batch that is interrupted by a reconnect is requested again.
 */
export class BatchGetter implements Workload, Receiver<void> {
  private readonly plan: BatchOptions['plan']
  private readonly client: BenchClient
  private readonly facts: GetFacts
  private readonly inbox: string
  /** The current request. `requestBatch` sets all fields, and its responses update the counts. */
  private readonly request = {
    /** Ends the reply subject, so that responses to earlier requests can be ignored. */
    number: 0,
    receivedMessages: 0,
    receivedBytes: 0,
    lastActivityAt: 0,
    /** Resolves the promise of `requestBatch`. Only the first call counts. */
    end(_outcome: BatchOutcome): void {},
  }

  constructor({plan, client, facts}: BatchOptions) {
    this.plan = plan
    this.client = client
    this.facts = facts as GetFacts
    this.inbox = client.receiveReplies(this)
  }

  async work(run: ClientRun): Promise<void> {
    const {client, request} = this
    const {api, connection} = client
    const check = onlyWhileConnected(client, (hasReconnected) => {
      const isLate = isOverdue(connection, clock() - request.lastActivityAt, api.timeout)
      if (isLate && !hasReconnected) checkLiveness(connection)
      if (isLate || hasReconnected) request.end('again')
    })

    run.cancelled.addEventListener('abort', () => request.end('again'), {once: true})
    if (this.facts.messages > 0) await withPeriodicCheck(check, this.getAll(run))
  }

  message(frame: Frame): void {
    const {request, inbox} = this
    const {chunk, subjectStart, subjectEnd} = frame
    if (readDigits(chunk, subjectStart + inbox.length + 1, subjectEnd) !== request.number) return

    const reply = readDirectReply(frame)
    if ('bytes' in reply) {
      request.receivedMessages++
      request.receivedBytes += reply.bytes
    } else {
      this.endBatch(reply, frame.headers.toString('latin1'))
    }
  }

  chunk(): void {
    this.request.lastActivityAt = clock()
    this.client.run?.tally.showPartialProgress(this.request.receivedMessages / this.plan.batch)
  }

  private endBatch({status, description}: Status, headers: string): void {
    const {request, client} = this
    const readNumberHeader = (name: string) =>
      Number(new RegExp(`^Nats-${name}: *(\\d+)`, 'm').exec(headers)?.[1] ?? 0)

    if (status === STATUS_END_OF_BATCH) {
      request.end({
        nextSequence: readNumberHeader('Last-Sequence') + 1,
        remaining: readNumberHeader('Num-Pending'),
      })
    } else if (status === STATUS_NOT_FOUND) {
      // No message is left, so `nextSequence` is not used.
      request.end({nextSequence: 0, remaining: 0})
    } else if (status === STATUS_NO_RESPONDERS) {
      request.end('again')
    } else {
      client.fail(
        new CliError(`the stream rejected a batched direct get: ${description} (${status})`),
      )
    }
  }

  private async getAll(run: ClientRun): Promise<void> {
    const {plan, client, facts} = this
    const {share, tally, signal} = run
    let nextSequence = facts.first + (share.first % facts.messages)
    while (tally.messages < share.count && !signal.aborted) {
      const requestedAt = clock()
      const outcome = client.isConnected
        ? await this.requestBatch(nextSequence, Math.min(plan.batch, share.count - tally.messages))
        : 'again'

      if (outcome === 'again') {
        if (signal.aborted) return
        tally.retries++
        await sleep(RETRY_DELAY_MS, signal)
        continue
      }

      nextSequence = this.countBatch(run, outcome, requestedAt)
      if (plan.sleep) await waitExactly(plan.sleep, signal)
    }
  }

  private requestBatch(seq: number, batch: number): Promise<BatchOutcome> {
    const {plan, client, request} = this
    const {api, connection} = client
    const [filter = '>'] = plan.consumer?.filter ?? []
    const body = {seq, next_by_subj: filter, batch, max_bytes: chooseWindow(client, 'download')}
    request.number++
    request.receivedMessages = 0
    request.receivedBytes = 0
    request.lastActivityAt = clock()

    const {tally} = client.currentRun
    // The batch counts as sent now, so that it is unanswered if the run ends before it is complete.
    tally.sent = tally.messages + batch

    return new Promise((resolve) => {
      request.end = resolve
      const reply = `${this.inbox}.${request.number}`
      connection.publish(`${api.prefix}.DIRECT.GET.${plan.stream.name}`, toJson(body), {reply})
    })
  }

  /** Returns the sequence at which the next batch starts. */
  private countBatch(
    {share, tally}: ClientRun,
    {nextSequence, remaining}: BatchEnd,
    requestedAt: number,
  ): number {
    const {request} = this
    tally.addMessages(request.receivedMessages, request.receivedBytes)
    // A batch can have fewer messages than were requested.
    tally.sent = tally.messages
    if (request.receivedMessages > 0) tally.latencies.record(clock() - requestedAt)

    if (remaining !== 0 || tally.messages >= share.count) return nextSequence
    const isEndless = share.count === Infinity
    if (!isEndless) throw new CliError('the stream has no more messages')
    return this.facts.first
  }
}

const SPACE = 32
const VERSION = 'NATS/1.0'
/** The server appends its headers to those of the stored message, and begins with this one. */
const FIRST_SERVER_HEADER = Buffer.from('\r\nNats-Stream: ')
/** The two line breaks that end a header block. */
const HEADERS_END_BYTES = 4

type Status = {status: number; description: string}
/** A message and its size, or a status instead. Only STREAM.MSG.GET has a parsed `message`. */
export type GetReply = {bytes: number; message?: StoredMessage} | Status

/**
 * Reads a response to a direct get (ADR-31) as far as necessary. `bytes` excludes headers that the
 * server added.
 */
export function readDirectReply({chunk, headersStart, start, end}: Frame): GetReply {
  // A status begins with a line such as `NATS/1.0 404 Message Not Found`, a message with
  // `NATS/1.0`.
  const versionEnd = headersStart + VERSION.length
  if (chunk[versionEnd] === SPACE) {
    const [line = ''] = chunk.toString('latin1', versionEnd + 1, start).split('\r\n')
    return {status: Number(line.slice(0, 3)), description: line.slice(4)}
  }

  const hasOwnHeaders = !hasBytes(chunk, versionEnd, FIRST_SERVER_HEADER)
  if (!hasOwnHeaders) return {bytes: end - start}

  const ownHeadersEnd = chunk.subarray(headersStart, start).lastIndexOf(FIRST_SERVER_HEADER)
  const headerBytes = ownHeadersEnd < 0 ? start - headersStart : ownHeadersEnd + HEADERS_END_BYTES
  return {bytes: end - start + headerBytes}
}

/**
 * Reads a response of STREAM.MSG.GET.
 *
 * @throws ApiError unless the message does not exist
 */
export function readGetReply(frame: Frame): GetReply {
  const answer = parseJson(frame.body.toString())
  if (isObject(answer) && isObject(answer.error)) {
    const error = new ApiError(answer.error)
    if (error.errCode !== ErrorCode.NoMessageFound) throw error
    return {status: STATUS_NOT_FOUND, description: error.message}
  }

  const {message} = answer as {message: StoredMessage}
  const size = (base64 = '') => Buffer.byteLength(base64, 'base64')
  return {message, bytes: size(message.data) + size(message.hdrs)}
}
