// A `Transport` opens the sockets of one attempt to connect, and reads the INFO of the server. Then
// nats.js does the login. nats.js sends through the transport, but the received data goes to the
// owner, which passes it on. For plain TCP, the executable uses Bun's socket, which starts faster.
//
// `disconnect` only destroys the stream. When the stream has closed for any reason, or at `close`,
// `closeAndReport` tells the owner and nats.js. After `discard`, neither of them is told.
import type {OnReadOpts, Socket} from 'node:net'
import type {Duplex} from 'node:stream'
import type {DetailedPeerCertificate} from 'node:tls'
import type {Transport as NatsTransport, ServerInfo} from '@nats-io/nats-core/internal'
import nodeTransport from '@nats-io/transport-node/package.json' with {type: 'json'}
import {parsePlainJson} from '#core/base/json.ts'
import {MAX_TIMER_MS} from '#core/base/timer.ts'
import {resolveWithBun, tryAddresses} from './bun-connect.ts'
import {BunSocket} from './bun-socket.ts'
import {ClosedByPeer, checkInfo, ServerFault} from './fault.ts'
import {openTunnel} from './http-proxy.ts'
import {MAX_LINE_BYTES} from './scanner.ts'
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

/** The server does not support TLS, which the user requires. */
export class NoTlsOffered extends Error {}

export type ShownCertificate = {
  /** The server's certificate with its chain. */
  peer: DetailedPeerCertificate
  /** An OCSP response (RFC 6960) as DER. */
  staple?: Buffer
}

export type TransportOwner = {
  /** Returns the route of the attempt that begins. */
  attachTransport(transport: Transport): Route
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
  readonly version = nodeTransport.version
  /**
   * The stage that is running, or that has failed. It stays `login` once nats.js has taken over.
   */
  stage: ConnectStage = 'resolve'
  isClosed = false
  closeError?: Error
  route!: Route
  /** The stream for the protocol: the socket, or the websocket over it. */
  stream?: Duplex | BunSocket
  /** The TCP or TLS socket. */
  socket?: Socket | BunSocket
  encrypted = false
  /** Makes nats.js ignore the addresses in the first INFO, which was not encrypted. */
  tlsUpgraded = false
  /** Whether the server requires a client certificate. Known only if its INFO comes before TLS. */
  verifiesClients?: boolean
  /** OCSP response of the server. */
  staple?: Buffer
  /** Rejects `connect`, in any stage. */
  rejectConnect: (error: Error) => void = () => {}
  private readonly owner: TransportOwner
  /** Whether nats.js has begun to read. Until then, data is kept in `earlyChunks`. */
  private isReading = false
  private readonly earlyChunks: Buffer[] = []
  /** Gets everything that has arrived so far, while `readInfo` waits. */
  private onEarlyData?: (received: Buffer) => void
  /** Rejects `readInfo`, if that still waits. */
  private rejectInfo: (error?: Error) => void = () => {}
  /** Whether `read` of the owner has thrown an error. */
  private hasReadFailed = false

  // `closed` waits for both of these promises.
  private readonly whenClosed = Promise.withResolvers<Error | undefined>()
  private readonly whenEstablished = Promise.withResolvers<void>()
  /** To be called when the server has accepted the login. */
  readonly markEstablished = this.whenEstablished.resolve

  constructor(owner: TransportOwner) {
    this.owner = owner
  }

  connect(): Promise<void> {
    this.route = this.owner.attachTransport(this)
    return new Promise((resolve, reject) => {
      this.rejectConnect = reject
      this.runStages().then(resolve, reject)
    })
  }

  private async runStages(): Promise<void> {
    const {server, tls, proxy, passed} = this.route
    try {
      if (proxy) await this.openProxy(proxy)
      else await this.openTcp(server.address ?? server.host, server.port)

      // The request for a websocket may have a token, so TLS cannot wait for the INFO.
      const startsWithTls = server.scheme === 'wss' || (server.scheme === 'ws' && tls.required)
      if (startsWithTls || tls.first) await this.startTls()
      if (isWebSocket(server)) await this.openWebSocket()

      this.stage = 'info'
      const info = checkInfo(await this.readInfo())
      const isPlain = !this.encrypted && !isWebSocket(server)
      this.tlsUpgraded = isPlain && tls.required && !this.route.hasFixedName
      passed?.('info', {info: this.tlsUpgraded ? {...info, connect_urls: undefined} : info})
      if (isPlain && (tls.required || info.tls_required)) await this.upgrade(info)

      this.stage = 'login'
      // A full server sends INFO and -ERR, and hangs up. CONNECT and PING are sent in one write: a
      // second write would fail and end the socket before the -ERR is read.
      const stream = this.stream!
      stream.cork()
      setImmediate(() => stream.uncork())
    } catch (error) {
      this.discard()
      // A socket that closes without an error causes a rejection with undefined.
      throw error ?? new ClosedByPeer()
    }
  }

  /** Starts TLS after the INFO. */
  private async upgrade(info: ServerInfo): Promise<void> {
    if (!info.tls_required && !info.tls_available) throw new NoTlsOffered()
    this.verifiesClients = info.tls_verify === true
    await this.startTls()

    // Anybody on the network path can have added what followed the INFO in plain text.
    const plain = Buffer.concat(this.earlyChunks.splice(0))
    this.earlyChunks.push(plain.subarray(0, plain.indexOf('\r\n') + 2))
    // `readInfo` listens to the plain socket, which the TLS socket has now replaced.
    this.listenToStream()
  }

  /** nats.js begins to iterate when it is ready for data, which from then on goes to the owner. */
  // biome-ignore lint/correctness/useYield: nats.js would parse yielded chunks, and print errors
  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    this.isReading = true
    for (const chunk of this.earlyChunks.splice(0)) this.passToOwner(chunk)
    await this.whenClosed.promise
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

  /**
   * When this resolves, nats.js reports a disconnect and reconnects. So it never resolves for an
   * attempt whose login has failed.
   */
  closed(): Promise<Error | undefined> {
    return this.whenEstablished.promise.then(() => this.whenClosed.promise)
  }

  async close(error?: Error): Promise<void> {
    this.closeAndReport(error)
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

  /**
   * Opens the TCP connection to the server, in the stages `resolve` and `connect`. To a proxy, the
   * stage stays `proxy`, so those two are not reported. `EXECUTABLE` is set by the build.
   */
  private async openTcp(host: string, port: number): Promise<void> {
    if (this.stage === 'resolve' && isIpAddress(host)) this.stage = 'connect'

    if (EXECUTABLE === 'bun' && this.prefersBun()) await this.connectWithBun(host, port)
    else await this.switchToSocket(this.connectWithNode(host, port), 'connect')

    if (this.stage === 'connect') {
      // A socket that was reset at once has no address any more.
      const address = formatAddress({host: this.socket?.remoteAddress ?? host, port})
      this.route.passed?.('connect', {address})
    }
  }

  /** Milliseconds for each address of a host that has several. */
  private get addressTimeout(): number {
    return Math.max(250, Math.ceil(this.route.timeout / 3))
  }

  private async connectWithBun(host: string, port: number): Promise<void> {
    const addresses = await resolveWithBun(host)
    if (this.stage === 'resolve' && !this.isClosed) this.route.passed?.('resolve', {addresses})
    this.stage = 'connect'

    await tryAddresses(addresses, {
      connect: async (address) => {
        if (this.isClosed) throw new ClosedByPeer()
        await this.switchToSocket(
          new BunSocket(address, port, (chunk) => this.receive(chunk)),
          'connect',
        )
      },
      cancel: () => this.disconnect(),
      timeout: this.addressTimeout,
    })
  }

  /** Bun's socket saves loading `node:net`, but proxies, websockets and TLS load that anyway. */
  private prefersBun(): boolean {
    const {proxy, server, tls} = this.route
    return !proxy && !isWebSocket(server) && !tls.required && !tls.first
  }

  private connectWithNode(host: string, port: number): Socket {
    const {proxy, server} = this.route
    const options = {host, port, noDelay: true, autoSelectFamilyAttemptTimeout: this.addressTimeout}

    // The libraries for proxies and websockets read from the socket themselves.
    const {connect} = process.getBuiltinModule('node:net')
    const socket = connect(
      proxy || isWebSocket(server) ? options : {...options, onread: this.readIntoOneBuffer()},
    )

    if (this.stage === 'resolve') this.reportResolvedAddresses(socket)
    return socket
  }

  /**
   * Makes the socket read into one buffer. Allocating one for each read takes longer than the read
   * itself.
   */
  private readIntoOneBuffer(): OnReadOpts {
    return {
      buffer: Buffer.allocUnsafeSlow(READ_BYTES),
      callback: (size, buffer) => {
        const chunk = buffer.subarray(0, size) as Buffer
        // An early chunk is kept, so it must not stay in the buffer of the next read.
        this.receive(this.isReading ? chunk : Buffer.from(chunk))
        return true
      },
    }
  }

  private reportResolvedAddresses(socket: Socket): void {
    const addresses: string[] = []
    socket.on('lookup', (error, address) => {
      if (error) return
      addresses.push(address)
      // All addresses are reported in the same turn of the event loop.
      if (addresses.length === 1) {
        queueMicrotask(() => this.route.passed?.('resolve', {addresses}))
      }
      this.stage = 'connect'
    })
  }

  private async openProxy(proxy: ProxyServer): Promise<void> {
    const {server, passed} = this.route
    this.stage = 'proxy'
    await this.openTcp(proxy.host, proxy.port)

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

  private async startTls(): Promise<void> {
    const {certified, tls, passed, duringHandshake} = this.route
    this.stage = 'tls'
    // Servers refuse a name with a trailing dot (RFC 6066, section 3).
    const servername = isIpAddress(certified) ? undefined : certified.replace(/\.$/, '')

    // Load this only if necessary: it takes a tenth of the start of `nats pub`.
    const {connect: connectTls} = process.getBuiltinModule('node:tls')
    const {withoutInsecureVariable} = await import('./insecure-variable.ts')
    const {delayWriteErrors, writeLargePartsSeparately} = await import('./tls-writes.ts')
    const userOptions = await tls.options()
    if (this.isClosed) throw new ClosedByPeer()
    const options: TlsOptions & {requestOCSP: boolean} = {
      ...userOptions,
      requestOCSP: true,
      // The runtime would pass `servername`, but a certificate may have the name with its dot.
      checkServerIdentity: (_, peer) => userOptions.checkServerIdentity(certified, peer),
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
    await this.switchToSocket(socket, 'secureConnect')
    passed?.('tls', {
      certificate: socket.getPeerCertificate(),
      tls: socket.getProtocol() ?? undefined,
    })
  }

  private async openWebSocket(): Promise<void> {
    this.stage = 'websocket'
    const {createWebSocketStream, WebSocket} = await import('ws')
    // For wss://, the socket is encrypted already. The library only has to speak HTTP over it.
    const url = requestUrl(this.route.server).replace(/^wss/, 'ws')
    const webSocket = new WebSocket(url, {
      createConnection: () => this.socket as Socket,
      // With compression, servers close the connection after a write above their max_payload.
      perMessageDeflate: false,
    })

    // Create the stream within the event, so that no message is lost.
    webSocket.once('open', () => {
      this.stream = createWebSocketStream(webSocket)
      const socket = this.socket as Socket
      // Bytes are counted on the socket, so that a frame that is still arriving is no silence.
      socket.prependListener('data', ({length}) => {
        if (this.isReading) this.owner.noteReceived(length)
      })
    })
    await waitForOpen(webSocket, 'open')
    this.route.passed?.('websocket', {})
  }

  /** Makes a new socket the current one, and waits until it is open. */
  private switchToSocket(
    socket: Socket | BunSocket,
    event: 'connect' | 'secureConnect',
  ): Promise<void> {
    this.socket = socket
    this.stream = socket
    return waitForOpen(socket, event)
  }

  /** Reads the first line of the server, which nats.js reads again later. */
  private readInfo(): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.rejectInfo = reject
      this.onEarlyData = (received) => {
        const end = received.indexOf('\r\n')
        const mayBeInfo = 'INFO'.startsWith(received.toString('latin1', 0, 4).toUpperCase())
        if (end < 0 && mayBeInfo && received.length <= MAX_LINE_BYTES) return

        this.onEarlyData = undefined
        if (!mayBeInfo) return reject(new Error('it does not start with INFO'))
        if (end < 0) return reject(new ServerFault('its INFO does not end'))

        const [, json = ''] = received.toString('utf8', 0, end).match(/^INFO\s+(.*)$/is) ?? []
        try {
          resolve(parsePlainJson(json))
        } catch (error) {
          reject(error)
        }
      }
      this.listenToStream()
    })
  }

  /** Handles the data and the end of the current stream. */
  private listenToStream(): void {
    const stream: NodeJS.EventEmitter = this.stream!
    let failure: Error | undefined
    stream.on('data', (chunk: Buffer) => this.receive(chunk))
    stream.on('error', (error) => {
      failure ??= error
    })

    // The socket below TLS has these listeners, too, but only the current stream counts.
    stream.once('end', () => {
      if (stream === this.stream) this.disconnect()
    })
    stream.once('close', () => {
      if (stream === this.stream) this.closeAndReport(failure)
    })
  }

  /** Gets all data: from `data` events, from `readIntoOneBuffer`, or from a `BunSocket`. */
  private receive(chunk: Buffer) {
    if (this.isReading) return this.passToOwner(chunk)
    this.earlyChunks.push(chunk)
    this.onEarlyData?.(Buffer.concat(this.earlyChunks))
  }

  private passToOwner(chunk: Buffer): void {
    if (this.isClosed || this.hasReadFailed) return

    // The bytes of a websocket were counted when they arrived on the socket.
    const isFromWebSocket = this.stream !== this.socket
    this.owner.noteReceived(isFromWebSocket ? 0 : chunk.length)
    try {
      this.owner.read(chunk)
    } catch (error) {
      this.hasReadFailed = true
      this.owner.broken(error as Error)
    }
  }

  private closeAndReport(error?: Error): void {
    if (this.isClosed) return

    this.isClosed = true
    this.closeError = error
    this.disconnect()
    this.rejectInfo(error)
    // In an earlier stage, `connect` rejects instead.
    if (this.stage !== 'login') return

    this.owner.closed(error)
    this.whenClosed.resolve(error)
  }
}

/** Waits for an event. Rejects if the socket closes first, with its error if any. */
function waitForOpen(socket: NodeJS.EventEmitter, event: string): Promise<void> {
  return new Promise((resolve, reject) => {
    let failure: Error | undefined
    socket.once(event, resolve)
    socket.on('error', (error) => {
      failure ??= error
    })
    socket.once('close', () => reject(failure))
  })
}
