import {expect, onTestFinished, test} from 'vitest'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {PublishCondition} from '#core/jetstream/publish/condition.ts'
import {InFlight, type InFlightMessage} from '#core/jetstream/publish/in-flight.ts'
import {Recovery} from '#core/jetstream/publish/recovery.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startServer} from '#support/servers/server.ts'

test('a message is not sent again if the connection is lost during the search for its stream', async () => {
  const {url} = await startServer()
  const connection = await connectAsCommand(url)
  const inFlight = new InFlight<Outgoing>(connection)
  const condition = new PublishCondition()
  const sent: boolean[] = []
  let isConnected = true
  let searches = 0

  // The publisher checks all conditions regularly.
  const ticks = setInterval(() => {
    isConnected = true
    condition.wake()
  }, 10)
  onTestFinished(() => clearInterval(ticks))

  const reportStored = (message: InFlightMessage<Outgoing>) =>
    inFlight.markStored(message, undefined)
  const recovery = new Recovery({
    api: new JetStreamApi(connection, {timeout: 5000}),
    inFlight,
    condition,
    streams: {
      isCertain: false,
      get: () => undefined,
      forgetStreams() {},
      async find() {
        searches++
        if (searches === 1) isConnected = false
        return {duplicateWindow: 120_000}
      },
    },
    mayRetry: () => true,
    outOfOrder: false,
    isConnected: () => isConnected,
    publish(message) {
      sent.push(isConnected)
      reportStored(message)
    },
    reportStored,
    refuse: () => {},
  })
  inFlight.hold(inFlight.add({subject: 's', data: new Uint8Array()}, undefined), {})
  await recovery.run()
  expect(sent).toEqual([true])
})
