// This file decides what a signal such as SIGINT does to a command. There are up to three phases:
// 1. Grace: if the command has read `Interruption.signal`, that AbortSignal is aborted, and the
//    command has `grace` ms to finish by itself. Other commands skip this phase, and a second
//    signal ends it.
// 2. Forced: the promise of `listen` rejects. The command prints its error and closes connections.
// 3. Expired: `expired` resolves, and the command ends, whatever it still waits for.
// With --drain-timeout, SIGTERM first begins draining: the command only finishes the work that it
// has. The three phases follow when that time is up, or at another signal.
//
// The phases take less than a second, unless the command raises `grace` to finish its current step.
// Output that a slow reader has not taken by then is lost, and the exit code is 128 + the signal's
// number. The last line can then be truncated, except for short lines on Linux (pipe-queue.ts).

import {readFileSync} from 'node:fs'
import {CliError} from '#core/base/errors.ts'
import {delay, MAX_TIMER_MS} from '#core/base/timer.ts'
import {signalState} from './write.ts'

/** How long (ms) an interrupted command usually has to finish. */
const GRACE_MS = 900
/** The time (ms) after that for printing its error, and for closing its connections. */
const CLOSE_MS = 50
/**
 * A second signal within this time (ms) is ignored, because the program `timeout` and service
 * managers signal both the process and its group.
 */
const REPEATED_SIGNAL_MS = 100
/** Windows has no SIGTERM. It sends SIGBREAK for Ctrl+Break, and SIGHUP for a closed window. */
const EXIT_CODES = {SIGINT: 130, SIGTERM: 143, SIGHUP: 129, SIGBREAK: 149} as const

/** The signals that commands handle. */
export const SIGNALS = Object.keys(EXIT_CODES) as (keyof typeof EXIT_CODES)[]

/** 128 + the number of a signal in SIGNALS. */
export const toExitCode = (signal: NodeJS.Signals): number =>
  EXIT_CODES[signal as keyof typeof EXIT_CODES]

/** Whether the program was started with `nohup`. This must be read before SIGHUP has a listener. */
export const IGNORES_HANGUP = readIgnoredHangup() ?? isChildOfNohup()

/** Only Bun with /proc can tell, because Node resets all ignored signals when it starts. */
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
 * reported before our own signal, and would then count as a failure. So this waits briefly after
 * a failure, and longer if the program seems to have got SIGINT.
 */
export async function waitForOwnSignal(code: number | null, signal: string | null): Promise<void> {
  if (code === 0) return
  const gotSigint = signal === 'SIGINT' || code === EXIT_CODES.SIGINT
  await delay(gotSigint ? 50 : 1)
}

/** Interrupted by a signal before completion: exit code 128 + the signal's number. */
export class Interrupted extends CliError {
  constructor(signal: keyof typeof EXIT_CODES) {
    super('interrupted', {exitCode: toExitCode(signal)})
  }
}

type UnfinishedWork = {
  /** Interrupts the command. It is undefined until a signal arrives. */
  onEnd?: () => never
}

/** Set during `finishBeforeInterrupt`. */
let unfinishedWork: UnfinishedWork | undefined

/**
 * Waits for steps that must not end halfway. If a command does not handle signals, the first one
 * interrupts it only afterwards.
 *
 * @throws Interrupted after such a signal, so that the command does not begin its next step
 */
export function finishBeforeInterrupt<T>(work: Promise<T>): Promise<T> {
  const current: UnfinishedWork = {}
  unfinishedWork = current
  return work.finally(() => {
    unfinishedWork = undefined
    current.onEnd?.()
  })
}

/** Handles the signals for one command. */
export class Interruption {
  private readonly listeners = SIGNALS.map(
    (signal) => [signal, () => this.receive(signal)] as const,
  )
  /** Set by `passTo`. It then receives the signals, and they do not interrupt the command. */
  private forwardSignal?: (signal: NodeJS.Signals) => void

  /** Set by `allowDraining`, in milliseconds; undefined without --drain-timeout. */
  private drainTimeout: number | undefined
  /** The first SIGTERM sets the time and aborts the controller, if there is a `drainTimeout`. */
  private drainingSince: number | undefined
  private readonly drainController = new AbortController()

  /** When a signal began to wait for `unfinishedWork`. */
  private waitingSince?: number
  /** When the first signal interrupted the command. Draining does not count. */
  private interruptedAt?: number
  /** Set when the command reads `signal`. Only then does it get the grace phase. */
  private finishesByItself = false
  /** These three begin the phases grace, forced and expired. */
  private readonly graceController = new AbortController()
  private rejectForced?: (error: Error) => void
  private readonly expiry = Promise.withResolvers<number>()

  /**
   * Resolves with the exit code when the time after a signal is up. The command must then end,
   * whatever it still waits for.
   */
  readonly expired = this.expiry.promise
  /** Whether SIGINT has arrived, also if it was forwarded. */
  gotSigint = false
  /** How long (ms) the command may take to finish after a signal. A command can raise it. */
  grace = GRACE_MS
  /** Receives SIGHUP, which then does not interrupt the command. */
  onHangup = IGNORES_HANGUP ? () => {} : undefined

  /**
   * Installs the signal handlers.
   *
   * @returns a promise that rejects when the command must end at once: it does not handle signals,
   *   did not finish in time or received a second signal, or `fail` was called
   */
  listen(): Promise<never> {
    // Blocking writes must know about signals, and write.ts does not import this file.
    Object.assign(signalState, {interrupted: undefined, withDefaultSignals})
    for (const [signal, listener] of this.listeners) process.on(signal, listener)
    const forced = new Promise<never>((_, reject) => {
      this.rejectForced = reject
    })
    forced.catch(() => {})
    return forced
  }

  /** Removes the signal handlers, for a process that outlives the command. */
  stopListening(): void {
    for (const [signal, listener] of this.listeners) process.off(signal, listener)
  }

  private receive(signal: keyof typeof EXIT_CODES): void {
    this.gotSigint ||= signal === 'SIGINT'
    if (signal === 'SIGHUP' && this.onHangup) {
      this.onHangup()
    } else if (this.forwardSignal) {
      this.forwardSignal(signal)
    } else if (signal === 'SIGTERM' && this.drainTimeout && !this.isInterrupted) {
      this.drainOrInterrupt()
    } else if (unfinishedWork && !this.finishesByItself) {
      this.interruptAfter(unfinishedWork, new Interrupted(signal))
    } else {
      this.interrupt(new Interrupted(signal))
    }
  }

  /** A second signal does not wait. */
  private interruptAfter(work: UnfinishedWork, interrupted: Interrupted): void {
    if (this.waitingSince === undefined) {
      this.waitingSince = performance.now()
      work.onEnd = () => {
        this.interrupt(interrupted)
        throw interrupted
      }
    } else if (performance.now() - this.waitingSince >= REPEATED_SIGNAL_MS) {
      this.interrupt(interrupted)
    }
  }

  /** The first SIGTERM begins draining. Its timeout, or another SIGTERM, interrupts the command. */
  private drainOrInterrupt(): void {
    const interrupt = () => {
      if (!this.isInterrupted) this.interrupt(new Interrupted('SIGTERM'))
    }
    if (this.drainingSince === undefined) {
      this.drainingSince = performance.now()
      this.drainController.abort(new Interrupted('SIGTERM'))
      setTimeout(interrupt, Math.min(this.drainTimeout!, MAX_TIMER_MS)).unref()
    } else if (performance.now() - this.drainingSince >= REPEATED_SIGNAL_MS) {
      interrupt()
    }
  }

  private interrupt(interrupted: Interrupted): void {
    this.interruptedAt ??= performance.now()
    const firstSignalAt = this.interruptedAt
    // Writes to a stalled terminal give up at this deadline, even if the command has more grace.
    signalState.interrupted = {error: interrupted, deadline: firstSignalAt + GRACE_MS}
    const forceEnd = () => {
      this.fail(interrupted)
      const timeLeft = Math.max(0, firstSignalAt + GRACE_MS - performance.now()) + CLOSE_MS
      setTimeout(this.expiry.resolve, timeLeft, interrupted.exitCode).unref()
    }

    if (!this.finishesByItself) {
      forceEnd()
    } else if (!this.graceController.signal.aborted) {
      this.graceController.abort(interrupted)
      setTimeout(forceEnd, this.grace).unref()
    } else if (performance.now() - firstSignalAt >= REPEATED_SIGNAL_MS) {
      forceEnd()
    }
  }

  /**
   * Aborted by the first signal. Reading this property has an effect: from then on, the command
   * must finish by itself, which counts as success. To report incomplete work, throw `reason`.
   */
  get signal(): AbortSignal {
    this.finishesByItself = true
    return this.graceController.signal
  }

  /**
   * For --drain-timeout: from now on, SIGTERM only aborts the returned signal. It interrupts the
   * command after the timeout, or when it is repeated.
   */
  allowDraining(timeout: number | undefined): AbortSignal | undefined {
    this.drainTimeout = timeout
    return timeout === undefined ? undefined : this.drainController.signal
  }

  /**
   * Takes back the extra time that a command has set in `grace`, also if a signal has already
   * arrived. Call this when only output is left, so that a stalled reader gets only GRACE_MS.
   */
  dropExtraGrace(): void {
    this.grace = GRACE_MS
    const {aborted, reason} = this.graceController.signal
    if (aborted) setTimeout(this.expiry.resolve, GRACE_MS, reason.exitCode).unref()
  }

  /** The error for work that a signal has left incomplete, also with --drain-timeout. */
  get reason(): Interrupted | undefined {
    return this.graceController.signal.reason ?? this.drainController.signal.reason
  }

  /** The exit code for the signal that has made the command finish or drain, if there was one. */
  get signalCode(): number | undefined {
    return this.reason?.exitCode
  }

  get isInterrupted(): boolean {
    return this.interruptedAt !== undefined
  }

  /** Ends the command at once, as when its connection is lost for good. */
  readonly fail = (error: Error): void => this.rejectForced?.(error)

  /** Call this if SIGINT has ended only a part of the command, such as a line of `nats shell`. */
  forgetSigint(): void {
    this.gotSigint = false
  }

  /** Passes all signals to a program that the command runs. */
  passTo(forwardSignal: (signal: NodeJS.Signals) => void): void {
    this.forwardSignal = forwardSignal
  }
}
