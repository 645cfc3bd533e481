import {CliError, PAYLOAD_LIMITS_TEXT} from '#core/base/errors.ts'
import {type Integer, maxInteger, minus} from '#core/base/integers.ts'
import type {StreamConfig, StreamState} from '#core/jetstream/api/streams.ts'
import type {ArchivedConsumer, ArchivedMessage, ArchiveEntry} from '../archive/format.ts'
import {findSourceHeaders, readSourceHeader} from '../archive/source-header.ts'
import {checkMessageSize} from '../archive/validate.ts'
import {type ConsumerChoice, chooseConsumers, SavedPosition} from './consumers.ts'
import {findExpiry} from './expiry.ts'
import {LimitCounter} from './limits.ts'
import type {SourcePosition} from './position.ts'

/**
 * Why a restored message is lost. Retention removes one that no consumer needs: `failed` if a
 * consumer has `max_deliver` and so may have given up on it, else `no_interest`.
 */
export type DropReason = 'max_age' | 'ttl' | 'failed' | 'no_interest'

/** Finds out which messages and consumers of an archive a server will keep after a restore. */
export class RestoredContents {
  /** The state in the archive; undefined for the older format. */
  state: StreamState | undefined
  messages = 0
  readonly savedConsumers: ArchivedConsumer[] = []
  readonly dropped: Record<DropReason, number> = {max_age: 0, ttl: 0, failed: 0, no_interest: 0}
  /** The unexpired messages, even those that retention removes. */
  readonly stored: LimitCounter
  /** This stream's sources, by `toSourceKey`. Set them and `followers` before `add`. */
  readonly sources = new Map<string, SourcePosition>()
  /** The sources of other streams that have this one as their origin. */
  followers: SourcePosition[] = []
  /** Made at the first message, which comes after all consumers in an archive. */
  private consumerPositions: SavedPosition[] | undefined
  private readonly config: StreamConfig
  private readonly choice: ConsumerChoice
  private readonly maxPayload: number
  private readonly now = Date.now()

  constructor(config: StreamConfig, choice: ConsumerChoice, maxPayload = Infinity) {
    this.config = config
    this.stored = new LimitCounter(config)
    this.choice = choice
    this.maxPayload = maxPayload
  }

  /** @throws CliError for a message that the server would refuse */
  add(entry: ArchiveEntry): void {
    if (entry.kind === 'state') this.state = entry.state
    if (entry.kind === 'consumer') this.savedConsumers.push(entry)
    if (entry.kind !== 'message') return

    checkMessageSize(entry, this.config)
    this.checkPayload(entry)
    this.messages++
    const reason = findExpiry(entry, this.config, this.now) ?? this.findRetentionDrop(entry)
    if (reason) this.dropped[reason]++
    // Limits delete the oldest messages, which include those that are too old.
    if (reason !== 'ttl' && reason !== 'max_age') this.stored.add(entry)
    // A server does not restore a message whose TTL is over, so no source sees it.
    if (reason !== 'ttl') this.addToSourcePositions(entry)
  }

  /** Finds source headers in a part of an older archive. */
  addFiles(data: Buffer): void {
    for (const header of findSourceHeaders(data)) {
      const position = this.sources.get(header.key)
      if (position) position.header = header
    }
  }

  /**
   * The number of sequences whose messages the server will not see. A gap after the last message
   * from a source may hide a later one from that source.
   */
  get gaps(): Integer {
    return this.countGaps(this.state?.last_seq ?? 0)
  }

  /** Counts up to the sequence `last`, which must not be below that of a message added so far. */
  private countGaps(last: Integer): Integer {
    const beforeFirst = minus(this.config.first_seq || 1, 1)
    return maxInteger(0, minus(minus(last, beforeFirst), this.messages - this.dropped.ttl))
  }

  private addToSourcePositions(message: ArchivedMessage): void {
    for (const follower of this.followers) follower.addOriginal(message)
    const header = this.sources.size > 0 && readSourceHeader(message.headers)
    if (!header) return
    this.sources.get(header.key)?.addCopy(header, message, this.countGaps(message.sequence))
  }

  chooseConsumers() {
    return chooseConsumers(this.savedConsumers, this.config, this.choice)
  }

  private checkPayload({sequence, headers, body}: ArchivedMessage): void {
    const size = headers.length + body.length
    if (size <= this.maxPayload) return

    throw new CliError(
      `message ${sequence} has ${size} bytes, and exceeds the max_payload of the server, ${this.maxPayload}`,
      {hint: `nothing was restored; raise ${PAYLOAD_LIMITS_TEXT}`},
    )
  }

  private findRetentionDrop(message: ArchivedMessage): DropReason | undefined {
    const {retention = 'limits'} = this.config
    if (retention === 'limits') return undefined

    this.consumerPositions ??= this.chooseConsumers().consumers.map((one) => new SavedPosition(one))
    const readers = this.consumerPositions.filter(({selects}) => selects(message.subject))
    if (readers.length === 0) return retention === 'interest' ? 'no_interest' : undefined
    if (!readers.every((reader) => reader.isDone(message))) return undefined
    return readers.some(({canGiveUp}) => canGiveUp) ? 'failed' : 'no_interest'
  }
}
