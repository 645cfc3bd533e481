import {type Integer, plus} from '#core/base/integers.ts'
import type {StreamConfig, StreamSource} from '#core/jetstream/api/streams.ts'
import {listTransforms} from '#core/jetstream/loss/routes.ts'
import {matcher} from '#core/message/subject.ts'
import type {ArchivedMessage} from '../archive/format.ts'
import type {SourceHeader} from '../archive/source-header.ts'

/** How far the clocks of two servers may differ, in nanoseconds. */
const CLOCK_TOLERANCE = 1_000_000_000n

const toFingerprint = (body: Buffer) => `${body.length} ${body.toString('latin1', 0, 256)}`

/**
 * How far a saved stream has copied one source, and how that fits the messages of the origin. Here,
 * an original is a message of the origin, and a copy is what the saved stream has stored of it.
 */
export class SourcePosition {
  readonly stream: StreamConfig
  readonly source: StreamSource
  readonly filters: string[]
  /** Whether --config gives the source another start sequence than the backup. */
  readonly hasChangedStart: boolean
  /** The header of the last copy; undefined if the archive has no copy. */
  header: SourceHeader | undefined
  /**
   * Undefined without a copy, and for the older format. `gaps` counts the sequences before the copy
   * that have no message.
   */
  lastCopy: {time: bigint; fingerprint: string; gaps: Integer} | undefined
  /** The time of the first original that is still to be copied, if one was found. */
  nextTime: bigint | undefined
  /** Whether the origin has other messages at the sequences that were copied. */
  originDiffers = false
  /**
   * The last sequence of the origin that can have been copied. `planCopies` sets it if the restore
   * may rewrite the headers of the copies. While it is undefined, they are sent as they are.
   */
  originEnd: Integer | undefined
  private readonly selects: (subject: string) => boolean
  private isFirstOriginal = true

  constructor(stream: StreamConfig, source: StreamSource, savedConfig: StreamConfig) {
    this.stream = stream
    this.source = source
    this.filters = listTransforms(source).map(({src}) => src || '>')
    this.selects = matcher(this.filters)
    this.hasChangedStart = !savedConfig.sources?.some(
      ({name, opt_start_seq: start}) => name === source.name && start === source.opt_start_seq,
    )
  }

  /** The sequence of the origin at which the server continues. */
  get next(): Integer {
    return this.header ? plus(this.header.sequence, 1) : this.source.opt_start_seq || 1
  }

  addCopy(header: SourceHeader, {time, body}: ArchivedMessage, gaps: Integer): void {
    this.header = header
    this.lastCopy = {time, fingerprint: toFingerprint(body), gaps}
  }

  /**
   * Sets `nextTime` and `originDiffers`. Call it with the originals in their order, after the last
   * `addCopy`.
   */
  addOriginal({subject, sequence, time, body}: Omit<ArchivedMessage, 'headers'>): void {
    if (this.nextTime !== undefined) return
    if (sequence >= this.next) {
      if (this.selects(subject)) this.nextTime = time
    } else if (this.lastCopy) {
      const isOriginalOfLastCopy = sequence === this.header?.sequence
      // A message that was stored after the last copy cannot have been copied. An origin can be
      // created again within the tolerance, so its first message is compared exactly, unless that
      // is the original of the last copy.
      const tolerance = this.isFirstOriginal && !isOriginalOfLastCopy ? 0n : CLOCK_TOLERANCE
      this.originDiffers ||= time > this.lastCopy.time + tolerance
      // The copy of a counter has its own total.
      if (isOriginalOfLastCopy && !this.stream.allow_msg_counter) {
        this.originDiffers ||= toFingerprint(body) !== this.lastCopy.fingerprint
      }
    }
    this.isFirstOriginal = false
  }
}
