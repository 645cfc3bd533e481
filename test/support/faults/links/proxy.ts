import {type AddressInfo, connect, createServer, type Socket} from 'node:net'
import {splitOperations} from '../../proxies/operations.ts'
import {type Clock, realNow, sleep} from '../clock.ts'
import type {Side} from '../faults.ts'
import {Responses} from '../responses.ts'
import type {Link} from './cases.ts'
import {StalledHeartbeats} from './heartbeats.ts'
import {Lane} from './lane.ts'

/** Real time for what is due, on a busy machine. */
const DUE_MS = 10_000
/** Operations after which a server may send many messages. */
const STARTS_FLOW = /^H?PUB \$JS\.(API\.(CONSUMER|DIRECT|STREAM\.SNAPSHOT)|FC|SNAPSHOT\.ACK)\./

/**
 * The bytes that the client has read from all connections, and written to the present one. Until it
 * has logged in, the latter are unknown.
 */
export type ClientBytes = {read: number; written?: number; isPaused?: boolean}

type Options = {
  port: number
  link: Link
  clock: Clock
  /** The connection is lost when this many bytes have arrived in one direction. */
  cutAfter: number
  countClientBytes(): ClientBytes
}

/** An operation of the protocol, with the times of the clock at which it was sent and arrived. */
export type Passage = {side: Side; line: string; sent: number; arrived: number}

/** A proxy that is as slow as a link, and loses nothing. */
export class LinkProxy {
  /** The bytes that have arrived from each side. */
  readonly carried = {client: 0, server: 0}
  readonly passages: Passage[] = []
  /** The number of connections so far. */
  connections = 0
  wasCut = false
  private readonly options: Options
  private readonly listener = createServer((socket) =>
    this.current?.isOpen ? this.acceptProbe(socket) : this.accept(socket),
  )
  private current: Connection | undefined
  private isSilent = false

  constructor(options: Options) {
    this.options = options
  }

  /** Whether the client may be waiting for something that the server sends in real time. */
  get isIdle(): boolean {
    return !this.isSilent && this.current?.isIdle === true
  }

  async listen(): Promise<string> {
    await new Promise<void>((resolve) => this.listener.listen(0, '127.0.0.1', resolve))
    return `nats://127.0.0.1:${(this.listener.address() as AddressInfo).port}`
  }

  /** From now on the server is stuck. What it has sent still arrives. */
  silence(): void {
    this.isSilent = true
    this.current?.silence()
  }

  /** Resolves when both ends have done what they do at once, so that only time is missing. */
  async settle(): Promise<void> {
    const {clock, countClientBytes} = this.options
    const end = realNow() + DUE_MS
    for (let turn = 1; realNow() < end; turn++) {
      await clock.waitForProgram()
      const {current} = this
      if (!current?.isOpen) return

      if (current.isFlowing) {
        // Otherwise the clock would drain a backlog before the server has sent all of it.
        current.isFlowing = false
        await sleep(1)
      } else if (!current.isWaiting(countClientBytes())) {
        return
      } else if (turn > 10) {
        await sleep(1)
      }
    }
  }

  close(): void {
    this.current?.cut()
    this.listener.close()
  }

  /** A second connection only looks whether the server sends its INFO. */
  private acceptProbe(client: Socket): void {
    const {port, clock} = this.options
    client.on('error', () => {})
    if (this.isSilent) return

    const server = connect(port, '127.0.0.1').on('error', () => {})
    server.pipe(client)
    const closed = new Promise((resolve) => client.resume().once('close', resolve))
    void clock.holdFor(closed).then(() => server.destroy())
  }

  private accept(client: Socket): void {
    const {port, link, clock, cutAfter, countClientBytes} = this.options
    const connection = new Connection(client, connect(port, '127.0.0.1'), link, {
      sent: (side, line) => {
        const sent = clock.elapsed
        return () => this.passages.push({side, line, sent, arrived: clock.elapsed})
      },
      carried: (side, bytes) => {
        this.carried[side] += bytes
        if (this.wasCut || this.carried[side] < cutAfter) return
        this.wasCut = true
        connection.cut()
      },
    })

    connection.clientBytes.read = countClientBytes().read
    this.connections++
    this.current = connection
    if (this.isSilent) connection.silence()
  }
}

type Watcher = {
  /** Returns a function that is called when the operation has arrived. */
  sent(side: Side, line: string): () => void
  carried(side: Side, bytes: number): void
}

/** The connections of the client to the proxy, and of the proxy to the server. */
class Connection {
  isOpen = true
  /** Whether the server has just sent something, or was asked for many messages. */
  isFlowing = false
  /** What the client should count when it has caught up. */
  readonly clientBytes = {written: 0, read: 0}
  private readonly sockets: Socket[]
  private readonly up: Lane
  private readonly down: Lane
  private readonly responses = new Responses()
  private readonly heartbeats: StalledHeartbeats
  private isSilent = false

  constructor(client: Socket, server: Socket, link: Link, watcher: Watcher) {
    const {responses, clientBytes} = this
    this.sockets = [client, server]
    for (const socket of this.sockets) {
      socket.setNoDelay()
      socket.on('error', () => {}).on('close', () => this.cut())
    }

    this.up = new Lane(link.up, link.rtt / 2, ({length}) => watcher.carried('client', length))
    this.down = new Lane(link.down, link.rtt / 2, (bytes) => {
      clientBytes.read += bytes.length
      client.write(bytes)
      watcher.carried('server', bytes.length)
    })

    const sendDown = (line: string, bytes: Buffer) =>
      this.down.send(bytes, watcher.sent('server', line))
    this.heartbeats = new StalledHeartbeats(sendDown)

    splitOperations(client, (line, bytes) => {
      if (!this.isOpen) return
      const arrived = watcher.sent('client', line)
      clientBytes.written += bytes.length
      // A server does nothing with a part of an operation.
      this.up.send(bytes, () => {
        arrived()
        if (this.isSilent) return
        responses.noteSent(line)
        responses.noteForwarded(line)
        this.heartbeats.noteForwarded(line)
        if (STARTS_FLOW.test(line)) this.isFlowing = true
        server.write(bytes)
      })
    })

    splitOperations(server, (line, bytes) => {
      if (!this.isOpen || this.isSilent) return
      if (!responses.noteReceived(line)) this.isFlowing = true
      this.heartbeats.noteReceived(line)
      sendDown(line, bytes)
    })
  }

  get isIdle(): boolean {
    return this.isOpen && this.up.isEmpty && this.down.isEmpty
  }

  /** Whether bytes are on their way between real sockets, or the server has yet to respond. */
  isWaiting({read, written, isPaused}: ClientBytes): boolean {
    const {clientBytes} = this
    const isUnread = !isPaused && read < clientBytes.read
    if (written !== undefined && (isUnread || written > clientBytes.written)) return true
    return !this.isSilent && this.responses.areDue
  }

  silence(): void {
    this.isSilent = true
    this.heartbeats.stopAll()
  }

  /** What is on the link is lost. */
  cut(): void {
    if (!this.isOpen) return
    this.isOpen = false
    this.heartbeats.stopAll()
    this.up.clear()
    this.down.clear()
    for (const socket of this.sockets) socket.destroySoon()
  }
}
