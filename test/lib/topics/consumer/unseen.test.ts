import {expect, test} from 'vitest'
import type {ConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {UnseenAnswers} from '#topics/consumer/watch/unseen.ts'

const LATER = {last_active: '2026-01-02T03:04:05Z'}
const ACKNOWLEDGED = {ack_floor: LATER}
const RENEWED = {delivered: LATER}
const WAITING = {num_waiting: 1, num_ack_pending: 1}

/** Takes a snapshot every 2 s from 10 s on. A number is the time of an answer, in milliseconds. */
function hasMissed(events: (object | number)[], {isFirst = false, hasOverdue = false} = {}) {
  const unseen = new UnseenAnswers()
  let time = 10_000
  for (const event of events) {
    if (typeof event === 'number') {
      unseen.addAnswer(event)
      continue
    }
    const info = {config: {}, ...event} as ConsumerInfo
    unseen.addSnapshot({info, requested: time, received: time}, isFirst, hasOverdue)
    time += 2000
  }
  return unseen.isCertain
}

test.each([
  ['nothing happens', [{}, {}, {}], false],
  ['an answer never arrives', [{}, ACKNOWLEDGED, ACKNOWLEDGED], true],
  ['an answer may still arrive', [{}, ACKNOWLEDGED], false],
  ['an answer arrives before its snapshot', [{}, 11_000, ACKNOWLEDGED, ACKNOWLEDGED], false],
  ['an answer arrives just after its snapshot', [{}, ACKNOWLEDGED, 12_500, ACKNOWLEDGED], false],
  ['another answer arrives much later', [{}, ACKNOWLEDGED, 13_500, ACKNOWLEDGED], true],
  ['a delivery is renewed while nothing else changes', [{}, {}, RENEWED, RENEWED], true],
  ['a delivery is renewed at the start', [{}, RENEWED, RENEWED], false],
])('%s', (_, events, expected) => {
  expect(hasMissed(events)).toBe(expected)
})

test('snapshots are not compared across an election', () => {
  expect(hasMissed([{}, ACKNOWLEDGED, ACKNOWLEDGED], {isFirst: true})).toBe(false)
})

test('an overdue message that is not redelivered counts only if no answer was ever seen', () => {
  const snapshots = [WAITING, WAITING, WAITING]
  expect(hasMissed(snapshots)).toBe(false)
  expect(hasMissed(snapshots, {hasOverdue: true})).toBe(true)
  expect(hasMissed([0, ...snapshots], {hasOverdue: true})).toBe(false)
})
