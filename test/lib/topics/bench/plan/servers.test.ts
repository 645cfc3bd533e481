import type {NatsConnection} from '@nats-io/nats-core'
import {expect, test} from 'vitest'
import {resolveServers, type Settings} from '#core/connection/settings/settings.ts'
import {keepConnectedServer} from '#topics/bench/plan/servers.ts'

test.each(['127.0.0.1', '[::1]'])('only the connected server on %s is kept', (host) => {
  const value = `nats://${host}:1001,nats://${host}:1002`
  const settings = {
    server: resolveServers({value, source: {from: 'flag', name: '--server'}}),
  } as Settings
  const connection = {getServer: () => `${host}:1002`} as NatsConnection
  expect(keepConnectedServer(settings, connection).server.value).toMatchObject([{port: 1002}])
})
