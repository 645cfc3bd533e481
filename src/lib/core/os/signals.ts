import {setMaxListeners} from 'node:events'
import {readFileSync} from 'node:fs'
import {CliError} from '#core/base/errors.ts'
import {delay, MAX_TIMER_MS} from '#core/base/timer.ts'
import {signalState} from './write.ts'

/** How long (ms) an interrupted command may take to drain. */
const GRACE_MS = 900
/** The time (ms) after that for printing its error, and for closing its connections. */
const CLOSE_MS = 50
/**
 * `timeout` and service managers signal the process and its group. A second signal within this time
 * (ms) is ignored.
 */
const REPEATED_SIGNAL_MS = 100
/**
 * SIGBREAK is Ctrl+Break on Windows, which sends SIGHUP when the window is closed and has no
 * SIGTERM.
 */
const CODES = {SIGINT: 130, SIGTERM: 143, SIGHUP: 129, SIGBREAK: 149} as const

/** The signals that commands handle. */
export const SIGNALS = Object.keys(CODES) as (keyof typeof CODES)[]

export const toExitCode = (signal: NodeJS.Signals): number => CODES[signal as keyof typeof CODES]

/** Whether the program was started with `nohup`. This must be read before SIGHUP has a listener. */
export const IGNORES_HANGUP = readIgnoredHangup() ?? isChildOfNohup()

/** Undefined without /proc, and in Node, which resets all ignored signals when it starts. */
function readIgnoredHangup(): boolean | undefined {
  if (!process.versions.bun) return undefined
  try {
    // SIGHUP is the lowest bit of a hexadecimal mask.
    return /^SigIgn:.*[13579bdf]$/m.test(readFileSync('/proc/self/status', 'utf8'))
  } catch {
    return undefined
  }
}

/** bash and zsh put the path of the program that they start in the variable `_`. */
function isChildOfNohup(): boolean {
  return process.env._?.endsWith('/nohup') ?? false
}

/**
 * Runs a call that may block for ever, such as reading a pipe. No signal handler can run during
 * that time, so a signal ends the process as if there were none.
 */
export function withDefaultSignals<T>(call: () => T): T {
  const signals = SIGNALS.filter((signal) => signal !== 'SIGHUP' || !IGNORES_HANGUP)
  const handlers = signals.map((signal) => ({signal, listeners: process.listeners(signal)}))
  for (const signal of signals) process.removeAllListeners(signal)
  try {
    return call()
  } finally {
    for (const {signal, listeners} of handlers) {
      for (const listener of listeners) process.on(signal, listener)
    }
  }
}

/**
 * Call this when a program has exited. Ctrl+C reaches it and us together, but its exit can be
 * reported before our own signal, and would then count as a failure.
 */
export async function waitForOwnSignal(code: number | null, signal: string | null): Promise<void> {
  if (code !== 0) await delay(signal === 'SIGINT' || code === CODES.SIGINT ? 50 : 1)
}

/** Interrupted by a signal before completion: exit code 128 + the signal's number. */
export class Interrupted extends CliError {
  constructor(signal: keyof typeof CODES) {
    super('interrupted', {exitCode: toExitCode(signal)})
  }
}

/** Handles signals for a command. */
export class Interruption {
  private readonly controller = new AbortController()
  private readonly listeners = SIGNALS.map(
    (signal) => [signal, () => this.receive(signal)] as const,
  )
  private readonly drainController = new AbortController()
  private handled = false
  private drainTimeout: number | undefined
  /** When SIGTERM began the time of --drain-timeout. */
  private drainingSince: number | undefined
  /** When the first signal arrived. */
  private at?: number
  private handOver?: (signal: NodeJS.Signals) => void
  private reject?: (error: Error) => void
  private expire!: (exitCode: number) => void
  /**
   * Resolves with the exit code when the time after a signal is up. The command must then end,
   * whatever it still waits for.
   */
  readonly expired = new Promise<number>((resolve) => {
    this.expire = resolve
  })
  gotSigint = false
  /** How long (ms) draining may take. */
  grace = GRACE_MS
  /** Receives SIGHUP, which then does not interrupt the command. */
  onHangup = IGNORES_HANGUP ? () => {} : undefined

  /**
   * Installs the signal handlers.
   *
   * @returns a promise that rejects when the command must end at once: it does not handle signals,
   *   did not drain in time or received a second signal, or `fail` was called
   */
  listen(): Promise<never> {
    Object.assign(signalState, {interrupted: undefined, withDefaultSignals})
    // Each concurrent transfer listens to it. Node warns about more than ten listeners.
    setMaxListeners(0, this.controller.signal)
    for (const [signal, listener] of this.listeners) process.on(signal, listener)
    const forced = new Promise<never>((_, reject) => {
      this.reject = reject
    })
    forced.catch(() => {})
    return forced
  }

  /** Removes the signal handlers, for a process that outlives the command. */
  stopListening(): void {
    for (const [signal, listener] of this.listeners) process.off(signal, listener)
  }

  private receive(signal: keyof typeof CODES): void {
    this.gotSigint ||= signal === 'SIGINT'
    if (signal === 'SIGHUP' && this.onHangup) this.onHangup()
    else if (this.handOver) this.handOver(signal)
    else if (signal === 'SIGTERM' && this.drainTimeout && !this.isInterrupted) this.drain()
    else this.interrupt(new Interrupted(signal))
  }

  private drain(): void {
    const interrupt = () => this.isInterrupted || this.interrupt(new Interrupted('SIGTERM'))
    if (this.drainingSince === undefined) {
      this.drainingSince = performance.now()
      this.drainController.abort(new Interrupted('SIGTERM'))
      setTimeout(interrupt, Math.min(this.drainTimeout!, MAX_TIMER_MS)).unref()
    } else if (performance.now() - this.drainingSince >= REPEATED_SIGNAL_MS) {
      interrupt()
    }
  }

  private interrupt(interrupted: Interrupted): void {
    this.at ??= performance.now()
    const first = this.at
    // A command with more time to drain has no more time for a terminal that has stalled.
    signalState.interrupted = {error: interrupted, deadline: first + GRACE_MS}
    const end = () => {
      this.fail(interrupted)
      const left = Math.max(0, first + GRACE_MS - performance.now()) + CLOSE_MS
      setTimeout(this.expire, left, interrupted.exitCode).unref()
    }

    if (!this.handled) {
      end()
    } else if (!this.controller.signal.aborted) {
      this.controller.abort(interrupted)
      setTimeout(end, this.grace).unref()
    } else if (performance.now() - first >= REPEATED_SIGNAL_MS) {
      end()
    }
  }

  /**
   * Aborted by the first signal. A command that uses this must drain and end by itself, which
   * counts as success; to report incomplete work, throw `reason`.
   */
  get signal(): AbortSignal {
    this.handled = true
    return this.controller.signal
  }

  /**
   * For --drain-timeout: from now on, SIGTERM only aborts the returned signal. It interrupts the
   * command after the timeout, or when it is repeated.
   */
  allowDraining(timeout: number | undefined): AbortSignal | undefined {
    this.drainTimeout = timeout
    return timeout === undefined ? undefined : this.drainController.signal
  }

  /** Call this when the work is done: a reader that has stalled gets only the usual time. */
  limitGrace(): void {
    this.grace = GRACE_MS
    const {aborted, reason} = this.controller.signal
    if (aborted) setTimeout(this.expire, GRACE_MS, reason.exitCode).unref()
  }

  /** The error for work that a signal has left incomplete, also with --drain-timeout. */
  get reason(): Interrupted | undefined {
    return this.controller.signal.reason ?? this.drainController.signal.reason
  }

  /** The exit code for the signal that the command drains after, if there was one. */
  get exitCode(): number | undefined {
    return this.reason?.exitCode
  }

  get isInterrupted(): boolean {
    return this.at !== undefined
  }

  /** Ends the command at once, as when its connection is lost for good. */
  readonly fail = (error: Error): void => this.reject?.(error)

  /** Passes all signals to a program that the command runs. */
  passTo(handOver: (signal: NodeJS.Signals) => void): void {
    this.handOver = handOver
  }
}
