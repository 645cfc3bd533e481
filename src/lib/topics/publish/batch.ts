import {nuid} from '@nats-io/nats-core'
import {CliError} from '#core/base/errors.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {type PubAck, UnknownOutcomeError} from '#core/jetstream/publish/outcome.ts'
import {StreamPublisher} from '#core/jetstream/publish/stream-publisher.ts'
import type {Composer, NumberedOutgoing} from '#core/message/composer.ts'
import type {HeaderList} from '#core/message/headers.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import {openStdin} from '#core/message/stdin.ts'
import {Refusals, type Unit} from './refusals.ts'

/** How long to wait for acknowledgements after an interruption. */
export const LAST_WAIT_MS = 800

/** Up to this size, the whole input is read before the batch starts. */
const MAX_MESSAGES_AHEAD = 1000
const MAX_BYTES_AHEAD = 64 * 2 ** 20

const COMMIT: HeaderList = [['Nats-Batch-Commit', '1']]
/** A recorded message may have these headers of an earlier batch. */
const BATCH_HEADER = /^Nats-Batch-(Id|Sequence|Commit)$/i
/** Only the first message of a batch may have this header. */
const ONLY_FIRST = /^Nats-Expected-Last-Sequence$/i

type BatchOptions = {
  composer: Composer
  count: number
  unit: Unit
  /** Adds headers when a message is sent. */
  complete: (headers: HeaderList | undefined) => HeaderList | undefined
  signal: AbortSignal
  onSent(item: Outgoing): void
}

/**
 * Publishes all messages as an atomic batch (ADR-50). The last message commits the batch: it is
 * sent only after the whole input was read and all other messages were accepted.
 *
 * @throws CliError if nothing was stored, or it is unknown whether the batch was
 */
export async function publishBatch(api: JetStreamApi, options: BatchOptions) {
  const {composer, unit, complete, signal, onSent} = options
  const id = nuid.next()
  const refusals = new Refusals(unit)
  const stop = new AbortController()
  const ended = AbortSignal.any([signal, stop.signal])
  let ack: PubAck | undefined
  let committed = false
  let sent = 0
  let waiting: NumberedOutgoing | undefined

  const publisher = new StreamPublisher<NumberedOutgoing>(api, {
    retry: () => sent <= 1,
    signal: ended,
    onStored(_item, stored) {
      ack = stored
    },
    onRefused({number}, error) {
      refusals.add(number, error)
      stop.abort()
    },
  })

  const send = async (item: NumberedOutgoing, commit: HeaderList) => {
    if (publisher.full) await publisher.ready()
    if (ended.aborted) return

    const own = (complete(item.headers) ?? []).filter(
      ([name]) => !BATCH_HEADER.test(name) && (sent === 0 || !ONLY_FIRST.test(name)),
    )
    const place: HeaderList = [
      ['Nats-Batch-Id', id],
      ['Nats-Batch-Sequence', String(++sent)],
      ...commit,
    ]
    publisher.send({...item, headers: [...own, ...place]})
    onSent(item)

    // A server with too many batches refuses the first message, which can then be sent again.
    if (sent === 1) await publisher.answeredAll()
  }

  try {
    const input = composer.bodies(() => openStdin(ended), getServerInfo(api.connection).max_payload)
    for await (const message of readAhead(input, options)) {
      if (waiting) await send(waiting, [])
      waiting = message
    }

    if (!waiting) throw new CliError('no messages to publish in atomic batch')
    await publisher.answeredAll()
    if (!ended.aborted) {
      committed = true
      await send(waiting, COMMIT)
    }

    await publisher.answeredAll()
    if (signal.aborted) await publisher.answeredAll(LAST_WAIT_MS)
  } catch (error) {
    if (!ended.aborted) throw nothingStored(error)
  } finally {
    publisher.close()
  }

  signal.throwIfAborted()
  if (refusals.count > 0) throw nothingStored(refusals.stopped(0), committed)
  if (!ack) {
    throw new CliError(`batch ${id} may or may not be stored: the answer to its commit is empty`)
  }

  return {id, messages: sent, ack}
}

/**
 * Collects the messages until the input ends, because servers abandon a batch after ten seconds
 * without a message.
 */
async function* readAhead(input: ReturnType<Composer['bodies']>, {composer, count}: BatchOptions) {
  let kept: NumberedOutgoing[] = []
  let bytes = 0
  let isSending = false

  for await (const bodies of input) {
    for (const message of composer.messages(bodies, count)) {
      kept.push(message)
      bytes += message.data.length
      isSending ||= kept.length > MAX_MESSAGES_AHEAD || bytes > MAX_BYTES_AHEAD
      if (!isSending) continue
      yield* kept
      kept = []
    }
  }

  yield* kept
}

/** The error of a batch. Nothing is stored, unless only the response to the commit is missing. */
function nothingStored(error: unknown, committed = false): unknown {
  if (!(error instanceof CliError)) return error

  const {cause, exitCode} = error
  const unknown = cause instanceof UnknownOutcomeError
  if (unknown && committed) {
    return new CliError(`the outcome of the batch is unknown: ${cause.message}`, {exitCode, cause})
  }

  const message = unknown ? error.message.replace(cause.message, cause.why) : error.message
  return new CliError(`${message}; no message of the batch was stored`, {
    exitCode,
    hint: unknown ? undefined : error.hint,
    cause,
  })
}
