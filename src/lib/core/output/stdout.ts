// This file writes the text of a command. Stdout is collected in batches. Stderr is written at
// once, after the pending batch, so that the two keep their order. `OutputStream` and prompts
// bypass the batch.

import {deferredRejection, type ErrorDescription} from '#core/base/errors.ts'
import {closeQueues, findQueue, waitForReaders} from '#core/os/pipe-queue.ts'
import {isBrokenPipe, isWindows} from '#core/os/platform.ts'
import {writeToOutput} from '#core/os/write.ts'
import {clearLine, renderBytes, styled, styles, type Text} from './sanitize.ts'
import {isErrorTerminal, isTerminal, screen} from './terminal.ts'

/** The reader of stdout has exited (`| head -1`): the command ends quietly. */
export class OutputClosed extends Error {}

/** Rejects the promise of `watchOutput`. It is for write errors that have no caller to throw to. */
let failCommand: (error: unknown) => void = () => {}

/** Set by `continueWithoutOutput`. From then on, write errors do not end the command. */
let errorTolerance: {firstError?: unknown; onFirstError?: () => void} | undefined

let lastLinePrinters: (() => void)[] = []

/**
 * Call this when a command starts. It forgets what an earlier command has left, and returns a
 * promise that rejects when buffered output cannot be written.
 */
export function watchOutput(): Promise<never> {
  const watched = deferredRejection()
  errorTolerance = undefined
  lastLinePrinters = []
  // This only empties `textsForPrompt`.
  takeTextsForPrompt()
  failCommand = watched.fail
  return watched.failed
}

/** Registers output that follows everything else that the command prints. */
export function beforeEnd(print: () => void): void {
  lastLinePrinters.push(print)
}

/** Prints what `beforeEnd` has registered. */
export function printLastLines(): void {
  for (const print of lastLinePrinters.splice(0)) print()
}

/**
 * Flushes the batch, and waits until the readers of pipes have taken all output.
 *
 * @throws the error of a write to stdout, unless its reader has exited
 */
export async function waitForAllOutput(): Promise<void> {
  flush()
  await waitForReaders()
  const error = findQueue(1)?.error
  if (error && !isBrokenPipe(error)) throw error
}

/**
 * Like `waitForAllOutput`, and then closes the queues of the pipes. It is for output outside a
 * command, such as help. In `nats shell`, a queue must not outlast its line, whose sockets are
 * closed.
 */
export async function endOutput(): Promise<void> {
  try {
    await waitForAllOutput()
  } finally {
    closeQueues()
  }
}

/**
 * From now on, output that cannot be written is discarded, and the running command continues.
 *
 * @param onFirstError called when output is discarded for the first time
 */
export function continueWithoutOutput(onFirstError?: () => void): void {
  errorTolerance ??= {}
  errorTolerance.onFirstError ??= onFirstError
}

/** @throws the write error that `continueWithoutOutput` has put off, unless the reader exited */
export function throwIfOutputFailed(): void {
  const error = errorTolerance?.firstError
  if (error && !(error instanceof OutputClosed)) throw error
}

const BATCH_BYTES = 64 * 1024
const NEWLINE = 10
let batch: Uint8Array[] = []
let batchBytes = 0
let isFlushScheduled = false

/**
 * Writes to stdout, buffered until the end of the current turn of the event loop or 64 KiB. It does
 * not wait for a slow pipe, so a loop has to wait for `outputBusy`.
 *
 * @throws OutputClosed if the reader has exited, or any other write error
 */
export function write(chunk: Text | Uint8Array): void {
  for (const bytes of renderBytes(chunk, screen(1))) addToBatch(bytes)
}

function addToBatch(bytes: Uint8Array): void {
  batch.push(bytes)
  batchBytes += bytes.length
  // A line can come in several pieces, and a batch should not end between them.
  if (batchBytes >= BATCH_BYTES && bytes.at(-1) === NEWLINE) {
    flush()
  } else if (!isFlushScheduled) {
    isFlushScheduled = true
    setImmediate(flushOrFailCommand)
  }
}

/**
 * Writes the batch now. A pipe may only queue it.
 *
 * @throws as `write`
 */
export function flush(): void {
  isFlushScheduled = false
  const first = batch[0]
  if (!first) return

  const bytes = batch.length === 1 ? first : Buffer.concat(batch, batchBytes)
  batch = []
  batchBytes = 0

  try {
    writeUnbuffered(1, bytes)
  } catch (error) {
    if (!errorTolerance) throw error
    if (errorTolerance.firstError) return
    errorTolerance.firstError = error
    errorTolerance.onFirstError?.()
  }
}

function flushOrFailCommand(): void {
  try {
    flush()
  } catch (error) {
    failCommand(error)
  }
}

let beforeStderrHook = () => {}
/** Runs `act` before each write to stderr. It replaces the function that was set before. */
export function setBeforeStderrHook(act: () => void): void {
  beforeStderrHook = act
}

let isProgressShown = false

/** Replaces the line of progress on stderr. Other text on stderr clears it first. */
export function showProgress(line: Text): void {
  // With this false, `writeStderr` does not clear the old line in a write of its own.
  isProgressShown = false
  writeStderr(styled`${clearLine}${line}`)
  isProgressShown = true
}

export function clearProgress(): void {
  if (!isProgressShown) return
  isProgressShown = false
  writeStderr(clearLine)
}

/** Limits the memory of commands that run for long and never ask. */
const MAX_LENGTH_FOR_PROMPT = 256 * 1024
const textsForPrompt: Text[] = []
let textsForPromptLength = 0

/**
 * If stderr is redirected, the user does not see its warnings before answering a prompt. So this
 * keeps a text, and the next prompt shows it on the terminal.
 */
export function keepForPrompt(text: Text): void {
  if (isErrorTerminal() || !isTerminal(0)) return
  while (textsForPromptLength > MAX_LENGTH_FOR_PROMPT) {
    textsForPromptLength -= String(textsForPrompt.shift()).length
  }
  textsForPrompt.push(text)
  textsForPromptLength += String(text).length
}

/** Returns the texts of `keepForPrompt`, and forgets them. */
export function takeTextsForPrompt(): Text[] {
  textsForPromptLength = 0
  return textsForPrompt.splice(0)
}

/** Writes any text to stderr at once, after the batch for stdout. Write errors are ignored. */
export function writeStderr(text: Text): void {
  clearProgress()
  beforeStderrHook()
  flushOrFailCommand()
  keepForPrompt(text)
  try {
    writeUnbuffered(2, Buffer.concat([...renderBytes(text, screen(2))]))
  } catch {}
}

/**
 * Writes bytes without the batch, and without sanitizing them. A pipe may only queue them.
 *
 * @throws OutputClosed if the reader has exited
 */
export function writeUnbuffered(fd: 1 | 2, bytes: Uint8Array): void {
  // The Windows console needs text, which only Node's stream can write.
  if (isWindows && screen(fd).terminal) {
    const stream = fd === 1 ? process.stdout : process.stderr
    stream.write(bytes)
    return
  }

  try {
    writeToOutput(fd, bytes)
  } catch (error) {
    throw isBrokenPipe(error) ? new OutputClosed() : error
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
  if (stack && trace) writeStderr(`${stack}\n`)
  else if (stack) await printHint('this is a bug in nats; use --trace to see the stack trace')
}

export const printHint = (hint: string) => printLabelled('hint:', 'cyan', hint)

async function printLabelled(label: string, color: 'red' | 'cyan', text: string): Promise<void> {
  const {paragraph} = await import('./paragraph.ts')
  const start = (await styles())[color](label)
  writeStderr(styled`${paragraph(styled`nats: ${start} `, text, 6)}\n`)
}
