import {type Integer, plus} from '#core/base/integers.ts'
import {formatNanoTime} from '#core/base/units.ts'
import type {StreamConfig, StreamState} from '#core/jetstream/api/streams.ts'
import {type ArchivedMessage, toExact} from './format.ts'

/** What servers write where there is no time. */
const NO_TIME = '0001-01-01T00:00:00Z'

type Position = {sequence: Integer; time: bigint}

/** Counts messages as a stream would after a restore. */
export class MessageTotals {
  messages = 0
  bytes = 0
  first: Position | undefined
  last: Position | undefined
  private readonly isInMemory: boolean

  constructor({storage}: Pick<StreamConfig, 'storage'>) {
    this.isInMemory = storage === 'memory'
  }

  add({subject, rawSubject, sequence, time, headers, body}: ArchivedMessage): void {
    const subjectBytes = rawSubject?.length ?? Buffer.byteLength(subject)
    this.messages++
    this.bytes += subjectBytes + headers.length + body.length + this.getOverhead(headers)
    this.last = {sequence, time}
    this.first ??= this.last
  }

  /** @param lastSequence that of the stream, if it is after the last message */
  toState(consumers: number, lastSequence: Integer = 0): StreamState {
    const {messages, bytes, first, last} = this
    const end = last && last.sequence > lastSequence ? last.sequence : lastSequence
    // An empty stream begins after its end, unless it never had a message.
    const emptyStart = end > 0 ? plus(toExact(end), 1) : 0
    return {
      messages,
      bytes,
      first_seq: first?.sequence ?? emptyStart,
      first_ts: first ? formatNanoTime(first.time) : NO_TIME,
      last_seq: end,
      last_ts: last ? formatNanoTime(last.time) : NO_TIME,
      consumer_count: consumers,
    }
  }

  private getOverhead(headers: Buffer): number {
    if (this.isInMemory) return 16
    return headers.length > 0 ? 34 : 30
  }
}
