import {expect, test} from 'vitest'
import {getBatches} from '../../../../src/lib/core/jetstream/read/batches.ts'
import {createFrame} from '../../../../src/lib/core/jetstream/read/direct-message.ts'
import type {Fetched, Getter} from '../../../../src/lib/core/jetstream/read/getter.ts'
import {covers} from '../../../../src/lib/core/message/subject.ts'
import {generator} from '../../../support/random/random.ts'

const NOTHING = Buffer.alloc(0)

const stored = (sequence: number, subject = 'a.1', body = NOTHING): Fetched => ({
  frame: createFrame(subject, NOTHING, body),
  delivered: {sequence, pending: 0, time: 0},
})

/** Reads from a list of messages, and counts the requests. */
async function read(messages: Fetched[], subjects: string[], first: number, last: number) {
  const counts = {requests: 0, concurrent: 0, mostConcurrent: 0}
  const get: Getter['get'] = async (query) => {
    counts.requests++
    counts.mostConcurrent = Math.max(counts.mostConcurrent, ++counts.concurrent)
    await Promise.resolve()
    counts.concurrent--

    const {seq, next_by_subj: filter} = query as {seq: number; next_by_subj: string}
    return messages.find(
      ({frame, delivered}) => delivered.sequence >= seq && covers(filter, frame.subject),
    )
  }

  const sequences = []
  for await (const batch of getBatches({get, isDirect: false}, {subjects, first, last})) {
    sequences.push(...batch.map(({delivered}) => delivered.sequence))
  }

  return {sequences, ...counts}
}

test('reads each message of a range once and in order, with a few requests for each, whatever the gaps are', async () => {
  const {below} = generator(39)
  for (let round = 0; round < 150; round++) {
    const together = 1 + below(40)
    const gap = 10 ** below(10)
    let sequence = 0
    const messages = Array.from({length: below(600)}, () => {
      sequence += below(together) === 0 ? 1 + below(gap) : 1
      return stored(sequence, below(50) === 0 ? 'b' : `a.${below(2)}`)
    })
    const subjects = [[], ['b'], ['a.1', 'b'], ['a.*', 'a.0', 'none']][below(4)] ?? []
    const first = 1 + below(2) * below(sequence + 2)
    const last = sequence - below(2) * below(sequence + 1)

    const {sequences, requests} = await read(messages, subjects, first, last)

    const expected = messages
      .filter(
        ({frame}) =>
          subjects.length === 0 || subjects.some((filter) => covers(filter, frame.subject)),
      )
      .map(({delivered}) => delivered.sequence)
      .filter((one) => one >= first && one <= last)
    expect(sequences, `round ${round}`).toEqual(expected)
    expect(requests, `round ${round}`).toBeLessThan(100 + 6 * expected.length)
  }
})

test('sends many requests at a time, one for each message', async () => {
  const messages = Array.from({length: 1000}, (_, i) => stored(i + 1))
  expect(await read(messages, [], 1, 1000)).toMatchObject({requests: 1000, mostConcurrent: 64})
})

test('sends few requests at a time for large messages', async () => {
  const {frame} = stored(0, 'a.1', Buffer.alloc(2 ** 20))
  const messages = Array.from({length: 200}, (_, i) => ({...stored(i + 1), frame}))
  const {sequences, mostConcurrent} = await read(messages, [], 1, 200)
  expect(sequences).toHaveLength(200)
  expect(mostConcurrent).toBe(4)
})
