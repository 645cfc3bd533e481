import type {NatsConnection} from '@nats-io/nats-core'
import {within} from '../base/timer.ts'
import {isConfirmed} from '../wire/connection.ts'
import {isConnected} from '../wire/internals.ts'
import type {ProxyServer, Server} from '../wire/server.ts'
import {shuffled} from './attempts.ts'
import {type OpenLogin, openLogins} from './login/open.ts'
import {Session, type SessionOptions} from './session.ts'
import {parseProxy} from './settings/proxy.ts'
import type {Settings} from './settings/settings.ts'
import {type OpenTls, openTls} from './tls/tls.ts'

export type ConnectionEvents = {
  /** A line for the user: disconnected, reconnected, not permitted, … */
  warn(text: string): void
  /** A line of the trace, with --trace. */
  trace?(text: string): void
  /** The connection is lost for good. */
  lost?(error: Error): void
  /** The server refused a publication or subscription; replaces the warning. */
  refused?(error: Error): void
}

/** Everything needed to connect, checked before the first attempt. */
export type Prepared = {
  settings: Settings
  /** For each given server. */
  logins: Map<Server, OpenLogin>
  tls: OpenTls
  proxy?: ProxyServer
}

export async function prepare(
  settings: Settings,
  warn: ConnectionEvents['warn'] = () => {},
): Promise<Prepared> {
  const logins = await openLogins(settings)
  const tls = await openTls(settings, warn)
  return {settings, logins, tls, proxy: parseProxy(settings)}
}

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
  const prepared = await prepare(settings, events.warn)
  return new Session(prepared, events, {
    servers: shuffled(settings.server.value),
    ...options,
  }).open()
}

/**
 * Closes a connection after the server has processed everything that was published, or after
 * `timeout` milliseconds.
 */
export async function closeConnection(connection: NatsConnection, timeout = 1000): Promise<void> {
  if (connection.isClosed()) return

  const wait = (ms: number, work: Promise<void>) => within(ms, work).catch(() => {})
  if (isConnected(connection) && !isConfirmed(connection)) await wait(timeout, connection.flush())
  if (!connection.isClosed()) await wait(timeout / 4, connection.close())
}
