import {expect, test} from 'vitest'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {toStreamSummary} from '#core/jetstream/api/stream-state.ts'
import {readStreamInfo} from '#core/jetstream/api/streams.ts'
import {StreamIdentity} from '#core/jetstream/read/identity.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startServer} from '#support/servers/server.ts'

const connection = await connectAsCommand((await startServer()).url)
const api = new JetStreamApi(connection, {prefix: 'simulated', timeout: 60_000})

/** The second in which each message was stored, by its sequence. */
type Messages = Record<number, number>

const toTime = (second: number) => new Date(Date.UTC(2026, 0, 1, 0, 0, second)).toISOString()

function describeStream(messages: Messages, created = 0) {
  const entries = Object.entries(messages)
  const [first, firstSecond] = entries[0]!
  const [last, lastSecond] = entries.at(-1)!
  return {
    config: {name: 'S'},
    created: toTime(created),
    cluster: {leader: connection.info!.server_name},
    state: {
      messages: entries.length,
      first_seq: Number(first),
      first_ts: toTime(firstSecond),
      last_seq: Number(last),
      last_ts: toTime(lastSecond),
    },
  }
}

/** Checks a stream that had two messages, and returns the result with the number of gets. */
async function check(messages: Messages, {compares = false, created = 0, read = false} = {}) {
  let gets = 0
  const subscription = connection.subscribe('simulated.>', {
    callback(_error, request) {
      if (request.subject.includes('INFO')) {
        request.respond(JSON.stringify(describeStream(messages, created)))
        return
      }

      gets++
      const {seq} = request.json<{seq: number}>()
      const second = messages[seq]
      const answer = second
        ? {message: {subject: 's', seq, time: toTime(second)}}
        : {error: {code: 404, err_code: 10037}}
      request.respond(JSON.stringify(answer))
    },
  })

  const identity = new StreamIdentity(
    'S',
    toStreamSummary(readStreamInfo(describeStream({1: 1, 2: 2}))),
  )
  if (read) identity.note({sequence: 3, pending: 0, time: Date.parse(toTime(3))})
  const result = await identity.check(api, compares).then(
    () => 'same',
    (error) => error.message,
  )
  subscription.unsubscribe()
  return [result, gets]
}

const WENT_BACK = 'the stream S went back to an earlier sequence'
const RECREATED = 'the stream S was deleted and created again'

test.each([
  ['is unchanged', {1: 1, 2: 2}, {compares: true}, 'same', 0],
  ['has grown', {1: 1, 2: 2, 3: 3}, {}, 'same', 0],
  ['has grown, and is compared', {1: 1, 2: 2, 3: 3}, {compares: true}, 'same', 1],
  ['has deleted its old messages', {3: 9}, {compares: true}, 'same', 0],
  ['has deleted the known message', {1: 1, 3: 9}, {compares: true}, 'same', 1],
  ['is shorter', {1: 1}, {}, WENT_BACK, 0],
  ['has another last message', {1: 1, 2: 9}, {}, WENT_BACK, 1],
  ['has only later messages', {1: 8, 3: 9}, {}, WENT_BACK, 1],
  ['went back and has grown', {1: 1, 2: 8, 3: 9}, {compares: true}, WENT_BACK, 1],
  ['lacks a message that was read', {1: 1, 2: 2}, {read: true}, WENT_BACK, 0],
  ['was created later', {1: 8, 2: 9}, {created: 7}, RECREATED, 0],
  ['reports another old creation time', {1: 1, 2: 2}, {created: 1}, 'same', 0],
])('a stream that %s', async (_, messages, options, result, gets) => {
  expect(await check(messages, options)).toEqual([result, gets])
})
