import type {Msg} from '@nats-io/nats-core'
import {expect, onTestFinished, test} from 'vitest'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {Acknowledger} from '#core/jetstream/consume/acknowledger.ts'
import {SILENT} from '#core/output/reporter.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

test('a batch that is confirmed twice does not end the wait for the next one', async () => {
  const server = await startServer()
  const connection = await openConnection(resolveSettings({server: server.url}, {}), {
    reporter: SILENT,
  })
  onTestFinished(() => closeConnection(connection))

  const {nc} = await connectTo(server.url)
  const second = new Promise<Msg>((resolve) => {
    nc.subscribe('second', {callback: (_, batch) => resolve(batch)})
  })

  async function confirm(first: Msg): Promise<void> {
    for (const batch of [first, first, await second]) {
      batch.respond()
      await nc.flush()
      // The confirmation has arrived.
      await connection.flush()
    }
  }

  const confirming = new Promise<void>((resolve, reject) => {
    nc.subscribe('first', {callback: (_, batch) => void confirm(batch).then(resolve, reject)})
  })
  await nc.flush()

  const acknowledger = new Acknowledger(connection, {kind: '+ACK', acksOnceWritten: true})
  for (const reply of ['first', 'second']) {
    acknowledger.sendWhenRead({replies: [reply], written: undefined, outputEnd: 0, pending: 0})
  }

  let isConfirmed = false
  const confirmed = () => {
    isConfirmed = true
  }

  await acknowledger.finish(Promise.resolve(), {timeout: () => 5000, confirmed, reporter: SILENT})
  await confirming
  expect(isConfirmed).toBe(true)
})

test('"no responders" confirms nothing', async () => {
  const server = await startServer()
  const connection = await openConnection(resolveSettings({server: server.url}, {}), {
    reporter: SILENT,
  })
  onTestFinished(() => closeConnection(connection))

  const acknowledger = new Acknowledger(connection, {kind: '+ACK', acksOnceWritten: true})
  acknowledger.sendWhenRead({replies: ['nobody'], written: undefined, outputEnd: 0, pending: 0})
  // The response arrives before the second PONG.
  const answered = connection.flush().then(() => connection.flush())
  await expect(
    acknowledger.finish(answered, {timeout: () => 50, reporter: SILENT}),
  ).rejects.toThrow('1 acknowledgement not confirmed')
})
