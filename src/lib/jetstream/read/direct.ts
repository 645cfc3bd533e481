import {createInbox} from '@nats-io/nats-core'
import {CliError, failure, isDenied} from '../../base/errors.ts'
import {greatest, type Integer, plus} from '../../base/integers.ts'
import {isObject, toJson} from '../../base/json.ts'
import {delay} from '../../base/timer.ts'
import {whileConnected} from '../../connection/watch.ts'
import {inboxPrefix, isConnected} from '../../wire/internals.ts'
import {checkLiveness} from '../../wire/liveness.ts'
import type {Receiver} from '../../wire/receiver.ts'
import type {Frame} from '../../wire/scanner.ts'
import {tapSubscription} from '../../wire/tap.ts'
import {ifPermitted, type JetStreamApi} from '../api.ts'
import {readStatus} from '../consume/status.ts'
import {readDirectMessage} from './direct-message.ts'
import {isBehind, type ReadContext, reachedEnd, retryRead, type Slice} from './slice.ts'
import {resolveStart} from './start.ts'

const BATCH = 1000
/** Maximum bytes of a batch, because its messages may wait in memory. */
const BYTES = 4 * 1024 * 1024
/** Time between requests when the stream has no new messages. */
const POLL_MS = 250
const RETRY_MS = 250
/** A request without a response is lost after this time. */
const SILENCE_MS = 2000

/** How a batch ended: there are more messages, there are none, or the batch is incomplete. */
type Outcome = 'more' | 'all' | {lost: string}

/**
 * Like `readSlice`, but uses batched direct gets (ADR-31) from any replica instead of a consumer,
 * for at most one subject. Each batch starts after the last message, so there are no gaps or
 * duplicates.
 *
 * @throws also CliError if the stream does not allow direct gets
 */
export async function readDirect(
  api: JetStreamApi,
  given: Slice,
  receiver: Receiver,
  {warn, interrupt}: ReadContext,
) {
  const {connection} = api
  const {stream, subjects, end} = given
  const slice = {...given, start: await resolveStart(api, stream, subjects, given.start)}
  const inbox = createInbox(inboxPrefix(connection))
  const subject = `${api.prefix}.DIRECT.GET.${stream}`
  const {failed, fail} = failure()
  let over = false
  let requests = 0

  /** Sequence of the last message. */
  let position: Integer = 0
  /** Sequence of the last message of this batch. */
  let previous: Integer = 0
  let lastResponse = 0
  let isRetrying = false

  /** Responses to the current request. */
  let responses = 0
  /**
   * Whether a request gets only one response, as through an import with response type singleton.
   */
  let single = false
  let endBatch: (outcome: Outcome) => void = () => {}

  const readBatch = () => {
    previous = 0
    responses = 0
    lastResponse = performance.now()
    const isSingle = single && !('lastPerSubject' in slice.start)
    const size = isSingle ? {} : {batch: BATCH, max_bytes: BYTES + connection.info!.max_payload}

    return new Promise<Outcome>((resolve) => {
      endBatch = resolve
      connection.publish(subject, toJson({...queryAfter(position, slice), ...size}), {
        reply: `${inbox}.${++requests}`,
      })
    })
  }

  const message = (frame: Frame) => {
    // Ignore messages for an earlier request, because they were requested again.
    if (over || frame.subject !== `${inbox}.${requests}`) return

    lastResponse = performance.now()
    responses++
    const answer = readDirectMessage(frame)
    if (!answer) return endBatch(readOutcome(frame, stream))

    if (answer.previous !== previous) {
      // The rest of this batch is ignored.
      requests++
      return endBatch({lost: 'messages were lost on the way'})
    }

    const {delivered} = answer
    previous = delivered.sequence
    isRetrying = false
    over = isBehind(slice, delivered)

    if (!over) {
      position = delivered.sequence
      over = receiver.message(answer.frame, delivered) === true
    }

    if (over) endBatch('all')
    else if (single) endBatch('more')
  }

  const check = () => {
    if (!isConnected(connection) || performance.now() - lastResponse <= SILENCE_MS) return
    checkLiveness(connection)
    single ||= api.isForeign && responses === 1
    endBatch({lost: 'the stream does not answer'})
  }

  /** The replica may be behind the leader, so the leader decides, if this user may ask it. */
  const isEnd = async () => {
    if (end === undefined) return false
    if (end === 'pending' || position >= end) return true
    return retryRead(api, slice, position, () => reachedEnd(api, slice, position)).catch(
      (error) => {
        if (!isDenied(error)) throw error
        warn(`${error.message}: the end is where the server that answers has no more`)
        return true
      },
    )
  }

  /**
   * Returns when the next request may be sent.
   *
   * @throws CliError if the stream does not allow direct gets
   */
  const recover = async (reason: string) => {
    const info = await retryRead(api, slice, position, () =>
      ifPermitted(api.request(`STREAM.INFO.${stream}`)),
    )
    if (isObject(info?.config) && !info.config.allow_direct) {
      throw new CliError(`stream ${stream} does not allow direct gets`, {
        hint: `leave out --direct, or allow them: nats stream edit ${stream} --allow-direct`,
      })
    }

    if (!isRetrying) warn(`Reading goes on after sequence ${position}: ${reason}`)
    isRetrying = true
    await delay(RETRY_MS)
  }

  const readAll = async () => {
    receiver.ready?.()
    while (!over) {
      const outcome = await readBatch()
      await receiver.busy
      if (over) return

      if (typeof outcome === 'object') {
        await recover(outcome.lost)
      } else if (outcome === 'all') {
        if (await isEnd()) return
        await delay(POLL_MS)
      }
    }
  }

  const chunk = () => over || receiver.chunk?.()
  const subscription = tapSubscription(connection, `${inbox}.*`, {message, chunk, error: fail})
  try {
    await whileConnected(connection, Promise.race([readAll(), failed]), {
      interrupt,
      check,
      renewed: () => endBatch({lost: 'the connection was renewed'}),
      refused: (error) => error.subject === subject && fail(error),
    })
  } finally {
    over = true
    if (!connection.isClosed()) subscription.unsubscribe()
  }
}

/** The request for the messages after `position`. */
function queryAfter(position: Integer, {start, subjects, end}: Slice): object {
  // To the server, 0 means no limit.
  const upTo = typeof end === 'string' || end === undefined ? {} : {up_to_seq: greatest(1, end)}
  const filter =
    'lastPerSubject' in start
      ? {multi_last: subjects.length > 0 ? subjects : ['>'], ...upTo}
      : {next_by_subj: subjects[0] ?? '>'}
  if (position > 0) return {seq: plus(position, 1), ...filter}
  if ('time' in start) return {start_time: new Date(start.time).toISOString(), ...filter}
  return {seq: 'sequence' in start ? start.sequence : 1, ...filter}
}

/**
 * Reads the status at the end of a batch.
 *
 * @throws CliError if the stream refuses the request
 */
function readOutcome(frame: Frame, stream: string): Outcome {
  const {code = 0, description = 'it makes no sense'} = readStatus(frame) ?? {}
  const pending = Number(
    /^Nats-Num-Pending: *(\d+)/m.exec(frame.headers.toString('latin1'))?.[1] ?? 0,
  )
  if (code === 204) return pending > 0 ? 'more' : 'all'
  if (code === 404) return 'all'
  if (code === 503) return {lost: 'the stream is out of reach'}
  if (code !== 413) {
    throw new CliError(`stream ${stream} refuses a direct get: ${description} (${code})`)
  }

  throw new CliError(`stream ${stream} has too many subjects for --direct: ${description}`, {
    hint: 'leave out --direct',
  })
}
