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
export const WAIT_AFTER_INTERRUPT_MS = 800

/** Up to this size, the whole input is read before the batch starts. */
const MAX_MESSAGES_AHEAD = 1000
const MAX_BYTES_AHEAD = 64 * 2 ** 20

const COMMIT_HEADERS: HeaderList = [['Nats-Batch-Commit', '1']]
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

  private readonly interruptedOrRefused: AbortSignal
  private sentCount = 0
  private isCommitSent = false
  /** Only the commit gets an acknowledgement. The answers to the other messages are empty. */
  private commitAck: PubAck | undefined

  constructor(api: JetStreamApi, options: BatchOptions) {
    const refused = new AbortController()
    this.api = api
    this.options = options
    this.refusals = new Refusals(options.unit)
    this.interruptedOrRefused = AbortSignal.any([options.signal, refused.signal])
    this.publisher = new StreamPublisher(api, {
      // Only the first message can be sent again: a server with too many batches refuses it.
      retry: () => this.sentCount <= 1,
      signal: this.interruptedOrRefused,
      onStored: (_item, ack) => {
        this.commitAck = ack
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
      if (!this.interruptedOrRefused.aborted) throw toBatchError(error)
    } finally {
      this.publisher.close()
    }

    const {id, commitAck, refusals} = this
    this.options.signal.throwIfAborted()
    if (refusals.count > 0) {
      const storedCount = 0
      throw toBatchError(refusals.createStoppedError(storedCount), this.isCommitSent)
    }
    if (!commitAck) {
      throw new CliError(`batch ${id} may or may not be stored: the answer to its commit is empty`)
    }
    return {id, messages: this.sentCount, ack: commitAck}
  }

  /** Returns the last message, which `commit` sends. */
  private async sendAllButLast(): Promise<NumberedOutgoing> {
    const {max_payload: maxPayload} = getServerInfo(this.api.connection)
    const input = this.options.composer.readBodies(
      () => openStdin(this.interruptedOrRefused),
      maxPayload,
    )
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
    if (!this.interruptedOrRefused.aborted) {
      this.isCommitSent = true
      await this.send(last, COMMIT_HEADERS)
    }

    // An interrupt ends `answeredAll` at once, unless it gets a time limit.
    await publisher.answeredAll()
    if (this.options.signal.aborted) await publisher.answeredAll(WAIT_AFTER_INTERRUPT_MS)
  }

  private async send(item: NumberedOutgoing, extraHeaders: HeaderList = []): Promise<void> {
    const {publisher, options} = this
    if (publisher.full) await publisher.ready()
    if (this.interruptedOrRefused.aborted) return

    const isFirst = this.sentCount === 0
    const ownHeaders = (options.addHeaders(item.headers) ?? []).filter(
      ([name]) => !BATCH_HEADER.test(name) && (isFirst || !FIRST_ONLY_HEADER.test(name)),
    )
    this.sentCount++
    const headers: HeaderList = [
      ...ownHeaders,
      ['Nats-Batch-Id', this.id],
      ['Nats-Batch-Sequence', String(this.sentCount)],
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
  let heldBack: NumberedOutgoing[] = []
  let bytesRead = 0
  let hasExceededLimit = false

  for await (const bodies of input) {
    for (const message of composer.createMessages(bodies, count)) {
      heldBack.push(message)
      bytesRead += message.data.length
      hasExceededLimit ||= heldBack.length > MAX_MESSAGES_AHEAD || bytesRead > MAX_BYTES_AHEAD
      if (!hasExceededLimit) continue
      yield* heldBack
      heldBack = []
    }
  }

  yield* heldBack
}

/** The error of a batch. Nothing is stored, unless only the response to the commit is missing. */
function toBatchError(error: unknown, isCommitSent = false): unknown {
  if (!(error instanceof CliError)) return error

  const {cause, exitCode} = error
  const isOutcomeUnknown = cause instanceof UnknownOutcomeError
  if (isOutcomeUnknown && isCommitSent) {
    return new CliError(`the outcome of the batch is unknown: ${cause.message}`, {exitCode, cause})
  }

  // Without a commit, nothing is stored. So the text of the cause, which says "may or may not be
  // stored", is replaced with its bare reason.
  const message = isOutcomeUnknown ? error.message.replace(cause.message, cause.why) : error.message
  return new CliError(`${message}; no message of the batch was stored`, {
    exitCode,
    hint: isOutcomeUnknown ? undefined : error.hint,
    cause,
  })
}
