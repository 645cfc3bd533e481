import {type ChildProcess, spawn} from 'node:child_process'
import {openSync} from 'node:fs'
import {atEnd} from '../lifetime.ts'
import {settle, trackCommand, untrackCommand} from '../servers/settle.ts'
import {listDescendants} from './descendants.ts'

export type Result = {
  stdout: string
  stderr: string
  code: number | null
  signal: NodeJS.Signals | null
  raw: Buffer
}

/** Receives the output and the end of a command. */
export type Listener = {
  take(stream: 'stdout' | 'stderr', chunk: Buffer): void
  end(code: number | null, signal: NodeJS.Signals | null): void
  fail(error: Error): void
}

/** Runs a command: in a new process or a reused one. */
export type Runner = {child?: ChildProcess; pid?: number; kill(signal: NodeJS.Signals): void}

/** Milliseconds without output until a command counts as hung. */
const TIMEOUT = 100_000

const CHECK_DELAY_MS = 10

const WINE_LOG = /^wine client error:\w+: sendmsg: Socket operation on non-socket\n/gm

/**
 * A running command. It starts when the servers have settled; input and signals wait for that. It
 * and its programs are killed at the end of the test.
 */
export class Running {
  readonly done: Promise<Result>
  readonly started: Promise<Runner>
  private runner: Runner | undefined
  private readonly output = {stdout: [] as Buffer[], stderr: [] as Buffer[]}
  private readonly watchers = new Set<() => void>()
  private checkTimer: NodeJS.Timeout | undefined
  private isDone = false

  constructor(run: (listener: Listener) => Runner, timeout = TIMEOUT) {
    let finish = (_: Result) => {}
    let fail = (_: Error) => {}
    this.done = new Promise((resolve, reject) => {
      finish = resolve
      fail = reject
    })

    this.started = settle().then(() => {
      const timer = setTimeout(() => this.kill('SIGKILL'), timeout)
      this.runner = run({
        take: (stream, chunk) => {
          timer.refresh()
          this.output[stream].push(chunk)
          // Searching all of a long output for every chunk would take longer than producing it.
          this.checkTimer ??= setTimeout(() => this.checkWatchers(), CHECK_DELAY_MS)
        },
        end: (code, signal) => {
          clearTimeout(timer)
          untrackCommand(this)
          this.isDone = true
          this.checkWatchers()
          const raw = Buffer.concat(this.output.stdout)
          finish({stdout: raw.toString(), stderr: this.stderr(), raw, code, signal})
        },
        fail,
      })
      trackCommand(this)
      return this.runner
    })
    this.started.catch(fail)
    atEnd(() => this.killAll())
  }

  /** The process, if the command has its own. */
  get child(): ChildProcess {
    if (!this.runner) throw new Error('this command has not started: await its `started`')
    const {child} = this.runner
    if (!child) {
      throw new Error('this command has no process of its own: start it with {alone: true}')
    }
    return child
  }

  get hasEnded(): boolean {
    return this.isDone
  }

  stdout = () => Buffer.concat(this.output.stdout).toString()
  stderr = () => Buffer.concat(this.output.stderr).toString().replace(WINE_LOG, '')
  /** Searches the output without joining or decoding it. */
  includes = (text: string) =>
    [this.output.stderr, this.output.stdout].some((chunks) =>
      chunks.some((chunk) => chunk.includes(text)),
    )
  write = (text: string | Uint8Array) => this.afterStart(() => this.child.stdin!.write(text))
  end = () => this.afterStart(() => this.child.stdin!.end())

  /** Waits for the end, without further input. */
  whole(): Promise<Result> {
    this.afterStart(({child}) => child?.stdin?.end())
    return this.done
  }

  /** Sends a signal to the process, or to the process group of a script, like a terminal. */
  kill(signal: NodeJS.Signals = 'SIGINT'): void {
    if (!this.isDone) this.afterStart((runner) => runner.kill(signal))
  }

  /** Waits until the output matches. Fails if the command ends before. */
  waitFor(
    stream: 'stdout' | 'stderr',
    pattern: RegExp | ((text: string) => boolean),
  ): Promise<void> {
    const matches = () => {
      const text = this[stream]()
      return typeof pattern === 'function' ? pattern(text) : pattern.test(text)
    }
    return new Promise((resolve, reject) => {
      const check = () => {
        if (!matches() && !this.isDone) return

        this.watchers.delete(check)
        if (matches()) {
          resolve()
        } else {
          reject(
            new Error(
              `ended before ${stream} matched ${pattern}:\n${this.stdout()}\n${this.stderr()}`,
            ),
          )
        }
      }

      this.watchers.add(check)
      check()
    })
  }

  /** Waits for any output, or the end of the command. */
  waitForOutput(): Promise<unknown> {
    const output = (stream: 'stdout' | 'stderr') => this.waitFor(stream, /./).catch(() => {})
    return Promise.race([output('stdout'), output('stderr'), this.done])
  }

  private afterStart(act: (runner: Runner) => unknown): void {
    if (this.runner) act(this.runner)
    else this.started.then(act)
  }

  /** A shell that only loses its terminal still writes files, while their folder is removed. */
  private async killAll(): Promise<void> {
    const {pid} = await this.started
    if (this.isDone || !pid) return
    for (const descendant of listDescendants(pid)) sendSignal(descendant, 'SIGKILL')
    this.kill('SIGKILL')
    untrackCommand(this)
  }

  private checkWatchers(): void {
    clearTimeout(this.checkTimer)
    this.checkTimer = undefined
    for (const check of [...this.watchers]) check()
  }
}

function sendSignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // The process has already ended.
  }
}

type ProcessOptions = {
  env: NodeJS.ProcessEnv
  cwd?: string
  /** Initial input; stdin stays open. `null` is /dev/null. */
  stdin: string | Uint8Array | null | {file: string}
  /** Starts a process group, which receives the signals. */
  group?: boolean
}

function openInput(stdin: ProcessOptions['stdin']): 'ignore' | 'pipe' | number {
  if (stdin === null) return 'ignore'
  return typeof stdin === 'object' && 'file' in stdin ? openSync(stdin.file, 'r') : 'pipe'
}

/** Runs a program in a new process. */
export const inProcess =
  (command: string, args: string[], {env, cwd, stdin, group = false}: ProcessOptions) =>
  (listener: Listener): Runner => {
    const input = openInput(stdin)
    const child = spawn(command, args, {cwd, env, stdio: [input, 'pipe', 'pipe'], detached: group})
    for (const stream of ['stdout', 'stderr'] as const) {
      child[stream]!.on('data', (chunk) => listener.take(stream, chunk))
    }

    child.on('error', listener.fail).on('close', listener.end)
    child.stdin?.on('error', () => {})
    if ((typeof stdin === 'string' || stdin instanceof Uint8Array) && stdin.length > 0) {
      child.stdin!.write(stdin)
    }

    return {
      child,
      pid: child.pid,
      kill(signal) {
        if (group) sendSignal(-child.pid!, signal)
        else child.kill(signal)
      },
    }
  }
