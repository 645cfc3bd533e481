import {randomBytes} from 'node:crypto'
import {deferred} from '@nats-io/nats-core'
import {ApiError} from '#core/jetstream/api/api.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {readOutcome} from '#core/jetstream/publish/outcome.ts'
import {goDuration} from '#core/output/human.ts'
import {type Frames, writeDigits} from '#core/wire/frames.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {isOverdue} from '#core/wire/wait.ts'
import {clock, pause, sleep} from '../measure/clock.ts'
import type {ClientRun} from './client.ts'
import {Exchange, getMaxWait, type ReplyVerdict} from './exchange.ts'
import {createFrames, createTemplate, findDigitsEnd, messageIds} from './messages.ts'
import {getBody, type Workload, type WorkloadOptions, withPeriodicCheck} from './workload.ts'

/**
 * `bench js pub sync` and `async`.
 *
 * @param window maximum number of unacknowledged messages
 */
export function publishToStream(options: WorkloadOptions, window: number): Workload {
  const {plan, client} = options
  const exchange = new Exchange(client, plan, {window, isAnsweredOnce: true})
  const framed = exchange.frame(createTemplate(client, plan, getBody(options)))
  const judge = (frame: Frame) =>
    judgeAck(frame, framed.bytes, () => client.currentRun.tally.duplicates++)
  return {work: (run) => exchange.run(run, {...framed, judge})}
}

const [LETTER_S, LETTER_T, LETTER_E] = [...Buffer.from('ste')]

/**
 * Recognizes almost all acknowledgements by a few letters, without parsing them.
 *
 * @param bytes of the message
 */
export function judgeAck(frame: Frame, bytes: number, onDuplicate = () => {}): ReplyVerdict {
  const {chunk, start, end} = frame
  // {"stream":"S","seq":1}
  if (end - start > 12 && chunk[start + 2] === LETTER_S && chunk[start + 3] === LETTER_T) {
    if (
      chunk[end - 2] === LETTER_E &&
      chunk.toString('latin1', end - 17, end) === '"duplicate":true}'
    ) {
      onDuplicate()
    }
    return bytes
  }

  const outcome = readOutcome(frame)
  if (outcome.kind === 'unavailable' || outcome.kind === 'pending') return 'again'
  return outcome.kind === 'refused' ? outcome.error : bytes
}

const DIGITS = 10
const RETRY_DELAY_MS = 100
/** A header block ends with two line breaks. */
const BLOCK_END = 4
/** "atomic publish batch is incomplete", after a restart or with a new leader */
const INCOMPLETE_ERROR = ErrorCode.AtomicPublishIncompleteBatch

type BatchOutcome = 'stored' | 'again' | Error

const hasCode = (outcome: BatchOutcome, code: number): boolean =>
  outcome instanceof ApiError && outcome.errCode === code

/**
 * `bench js pub atomic`: one batch at a time (ADR-50), which is stored completely or not at all.
 * The latency is that of a batch, from its first message to the answer to its last one, the commit.
 */
export function publishAtomic(options: WorkloadOptions<'batch'>): Workload {
  const {plan, client} = options
  const body = getBody(options)
  const {connection, api} = client
  const ids = messageIds(client, plan)
  // The server stores these headers with each message, so they are short.
  const batchId = randomBytes(6).toString('base64url')
  const {length: sequenceDigits} = String(plan.batch)

  /** The number of the current batch, and of its first message. */
  let batch = 0
  let begin = 0
  let answer: (frame: Frame) => void = () => {}
  let check = () => {}

  const inbox = client.receiveReplies({
    message(frame) {
      if (Number(frame.subject.slice(-DIGITS)) === batch) answer(frame)
    },
  })

  const reply = `${inbox}.${'0'.repeat(DIGITS)}`
  // The answer to the first message reports whether the batch is possible.
  const first = frame([], 1, reply)
  const middle = frame([], plan.batch)
  const commit = frame(['Nats-Batch-Commit:1'], 1, reply)

  function frame(own: string[], most: number, to?: string) {
    const headers = [
      `Nats-Batch-Id:${batchId}${'0'.repeat(DIGITS)}`,
      ...own,
      `Nats-Batch-Sequence:${'0'.repeat(sequenceDigits)}`,
    ]

    const {message, vary} = createTemplate(client, plan, body, {headers, ids})
    vary.push((at) => {
      const idEnd = at.headers + findDigitsEnd(message.headers!, batchId, DIGITS)
      return (block, from, index) => {
        writeDigits(block, from + idEnd, DIGITS, batch)
        writeDigits(block, from + at.body - BLOCK_END, sequenceDigits, index - begin + 1)
        if (to) writeDigits(block, from + at.replyEnd, DIGITS, batch)
      }
    })
    return createFrames(client, {message: {...message, reply: to}, vary}, most)
  }

  /**
   * Sends a batch from message `done` of the run on. At the end of the run it is committed early,
   * or not sent at all.
   */
  async function send(
    run: ClientRun,
    done: number,
  ): Promise<{outcome: BatchOutcome; count: number}> {
    const {share, pace, tally} = run
    const {reconnects} = client
    batch++
    begin = share.first + done

    let count = Math.min(plan.batch, share.count - done)
    let sent = 0
    let unconfirmed = 0
    let sentAt = clock()

    let outcome: BatchOutcome | undefined
    const decision = deferred<void>()
    const decide = (found: BatchOutcome) => {
      outcome ??= found
      decision.resolve()
    }

    answer = (frame) => {
      const read = readOutcome(frame)
      if (read.kind === 'stored') decide('stored')
      else if (read.kind === 'refused' && !hasCode(read.error, INCOMPLETE_ERROR)) decide(read.error)
      else if (read.kind !== 'accepted') decide('again')
    }

    check = () => {
      const isLost = !client.isConnected || client.reconnects !== reconnects || run.isExpired
      const isLate =
        !isLost && sent === count && isOverdue(connection, clock() - sentAt, api.timeout)
      if (isLate) checkLiveness(connection)
      if (isLost || isLate) decide('again')
    }

    const write = (frames: Frames, some: number) => {
      client.send(frames.make(begin + sent, some))
      sent += some
      tally.sentUpTo(done + sent)
      unconfirmed += some
      sentAt = clock()
    }

    while (sent < count && !outcome) {
      const due = run.isOver || !pace ? Infinity : pace.count() - done - sent
      if (run.isOver) {
        if (sent === 0) return {outcome: 'again', count: 0}
        count = sent + 1
      } else if (pace && due < 1) {
        await pace.exactly(done + sent)
        continue
      }

      const most = Math.max(1, client.countSendable(middle.frames.size, unconfirmed))
      if (sent === count - 1) write(commit.frames, 1)
      else if (sent === 0) write(first.frames, 1)
      else write(middle.frames, Math.min(count - 1 - sent, due, most, middle.frames.perBlock))

      if (sent === count || client.countSendable(middle.frames.size, unconfirmed) > 0) continue
      unconfirmed = 0
      await run.settle(connection.flush())
      tally.reached(sent / count)
    }

    await decision
    return {outcome: outcome!, count}
  }

  /**
   * Sends a batch until it is stored or has failed. Returns its number of messages; 0 at the end of
   * the run.
   */
  async function sendUntilStored(run: ClientRun, done: number): Promise<number> {
    const {tally, pace} = run
    const begun = clock()
    const due = pace ? pace.due(done) : begun

    for (let isRetry = false; ; isRetry = true) {
      await client.whenConnected(run)
      const {outcome, count} = await send(run, done)

      // A batch whose answer was lost is stored already.
      if (
        outcome === 'stored' ||
        (ids && isRetry && hasCode(outcome, ErrorCode.AtomicPublishContainsDuplicateMessage))
      ) {
        tally.did(count, (count - 1) * middle.bytes + commit.bytes)
        tally.latencies.record(clock() - due)
        return count
      }

      if (run.isOver && outcome === 'again') return 0
      const isLate = clock() - begun > getMaxWait(plan)
      if (outcome !== 'again' || isLate) {
        const late = new Error(
          `the batch was not acknowledged within ${goDuration(getMaxWait(plan))}`,
        )
        tally.sentUpTo(done + count)
        tally.failed(count, outcome instanceof Error ? outcome : late)
        return count
      }

      tally.retries += count
      await sleep(RETRY_DELAY_MS, run.signal)
    }
  }

  async function work(run: ClientRun): Promise<void> {
    for (let done = 0; done < run.share.count && !run.isOver; ) {
      const count = await sendUntilStored(run, done)
      if (count === 0) return
      done += count
      if (plan.sleep) await pause(plan.sleep, run.signal)
    }
  }

  return {work: (run) => withPeriodicCheck(() => check(), work(run))}
}
