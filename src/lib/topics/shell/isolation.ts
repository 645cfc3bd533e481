import type {EventEmitter} from 'node:events'
import type {Readable} from 'node:stream'
import {isTerminalDevice, newInput} from '#core/output/live/terminal-input.ts'
import {outputStreams} from '#core/output/terminal.ts'

type Handle = Partial<Pick<import('node:net').Socket, 'removeAllListeners' | 'on' | 'destroy'>>

/**
 * Open sockets, files and child processes. Node has no public function that returns them. Without
 * the private one, whatever a command leaves open stays open until the shell ends.
 */
function openHandles(): Handle[] {
  try {
    return (process as unknown as {_getActiveHandles(): Handle[]})._getActiveHandles()
  } catch {
    return []
  }
}

type Options = {
  /** Opens stdin if the command reads it (default: a new stream for the real stdin). */
  input?: () => Readable
  /** Returns the handles that stay open. */
  kept?: () => unknown[]
}

/**
 * Runs a command in this process as if it had its own. It gets a new stdin. Afterwards, this
 * removes the listeners, sockets and files that would end with a process.
 *
 * @param run returns the exit code
 */
export async function isolate(
  run: () => Promise<number>,
  {input = newInput, kept}: Options = {},
): Promise<number> {
  const keptHandles = new Set<unknown>(openHandles())
  const simulateExit = trackListeners(process, ...outputStreams())
  const previousStdin = Object.getOwnPropertyDescriptor(process, 'stdin')!
  let stdin: Readable | undefined
  const get = () => {
    stdin ??= input()
    return stdin
  }
  Object.defineProperty(process, 'stdin', {configurable: true, get})

  const code = await run()

  simulateExit(code)
  for (const handle of kept?.() ?? []) keptHandles.add(handle)
  for (const handle of openHandles()) {
    if (keptHandles.has(handle) || isTerminalDevice(handle)) continue
    handle.removeAllListeners?.()
    handle.on?.('error', () => {})
    handle.destroy?.()
  }
  // A pending read would take the input of the next command.
  if (stdin && !stdin.closed) await destroyAndWait(stdin)
  Object.defineProperty(process, 'stdin', previousStdin)
  return code
}

const destroyAndWait = (stream: Readable) =>
  new Promise<void>((resolve) => stream.destroy().once('close', resolve))

/**
 * Returns a function that removes the listeners added from now on. It calls those for `exit` with
 * the exit code.
 */
function trackListeners(...emitters: EventEmitter[]): (code: number) => void {
  const listeners = (emitter: EventEmitter) =>
    emitter
      .eventNames()
      .flatMap((name) => emitter.rawListeners(name).map((listener) => ({name, listener})))
  const known = new Set(
    emitters.flatMap((emitter) => listeners(emitter).map(({listener}) => listener)),
  )

  return (code) => {
    for (const emitter of emitters) {
      for (const {name, listener} of listeners(emitter)) {
        if (known.has(listener)) continue
        emitter.removeListener(name, listener as () => void)
        if (name === 'exit') listener.call(process, code)
      }
    }
  }
}
