import {type Integer, plus} from '#core/base/integers.ts'
import type {StreamConfig, StreamSource} from '#core/jetstream/api/streams.ts'
import {listTransforms} from '#core/jetstream/loss/routes.ts'
import {matcher} from '#core/message/subject.ts'
import type {ArchivedMessage} from '../archive/format.ts'
import type {SourceHeader} from '../archive/source-header.ts'

/** How far the clocks of two servers may differ, in nanoseconds. */
const CLOCK_TOLERANCE = 1_000_000_000n

const toSample = (body: Buffer) => `${body.length} ${body.toString('latin1', 0, 256)}`

/** How far a saved stream has copied one source, and how that fits the messages of the origin. */
export class SourcePosition {
  readonly stream: StreamConfig
  readonly source: StreamSource
  readonly filters: string[]
  /** Whether --config gives the source another start sequence than the backup. */
  readonly hasOwnStart: boolean
  /** The header of the last copy. */
  header: SourceHeader | undefined
  /** The last copy, and the number of sequences before it that have no message. */
  copy: {time: bigint; sample: string; gaps: Integer} | undefined
  /** The time of the first message of the origin that is still to be copied. */
  nextTime: bigint | undefined
  /** Whether the origin has other messages at the sequences that were copied. */
  differs = false
  /** The last sequence of the restored origin; undefined if the headers stay as they are. */
  end: Integer | undefined
  private readonly selects: (subject: string) => boolean
  private isFirst = true

  constructor(stream: StreamConfig, source: StreamSource, saved: StreamConfig) {
    this.stream = stream
    this.source = source
    this.filters = listTransforms(source).map(({src}) => src || '>')
    this.selects = matcher(this.filters)
    this.hasOwnStart = !saved.sources?.some(
      ({name, opt_start_seq: start}) => name === source.name && start === source.opt_start_seq,
    )
  }

  /** The sequence of the origin at which the server continues. */
  get next(): Integer {
    return this.header ? plus(this.header.sequence, 1) : this.source.opt_start_seq || 1
  }

  addCopy(header: SourceHeader, {time, body}: ArchivedMessage, gaps: Integer): void {
    this.header = header
    this.copy = {time, sample: toSample(body), gaps}
  }

  /** Takes the messages of the origin in their order, after all copies. */
  addOriginal({subject, sequence, time, body}: Omit<ArchivedMessage, 'headers'>): void {
    if (this.nextTime !== undefined) return
    if (sequence >= this.next) {
      if (this.selects(subject)) this.nextTime = time
    } else if (this.copy) {
      const isLast = sequence === this.header?.sequence
      // An origin can be created again within the tolerance, which its first message shows.
      const tolerance = this.isFirst && !isLast ? 0n : CLOCK_TOLERANCE
      this.differs ||= time > this.copy.time + tolerance
      // The copy of a counter has its own total.
      if (isLast && !this.stream.allow_msg_counter) {
        this.differs ||= toSample(body) !== this.copy.sample
      }
    }
    this.isFirst = false
  }
}
