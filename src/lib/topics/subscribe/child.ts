import type {ChildProcess} from 'node:child_process'
import type {Readable} from 'node:stream'
import {spawn} from 'cross-spawn'
import {after, waitAtMost} from '#core/base/timer.ts'
import type {Variables} from '#core/connection/inheritance.ts'
import {isWindows} from '#core/os/platform.ts'
import {waitForOwnSignal} from '#core/os/signals.ts'
import type {OutputStream} from '#core/output/pipe/stream.ts'
import {isErrorTerminal, isInputTerminal} from '#core/output/terminal.ts'

/** Time between SIGTERM and SIGKILL. An interrupted command ends within a second. */
const KILL_MS = 500

/** Time to copy the rest of the output of a program that has exited. */
const COPY_MS = 1000

type ChildOptions = {
  env: Variables
  /** Ends the program. */
  stop: AbortSignal
  /** The file descriptor for its stdout, or the output to which it is copied. */
  stdout: 1 | 2 | OutputStream
  /** Without it, stdin is empty. */
  input?: Uint8Array
  shell?: boolean
}

export type ChildExit = {code: number | null; signal: NodeJS.Signals | null}

/**
 * Runs a program that writes directly to our output, and does not outlive this command.
 *
 * @throws Error if it cannot be started
 */
export function runChild(
  [file, ...args]: [string, ...string[]],
  {env, stop, stdout, input, shell}: ChildOptions,
): Promise<ChildExit> {
  // With a process group of its own, what the program has started can be ended too. On a terminal
  // it stays in ours, where it can prompt and Ctrl+C reaches all processes.
  const detached = !isWindows && !isInputTerminal() && !isErrorTerminal()

  return new Promise((resolve, reject) => {
    const child = spawn(file, args, {
      env: {...process.env, ...env},
      stdio: [input ? 'pipe' : 'ignore', typeof stdout === 'number' ? stdout : 'pipe', 2],
      detached,
      shell,
    })

    const copied = typeof stdout === 'number' ? Promise.resolve() : copy(child.stdout!, stdout)
    const kill = () => sendSignal(child, 'SIGKILL', detached)
    let cancelKill = () => {}
    const terminate = () => {
      sendSignal(child, 'SIGTERM', detached)
      cancelKill = after(KILL_MS, kill)
    }
    const release = () => {
      cancelKill()
      stop.removeEventListener('abort', terminate)
      process.removeListener('exit', kill)
    }
    stop.addEventListener('abort', terminate)
    process.once('exit', kill)

    child.on('error', (error: NodeJS.ErrnoException) => {
      release()
      reject(new Error(START_ERRORS[error.code ?? ''] ?? error.message))
    })
    child.on('exit', async (code, signal) => {
      release()
      await waitForOwnSignal(code, signal)
      // A process that it has left in the background keeps its output open.
      void waitAtMost(COPY_MS, copied).then(() => resolve({code, signal}))
    })

    // The program may exit without reading its input.
    child.stdin?.on('error', () => {}).end(input)
  })
}

/** If the output is closed, so is the source: the program then fails as it would without a copy. */
async function copy(source: Readable, output: OutputStream): Promise<void> {
  try {
    for await (const chunk of source) {
      output.write(chunk)
      await output.taken()
    }
  } catch {
    // The caller sees this in the output.
  }
}

const START_ERRORS: {[code: string]: string} = {
  ENOENT: 'no such program',
  EACCES: 'not permitted to run it',
}

function sendSignal(child: ChildProcess, signal: NodeJS.Signals, isGroup: boolean): void {
  try {
    if (isGroup && child.pid) process.kill(-child.pid, signal)
    else child.kill(signal)
  } catch {
    // It has ended already.
  }
}
