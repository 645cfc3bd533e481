// A `Client` connects and reconnects. nats.js runs the loop of attempts and does the handshake, but
// a `Dialer` chooses the server and the times of each attempt. For each attempt, nats.js causes
// these calls, in this order: `chooseServer`, a wait, `runAttempt`, `attachTransport`, and
// `authenticate` after the INFO. A transport counts as a connection only after the login, so
// nats.js reports one `disconnect` and one `reconnect` for an outage, not for each attempt.
import {
  type Auth,
  type NatsConnection,
  type ServerInfo,
  type Status,
  setTransportFactory,
  TimeoutError,
} from '@nats-io/nats-core/internal'
import {setDeadline} from '#core/base/timer.ts'
import {Connection, type ConnectionOwner, type Handler} from './connection.ts'
import {ClosedByPeer, isRecoverable} from './fault.ts'
import {type ConnectStage, formatAddress, type Route, type StageResult} from './server.ts'
import {Transport, type TransportOwner} from './transport.ts'

/** One attempt to connect. Times are in milliseconds. */
export type PlannedAttempt = {
  route: Route
  authenticate(nonce?: string): Auth | Promise<Auth>
  /** The time to wait before the attempt. */
  wait: number
  /** The time limit for the whole attempt. */
  timeout: number
  /** The time limit for the first response of the server. */
  responseTimeout: number
}

/** Chooses the attempts of a client, and gets their outcomes. */
export type Dialer = {
  /** @throws the error that ends the attempts */
  next(): PlannedAttempt
  /** The server of the attempt has sent its INFO. */
  informed(info: ServerInfo): void
  failed(error: Error, transport: Transport): Promise<void>
  connected(): void
}

export type ClientOptions = {
  name: string
  /** In milliseconds. */
  timeout: number
  inboxPrefix?: string
  requiresTls: boolean
}

/** The stages that only pass if the server has sent something. */
const RESPONSE_STAGES: ConnectStage[] = ['tls', 'websocket', 'info']

/** A nats.js connection that uses our transport, and makes the attempts that a dialer chooses. */
export class Client implements TransportOwner, ConnectionOwner {
  readonly connection: Connection
  readonly handler: Handler
  /** The protocol violation, or the error in a message handler, that ended the connection. */
  fatalError: Error | undefined
  private readonly dialer: Dialer
  /** The current or last attempt. `chooseServer` sets it. */
  private currentAttempt!: PlannedAttempt
  /** The transport of the attempt that began last. `attachTransport` sets it. */
  private transport!: Transport
  /** `runAttempt` starts this timeout, and the first response of the server cancels it. */
  private cancelResponseTimeout = () => {}

  constructor({name, timeout, inboxPrefix, requiresTls}: ClientOptions, dialer: Dialer) {
    this.dialer = dialer
    // The factory is global, but a connection keeps the one that is set when it is created.
    setTransportFactory({factory: () => new Transport(this)})

    this.connection = new Connection(this, {
      name,
      timeout,
      inboxPrefix,
      authenticator: (nonce, signal) => this.authenticate(nonce, signal),
      tls: requiresTls ? {} : undefined,
      // With these options, nats.js neither chooses a server, nor waits, nor gives up by itself.
      reconnectToServer: () => this.chooseServer(),
      waitOnFirstConnect: true,
      maxReconnectAttempts: -1,
      ignoreAuthErrorAbort: true,
      // With a delay of 0, it would still wait after the system's clock was set back.
      reconnectDelayHandler: () => -Infinity,
      pingInterval: 20_000,
      // PongWatcher handles missing PONGs, because it distinguishes a slow server from a hung one.
      maxPingOut: Number.MAX_SAFE_INTEGER,
      resolve: false,
      noAsyncTraces: true,
    })
    this.handler = this.connection.protocol
  }

  /** @throws the error with which the dialer gave up */
  async connect(): Promise<NatsConnection> {
    await this.handler.dialLoop().catch((error: Error) => {
      // nats.js wraps the error of `reconnectToServer` in one of its own.
      throw error.cause ?? error
    })
    return this.connection
  }

  private chooseServer() {
    this.currentAttempt = this.dialer.next()
    // nats.js only connects to servers in its list, and adds the advertised ones after the login.
    this.connection.setServers([formatAddress(this.currentAttempt.route.server)])
    return {server: this.connection.getServers()[0]!, delay: this.currentAttempt.wait}
  }

  /** Limits the time of an attempt, and tells the dialer its outcome. */
  async runAttempt(connectAndLogIn: () => Promise<void>): Promise<void> {
    const {handler, dialer, currentAttempt} = this
    const timeOut = () => this.failAttempt(new TimeoutError())
    const cancelTimeout = setDeadline(currentAttempt.timeout, timeOut)
    this.cancelResponseTimeout = setDeadline(currentAttempt.responseTimeout, timeOut)
    const cancelTimeouts = () => {
      cancelTimeout()
      this.cancelResponseTimeout()
    }

    try {
      await connectAndLogIn().finally(cancelTimeouts)
    } catch (error) {
      if (!handler.isEnding) await dialer.failed(error as Error, this.transport)
      throw error
    }

    this.transport.markEstablished()
    dialer.connected()
  }

  /** Keeps the transport of the attempt that begins, and returns the route that it has to open. */
  attachTransport(transport: Transport): Route {
    const {route} = this.currentAttempt
    this.transport = transport
    this.fatalError = undefined

    const onStagePassed = (stage: ConnectStage, result: StageResult) => {
      route.passed?.(stage, result)
      // The host name of an attempt that has timed out may still be resolved.
      if (transport !== this.transport) return
      if (RESPONSE_STAGES.includes(stage)) this.cancelResponseTimeout()
      if (result.info) this.dialer.informed(result.info)
    }
    return {...route, passed: onStagePassed}
  }

  /** An error only fails the attempt. If it were thrown, nats.js would not try again. */
  private authenticate(nonce?: string, abandoned?: AbortSignal): Auth | Promise<Auth> {
    const fail = (error: unknown) => {
      if (!abandoned?.aborted) this.failAttempt(error as Error)
    }
    try {
      const auth = this.currentAttempt.authenticate(nonce)
      return auth instanceof Promise ? auth.catch(fail) : auth
    } catch (error) {
      fail(error)
    }
  }

  /** Fails the login that nats.js waits for. Undefined from a login until the next attempt. */
  private get rejectLogin(): ((error: Error) => void) | undefined {
    return this.handler.connectError
  }

  /** nats.js waits first for the transport to connect, and then for the login. This fails both. */
  private failAttempt(error: Error): void {
    this.rejectLogin?.(error)
    this.transport.rejectConnect(error)
    this.transport.disconnect()
  }

  noteReceived(bytes: number): void {
    this.handler.link.noteReceived(bytes)
  }

  read(chunk: Buffer): void {
    this.handler.tap.read(chunk)
  }

  /** Ends the current attempt to connect, or an established connection for good. */
  broken(error: Error): void {
    this.fatalError = error
    const isConnecting = this.rejectLogin !== undefined
    if (isConnecting) this.failAttempt(error)
    else this.handler.close(error)
  }

  /** Fails a login at once if the server hangs up, without waiting for the timeout. */
  closed(error?: Error): void {
    this.rejectLogin?.(error ?? new ClosedByPeer())
  }

  /** Handles an error from the server that is neither a refused login nor a refused permission. */
  handleStatus(status: Status): void {
    if (status.type !== 'error' || status.error.name !== 'ProtocolError') return

    if (this.rejectLogin) this.rejectLogin(status.error)
    else if (!isRecoverable(status.error)) this.broken(status.error)
  }
}
