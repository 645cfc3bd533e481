// Finds out which messages of `js pubsub` were lost. Each publisher numbers its messages, and loss
// is decided by these numbers. Only for the report, lost numbers are translated into the sequences
// that the stream gave them. A publisher's segments map its numbers to sequences. A stream that
// loses its data begins a new generation, in which it uses the same sequences again.

import {maxOfList} from '#core/base/integers.ts'
import {mergePauses, type Pause} from './pauses.ts'
import {countNumbers, type NumberRange, RangeSet} from './ranges.ts'
import type {ClientRecord, PublisherRecord, StoredMessages, SubscriberRecord} from './records.ts'

/** What became of the messages of a run of `js pubsub`. */
export type DeliveryCheck = {
  acknowledged: number
  /** The stream sequences that the lost messages were acknowledged with. */
  lost_sequences: NumberRange[]
  /** False if other messages in the stream hide which sequences were those of lost messages. */
  lost_sequences_exact: boolean
  /**
   * Whether `lost` is complete. False if the run ended while messages could still be delivered, or
   * an agent was lost.
   */
  conclusive: boolean
  /**
   * Acknowledged, but not in the stream at the end, and not removed by its limits. They count as
   * lost. Missing if the stream was not checked.
   */
  not_stored?: number
  /** Acknowledged, and not delivered yet when the run was stopped. They do not count as lost. */
  undelivered: number
  /** Sent, but neither acknowledged nor refused. They do not count as lost. */
  unknown: number
  /** Those of `unknown` that were delivered. */
  unknown_delivered: number
  /** First delivered after a later message of the same publisher. */
  out_of_order: number
  /** The longest pauses of any publisher, in the order of time. */
  ack_pauses: Pause[]
  /** The longest pauses of any subscriber, in the order of time. */
  delivery_pauses: Pause[]
}

type Publisher = PublisherRecord & {client: number}
/** `received` has the numbers by publisher, and `sequences` has the sequences by generation. */
type Subscriber = Omit<SubscriberRecord, 'received' | 'sequences'> & {
  client: number
  received: Map<number, RangeSet>
  sequences: RangeSet[]
  isTrimmed?: boolean
}

const NOTHING = new RangeSet()

const sumBy = <T>(items: T[], count: (item: T) => number): number =>
  items.reduce((total, item) => total + count(item), 0)

/**
 * Compares what the publishers got acknowledged with what the subscribers received. A message is
 * lost if a drained subscriber did not get it, or the stream no longer has it. A subscriber is
 * drained if the server had nothing more to deliver. A message that only undrained subscribers lack
 * is `undelivered`.
 *
 * @param plannedClients including those of lost agents
 * @param stored what the stream has at the end; `unknown` if it could not be read
 * @returns undefined for kinds whose clients keep no records
 */
export function checkDelivery(
  reports: {client: number; duplicates: number; record?: ClientRecord}[],
  plannedClients: number,
  stored?: StoredMessages | 'unknown',
) {
  const publishers = reports.flatMap(({client, record}) =>
    record?.role === 'publisher' ? [{...record, client}] : [],
  )
  const subscribers = reports.flatMap(({client, record}) =>
    record?.role === 'subscriber' ? [toSubscriber(client, record)] : [],
  )
  if (publishers.length + subscribers.length === 0) return undefined

  const drained = subscribers.filter(({isDrained}) => isDrained)
  const stopped = subscribers.filter(({isDrained}) => !isDrained)
  const streamIfRead = typeof stored === 'object' ? [streamAsSubscriber(stored)] : []
  const lost = countMissing(publishers, [...drained, ...streamIfRead])
  const notStored = countMissing(publishers, streamIfRead)
  // The stream also lacks the sequences that its limits have removed, and those would look lost in
  // inexact segments. So it is only included if it has lost something.
  const lostSequences = findLostSequences(
    publishers,
    notStored > 0 ? [...drained, ...streamIfRead] : drained,
  )
  const undelivered = countMissing(publishers, stopped)

  const delivery: DeliveryCheck = {
    acknowledged: sumBy(publishers, ({acknowledged}) => countNumbers(acknowledged)),
    lost_sequences: lostSequences,
    lost_sequences_exact: countNumbers(lostSequences) === lost,
    conclusive: undelivered === 0 && reports.length === plannedClients && stored !== 'unknown',
    not_stored: streamIfRead.length > 0 ? notStored : undefined,
    undelivered,
    unknown: sumBy(publishers, ({unknown}) => countNumbers(unknown)),
    unknown_delivered: sumBy(publishers, (one) => countUnknownDelivered(one, subscribers)),
    out_of_order: sumBy(subscribers, ({outOfOrder}) => outOfOrder),
    ack_pauses: mergePauses(publishers.flatMap(({pauses}) => pauses)),
    delivery_pauses: mergePauses(subscribers.flatMap(({pauses}) => pauses)),
  }

  return {
    // Each subscriber receives the same duplicates, so their counts are not added up.
    totals: {lost, duplicates: maxOfList(reports.map(({duplicates}) => duplicates)), delivery},
    lostByClient: new Map(drained.map((one) => [one.client, countMissing(publishers, [one])])),
  }
}

const toSubscriber = (client: number, record: SubscriberRecord): Subscriber => ({
  ...record,
  client,
  received: new Map(record.received.map(([from, numbers]) => [from, new RangeSet(numbers)])),
  sequences: record.sequences.map((ranges) => new RangeSet(ranges)),
})

/** The stream as one more subscriber, which has received what it still stores. It is no client. */
function streamAsSubscriber({record, isTrimmed}: StoredMessages): Subscriber {
  return {...toSubscriber(-1, record), isTrimmed}
}

/** The numbers of a publisher's messages that a subscriber has, or need not have. */
function listReceived({received, isTrimmed}: Subscriber, publisher: number): RangeSet {
  const numbers = received.get(publisher) ?? NOTHING
  if (!isTrimmed) return numbers
  // The limits of the stream explain all that is missing before its oldest message of the
  // publisher. If it has none, they explain everything.
  const [oldest = Number.MAX_SAFE_INTEGER] = numbers.ranges[0] ?? []
  return new RangeSet([[0, oldest], ...numbers.ranges])
}

/** The numbers of acknowledged messages that at least one of the subscribers did not receive. */
function findMissing({client, acknowledged}: Publisher, subscribers: Subscriber[]): RangeSet {
  const missing = subscribers
    .map((subscriber) => listReceived(subscriber, client))
    .flatMap((received) => acknowledged.flatMap((range) => received.findMissing(range)))
  return new RangeSet(missing)
}

const countMissing = (publishers: Publisher[], subscribers: Subscriber[]): number =>
  sumBy(publishers, (publisher) => countNumbers(findMissing(publisher, subscribers).ranges))

function countUnknownDelivered({client, unknown}: Publisher, subscribers: Subscriber[]): number {
  const delivered = subscribers.flatMap(({received}) =>
    unknown.flatMap((range) => (received.get(client) ?? NOTHING).intersect(range)),
  )
  return countNumbers(new RangeSet(delivered).ranges)
}

/** The stream sequences of the messages that one of the subscribers lacks. */
function findLostSequences(publishers: Publisher[], subscribers: Subscriber[]): NumberRange[] {
  // For each generation that lost something: a list of ranges for each segment.
  const lostByGeneration: NumberRange[][][] = []
  for (const publisher of publishers) {
    const missing = findMissing(publisher, subscribers)
    for (const {numbers, sequences, generation, isExact} of publisher.segments) {
      const lost = missing.intersect(numbers)
      if (lost.length === 0) continue

      // An inexact segment has only bounds, so take the gaps that subscribers saw within those.
      const offset = sequences[0] - numbers[0]
      const found = isExact
        ? lost.map(([first, last]): NumberRange => [first + offset, last + offset])
        : subscribers.flatMap((one) =>
            (one.sequences[generation] ?? NOTHING).findMissing(sequences),
          )
      lostByGeneration[generation] ??= []
      lostByGeneration[generation].push(found)
    }
  }

  return lostByGeneration.flatMap((found) => new RangeSet(found.flat()).ranges)
}
