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
const FIRST_ONLY_HEADER = /^Nats-Expected-Last-Sequence$/i

type BatchOptions = {
  composer: Composer
  /** The number of copies of each line or record. */
  count: number
  unit: Unit
  /** Called just before a message is sent. Returns all its headers. */
  addHeaders: (headers: HeaderList | undefined) => HeaderList | undefined
  signal: AbortSignal
  onSent(item: Outgoing): void
}

/**
 * Publishes all messages as an atomic batch (ADR-50). The last message commits the batch: it is
 * sent only after the whole input was read and all other messages were accepted.
 *
 * @throws CliError if nothing was stored, or it is unknown whether the batch was
 */
export const publishBatch = (api: JetStreamApi, options: BatchOptions) =>
  new AtomicBatch(api, options).publish()

class AtomicBatch {
  private readonly id = nuid.next()
  private readonly api: JetStreamApi
  private readonly options: BatchOptions
  private readonly refusals: Refusals
  private readonly publisher: StreamPublisher<NumberedOutgoing>
  /** Aborted by an interrupt, or by the first refusal. */
  private readonly ended: AbortSignal
  private sent = 0
  private isCommitSent = false
  /** The answer to the commit. Those to other messages are empty. */
  private ack: PubAck | undefined

  constructor(api: JetStreamApi, options: BatchOptions) {
    const refused = new AbortController()
    this.api = api
    this.options = options
    this.refusals = new Refusals(options.unit)
    this.ended = AbortSignal.any([options.signal, refused.signal])
    this.publisher = new StreamPublisher(api, {
      // Only the first message can be sent again: a server with too many batches refuses it.
      retry: () => this.sent <= 1,
      signal: this.ended,
      onStored: (_item, ack) => {
        this.ack = ack
      },
      onRefused: ({number}, error) => {
        this.refusals.add(number, error)
        refused.abort()
      },
    })
  }

  async publish() {
    try {
      const last = await this.sendAllButLast()
      await this.commit(last)
    } catch (error) {
      if (!this.ended.aborted) throw toBatchError(error)
    } finally {
      this.publisher.close()
    }

    const {id, ack, refusals} = this
    this.options.signal.throwIfAborted()
    // After a refusal, 0 messages of a batch are stored.
    if (refusals.count > 0) throw toBatchError(refusals.createStoppedError(0), this.isCommitSent)
    if (!ack) {
      throw new CliError(`batch ${id} may or may not be stored: the answer to its commit is empty`)
    }
    return {id, messages: this.sent, ack}
  }

  /** Returns the last message. */
  private async sendAllButLast(): Promise<NumberedOutgoing> {
    const {max_payload: maxPayload} = getServerInfo(this.api.connection)
    const input = this.options.composer.readBodies(() => openStdin(this.ended), maxPayload)
    let last: NumberedOutgoing | undefined
    for await (const message of readAhead(input, this.options)) {
      if (last) await this.send(last)
      last = message
    }

    if (!last) throw new CliError('no messages to publish in atomic batch')
    return last
  }

  private async commit(last: NumberedOutgoing): Promise<void> {
    const {publisher} = this
    await publisher.answeredAll()
    if (!this.ended.aborted) {
      this.isCommitSent = true
      await this.send(last, COMMIT)
    }

    // An interrupt ends the first wait at once. The second ignores it, and has a time limit.
    await publisher.answeredAll()
    if (this.options.signal.aborted) await publisher.answeredAll(LAST_WAIT_MS)
  }

  private async send(item: NumberedOutgoing, extraHeaders: HeaderList = []): Promise<void> {
    const {publisher, options} = this
    if (publisher.full) await publisher.ready()
    if (this.ended.aborted) return

    const isFirst = this.sent === 0
    const ownHeaders = (options.addHeaders(item.headers) ?? []).filter(
      ([name]) => !BATCH_HEADER.test(name) && (isFirst || !FIRST_ONLY_HEADER.test(name)),
    )
    this.sent++
    const headers: HeaderList = [
      ...ownHeaders,
      ['Nats-Batch-Id', this.id],
      ['Nats-Batch-Sequence', String(this.sent)],
      ...extraHeaders,
    ]
    publisher.send({...item, headers})
    options.onSent(item)

    // The first message may have to be sent again, so no other one may follow before its answer.
    if (isFirst) await publisher.answeredAll()
  }
}

/**
 * Holds back the messages until the input ends, because servers abandon a batch after ten seconds
 * without a message. Once there are too many, it yields them, and each further one at once.
 *
 * @param input lines or records, in groups that were read together
 */
async function* readAhead(
  input: ReturnType<Composer['readBodies']>,
  {composer, count}: BatchOptions,
) {
  let kept: NumberedOutgoing[] = []
  let bytes = 0
  let isSending = false

  for await (const bodies of input) {
    for (const message of composer.createMessages(bodies, count)) {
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
function toBatchError(error: unknown, isCommitSent = false): unknown {
  if (!(error instanceof CliError)) return error

  const {cause, exitCode} = error
  const isOutcomeUnknown = cause instanceof UnknownOutcomeError
  if (isOutcomeUnknown && isCommitSent) {
    return new CliError(`the outcome of the batch is unknown: ${cause.message}`, {exitCode, cause})
  }

  // Without a commit the outcome is known. `why` is the message without "may or may not be stored".
  const message = isOutcomeUnknown ? error.message.replace(cause.message, cause.why) : error.message
  return new CliError(`${message}; no message of the batch was stored`, {
    exitCode,
    hint: isOutcomeUnknown ? undefined : error.hint,
    cause,
  })
}
