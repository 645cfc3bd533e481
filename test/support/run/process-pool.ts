import {type ChildProcess, spawn} from 'node:child_process'
import {randomUUID} from 'node:crypto'
import {join} from 'node:path'
import type {Listener, Runner} from './running.ts'
import {quote, type Size, wrapInTerminal} from './terminal.ts'

type Job = {words: readonly string[]; env: NodeJS.ProcessEnv; cwd: string; stdin: string}
type Stream = 'stdout' | 'stderr'

const PROGRAM = join(import.meta.dirname, '..', '..', '..', 'dist', 'main.cjs')
/** The number of idle processes to keep. */
const IDLE = 6
/**
 * Written after the output of a command: `\0`, the token of the process, three characters for the
 * exit code, `\0`.
 */
const MARK_SIZE = 41

/** A child process that runs one command line after the other. */
class PooledProcess {
  readonly terminal: Size | undefined
  private readonly token = randomUUID()
  private readonly child: ChildProcess
  private listener: Listener | undefined
  /** Data that may be the beginning of a mark. */
  private readonly held = {stdout: NOTHING, stderr: NOTHING}
  private readonly open = new Set<Stream>()
  private wasSignalled = false

  constructor(env: NodeJS.ProcessEnv, terminal?: Size) {
    this.terminal = terminal
    // The workers occupy all cores, so parallel garbage collection only adds work.
    const words = [
      process.execPath,
      '--single-threaded-gc',
      join(import.meta.dirname, 'pooled-process.cjs'),
      PROGRAM,
      this.token,
    ]

    const [command, args] = terminal
      ? wrapInTerminal(`exec ${words.map(quote).join(' ')}`, terminal)
      : [words[0]!, words.slice(1)]
    this.child = spawn(command, args, {
      env,
      stdio: [terminal ? 'pipe' : 'ignore', 'pipe', 'pipe', 'ipc'],
    })

    const {stdin, stdout, stderr, channel} = this.child
    stdout!.on('data', (chunk) => this.take('stdout', chunk))
    stderr!.on('data', (chunk) => this.take('stderr', chunk))

    // Do not keep the worker running.
    for (const held of [this.child, channel, stdin, stdout, stderr]) {
      ;(held as {unref(): void} | null)?.unref()
    }

    this.child.on('message', (isQuiet) => (isQuiet ? this.becomeIdle() : this.stop()))
    this.child.on('close', (code, signal) => {
      idle.delete(this)
      this.listener?.end(code, signal)
    })
  }

  run(job: Job, listener: Listener): Runner {
    this.listener = listener
    this.open.add('stdout')

    // A terminal has only one output.
    if (!this.terminal) this.open.add('stderr')
    this.child.send(job)
    return {
      pid: this.child.pid,
      kill: (signal) => {
        this.wasSignalled = true
        if (signal === 'SIGKILL' && job.env.NODE_V8_COVERAGE) this.killAfterCoverage()
        else this.child.kill(signal)
      },
    }
  }

  /** An interrupted command can still write after the mark. A real process would have ended. */
  private take(stream: Stream, chunk: Buffer): void {
    if (!this.open.has(stream)) return

    const data = Buffer.concat([this.held[stream], chunk])
    const mark = data.indexOf(`\0${this.token}`)
    const hasEnded = mark >= 0 && mark + MARK_SIZE <= data.length
    const begun = data.lastIndexOf(0)
    const beforePartialMark = begun >= Math.max(data.length - MARK_SIZE, 0) ? begun : data.length
    const end = hasEnded ? mark : beforePartialMark
    this.held[stream] = hasEnded ? NOTHING : data.subarray(end)
    if (end > 0) this.listener?.take(stream, data.subarray(0, end))
    if (!hasEnded) return

    this.open.delete(stream)
    if (this.open.size === 0) this.finish(Number(data.toString('latin1', mark + 37, mark + 40)))
  }

  private finish(code: number): void {
    const {listener} = this
    this.listener = undefined
    // A signal may arrive only now, and interrupted work may continue, so ask whether the process
    // is idle.
    if (this.wasSignalled) this.child.send('quiet?', () => {})
    else this.becomeIdle()
    listener!.end(code, null)
  }

  private becomeIdle(): void {
    this.wasSignalled = false
    idle.add(this)
    // Remove the one that has been idle longest, such as a terminal of an unusual size.
    const [oldest] = idle
    if (idle.size > IDLE) oldest!.stop()
  }

  /** The process kills itself, after it has saved the coverage of its earlier commands. */
  private killAfterCoverage(): void {
    if (!this.child.connected) return
    // After a disconnect, Node does not emit `close`.
    this.child.once('exit', (code, signal) => this.listener?.end(code, signal))
    this.stop()
  }

  private stop(): void {
    idle.delete(this)
    this.child.disconnect()
  }
}

const NOTHING = Buffer.alloc(0)
const idle = new Set<PooledProcess>()

/** Runs a command line in a reused process. Its stdin is a file, or a terminal of this size. */
export const runInPool =
  (job: Job, terminal?: Size) =>
  (listener: Listener): Runner => {
    const fits = ({terminal: other}: PooledProcess) =>
      !other === !terminal && other?.cols === terminal?.cols && other?.rows === terminal?.rows
    const pooled = [...idle].findLast(fits) ?? new PooledProcess(job.env, terminal)
    idle.delete(pooled)
    return pooled.run(job, listener)
  }
