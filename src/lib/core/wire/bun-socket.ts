import {EventEmitter} from 'node:events'
import type {Duplex} from 'node:stream'

/** Smaller parts of a corked write are copied into one, which is faster than a write for each. */
const MAX_JOINED_BYTES = 16 * 1024

/**
 * A TCP connection through Bun's own socket, with the members and events of `net.Socket` that the
 * transport uses. Loading `node:net` would take a tenth of a short command.
 */
export class BunSocket extends EventEmitter {
  readonly remoteAddress: string
  readonly remotePort: number
  bytesWritten = 0
  /** Bytes that the operating system has not accepted yet. */
  writableLength = 0
  private onData: (chunk: Buffer) => void
  private handle?: BunHandle
  private queue: Uint8Array[] = []
  private corks = 0
  private isFull = false
  private paused = false
  private isDestroyed = false

  /** @param onData receives the data, which is faster than an event */
  constructor(address: string, port: number, onData: (chunk: Buffer) => void) {
    super()
    this.onData = onData
    this.remoteAddress = address
    this.remotePort = port

    const socket = {
      open: (handle: BunHandle) => this.open(handle),
      data: (_: BunHandle, chunk: Buffer) => this.onData(chunk),
      drain: () => this.drain(),
      error: (_: BunHandle, error: Error) => this.destroy(error),
      close: (_: BunHandle, error?: Error) => this.destroy(error),
    }
    Bun.connect({hostname: address, port, socket}).catch((error) => this.destroy(error))
  }

  write(bytes: Uint8Array): void {
    this.bytesWritten += bytes.length
    const isIdle = this.handle && this.corks === 0 && this.queue.length === 0
    const accepted = isIdle ? Math.max(0, this.handle!.write(bytes)) : 0
    if (accepted === bytes.length) return

    if (isIdle) this.isFull = true
    this.writableLength += bytes.length - accepted
    this.queue.push(bytes.subarray(accepted))
  }

  cork(): void {
    this.corks++
  }

  uncork(): void {
    this.corks--
    if (this.queue.length > 1 && this.writableLength <= MAX_JOINED_BYTES) {
      this.queue = [Buffer.concat(this.queue)]
    }
    this.send()
  }

  pause(): void {
    this.paused = true
    this.handle?.pause()
  }

  resume(): void {
    this.paused = false
    this.handle?.resume()
  }

  isPaused(): boolean {
    return this.paused
  }

  destroy(error?: Error): void {
    if (this.isDestroyed) return

    const {handle} = this
    this.isDestroyed = true
    this.handle = undefined
    handle?.close()
    process.nextTick(() => {
      if (error) this.emit('error', error)
      this.emit('close')
    })
  }

  /** A stream for `node:tls`, if the server turns out to require TLS. It gets all further data. */
  toDuplex(): Duplex {
    const {Duplex} = process.getBuiltinModule('node:stream')
    const duplex = new Duplex({
      read: () => this.resume(),
      write: (bytes, _, done) => {
        this.write(bytes)
        if (this.isFull) this.once('drain', done)
        else done()
      },
      destroy: (error, done) => {
        this.destroy()
        done(error)
      },
    })

    this.onData = (chunk) => duplex.push(chunk) || this.pause()
    this.on('error', (error) => duplex.destroy(error))
    this.on('close', () => duplex.push(null))
    return duplex
  }

  private open(handle: BunHandle): void {
    if (this.isDestroyed) {
      handle.close()
      return
    }

    this.handle = handle
    handle.setNoDelay(true)
    this.emit('connect')
  }

  private drain(): void {
    this.isFull = false
    this.send()
    if (!this.isFull) this.emit('drain')
  }

  private send(): void {
    const {handle, queue} = this
    if (!handle || this.corks > 0) return

    while (queue.length > 0 && !this.isFull) {
      const bytes = queue[0]!
      const accepted = Math.max(0, handle.write(bytes))
      this.writableLength -= accepted
      this.isFull = accepted < bytes.length
      if (this.isFull) queue[0] = bytes.subarray(accepted)
      else queue.shift()
    }
  }
}
