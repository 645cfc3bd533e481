import type {Msg} from '@nats-io/nats-core'
import {expect, onTestFinished, test, vi} from 'vitest'
import type {Reporter} from '#core/output/reporter.ts'
import {LoginWatcher} from '#topics/auth/callout/watch.ts'
import {signJwt} from '#topics/auth/jwt/jwt.ts'
import {newKey} from '#topics/auth/jwt/nkeys.ts'

test('two requests for one connection are both reported', () => {
  vi.useFakeTimers()
  onTestFinished(() => {
    vi.useRealTimers()
  })

  const server = newKey('server')
  const nats = {
    type: 'authorization_request' as const,
    server_id: {id: server.getPublicKey()},
    client_info: {id: 7},
  }
  const request = {data: Buffer.from(signJwt({iss: '', sub: 'A', nats}, server))} as unknown as Msg
  const report = vi.fn()
  const watcher = new LoginWatcher([], {report, reporter: {} as Reporter})

  watcher.onRequest(request)
  watcher.onRequest(request)
  const refusal = JSON.stringify({server: nats.server_id, client: nats.client_info, reason: 'no'})
  watcher.onRefusal({string: () => refusal} as Msg)
  vi.runAllTimers()
  expect(report).toHaveBeenCalledTimes(2)
})
