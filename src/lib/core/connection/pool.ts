import type {NatsConnection} from '@nats-io/nats-core'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {forwardTo} from '#core/output/reporter.ts'
import {isConnected, listSockets, removeSubscriptions} from '#core/wire/internals.ts'
import {getLink} from '#core/wire/link.ts'
import {type ConnectionEvents, closeConnection, openConnection} from './connect.ts'
import type {Settings} from './settings/settings.ts'

type Pooled = {
  connection: Promise<NatsConnection>
  /** Receives the events: the running command, or the shell between commands. */
  events: ConnectionEvents
}

/** Undefined if the connection cannot be opened. Only the caller of `connect` gets that error. */
const ifOpened = ({connection}: Pooled) => ifSuccessful(connection)

/** Keeps connections open between the commands of a shell. */
export class ConnectionPool {
  private readonly pooled = new Map<string, Pooled>()
  private readonly idle: ConnectionEvents
  /** One object for equal servers, by which `Session` remembers that they use TLS. */
  private readonly servers = new Map<string, Settings['server']>()

  /** @param idle receives the events of connections that no command uses */
  constructor(idle: ConnectionEvents) {
    this.idle = idle
  }

  /**
   * Returns the open connection with these settings, or a new one. It does not wait for a lost
   * connection to be restored, because a new one fails at once and with the reason.
   */
  async connect(settings: Settings, events: ConnectionEvents): Promise<NatsConnection> {
    const key = JSON.stringify(settings)
    const known = this.pooled.get(key)
    if (known) {
      const connection = await known.connection
      if (isConnected(connection)) {
        known.events = events
        getLink(connection).forgetDelay()
        return connection
      }
      this.pooled.delete(key)
      await closeConnection(connection)
    }

    const serverKey = JSON.stringify(settings.server)
    const server = this.servers.getOrInsert(serverKey, settings.server)
    const pooled: Pooled = {
      events,
      connection: openConnection(
        {...settings, server},
        {
          reporter: forwardTo((notice) => pooled.events.reporter.report(notice)),
          lost: (error) => pooled.events.lost?.(error),
        },
      ),
    }
    this.pooled.set(key, pooled)
    pooled.connection.catch(() => this.pooled.delete(key))
    return pooled.connection
  }

  /**
   * Takes back the connection of a command that has ended.
   *
   * @param isReusable false if the command was interrupted, and may still use it
   */
  async release(connection: NatsConnection, isReusable: boolean): Promise<void> {
    for (const [key, pooled] of this.pooled) {
      if ((await ifOpened(pooled)) !== connection) continue
      pooled.events = this.idle
      removeSubscriptions(connection)
      if (isReusable && isConnected(connection)) return
      this.pooled.delete(key)
    }
    await closeConnection(connection)
  }

  /** The sockets of all connections. */
  async sockets(): Promise<unknown[]> {
    const connections = await Promise.all([...this.pooled.values()].map(ifOpened))
    return connections.flatMap((connection) => (connection ? listSockets(connection) : []))
  }

  async close(): Promise<void> {
    for (const pooled of this.pooled.values()) {
      const connection = await ifOpened(pooled)
      if (connection) await closeConnection(connection)
    }
    this.pooled.clear()
  }
}
