import {closeSync} from 'node:fs'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {delay} from '#core/base/timer.ts'
import {findPipe} from '#core/os/pipes.ts'
import {reopenPipe} from '#core/os/platform.ts'
import {OutputClosed} from '../stdout.ts'
import {isTerminal} from '../terminal.ts'

/**
 * Watches the process that reads our stdout or stderr through a pipe. It notices immediately when
 * that exits, not only with the next write. This works only for pipes on Linux.
 */
export class PipeReaderWatcher {
  /** Rejects with OutputClosed when the reader exits. It stays pending unless `isWatched`. */
  readonly gone: Promise<never>
  /** Whether the output is a pipe or a socket, whose reader can exit. */
  readonly isPipe: boolean
  /** Undefined if the system does not report the exit. */
  private readonly stopWatching: (() => void) | undefined
  /** The same event as `gone`, for waits that can remove their listener. */
  private readonly exitController = new AbortController()

  constructor(fd: 1 | 2 = 1) {
    const {promise, reject} = Promise.withResolvers<never>()
    const exited = () => reject(new OutputClosed())
    this.gone = promise
    this.gone.catch((closed) => this.exitController.abort(closed))
    const kind = isTerminal(fd) ? undefined : findPipe(fd)?.kind
    this.isPipe = kind !== undefined
    if (kind === 'pipe') this.stopWatching = watch(fd, exited)
  }

  get isWatched(): boolean {
    return this.stopWatching !== undefined
  }

  /** Whether only a write shows that the reader has exited. */
  get needsProbe(): boolean {
    return this.isPipe && !this.isWatched
  }

  /**
   * Resolves if the reader is still there after this many milliseconds.
   *
   * @throws OutputClosed
   */
  stays(time: number): Promise<void> {
    // Each race with `gone` would stay in memory until the reader exits.
    return delay(time, this.exitController.signal)
  }

  close(): void {
    this.stopWatching?.()
  }
}

/**
 * Calls `exited` when the last reader of an output exits.
 *
 * @returns a function that stops watching; undefined if the output cannot be watched
 */
function watch(output: number, exited: () => void): (() => void) | undefined {
  // The watching socket needs a descriptor of its own, which it makes non-blocking and closes.
  const fd = reopenPipe(output)
  if (fd === undefined) return undefined
  try {
    return EXECUTABLE === 'bun' ? watchWithBun(fd, exited) : watchWithNode(fd, exited)
  } catch {
    // The runtime may lack these private parts. A write then shows that the reader has exited.
    closeSync(fd)
    return undefined
  }
}

/**
 * Node does not poll a pipe that is open for writing only. It polls a TCP handle, through which the
 * system then reports that the reader has exited.
 */
function watchWithNode(fd: number, exited: () => void): (() => void) | undefined {
  const {TCP, constants: types} = loadTcpBinding()
  const handle = new TCP(types.SOCKET)
  if (handle.open(fd) !== 0) return undefined

  const {Socket} = process.getBuiltinModule('node:net')
  const socket = new Socket({handle, readable: true, writable: false} as object)
  socket.on('error', exited).resume().unref()
  return () => socket.destroy()
}

/** With --pending-deprecation Node would warn, and with --throw-deprecation end the program. */
function loadTcpBinding(): TcpBinding {
  const {noDeprecation} = process
  // The option --no-deprecation makes the property read-only, so that an assignment would throw.
  Reflect.set(process, 'noDeprecation', true)
  try {
    return (process as unknown as {binding(name: string): TcpBinding}).binding('tcp_wrap')
  } finally {
    Reflect.set(process, 'noDeprecation', noDeprecation)
  }
}

type TcpBinding = {
  TCP: new (type: number) => {open(fd: number): number}
  constants: {SOCKET: number}
}

/** Bun, the runtime of the executable, wraps the pipe in a socket that closes with the reader. */
function watchWithBun(fd: number, exited: () => void): () => void {
  let isStopped = false
  const socket = Bun.connect({
    fd,
    socket: {
      data() {},
      close() {
        if (!isStopped) exited()
      },
    },
  })
  ifSuccessful(socket.then((opened) => opened.unref()))
  return () => {
    isStopped = true
    ifSuccessful(socket.then((opened) => opened.end()))
  }
}
