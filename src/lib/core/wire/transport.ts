import type {OnReadOpts, Socket} from 'node:net'
import type {Duplex} from 'node:stream'
import type {DetailedPeerCertificate} from 'node:tls'
import type {ConnectionOptions, Transport as NatsTransport} from '@nats-io/nats-core/internal'
import {version} from '@nats-io/transport-node/package.json'
import {parsePlainJson} from '#core/base/json.ts'
import {MAX_TIMER_MS} from '#core/base/timer.ts'
import {resolveWithBun, tryAddresses} from './bun-connect.ts'
import {BunSocket} from './bun-socket.ts'
import {ClosedByPeer, checkInfo, ServerFault} from './fault.ts'
import {openTunnel} from './http-proxy.ts'
import {
  type ConnectStage,
  formatAddress,
  isIpAddress,
  isWebSocket,
  type ProxyServer,
  type Route,
  requestUrl,
  type TlsOptions,
} from './server.ts'

/** Larger than the usual chunk of an object, so that most arrive whole. */
const READ_BYTES = 256 * 1024
const MAX_INFO_BYTES = 1024 * 1024

/** The server does not support TLS, which the user requires. */
export class NoTlsOffered extends Error {}

export type ShownCertificate = {
  /** The server's certificate with its chain. */
  peer: DetailedPeerCertificate
  /** An OCSP response (RFC 6960) as DER. */
  staple?: Buffer
}

/** The owner of a transport, which nats.js passes on with the connection options. */
export type TransportOwner = {
  /** Returns the route of the attempt that begins. */
  dial(transport: Transport): Route
  /** Data has arrived. With a websocket, `read` only follows when a frame is complete. */
  noteReceived(bytes: number): void
  read(chunk: Buffer): void
  /** `read` threw an error; it is not called again. */
  broken(error: Error): void
  /** The server closed the connection, possibly before it answered the login. */
  closed(error?: Error): void
}

/**
 * A connection to one server: TCP or a proxy, optionally TLS, optionally a websocket. Unlike
 * the transport of nats.js, it reports stages, supports proxies and certificates for IP addresses,
 * and does not print errors.
 */
export class Transport implements NatsTransport {
  readonly lang = 'nats.js'
  readonly version = version
  stage: ConnectStage = 'resolve'
  isClosed = false
  closeError?: Error
  route!: Route
  /** The stream for the protocol: the socket, or the websocket over it. */
  stream?: Duplex | BunSocket
  /** The TCP or TLS socket. */
  socket?: Socket | BunSocket
  encrypted = false
  /** Whether the server requires a client certificate. Known only if its INFO comes before TLS. */
  verifiesClients?: boolean
  /** OCSP response of the server. */
  staple?: Buffer
  /** Rejects `connect`, in any stage. */
  abort: (error: Error) => void = () => {}
  private owner!: TransportOwner
  /** Received before nats.js starts reading. */
  private early: Buffer[] | undefined = []
  private onEarly?: (early: Buffer) => void
  /** Rejects the stage that waits for the server. */
  private fail: (error?: Error) => void = () => {}
  private isBroken = false
  private resolveClosed!: (error?: Error) => void
  private readonly whenClosed = new Promise<Error | undefined>((resolve) => {
    this.resolveClosed = resolve
  })
  /** To be called when the server has accepted the login. */
  establish!: () => void
  private readonly whenEstablished = new Promise<void>((resolve) => {
    this.establish = resolve
  })

  connect(_address: unknown, options: ConnectionOptions): Promise<void> {
    this.owner = (options as {owner?: TransportOwner}).owner!
    this.route = this.owner.dial(this)
    return new Promise((resolve, reject) => {
      this.abort = reject
      this.passStages().then(resolve, reject)
    })
  }

  private async passStages(): Promise<void> {
    const {server, tls, proxy, passed} = this.route
    try {
      if (proxy) await this.openProxy(proxy)
      else await this.open(server.address ?? server.host, server.port)

      // The request for a websocket may have a token, so TLS cannot wait for the INFO.
      const startsWithTls = server.scheme === 'wss' || (server.scheme === 'ws' && tls.required)
      if (startsWithTls || tls.first) await this.encrypt()
      if (isWebSocket(server)) await this.upgrade()

      this.stage = 'info'
      const info = checkInfo(await this.readInfo())
      passed?.('info', {info})

      if (!this.encrypted && !isWebSocket(server)) {
        if (tls.required && !info.tls_required && !info.tls_available) throw new NoTlsOffered()
        if (tls.required || info.tls_required) {
          this.verifiesClients = info.tls_verify === true
          await this.encrypt()
          this.listen()
        }
      }

      this.stage = 'login'
      // A full server sends INFO and -ERR, and hangs up. CONNECT and PING are sent in one write: a
      // second write would fail and end the socket before the -ERR is read.
      const stream = this.stream!
      stream.cork()
      setImmediate(() => stream.uncork())
    } catch (error) {
      this.discard()
      throw error ?? new ClosedByPeer()
    }
  }

  // biome-ignore lint/correctness/useYield: nats.js would parse yielded chunks, and print errors
  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    const {early = []} = this
    this.early = undefined
    for (const chunk of early) this.read(chunk)
    await this.whenClosed
  }

  send(frame: Uint8Array): void {
    if (!this.isClosed) this.stream?.write(frame)
  }

  /** Sends several buffers in one write, without copying them. */
  sendParts(parts: Uint8Array[]): void {
    const {stream} = this
    if (this.isClosed || !stream) return
    stream.cork()
    for (const part of parts) if (part.length > 0) stream.write(part)
    stream.uncork()
  }

  /** When this resolves, nats.js reports a disconnect and reconnects. A refused login is neither. */
  closed(): Promise<Error | undefined> {
    return this.whenEstablished.then(() => this.whenClosed)
  }

  async close(error?: Error): Promise<void> {
    this.finish(error)
  }

  isEncrypted(): boolean {
    return this.encrypted
  }

  /** Ends the connection at once: a stuck server accepts no last write. */
  disconnect(): void {
    this.stream?.destroy()
  }

  /** Ends an attempt to connect without reporting it. */
  discard(): void {
    this.isClosed = true
    this.disconnect()
  }

  private async open(host: string, port: number): Promise<void> {
    if (this.stage === 'resolve' && isIpAddress(host)) this.stage = 'connect'

    if (EXECUTABLE === 'bun' && this.prefersBun()) await this.connectWithBun(host, port)
    else await this.use(this.connectWithNode(host, port), 'connect')

    if (this.stage === 'connect') {
      // A socket that was reset at once has no address any more.
      const address = formatAddress({host: this.socket?.remoteAddress ?? host, port})
      this.route.passed?.('connect', {address})
    }
  }

  /** Milliseconds for each address of a host that has several. */
  private get attemptTimeout(): number {
    return Math.max(250, Math.ceil(this.route.timeout / 3))
  }

  private async connectWithBun(host: string, port: number): Promise<void> {
    const addresses = await resolveWithBun(host)
    if (this.stage === 'resolve' && !this.isClosed) this.route.passed?.('resolve', {addresses})
    this.stage = 'connect'

    await tryAddresses(addresses, {
      connect: async (address) => {
        if (this.isClosed) throw new ClosedByPeer()
        await this.use(new BunSocket(address, port, (chunk) => this.take(chunk)), 'connect')
      },
      cancel: () => this.disconnect(),
      timeout: this.attemptTimeout,
    })
  }

  /** Proxies, websockets and TLS load `node:net` anyway. */
  private prefersBun(): boolean {
    const {proxy, server, tls} = this.route
    return !proxy && !isWebSocket(server) && !tls.required && !tls.first
  }

  private connectWithNode(host: string, port: number): Socket {
    const {proxy, server} = this.route
    const options = {host, port, noDelay: true, autoSelectFamilyAttemptTimeout: this.attemptTimeout}

    // The libraries for proxies and websockets read from the socket themselves.
    const {connect} = process.getBuiltinModule('node:net')
    const socket = connect(
      proxy || isWebSocket(server) ? options : {...options, onread: this.reusedBuffer()},
    )

    if (this.stage === 'resolve') this.noteAddresses(socket)
    return socket
  }

  /**
   * Makes the socket read into one buffer. Allocating one for each read takes longer than the read
   * itself.
   */
  private reusedBuffer(): OnReadOpts {
    return {
      buffer: Buffer.allocUnsafeSlow(READ_BYTES),
      callback: (size, buffer) => {
        const chunk = buffer.subarray(0, size) as Buffer
        this.take(this.early ? Buffer.from(chunk) : chunk)
        return true
      },
    }
  }

  private noteAddresses(socket: Socket): void {
    const addresses: string[] = []
    socket.on('lookup', (error, address) => {
      if (error) return
      // All addresses are reported in the same turn of the event loop.
      if (addresses.push(address) === 1) {
        queueMicrotask(() => this.route.passed?.('resolve', {addresses}))
      }
      this.stage = 'connect'
    })
  }

  private async openProxy(proxy: ProxyServer): Promise<void> {
    const {server, passed} = this.route
    this.stage = 'proxy'
    await this.open(proxy.host, proxy.port)

    if (proxy.kind === 'HTTP') await openTunnel(this.socket as Socket, proxy, server)
    else await this.openSocks(proxy)
    passed?.('proxy', {address: formatAddress(proxy)})
  }

  private async openSocks({host, port, user, password}: ProxyServer): Promise<void> {
    const {server} = this.route
    const {default: socks} = await import('socks')
    await socks.SocksClient.createConnection({
      command: 'connect',
      proxy: {host, port, type: 5, userId: user, password},
      destination: {host: server.host, port: server.port},
      existing_socket: this.socket as Socket,
      // The deadline of the connection must come first, because it has the right exit code.
      timeout: MAX_TIMER_MS,
    })
  }

  private async encrypt(): Promise<void> {
    const {certified, tls, passed, duringHandshake} = this.route
    this.stage = 'tls'
    // Servers refuse a name with a trailing dot (RFC 6066, section 3).
    const servername = isIpAddress(certified) ? undefined : certified.replace(/\.$/, '')

    // Load this only if necessary: it takes a tenth of the start of `nats pub`.
    const {connect: connectTls} = process.getBuiltinModule('node:tls')
    const {withoutInsecureVariable} = await import('./insecure-variable.ts')
    const {delayWriteErrors, writeLargePartsSeparately} = await import('./tls-writes.ts')
    const given = await tls.options()
    if (this.isClosed) throw new ClosedByPeer()
    const options: TlsOptions & {requestOCSP: boolean} = {
      ...given,
      requestOCSP: true,
      // The runtime would pass `servername`, which may lack the dot.
      checkServerIdentity: (_, peer) => given.checkServerIdentity(certified, peer),
    }
    const plain = this.socket instanceof BunSocket ? this.socket.toDuplex() : this.socket
    const socket = withoutInsecureVariable(() =>
      connectTls({socket: plain, host: certified, servername, ...options}),
    )
    socket.once('OCSPResponse', (staple: Buffer | null) => {
      this.staple = staple ?? undefined
    })
    if (EXECUTABLE === 'bun') writeLargePartsSeparately(socket)
    delayWriteErrors(socket)
    this.encrypted = true
    if (duringHandshake) setImmediate(duringHandshake)
    await this.use(socket, 'secureConnect')
    passed?.('tls', {
      certificate: socket.getPeerCertificate(),
      tls: socket.getProtocol() ?? undefined,
    })
  }

  private async upgrade(): Promise<void> {
    this.stage = 'websocket'
    const {createWebSocketStream, WebSocket} = await import('ws')
    const url = requestUrl(this.route.server).replace(/^wss/, 'ws')
    const web = new WebSocket(url, {
      createConnection: () => this.socket as Socket,
      // With compression, servers close the connection after a write above their max_payload.
      perMessageDeflate: false,
    })

    // Create the stream within the event, so that no message is lost.
    web.once('open', () => {
      this.stream = createWebSocketStream(web)
      const socket = this.socket as Socket
      socket.prependListener('data', ({length}) => this.early || this.owner.noteReceived(length))
    })
    await opened(web, 'open')
    this.route.passed?.('websocket', {})
  }

  private use(socket: Socket | BunSocket, event: 'connect' | 'secureConnect'): Promise<void> {
    this.socket = socket
    this.stream = socket
    return opened(socket, event)
  }

  /** Reads the first line of the server, which nats.js reads again later. */
  private readInfo(): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.fail = reject
      this.onEarly = (early) => {
        const end = early.indexOf('\r\n')
        const mayBeInfo = 'INFO'.startsWith(early.toString('latin1', 0, 4).toUpperCase())
        if (end < 0 && mayBeInfo && early.length <= MAX_INFO_BYTES) return

        this.onEarly = undefined
        if (!mayBeInfo) return reject(new Error('it does not start with INFO'))
        if (end < 0) return reject(new ServerFault('its INFO does not end'))

        const [, json = ''] = early.toString('utf8', 0, end).match(/^INFO\s+(.*)$/is) ?? []
        try {
          resolve(parsePlainJson(json))
        } catch (error) {
          reject(error)
        }
      }
      this.listen()
    })
  }

  private listen(): void {
    const stream: NodeJS.EventEmitter = this.stream!
    let failure: Error | undefined
    stream.on('data', (chunk: Buffer) => this.take(chunk))
    stream.on('error', (error) => {
      failure ??= error
    })
    stream.once('end', () => stream === this.stream && this.disconnect())

    // The socket below TLS has these listeners, too, but only the current stream counts.
    stream.once('close', () => stream === this.stream && this.finish(failure))
  }

  private take(chunk: Buffer) {
    if (!this.early) return this.read(chunk)
    this.early.push(chunk)
    this.onEarly?.(Buffer.concat(this.early))
  }

  private read(chunk: Buffer): void {
    if (this.isClosed || this.isBroken) return

    this.owner.noteReceived(this.stream === this.socket ? chunk.length : 0)
    try {
      this.owner.read(chunk)
    } catch (error) {
      this.isBroken = true
      this.owner.broken(error as Error)
    }
  }

  private finish(error?: Error): void {
    if (this.isClosed) return

    this.isClosed = true
    this.closeError = error
    this.disconnect()
    this.fail(error)
    if (this.stage !== 'login') return

    this.owner.closed(error)
    this.resolveClosed(error)
  }
}

/** Waits for an event. Rejects if the socket closes first, with its error if any. */
function opened(socket: NodeJS.EventEmitter, event: string): Promise<void> {
  return new Promise((resolve, reject) => {
    let failure: Error | undefined
    socket.once(event, resolve)
    socket.on('error', (error) => {
      failure ??= error
    })
    socket.once('close', () => reject(failure))
  })
}
