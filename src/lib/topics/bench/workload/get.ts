import {CliError} from '#core/base/errors.ts'
import {isObject, parseJson, toJson} from '#core/base/json.ts'
import {ApiError} from '#core/jetstream/api/api.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import type {StoredMessage} from '#core/jetstream/read/stored-message.ts'
import {readDigits, writePadded} from '#core/wire/frames.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import {type Frame, hasBytes} from '#core/wire/scanner.ts'
import {isOverdue} from '#core/wire/wait.ts'
import {clock, pause, sleep} from '../measure/clock.ts'
import type {ClientRun} from './client.ts'
import {Exchange, type ReplyVerdict} from './exchange.ts'
import {isNoResponders} from './messages.ts'
import {
  guardWithConnection,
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

/** Digits of the largest exact number. */
const DIGITS = 16

/**
 * `bench js get sync`: gets one message at a time, by sequence or, if sequences are missing, the
 * next message. Without a number of messages it restarts at the end of the stream.
 */
export function getOneByOne({plan, client, facts}: WorkloadOptions<'stream'>): Workload {
  const {first, last, messages, direct, gaps} = facts as GetFacts
  const exchange = new Exchange(client, plan, {window: 1, isAnsweredOnce: true})
  const subject = `${client.api.prefix}.${direct ? 'DIRECT.GET' : 'STREAM.MSG.GET'}.${plan.stream.name}`
  let hasGaps = gaps

  /** The sequence after the last received message. */
  let next = first
  const request = (rest: string) => {
    const head = `{"seq":${'0'.repeat(DIGITS)}`
    const template = {
      message: {subject, data: Buffer.from(head + rest)},
      vary: [
        ({body}: {body: number}) =>
          (block: Buffer, at: number, index: number) =>
            writePadded(
              block,
              at + body + head.length,
              DIGITS,
              hasGaps ? next : first + (index % messages),
            ),
      ],
    }
    return exchange.frame(template).make
  }

  const getExactly = request('}')
  const getNext = request(',"next_by_subj":">"}')

  function judge(frame: Frame): ReplyVerdict {
    if (isNoResponders(frame)) return 'again'

    const got = direct ? readDirectReply(frame) : readGetReply(frame)
    const isEndless = client.currentRun.share.count === Infinity
    if ('bytes' in got) {
      const sequence = hasGaps ? Number(got.message?.seq ?? readSequence(frame)) : 0
      next = sequence >= last && isEndless ? first : sequence + 1
      return got.bytes
    }

    return judgeStatus(got, isEndless)
  }

  function judgeStatus({status, description}: Status, isEndless: boolean): ReplyVerdict {
    if (status !== 404) return new Error(`the stream returned an error: ${description} (${status})`)
    if (hasGaps && !isEndless) return new Error('the stream has no more messages')

    // The message was deleted after the setup.
    if (hasGaps) next = first
    hasGaps = true
    return 'again'
  }

  const make = (index: number, count: number) => (hasGaps ? getNext : getExactly)(index, count)
  return {
    async work(run) {
      next = first + (run.share.first % Math.max(1, messages))
      if (messages > 0) await exchange.run(run, {bytes: 0, make, judge})
    },
  }
}

/** The headers of the server follow those of the message. */
const readSequence = ({headers}: Frame): number => {
  const text = headers.toString('latin1')
  return Number(/\d+/.exec(text.slice(text.lastIndexOf('\r\nNats-Sequence: ')))?.[0])
}

const RETRY_MS = 250

/**
 * The end of a batch: the sequence where the next batch starts, and the number of remaining
 * messages.
 */
type BatchEnd = {next: number; left: number}
type End = BatchEnd | 'again'

/**
 * `bench js get batch`: batched direct gets (ADR-31), one at a time. Only complete batches count,
 * because a batch that is interrupted by a reconnect is requested again.
 */
export function getInBatches({plan, client, facts}: WorkloadOptions<'stream' | 'batch'>): Workload {
  const {first, messages: available} = facts as GetFacts
  const {api, connection} = client
  const [filter = '>'] = plan.consumer?.filter ?? []

  /**
   * The number of the current request, its messages and bytes, and the time of the latest answer.
   */
  let request = 0
  let messages = 0
  let bytes = 0
  let answeredAt = 0
  let end: (how: End) => void = () => {}

  const inbox = client.receiveReplies({
    message(frame) {
      const {chunk, subjectStart, subjectEnd} = frame
      if (readDigits(chunk, subjectStart + inbox.length + 1, subjectEnd) !== request) return

      const got = readDirectReply(frame)
      if ('bytes' in got) {
        messages++
        bytes += got.bytes
        return
      }

      const {status, description} = got
      const headers = frame.headers.toString('latin1')
      const field = (name: string) =>
        Number(new RegExp(`^Nats-${name}: *(\\d+)`, 'm').exec(headers)?.[1] ?? 0)

      if (status === 204) {
        end({next: field('Last-Sequence') + 1, left: field('Num-Pending')})
      } else if (status === 404) {
        end({next: 0, left: 0})
      } else if (status === 503) {
        end('again')
      } else {
        client.fail(
          new CliError(`the stream rejected a batched direct get: ${description} (${status})`),
        )
      }
    },
    chunk() {
      answeredAt = clock()
      client.run?.tally.reached(messages / plan.batch)
    },
  })

  function get(seq: number, batch: number): Promise<End> {
    const body = {seq, next_by_subj: filter, batch, max_bytes: client.chooseWindow('download')}
    messages = 0
    bytes = 0
    answeredAt = clock()

    const {tally} = client.currentRun
    tally.sent = tally.messages + batch

    return new Promise((resolve) => {
      end = resolve
      const reply = `${inbox}.${++request}`
      connection.publish(`${api.prefix}.DIRECT.GET.${plan.stream.name}`, toJson(body), {reply})
    })
  }

  /** Returns the sequence at which the next batch starts. */
  function countBatch({share, tally}: ClientRun, {next, left}: BatchEnd, since: number): number {
    tally.did(messages, bytes)
    // A batch can have fewer messages than were requested.
    tally.sent = tally.messages
    if (messages > 0) tally.latencies.record(clock() - since)

    if (left !== 0 || tally.messages >= share.count) return next
    if (share.count < Infinity) throw new CliError('the stream has no more messages')
    return first
  }

  async function getAll(run: ClientRun): Promise<void> {
    const {share, tally, signal} = run
    let next = first + (share.first % available)
    while (tally.messages < share.count && !signal.aborted) {
      const since = clock()
      const how = client.isConnected
        ? await get(next, Math.min(plan.batch, share.count - tally.messages))
        : 'again'

      if (how === 'again') {
        if (signal.aborted) return
        tally.retries++
        await sleep(RETRY_MS, signal)
        continue
      }

      next = countBatch(run, how, since)
      if (plan.sleep) await pause(plan.sleep, signal)
    }
  }

  return {
    async work(run) {
      const check = guardWithConnection(client, (isNew) => {
        const isLate = isOverdue(connection, clock() - answeredAt, api.timeout)
        if (isLate && !isNew) checkLiveness(connection)
        if (isLate || isNew) end('again')
      })

      run.cancelled.addEventListener('abort', () => end('again'), {once: true})
      if (available > 0) await withPeriodicCheck(check, getAll(run))
    },
  }
}

const SPACE = 32
const VERSION = 'NATS/1.0'
const ORIGIN = Buffer.from('\r\nNats-Stream: ')
const BLOCK_END = 4

type Status = {status: number; description: string}
export type Got = {bytes: number; message?: StoredMessage} | Status

/**
 * Reads a response to a direct get (ADR-31) as far as necessary. `bytes` excludes headers that the
 * server added.
 */
export function readDirectReply({chunk, headersStart, start, end}: Frame): Got {
  const version = headersStart + VERSION.length
  if (chunk[version] === SPACE) {
    const [line = ''] = chunk.toString('latin1', version + 1, start).split('\r\n')
    return {status: Number(line.slice(0, 3)), description: line.slice(4)}
  }

  const hasOwnHeaders = !hasBytes(chunk, version, ORIGIN)
  if (!hasOwnHeaders) return {bytes: end - start}

  const cut = chunk.subarray(headersStart, start).lastIndexOf(ORIGIN)
  return {bytes: end - start + (cut < 0 ? start - headersStart : cut + BLOCK_END)}
}

/**
 * Reads a response of STREAM.MSG.GET.
 *
 * @throws ApiError unless the message does not exist
 */
export function readGetReply(frame: Frame): Got {
  const answer = parseJson(frame.body.toString())
  if (isObject(answer) && isObject(answer.error)) {
    const error = new ApiError(answer.error)
    if (error.errCode !== ErrorCode.NoMessageFound) throw error
    return {status: 404, description: error.message}
  }

  const {message} = answer as {message: StoredMessage}
  const size = (base64 = '') => Buffer.byteLength(base64, 'base64')
  return {message, bytes: size(message.data) + size(message.hdrs)}
}
