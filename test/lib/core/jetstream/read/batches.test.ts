import {expect, test} from 'vitest'
import {getBatches} from '#core/jetstream/read/batches.ts'
import {createFrame} from '#core/jetstream/read/direct-message.ts'
import type {Fetched, Getter} from '#core/jetstream/read/getter.ts'
import {covers} from '#core/message/subject.ts'
import {generator} from '#support/random/random.ts'

const NOTHING = Buffer.alloc(0)

const stored = (sequence: number, subject = 'a.1', body = NOTHING): Fetched => ({
  time: '',
  frame: createFrame(subject, NOTHING, body),
  delivered: {sequence, pending: 0, time: 0},
})

/** Reads from a list of messages, and counts the requests. */
async function read(
  messages: Fetched[],
  subjects: string[],
  first: number,
  last: number,
  knowsSize = true,
) {
  const counts = {requests: 0, concurrent: 0, mostConcurrent: 0, bytes: 0, mostBytes: 0}
  const get: Getter['get'] = async (query) => {
    const {seq, next_by_subj: filter} = query as {seq: number; next_by_subj: string}
    const found = messages.find(
      ({frame, delivered}) => delivered.sequence >= seq && covers(filter, frame.subject),
    )
    const size = found?.frame.body.length ?? 0

    counts.requests++
    counts.concurrent++
    counts.bytes += size
    counts.mostConcurrent = Math.max(counts.mostConcurrent, counts.concurrent)
    counts.mostBytes = Math.max(counts.mostBytes, counts.bytes)
    await Promise.resolve()
    counts.concurrent--
    counts.bytes -= size
    return found
  }

  const bytes = messages.reduce((sum, {frame}) => sum + frame.chunk.length + 30, 0)
  const stream = knowsSize ? {messages: messages.length, bytes} : undefined
  const sequences = []
  for await (const batch of getBatches(
    {get, receiveWindow: () => Infinity},
    {subjects, first, last, stream},
  )) {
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

    const {sequences, requests} = await read(messages, subjects, first, last, round % 4 > 0)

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
  expect(await read(messages, [], 1, 1000)).toMatchObject({requests: 1000, mostConcurrent: 500})
})

test('sends fewer at a time if the size of the stream is unknown', async () => {
  const messages = Array.from({length: 1000}, (_, i) => stored(i + 1))
  expect(await read(messages, [], 1, 1000, false)).toMatchObject({
    requests: 1000,
    mostConcurrent: 100,
  })
})

test('several subjects share the limit', async () => {
  const messages = Array.from({length: 4000}, (_, i) => stored(i + 1, `a.${i % 4}`))
  const {sequences, mostConcurrent} = await read(messages, ['a.0', 'a.1', 'a.2', 'a.3'], 1, 4000)
  expect(sequences).toHaveLength(4000)
  expect(mostConcurrent).toBeLessThanOrEqual(500)
})

test('does not request many large messages at once after many small ones', async () => {
  const {frame} = stored(0, 'a.1', Buffer.alloc(2 ** 20))
  const messages = Array.from({length: 3000}, (_, i) =>
    i < 2500 ? stored(i + 1) : {...stored(i + 1), frame},
  )
  const {sequences, mostBytes} = await read(messages, [], 1, 3000)
  expect(sequences).toHaveLength(3000)
  expect(mostBytes).toBeLessThan(32 * 2 ** 20)
})

test('sends few requests at a time for large messages', async () => {
  const {frame} = stored(0, 'a.1', Buffer.alloc(2 ** 20))
  const messages = Array.from({length: 200}, (_, i) => ({...stored(i + 1), frame}))
  const {sequences, mostConcurrent} = await read(messages, [], 1, 200)
  expect(sequences).toHaveLength(200)
  expect(mostConcurrent).toBe(4)
})
