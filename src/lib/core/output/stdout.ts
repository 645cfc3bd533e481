import {deferredRejection, type ErrorDescription} from '#core/base/errors.ts'
import {closeQueues, findQueue, waitForReaders} from '#core/os/pipe-queue.ts'
import {isClosed, isWindows} from '#core/os/platform.ts'
import {writeToOutput} from '#core/os/write.ts'
import {clearLine, gate, styled, styles, type Text} from './sanitize.ts'
import {isErrorTerminal, isTerminal, screen} from './terminal.ts'

/** The reader of stdout has exited (`| head -1`): the command ends quietly. */
export class OutputClosed extends Error {}

let fail: (error: unknown) => void = () => {}

/**
 * Set if the running command continues when its output cannot be written; `error` is the first
 * write error.
 */
let ignored: {error?: unknown; closed?: () => void} | undefined

/**
 * Returns a promise for the command that starts now. It rejects when buffered output cannot be
 * written.
 */
export function watchOutput(): Promise<never> {
  const watched = deferredRejection()
  ignored = undefined
  lastLines = []
  takeUnseen()
  fail = watched.fail
  return watched.failed
}

let lastLines: (() => void)[] = []

/** Registers output that follows everything else that the command prints. */
export function beforeEnd(print: () => void): void {
  lastLines.push(print)
}

export function printLastLines(): void {
  for (const print of lastLines.splice(0)) print()
}

/**
 * Waits until the readers of pipes have taken all output.
 *
 * @throws the error of a write to stdout, unless its reader has exited
 */
export async function finishOutput(): Promise<void> {
  flush()
  await waitForReaders()
  const error = findQueue(1)?.error
  if (error && !isClosed(error)) throw error
}

/**
 * Like `finishOutput`, for output that belongs to no command, such as help. In `nats shell`, a
 * queue must not outlast its line, whose sockets are closed.
 */
export async function endOutput(): Promise<void> {
  try {
    await finishOutput()
  } finally {
    closeQueues()
  }
}

/**
 * From now on, output that cannot be written is discarded, and the running command continues.
 *
 * @param closed called when output is discarded for the first time
 */
export function continueWithoutOutput(closed?: () => void): void {
  ignored ??= {}
  ignored.closed ??= closed
}

/** @throws the error after which the command continued, unless the reader has exited */
export function checkOutput(): void {
  const error = ignored?.error
  if (error && !(error instanceof OutputClosed)) throw error
}

const BATCH_BYTES = 64 * 1024
const NEWLINE = 10
let pending: Uint8Array[] = []
let pendingBytes = 0
let scheduled = false

/**
 * Writes to stdout, buffered until the end of the current turn of the event loop or 64 KiB. It does not
 * wait for a slow pipe, so a loop has to wait for `outputBusy`.
 *
 * @throws OutputClosed if the reader has exited, or any other write error
 */
export function write(chunk: Text | Uint8Array): void {
  for (const bytes of gate(chunk, screen(1))) gather(bytes)
}

function gather(bytes: Uint8Array): void {
  pending.push(bytes)
  pendingBytes += bytes.length
  if (pendingBytes >= BATCH_BYTES && bytes.at(-1) === NEWLINE) {
    flush()
  } else if (!scheduled) {
    scheduled = true
    setImmediate(flushOrFail)
  }
}

export function flush(): void {
  scheduled = false
  const first = pending[0]
  if (!first) return

  const bytes = pending.length === 1 ? first : Buffer.concat(pending, pendingBytes)
  pending = []
  pendingBytes = 0

  try {
    writeFully(1, bytes)
  } catch (error) {
    if (!ignored) throw error
    if (ignored.error) return
    ignored.error = error
    ignored.closed?.()
  }
}

function flushOrFail(): void {
  try {
    flush()
  } catch (error) {
    fail(error)
  }
}

let prepare = () => {}
/** Runs `act` before anything is written to stderr. */
export function beforeErrors(act: () => void): void {
  prepare = act
}

let isProgressShown = false

/** Replaces the line of progress on stderr. Other text on stderr clears it first. */
export function showProgress(line: Text): void {
  isProgressShown = false
  writeError(styled`${clearLine}${line}`)
  isProgressShown = true
}

export function clearProgress(): void {
  if (!isProgressShown) return
  isProgressShown = false
  writeError(clearLine)
}

/** Limits the memory of commands that run for long and never ask. */
const MAX_UNSEEN_LENGTH = 256 * 1024
const unseen: Text[] = []
let unseenLength = 0

/** If stderr is redirected, the next prompt shows this text on the terminal. */
export function keepForPrompt(text: Text): void {
  if (isErrorTerminal() || !isTerminal(0)) return
  while (unseenLength > MAX_UNSEEN_LENGTH) unseenLength -= String(unseen.shift()).length
  unseen.push(text)
  unseenLength += String(text).length
}

export function takeUnseen(): Text[] {
  unseenLength = 0
  return unseen.splice(0)
}

/** Writes to stderr immediately, after the buffered output for stdout. Errors are ignored. */
export function writeError(text: Text): void {
  clearProgress()
  prepare()
  flushOrFail()
  keepForPrompt(text)
  try {
    writeFully(2, Buffer.concat([...gate(text, screen(2))]))
  } catch {}
}

/** @throws OutputClosed if the reader has exited */
export function writeFully(fd: 1 | 2, bytes: Uint8Array): void {
  // The Windows console needs text, which only Node's stream can write.
  if (isWindows && screen(fd).terminal) {
    const stream = fd === 1 ? process.stdout : process.stderr
    stream.write(bytes)
    return
  }

  try {
    writeToOutput(fd, bytes)
  } catch (error) {
    throw isClosed(error) ? new OutputClosed() : error
  }
}

/**
 * Prints `nats: error: …` and `nats: hint: …`.
 *
 * @param trace whether to show the stack of an unexpected error
 */
export async function printError(
  {message, hint, stack}: ErrorDescription,
  trace = false,
  label = 'error:',
): Promise<void> {
  await printLabelled(label, 'red', message)
  if (hint) await printHint(hint)
  if (stack && trace) writeError(`${stack}\n`)
  else if (stack) await printHint('this is a bug in nats; use --trace to see the stack trace')
}

export const printHint = (hint: string) => printLabelled('hint:', 'cyan', hint)

async function printLabelled(label: string, color: 'red' | 'cyan', text: string): Promise<void> {
  const {paragraph} = await import('./paragraph.ts')
  const start = (await styles())[color](label)
  writeError(styled`${paragraph(styled`nats: ${start} `, text, 6)}\n`)
}
