import type {NatsConnection} from '@nats-io/nats-core'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {waitAtMost} from '#core/base/timer.ts'
import {isConfirmed} from '#core/wire/connection.ts'
import {isConnected} from '#core/wire/internals.ts'
import {shuffled} from './attempts.ts'
import {prepare} from './prepare.ts'
import {type ConnectionEvents, Session, type SessionOptions} from './session.ts'
import type {Settings} from './settings/settings.ts'

export type {ConnectionEvents}

/**
 * Connects to the first server that accepts, by default in random order. attempts.ts has the rules
 * for that, and for reconnects.
 *
 * @throws CliError with the reason of each given server
 */
export async function openConnection(
  settings: Settings,
  events: ConnectionEvents,
  options: Partial<SessionOptions> = {},
): Promise<NatsConnection> {
  const prepared = await prepare(settings, events.reporter)
  const servers = shuffled(settings.server.value)
  const open = () => new Session(prepared, events, {servers, ...options}).open()
  const {withheldLogin} = settings
  if (!withheldLogin || withheldLogin.hasOwnLogin) return open()

  const {openWithoutLogin} = await import('./login/without-login.ts')
  return openWithoutLogin(open, settings, events.reporter)
}

/**
 * Closes a connection after the server has processed everything that was published, or after
 * `timeout` milliseconds.
 */
export async function closeConnection(connection: NatsConnection, timeout = 1000): Promise<void> {
  if (connection.isClosed()) return

  const wait = (ms: number, work: Promise<void>) => ifSuccessful(waitAtMost(ms, work))
  if (isConnected(connection) && !isConfirmed(connection)) await wait(timeout, connection.flush())
  if (!connection.isClosed()) await wait(timeout / 4, connection.close())
}
