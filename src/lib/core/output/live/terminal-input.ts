// Reads the keyboard for programs that take turns with others: `nats shell` and the live screens.
// process.stdin cannot be reused after its end, and in Bun, the runtime of the executable, a stream
// of node:tty cannot stop reading. A `TerminalInput` can be created, paused and destroyed at will.
import {createReadStream, read} from 'node:fs'
import {Readable} from 'node:stream'
import type {ReadStream} from 'node:tty'
import {isBackground} from '../job.ts'
import {isTerminal} from '../terminal.ts'

/** The terminal at stdin, to set its mode. With Node, it is also read through this stream. */
let device: ReadStream | undefined

/** Whether a handle is the shared stream, which `nats shell` must not close after a command. */
export const isTerminalDevice = (handle: unknown): boolean =>
  handle !== undefined && handle === device

function openDevice(): ReadStream {
  device ??= new (process.getBuiltinModule('node:tty').ReadStream)(0).once('end', () => {
    device = undefined
  })
  return device
}

/** Receives what the user types, and null at the end. */
type Receive = (chunk: Uint8Array | null) => void

/**
 * Reads the terminal.
 *
 * @returns a function that stops, so that the next program gets all keys
 */
const readTerminal = (receive: Receive): (() => void) =>
  EXECUTABLE === 'bun' ? readWithBun(receive) : readWithNode(receive)

function readWithNode(receive: Receive): () => void {
  const stream = openDevice()
  const end = () => receive(null)
  stream.on('data', receive).on('end', end).resume()
  return () => {
    stream.off('data', receive).off('end', end).pause()
    stopReading(stream)
  }
}

/** The private part of a stream that `stopReading` needs. */
type Reading = {
  _handle?: {reading: boolean; readStop: () => void}
  _readableState: {reading: boolean}
}

/**
 * After `pause`, Node would read another key, which the next program needs. It stops process.stdin
 * in the same way.
 */
function stopReading(stream: ReadStream): void {
  const {_handle: handle, _readableState: state} = stream as unknown as Reading
  if (!handle?.reading) return
  state.reading = false
  handle.reading = false
  handle.readStop()
}

/** A stream of node:tty would wait for the next key in a thread, which cannot be stopped. */
function readWithBun(receive: Receive): () => void {
  const reader = Bun.file(0).stream().getReader()
  let isStopped = false
  const readAll = async () => {
    while (!isStopped) {
      const {value, done} = await reader.read()
      if (value) receive(value)
      if (done) break
    }
  }

  const end = () => {
    if (!isStopped) receive(null)
  }

  readAll().then(end, end)
  return () => {
    isStopped = true
    void reader.cancel()
  }
}

/** The stream that reads the terminal now. */
let activeInput: TerminalInput | undefined

/**
 * Reads what the user types. Only one of these streams reads at a time: resuming one pauses the
 * other.
 */
export class TerminalInput extends Readable {
  readonly isTTY = true
  private readonly sharedDevice = openDevice()
  private cancelRead = () => {}

  get isRaw(): boolean {
    return this.sharedDevice.isRaw
  }

  /**
   * Does nothing in the background, where the system would stop the program for it. readline calls
   * it there on SIGCONT, which `kill` in a shell sends to a job that Ctrl+Z has stopped.
   */
  setRawMode(isRaw: boolean): this {
    if (!isBackground()) this.sharedDevice.setRawMode(isRaw)
    return this
  }

  override resume(): this {
    if (activeInput !== this) activeInput?.pause()
    // If this stream is reading already, it starts anew, so that no key arrives twice.
    this.stopIfActive()
    activeInput = this
    this.cancelRead = readTerminal((chunk) => this.push(chunk))
    return super.resume()
  }

  override pause(): this {
    this.stopIfActive()
    return super.pause()
  }

  private stopIfActive(): void {
    if (activeInput !== this) return
    activeInput = undefined
    this.cancelRead()
  }

  override _read(): void {}

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.stopIfActive()
    done(error)
  }
}

/** `destroy` closes descriptor 0 despite `autoClose`. The next command needs it. */
const WITHOUT_CLOSING = {read, close: (_fd: number, done: () => void) => done()}

/** A new stream for stdin, because one that was closed or read to its end cannot be reused. */
export const newInput = (): Readable =>
  isTerminal(0)
    ? new TerminalInput()
    : createReadStream('', {fd: 0, autoClose: false, fs: WITHOUT_CLOSING})
