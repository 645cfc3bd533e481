import {expect, test} from 'vitest'
import {generator} from '#support/random/random.ts'
import {listSeeds} from '#support/random/seeds.ts'
import {checkDelivery} from '#topics/bench/measure/delivery/check.ts'
import {mergePauses, PauseRecorder} from '#topics/bench/measure/delivery/pauses.ts'
import {type NumberRange, RangeSet} from '#topics/bench/measure/delivery/ranges.ts'
import {PublisherRecorder, SubscriberRecorder} from '#topics/bench/measure/delivery/records.ts'
import type {ClientReport} from '#topics/bench/measure/tally.ts'

const expand = (ranges: NumberRange[]): number[] =>
  ranges.flatMap(([first, last]) => Array.from({length: last - first + 1}, (_, i) => first + i))

function check(recorders: (PublisherRecorder | SubscriberRecorder)[], planned = recorders.length) {
  const reports = recorders.map(
    (recorder, client) => ({client, duplicates: 0, record: recorder.toRecord()}) as ClientReport,
  )
  return checkDelivery(reports, planned)?.totals
}

test.each(listSeeds(3))('ranges hold the same numbers as a set (seed %i)', (seed) => {
  const {below} = generator(seed)
  const ranges = new RangeSet()
  const set = new Set<number>()
  for (let i = 0; i < 500; i++) {
    const value = below(200)
    expect(ranges.add(value)).toBe(!set.has(value))
    set.add(value)

    const range: NumberRange = [below(100), 100 + below(110)]
    const all = expand([range])
    expect(expand(ranges.intersect(range))).toEqual(all.filter((one) => set.has(one)))
    expect(expand(ranges.findMissing(range))).toEqual(all.filter((one) => !set.has(one)))
  }
  expect(ranges.ranges.length).toBe([...set].filter((one) => !set.has(one - 1)).length)
})

test('with alternating publishers and restarting sequences, records stay small and loss exact', () => {
  const {below} = generator(7)
  const publishers = [0, 1, 2].map(() => new PublisherRecorder())
  const subscriber = new SubscriberRecorder()
  const lost: number[] = []
  let time = 0

  for (const last of [200_000, 100_000]) {
    for (let sequence = 1; sequence <= last; sequence++) {
      const client = below(3)
      const publisher = publishers[client]!
      const number = publisher.sent++
      publisher.acknowledge(number, sequence)
      if (below(20_000) === 0 || sequence > last - 5) {
        lost.push(sequence)
        continue
      }

      subscriber.addBySequence({sequence, deliveries: 1, time: ++time})
      subscriber.addByNumber(client, number)
    }
  }

  subscriber.isDrained = true
  const totals = check([...publishers, subscriber])
  expect(totals?.lost).toBe(lost.length)
  expect(expand(totals?.delivery.lost_sequences ?? [])).toEqual(lost)
  expect(JSON.stringify(subscriber.toRecord()).length).toBeLessThan(2000)
  for (const one of publishers) expect(one.toRecord().segments.length).toBeLessThanOrEqual(1024)
})

test('unanswered and refused messages are not lost, and late ones are out of order', () => {
  const publisher = new PublisherRecorder()
  publisher.sent = 5
  publisher.acknowledge(1, 1)
  publisher.acknowledge(0, 2)
  publisher.refuse(2)
  const subscriber = new SubscriberRecorder()
  for (const number of [1, 0, 0, 3]) subscriber.addByNumber(0, number)
  subscriber.isDrained = true

  expect(check([publisher, subscriber])).toMatchObject({
    lost: 0,
    delivery: {
      acknowledged: 2,
      unknown: 2,
      unknown_delivered: 1,
      out_of_order: 1,
      conclusive: true,
    },
  })
  expect(check([publisher, subscriber], 3)?.delivery.conclusive).toBe(false)
})

test('the interval of the rate is not a pause, and overlapping pauses count once', () => {
  const recorder = new PauseRecorder(1)
  for (const elapsed of [1001, 2002, 7002, 8003, 9503]) recorder.record(elapsed)
  const pauses = [
    {start: 3002, duration: 4000},
    {start: 9003, duration: 500},
  ]
  expect(recorder.pauses).toEqual(pauses)
  expect(mergePauses([{start: 3500, duration: 3900}, ...pauses])).toEqual(pauses)
})
