import type {Msg} from '@nats-io/nats-core'
import {expect, test} from 'vitest'
import {sendRepeatedly} from '#core/jetstream/api/repeat.ts'
import {until} from '#support/servers/client.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startServer} from '#support/servers/server.ts'

const {url} = await startServer()
const RESPONSE = {subject: 'response'} as Msg

/** Starts a request, whose attempts the test settles itself. */
async function startRequest(isLost: () => Promise<boolean>) {
  const connection = await connectAsCommand(url)
  const attempts: {resolve(response: Msg): void; reject(error: Error): void}[] = []
  const send = () => new Promise<Msg>((resolve, reject) => attempts.push({resolve, reject}))
  return {connection, attempts, response: sendRepeatedly(connection, send, 60_000, isLost)}
}

test('an expensive request is repeated only when it is lost, and any response counts', async () => {
  let checks = 0
  const {attempts, response} = await startRequest(async () => ++checks === 2)
  await until(() => attempts.length === 2)
  expect(checks).toBe(2)

  attempts[0]!.resolve(RESPONSE)
  expect(await response).toBe(RESPONSE)
})

test('a reconnect repeats a request, and the error of the old attempt is ignored', async () => {
  const {connection, attempts, response} = await startRequest(async () => false)
  await connection.reconnect()
  await until(() => attempts.length > 1)

  attempts[0]!.reject(new Error('disconnected'))
  attempts.at(-1)!.resolve(RESPONSE)
  expect(await response).toBe(RESPONSE)
})
