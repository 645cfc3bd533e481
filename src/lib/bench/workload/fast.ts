import {nuid} from '@nats-io/nats-core'
import {parseJson} from '../../base/json.ts'
import {ApiError, isObject} from '../../jetstream/api.ts'
import {writeDigits} from '../../wire/frames.ts'
import {checkLiveness} from '../../wire/liveness.ts'
import type {Frame} from '../../wire/scanner.ts'
import type {ClientRun} from '../client.ts'
import {clock, pause} from '../clock.ts'
import {getMaxWait} from './exchange.ts'
import {createFrames, createTemplate} from './messages.ts'
import {getBody, type Workload, type WorkloadOptions, withPeriodicCheck} from './workload.ts'

const BATCH_DIGITS = 6
const SEQUENCE_DIGITS = 10
/**
 * The operation in the reply subject: the first message of a batch, another message, the last
 * message, or a request for an acknowledgement.
 */
const START = 0
const APPEND = 1
const FINAL = 2
const PING = 4
/** After this time without an acknowledgement, the client requests one. */
const LATE_MS = 1000
/** The maximum number of messages per acknowledgement. */
const MAX_FLOW = 65_535
/** "batch publish ID unknown", after a restart, or if the answer to the last message was lost */
const UNKNOWN_BATCH_ERROR = 10208
const MAX_IN_FLIGHT_BYTES = 64 * 1024 * 1024
const ACKS_PER_SECOND = 4
/** Messages per write: the next ones are prepared while these are sent. */
const MAX_WRITE = 250

/**
 * `bench js pub fast`: a run is one fast batch (ADR-50), whose messages are stored as they arrive.
 * With each acknowledgement the stream sets how many messages the next one covers. The latency is
 * the time from writing some messages to the acknowledgement that covers them.
 */
export function publishFast(options: WorkloadOptions): Workload {
  const {plan, client} = options
  const body = getBody(options)
  const {outstandingAcks = 1} = plan
  const maxBatch = Math.floor(MAX_IN_FLIGHT_BYTES / Math.max(1, body.length) / outstandingAcks)

  // A slow client needs frequent acknowledgements, to notice when the stream is gone.
  const perSecond = plan.rate ? plan.rate / plan.clients : plan.sleep ? 1000 / plan.sleep : Infinity
  const maxFlow = Math.max(
    1,
    Math.min(plan.batch!, maxBatch, MAX_FLOW, Math.floor(perSecond / ACKS_PER_SECOND)),
  )

  const batchId = nuid.next()
  /** The number of the batch, and of its first message. */
  let batch = 0
  let begin = 0
  let operation = APPEND

  /**
   * In the current batch: messages per acknowledgement (0 before the first one), and stored
   * messages.
   */
  let flow = 0
  let stored = 0

  /** Whether the batch is complete, or unknown to the server. */
  let isClosed = false
  let isUnknown = false
  let refused: Error | undefined
  let wake: () => void = () => {}

  const receive = (frame: Frame) => {
    const current = `${inbox}.${batchId}${String(batch).padStart(BATCH_DIGITS, '0')}.`
    const answer =
      frame.subject.startsWith(current) && frame.body.length > 0 && parseJson(frame.body.toString())
    if (!isObject(answer)) return

    if (isObject(answer.error)) {
      // Further errors only report that the batch has ended.
      if (answer.error.err_code === UNKNOWN_BATCH_ERROR) isUnknown = true
      else refused ??= new ApiError(answer.error)
    } else if (typeof answer.batch === 'string') {
      isClosed = true
      stored = Math.max(stored, Number(answer.count ?? 0))
    } else if (answer.type === 'ack') {
      flow = Number(answer.msgs)
      stored = Math.max(stored, Number(answer.seq))
    }

    // After a gap the batch ends, and the next answer contains the number of stored messages.
    wake()
  }

  const inbox = client.receiveReplies({message: receive})

  const template = createTemplate(client, plan, body)
  const middle = `.${maxFlow}.fail.`
  const reply = `${inbox}.${batchId}${'0'.repeat(BATCH_DIGITS)}${middle}${'0'.repeat(SEQUENCE_DIGITS)}.0.$FI`
  template.message.reply = reply

  template.vary.push(({replyEnd}) => {
    const operationEnd = replyEnd - '.$FI'.length
    const sequenceEnd = operationEnd - '.0'.length
    const batchEnd = sequenceEnd - SEQUENCE_DIGITS - middle.length
    return (block, at, index) => {
      writeDigits(block, at + batchEnd, BATCH_DIGITS, batch)
      writeDigits(block, at + sequenceEnd, SEQUENCE_DIGITS, index - begin + 1)
      writeDigits(block, at + operationEnd, 1, operation)
    }
  })

  const {frames, bytes} = createFrames(client, template, plan.sleep ? 1 : MAX_WRITE)
  /** Blocks whose messages are stored, so that they can be used again. */
  const spare: Buffer[] = []

  /**
   * Sends the messages of a run from `done` on as one batch. Returns the number of messages that
   * are finished.
   */
  async function send(run: ClientRun, done: number): Promise<number> {
    const {share, pace, tally} = run
    batch++
    begin = share.first + done
    flow = 0
    stored = 0
    isClosed = false
    isUnknown = false
    refused = undefined

    const count = share.count - done
    const writes: {upTo: number; since: number; block: Buffer}[] = []
    let {reconnects} = client
    let sent = 0
    let counted = 0
    let answeredAt = clock()
    let askedAt = answeredAt

    const countStored = () => {
      if (stored === counted) return

      tally.did(stored - counted, (stored - counted) * bytes)
      counted = stored
      answeredAt = clock()

      while (writes[0] && writes[0].upTo <= stored) {
        const {since, block} = writes.shift()!
        tally.latencies.record(answeredAt - since)
        spare.push(block)
      }
    }

    const write = (some: number, kind: number) => {
      operation = kind
      const block = spare.pop() ?? frames.copy()
      writes.push({upTo: sent + some, since: pace ? pace.due(done + sent) : clock(), block})
      client.send(frames.fill(block, begin + sent, some))
      sent += some
    }

    /**
     * Requests an acknowledgement, so that nothing is sent twice after a reconnect or with a new
     * leader.
     */
    const ask = () => {
      const last = operation
      operation = PING
      client.send(frames.make(begin + sent - 1, 1))
      operation = last
      askedAt = clock()
      if (askedAt - answeredAt > client.api.timeout) checkLiveness(client.connection)
    }

    while (!isClosed && !refused && !isUnknown && !run.isExpired) {
      countStored()
      if (sent === stored || !client.isConnected) {
        answeredAt = clock()
      } else if (clock() - answeredAt > getMaxWait(plan)) {
        break
      } else if (
        client.reconnects !== reconnects ||
        clock() - Math.max(askedAt, answeredAt) > LATE_MS
      ) {
        reconnects = client.reconnects
        ask()
      }

      if (run.isOver && sent === 0) return 0
      const left = run.isOver ? Number(operation !== FINAL) : count - sent
      const allowed = sent === 0 ? 1 : flow * outstandingAcks - (sent - stored)

      const room = Math.min(left, allowed, frames.perBlock)
      const due = run.isOver || !pace ? room : Math.min(room, pace.count() - done - sent)
      if (due < 1 || !client.isConnected) {
        if (pace && room > 0 && !run.isOver) {
          await pace.roughly(done + sent)
        } else {
          await new Promise<void>((resolve) => {
            wake = resolve
          })
        }
        continue
      }

      const isLast = run.isOver || sent + due === count
      const others = isLast ? due - 1 : due
      if (others > 0) write(others, sent === 0 ? START : APPEND)
      if (isLast) write(1, FINAL)
      if (plan.sleep && !run.isOver) await pause(plan.sleep, run.signal)
    }

    countStored()
    if (refused) {
      tally.failed(sent - stored, refused)
      return sent
    }

    // All messages that may not be stored are sent again.
    tally.retries += sent - stored
    return stored
  }

  async function work(run: ClientRun): Promise<void> {
    let done = 0
    let since = clock()
    while (done < run.share.count && !run.isOver) {
      await client.whenConnected(run)
      if (run.isOver) return

      const finished = await send(run, done)
      done += finished
      if (finished > 0) {
        since = clock()
      } else if (clock() - since > getMaxWait(plan)) {
        run.tally.failed(run.share.count - done, new Error('the stream does not respond'))
        return
      }
    }
  }

  return {work: (run) => withPeriodicCheck(() => wake(), work(run))}
}
