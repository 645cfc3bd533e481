import {
  type Authenticator,
  type NatsConnection,
  type Status,
  setTransportFactory,
} from '@nats-io/nats-core/internal'
import {Connection, type Handler} from './connection.ts'
import {ClosedByPeer, isRecoverable, rejectsCredentials} from './fault.ts'
import {formatAddress, type Route, type Server} from './server.ts'
import {Transport, type TransportOwner} from './transport.ts'

export type ClientOptions = Omit<Route, 'server' | 'certified'> & {
  servers: Server[]
  authenticators: Map<Server, Authenticator>
  name: string
  inboxPrefix?: string
}

/** A nats.js connection that uses our transport. */
export class Client implements TransportOwner {
  readonly connection: Connection
  readonly handler: Handler
  /** The protocol violation, or the error in a message handler, that ended the connection. */
  fault: Error | undefined
  /** The refusal of the credentials that ended the attempts to reconnect. */
  refusal: Error | undefined
  /** The transport of the current or last attempt to connect. */
  transport: Transport | undefined
  private readonly options: ClientOptions
  private readonly first: Server
  /** The server whose connection was lost last. */
  private lost: string | undefined
  /** Whether the credentials were refused since the last successful login. */
  private wasRefused = false
  /** Why the server ended the last login. It does not repeat that when it refuses the next one. */
  private ending: Error | undefined

  constructor(options: ClientOptions, first: Server) {
    this.options = options
    this.first = first
    const {name, timeout, inboxPrefix, tls, authenticators} = options
    setTransportFactory({factory: () => new Transport()})

    this.connection = new Connection((status) => this.react(status), {
      owner: this,
      servers: [formatAddress(first)],
      name,
      timeout,
      inboxPrefix,
      authenticator: (nonce) => authenticators.get(this.server)!(nonce),
      tls: tls.required ? {} : undefined,
      maxReconnectAttempts: -1,
      // nats.js would count timeouts as refusals, and remember them after a successful login.
      ignoreAuthErrorAbort: true,
      reconnectTimeWait: 1000,
      reconnectJitter: 500,
      // By default nats.js first tries the lost server again, and waits for it if it is stuck.
      reconnectToServer: (servers) => {
        const other = this.lost && servers[0]?.listen === this.lost ? servers[1] : undefined
        this.lost = undefined
        return other ?? null
      },
      pingInterval: 20_000,
      // watchPongs handles missing PONGs, because it distinguishes a slow server from a hung one.
      maxPingOut: Number.MAX_SAFE_INTEGER,
      resolve: false,
      noAsyncTraces: true,
    })
    this.handler = this.connection.protocol
  }

  /**
   * The server of the current connection or attempt, as given in the settings. If its address was
   * learned from INFO, this is the first server.
   */
  get server(): Server {
    return this.serverAt(this.connection.getServer())
  }

  serverAt(address: string): Server {
    const {first, options} = this
    return [first, ...options.servers].find((server) => formatAddress(server) === address) ?? first
  }

  /** Connects to the first server. Later it reconnects to any of them. */
  async connect(): Promise<NatsConnection> {
    const {handler, options, first} = this
    try {
      await handler.dialLoop()
    } catch (error) {
      this.transport?.discard()
      throw error
    }

    // An error may arrive together with the response to the login.
    if (this.fault) {
      void handler.close(this.fault)
      throw this.fault
    }

    for (const server of options.servers) {
      if (server !== first) handler.servers.addServer(formatAddress(server))
    }

    return this.connection
  }

  dial(
    transport: Transport,
    {hostname: host, port, tlsName}: Parameters<TransportOwner['dial']>[1],
  ): Route {
    this.transport = transport
    this.fault = undefined
    const address = formatAddress({host, port})
    const given = this.serverAt(address)
    const isGiven = formatAddress(given) === address

    return {
      ...this.options,
      server: isGiven ? given : {...given, host, port},
      certified: isGiven || !tlsName ? host : tlsName,
    }
  }

  noteReceived(bytes: number): void {
    this.handler.link.noteReceived(bytes)
  }

  read(chunk: Buffer): void {
    this.handler.tap.read(chunk)
  }

  /** Ends the current attempt to connect, or an established connection for good. */
  broken(error: Error): void {
    const {handler} = this
    this.fault = error
    if (!handler.connectError) {
      handler.close(error)
      return
    }

    handler.connectError(error)
    this.transport?.disconnect()
  }

  /** Fails a login at once if the server hangs up, without waiting for the timeout. */
  closed(error?: Error): void {
    this.handler.connectError?.(error ?? new ClosedByPeer())
  }

  private react(status: Status): void {
    if (status.type === 'disconnect') this.lost = status.server
    if (status.type === 'reconnect') this.loggedIn()
    if (status.type !== 'error') return

    if (/authentication (expired|revoked)/i.test(status.error.message)) this.ending = status.error
    if (rejectsCredentials(status.error)) this.refused(status.error)
    else if (status.error.name === 'ProtocolError') this.reject(status.error)
  }

  private loggedIn(): void {
    this.wasRefused = false
    this.refusal = undefined
    this.ending = undefined
    this.handler.abortReconnect = false
  }

  /** Gives up at the second refusal: one may come from a server that is not ready yet. */
  private refused(error: Error): void {
    if (this.wasRefused) {
      this.refusal = this.ending ?? error
      this.handler.abortReconnect = true
    }
    this.wasRefused = true
  }

  /** Handles an error from the server that is neither a refused login nor a refused permission. */
  private reject(error: Error): void {
    const {connectError} = this.handler
    if (connectError) connectError(error)
    else if (!isRecoverable(error)) this.broken(error)
  }
}
