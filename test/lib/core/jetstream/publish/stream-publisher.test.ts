import type {Msg} from '@nats-io/nats-core'
import {expect, onTestFinished, test} from 'vitest'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {StreamPublisher} from '#core/jetstream/publish/stream-publisher.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startServer} from '#support/servers/server.ts'

const connection = await connectAsCommand((await startServer()).url)
const data = new Uint8Array()
const ignore = () => {}

test('a message whose acknowledgement arrives during the recovery is not sent again', async () => {
  const attempts: Msg[] = []
  connection.subscribe('late', {callback: (_, attempt) => void attempts.push(attempt)})
  connection.subscribe('api.STREAM.LIST', {
    callback: (_, request) => {
      attempts[0]!.respond('{"stream":"S","seq":1}')
      request.respond('{"streams":[{"config":{"name":"S","duplicate_window":120000000000}}]}')
    },
  })

  const api = new JetStreamApi(connection, {prefix: 'api', timeout: 1000})
  const publisher = new StreamPublisher(api, {onStored: ignore, onRefused: ignore})
  onTestFinished(() => publisher.close())
  publisher.send({subject: 'late', data, headers: [['Nats-Msg-Id', '1']]})
  await publisher.answeredAll()
  await publisher.ready()
  await connection.flush()
  expect(attempts).toHaveLength(1)
})

test('after a failure, the recovery of a held message is not started again and again', async () => {
  const MAX_CALLS = 1000
  const failure = new Error('the output is closed')
  let calls = 0

  const publisher: StreamPublisher = new StreamPublisher(
    new JetStreamApi(connection, {timeout: 1000}),
    {
      onStored: ignore,
      onRefused: ignore,
      afterAnswers() {
        calls++
        // An endless loop would block this process. A message that never gets an answer ends it.
        if (calls === MAX_CALLS) {
          publisher.close()
          publisher.send({subject: 'nobody', data})
        }
        throw failure
      },
    },
  )
  onTestFinished(() => publisher.close())
  publisher.send({subject: 'nobody', data})
  await expect(publisher.answeredAll()).rejects.toBe(failure)
  // "No responders" arrives before the PONG.
  await connection.flush()
  expect(calls).toBeLessThan(MAX_CALLS)
})
