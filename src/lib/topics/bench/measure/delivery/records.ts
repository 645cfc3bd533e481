// Each client of `js pubsub` has a recorder that remembers its messages. After the run, the records
// of all clients are compared to find lost messages. A message has a number, which its publisher
// counts from 0, and a sequence, which the stream gives it. Only publisher and number identify it,
// because a stream that loses its data uses its sequences again. Each such restart of the sequences
// begins a new generation.
import {type Pause, PauseRecorder} from './pauses.ts'
import {type NumberRange, RangeSet} from './ranges.ts'

/** The messages of a run that its stream has at the end. */
export type StoredMessages = {
  record: SubscriberRecord
  /** Whether a limit of the stream may have removed the oldest ones. */
  isTrimmed: boolean
}

/** The sequences under which the stream stored some messages of a publisher. */
export type Segment = {
  numbers: NumberRange
  sequences: NumberRange
  generation: number
  /** Whether both ranges match one to one. Otherwise they are only bounds. */
  isExact: boolean
}

export type PublisherRecord = {
  role: 'publisher'
  /** The numbers of the acknowledged messages. */
  acknowledged: NumberRange[]
  /** The numbers of those that were sent, but neither acknowledged nor refused. */
  unknown: NumberRange[]
  segments: Segment[]
  pauses: Pause[]
}

export type SubscriberRecord = {
  role: 'subscriber'
  received: [publisher: number, numbers: NumberRange[]][]
  /** The delivered sequences of each generation. */
  sequences: NumberRange[][]
  /** How many messages arrived after a later one of their publisher. */
  outOfOrder: number
  /** Whether the server confirmed that it has nothing more to deliver. */
  isDrained: boolean
  pauses: Pause[]
}

export type ClientRecord = PublisherRecord | SubscriberRecord

/**
 * A publisher needs a new segment whenever the stream has stored another message between two of its
 * own. At this many segments, neighbours are joined to limit the memory.
 */
const MAX_SEGMENTS = 1024
/**
 * Each message on another subject of the stream leaves a gap in the delivered sequences. Above this
 * number of ranges, the older gaps are forgotten to limit the memory.
 */
const MAX_SEQUENCE_RANGES = 50_000

export class PublisherRecorder {
  readonly pauses: PauseRecorder
  /** The number of messages that were sent at least once. The publisher must keep it up to date. */
  sent = 0
  private readonly acknowledged = new RangeSet()
  private readonly refused = new RangeSet()
  private segments: Segment[] = []
  private generation = 0
  /** The sequence of the last acknowledgement that was no duplicate. */
  private latestSequence = 0

  constructor(rate?: number) {
    this.pauses = new PauseRecorder(rate)
  }

  /** @param isDuplicate whether the sequence is that of an earlier attempt */
  acknowledge(number: number, sequence: number, isDuplicate = false): void {
    const {segments} = this
    this.acknowledged.add(number)
    if (!isDuplicate) {
      const haveSequencesRestarted = sequence <= this.latestSequence
      if (haveSequencesRestarted) this.generation++
      this.latestSequence = sequence
    }

    const last = segments[segments.length - 1]
    const continuesLast =
      last?.isExact && last.numbers[1] + 1 === number && last.sequences[1] + 1 === sequence
    if (continuesLast) {
      last.numbers[1] = number
      last.sequences[1] = sequence
      return
    }

    if (segments.length >= MAX_SEGMENTS) this.segments = joinNeighbours(segments)
    this.segments.push({
      numbers: [number, number],
      sequences: [sequence, sequence],
      generation: this.generation,
      isExact: true,
    })
  }

  refuse(number: number): void {
    this.refused.add(number)
  }

  toRecord(): PublisherRecord {
    const {acknowledged, refused, segments, sent} = this
    const unacknowledged = acknowledged.findMissing([0, sent - 1])
    return {
      role: 'publisher',
      acknowledged: acknowledged.ranges,
      unknown: unacknowledged.flatMap((gap) => refused.findMissing(gap)),
      segments,
      pauses: this.pauses.pauses,
    }
  }
}

const toCoveringRange = (a: NumberRange, b: NumberRange): NumberRange => [
  Math.min(a[0], b[0]),
  Math.max(a[1], b[1]),
]

/**
 * Halves the number of segments, by joining neighbours of a generation into inexact ones. The
 * sequences of lost messages in those can still be found, as gaps in what subscribers received.
 */
function joinNeighbours(segments: Segment[]): Segment[] {
  const joined: Segment[] = []
  for (const [i, segment] of segments.entries()) {
    const previous = joined.at(-1)
    const isFirstOfTwo = i % 2 === 0
    if (isFirstOfTwo || previous?.generation !== segment.generation) {
      joined.push(segment)
      continue
    }

    previous.numbers = toCoveringRange(previous.numbers, segment.numbers)
    previous.sequences = toCoveringRange(previous.sequences, segment.sequences)
    previous.isExact = false
  }
  return joined
}

/** `time` is when the stream stored the message. */
type Delivered = {sequence: number | bigint; deliveries: number; time: number}

export class SubscriberRecorder {
  readonly pauses: PauseRecorder
  isDrained = false
  private readonly numbersByPublisher = new Map<number, RangeSet>()
  /** The delivered sequences since the last restart; always the last of `generations`. */
  private currentGeneration = new RangeSet()
  private readonly generations = [this.currentGeneration]
  private newestStoredAt = 0
  private outOfOrder = 0

  constructor(rate?: number) {
    this.pauses = new PauseRecorder(rate)
  }

  get highestSequence(): number {
    return this.currentGeneration.highest
  }

  /** Records a message by its sequence. Returns false if that was delivered before. */
  addBySequence({sequence, deliveries, time: storedAt}: Delivered): boolean {
    if (storedAt > this.newestStoredAt) {
      this.newestStoredAt = storedAt
      // The newest message so far has an old sequence, so the stream has restarted its sequences.
      const isFirstDelivery = deliveries === 1
      if (isFirstDelivery && sequence <= this.currentGeneration.highest) {
        this.currentGeneration = new RangeSet()
        this.generations.push(this.currentGeneration)
      }
    }

    const {currentGeneration} = this
    if (currentGeneration.ranges.length > MAX_SEQUENCE_RANGES) {
      // The sequences in these gaps count as delivered from now on.
      const older = currentGeneration.ranges.slice(0, MAX_SEQUENCE_RANGES / 2)
      currentGeneration.addRange(...older.reduce(toCoveringRange))
    }

    return currentGeneration.add(Number(sequence))
  }

  /** Records a message by its number. Returns false if it arrived before, with any sequence. */
  addByNumber(publisher: number, number: number): boolean {
    let numbers = this.numbersByPublisher.get(publisher)
    if (!numbers) {
      numbers = new RangeSet()
      this.numbersByPublisher.set(publisher, numbers)
    }

    const wasOvertaken = number < numbers.highest
    const isNew = numbers.add(number)
    if (isNew && wasOvertaken) this.outOfOrder++
    return isNew
  }

  toRecord(): SubscriberRecord {
    return {
      role: 'subscriber',
      received: [...this.numbersByPublisher].map(([publisher, {ranges}]) => [publisher, ranges]),
      sequences: this.generations.map(({ranges}) => ranges),
      outOfOrder: this.outOfOrder,
      isDrained: this.isDrained,
      pauses: this.pauses.pauses,
    }
  }
}
