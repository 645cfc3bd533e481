import {UsageError} from '#core/base/errors.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {readOperation} from '#core/jetstream/bucket/keys.ts'
import {decodeHeaders} from '#core/message/headers.ts'
import type {ArchivedMessage} from '../archive/format.ts'
import {getExactSubject} from '../inspect/contents.ts'
import type {FilterKind, MessageFilter} from './filters.ts'
import type {EditFlags} from './flags.ts'

/** The number of messages that each step dropped. A message counts for the first one. */
export type DropCounts = {
  sequence: number
  time: number
  subject: number
  header: number
  payload: number
  last_per_subject: number
  kv_compact: number
}

/**
 * Decides which messages an edit keeps. To keep the newest of each subject, a first pass counts the
 * messages of each.
 */
export class Selection {
  readonly dropped: DropCounts = {
    sequence: 0,
    time: 0,
    subject: 0,
    header: 0,
    payload: 0,
    last_per_subject: 0,
    kv_compact: 0,
  }
  /** Delete markers of a bucket that a header or payload filter dropped. */
  droppedMarkers = 0
  /** Whether --exclude-header names the header of delete markers. */
  readonly excludesMarkers: boolean
  /** Dropped chunks of objects, whose subjects begin with `$O.BUCKET.C.`. */
  droppedChunks = 0
  /** The number and the total length of the subjects that the first pass had to remember. */
  readonly subjectState = {keys: 0, bytes: 0}
  private readonly filters: MessageFilter[]
  /** Whether the delete markers of a kept key pass the filters for headers and payloads. */
  private readonly keepsMarkers: boolean
  /** With `keepsMarkers`: the keys of which a value has passed the filters, in each pass. */
  private readonly keptKeys = {first: new Set<string>(), second: new Set<string>()}
  private readonly isBucket: boolean
  private readonly isCompacting: boolean
  private readonly keptPerSubject: number | undefined
  /** For each subject, the messages that pass the filters and are still to come. */
  private readonly remaining = new Map<string, number>()

  /** @throws UsageError for --kv-compact on another stream */
  constructor(filters: MessageFilter[], flags: EditFlags, config: StreamConfig) {
    this.filters = filters
    this.isBucket = config.name.startsWith('KV_')
    this.excludesMarkers =
      flags['exclude-header']?.some((text) => MARKER_HEADER.test(text)) ?? false
    this.keepsMarkers =
      this.isBucket && !this.excludesMarkers && CONTENT_FLAGS.some((name) => flags[name])
    this.isCompacting = flags['kv-compact'] === true
    this.keptPerSubject = this.isCompacting ? 1 : flags['last-per-subject']

    if (this.isCompacting && !this.isBucket) {
      throw new UsageError(
        `--kv-compact: Stream ${config.name} is not a key-value bucket`,
        'to keep the newest message of each subject, use --last-per-subject 1',
      )
    }
  }

  get needsFirstPass(): boolean {
    return this.keptPerSubject !== undefined
  }

  /** Takes a message of the first pass. */
  count(message: ArchivedMessage): void {
    if (this.findDroppingFilter(message, this.keptKeys.first)) return

    const subject = getExactSubject(message)
    const count = this.remaining.get(subject) ?? 0
    this.remaining.set(subject, count + 1)
    if (count > 0) return

    this.subjectState.keys++
    this.subjectState.bytes += Buffer.byteLength(subject)
  }

  /** Call it once for each message, in order. */
  keeps(message: ArchivedMessage): boolean {
    const reason =
      this.findDroppingFilter(message, this.keptKeys.second) ?? this.countDownSubject(message)
    if (!reason) return true

    this.dropped[reason]++
    if (/^\$O\.[^.]+\.C\./.test(message.subject)) this.droppedChunks++
    if (isByContent(reason) && this.isBucket && isDeleteMarker(message)) this.droppedMarkers++
    return false
  }

  private findDroppingFilter(
    message: ArchivedMessage,
    keptKeys: Set<string>,
  ): FilterKind | undefined {
    const kind = this.filters.find(({keeps}) => !keeps(message))?.kind
    if (!this.keepsMarkers) return kind

    // Without its delete marker, a key would be back.
    const key = getExactSubject(message)
    if (!kind) keptKeys.add(key)
    return isByContent(kind) && keptKeys.has(key) && isDeleteMarker(message) ? undefined : kind
  }

  /** Returns the reason to drop the message, or undefined to keep it. */
  private countDownSubject(
    message: ArchivedMessage,
  ): Exclude<keyof DropCounts, FilterKind> | undefined {
    if (this.keptPerSubject === undefined) return undefined

    const subject = getExactSubject(message)
    const newer = (this.remaining.get(subject) ?? 1) - 1
    this.remaining.set(subject, newer)
    if (this.isCompacting) return newer > 0 || isDeleteMarker(message) ? 'kv_compact' : undefined
    return newer >= this.keptPerSubject ? 'last_per_subject' : undefined
  }
}

const CONTENT_FLAGS = [
  'header',
  'exclude-header',
  'payload-match',
  'exclude-payload-match',
] as const
const MARKER_HEADER = /^(KV-Operation|Nats-Marker-Reason)(:|$)/i

const isByContent = (reason?: string): boolean => reason === 'header' || reason === 'payload'

const isDeleteMarker = ({headers}: ArchivedMessage): boolean =>
  headers.length > 0 && readOperation(decodeHeaders(headers)).operation !== 'PUT'
