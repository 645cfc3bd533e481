import {type ChildProcess, spawn} from 'node:child_process'
import {once} from 'node:events'
import {existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {constants, tmpdir} from 'node:os'
import {dirname, join} from 'node:path'
import {spawn as crossSpawn} from 'cross-spawn'
import {decodeText} from '#core/base/decode-text.ts'
import {CliError, describeError, UsageError} from '#core/base/errors.ts'
import {waitForReaders} from '#core/os/pipe-queue.ts'
import {defaultEditor, isWindows, shellCommand} from '#core/os/platform.ts'
import {IGNORES_HANGUP, waitForOwnSignal} from '#core/os/signals.ts'
import {askYes} from './prompt/ask.ts'
import {canAsk} from './prompt/questions.ts'
import {writeStderr} from './stdout.ts'
import {isErrorTerminal, isInputTerminal, isOutputTerminal} from './terminal.ts'

/**
 * Opens a text in the user's editor, and passes the result to `parse`, and its value to `apply`. If
 * the editor or `parse` fails after the text was changed, the user can edit it again. After an
 * error, a changed text is kept, and the error names its file.
 *
 * @param file the name of the temporary file, without a folder
 * @param what the object to change: `context "prod"`
 */
export async function editText<T, R>(
  {file, text, what}: {file: string; text: string; what: string},
  parse: (text: string) => T,
  apply: (value: T) => Promise<R>,
): Promise<R> {
  const fallback = isInputTerminal() ? defaultEditor() : undefined
  const editor = process.env.VISUAL || process.env.EDITOR || fallback
  const example = 'set EDITOR, for example: EDITOR=vi (on Windows: set EDITOR=notepad)'
  if (!editor) throw new UsageError('no editor is set', example)

  const path = join(mkdtempSync(join(tmpdir(), 'nats-edit-')), file)
  writeFileSync(path, text, {mode: 0o600})
  const readEdited = () => decodeText(readFileSync(path), 'the edited text')
  const isUnchanged = () => {
    try {
      return readEdited() === text
    } catch (error) {
      // The editor has saved the text in an invalid encoding.
      if (error instanceof CliError) return false
      throw error
    }
  }
  const discard = () => rmSync(dirname(path), {recursive: true, force: true})

  // Keep the file only if it was edited, because it may contain secrets.
  const onExit = () =>
    isUnchanged() ? discard() : writeStderr(`nats: the edited text is kept in ${path}\n`)
  for (;;) {
    let isParsed = false
    try {
      await runEditor(editor, path, onExit)
      const value = parse(readEdited())
      isParsed = true
      const result = await apply(value)
      discard()
      return result
    } catch (error) {
      // An unchanged text is not worth keeping.
      if (isUnchanged()) {
        discard()
        throw error
      }

      const {message, exitCode} = describeError(error)
      if (!isParsed && (await wantsAnotherTry(message, onExit))) continue
      throw new CliError(`${what} was not changed: ${message}`, {
        exitCode,
        cause: error,
        result: (error as CliError).result,
        hint: `the edited text is kept in ${path}`,
      })
    }
  }
}

/** @param onExit called if the user cancels the question */
async function wantsAnotherTry(fault: string, onExit: () => void): Promise<boolean> {
  if (!canAsk({needsStderr: true})) return false
  writeStderr(`${fault}\n`)
  return askYes('Edit again?', 'EDITOR', true).catch((error) => {
    onExit()
    throw error
  })
}

/**
 * Runs the editor, a shell command as in git.
 *
 * @param onExit called if a signal ends this program meanwhile
 */
async function runEditor(editor: string, path: string, onExit: () => void): Promise<void> {
  const [command, args, options] = shellCommand(editor, path)
  const child = spawn(command, args, {...options, stdio: 'inherit'})
  const stopEditor = () => {
    child.kill()
    onExit()
  }

  process.once('exit', stopEditor)
  const [code, signal] = await once(child, 'close').finally(() => process.off('exit', stopEditor))
  await waitForOwnSignal(code, signal)
  const hint =
    code === NOT_FOUND ? 'set EDITOR to another editor, for example: EDITOR=nano' : undefined
  if (code !== 0) throw new CliError(`the editor failed (${code ?? signal}): ${editor}`, {hint})
}

/** Exit codes of shells. */
const CANNOT_RUN = 126
const NOT_FOUND = 127

const NOHUP = '/usr/bin/nohup'

/**
 * Runs a command in our terminal.
 *
 * @param registerForwarder is given a function, which the caller must call for each signal
 * @param options.stdin `ignore` if the command must not read ours
 * @param options.shell whether the command is a line for the shell of the system
 * @returns its exit code; 128 plus the number of the signal that ended it
 * @throws CliError with the exit code 127 or 126 if it cannot be run
 */
export async function runCommand(
  argv: string[],
  env: Record<string, string | undefined>,
  registerForwarder: (forward: (signal: NodeJS.Signals) => void) => void,
  {stdin = 'inherit', shell}: {stdin?: 'inherit' | 'ignore'; shell?: boolean} = {},
): Promise<number> {
  const atTerminal = isInputTerminal() || isOutputTerminal() || isErrorTerminal()
  // A hangup reaches the whole job, and `spawn` does not pass on which signals are ignored. But
  // nohup would redirect a terminal, and cannot run a line for the shell.
  const needsNohup = IGNORES_HANGUP && !atTerminal && !shell && existsSync(NOHUP)
  const [command = '', ...args] = needsNohup ? [NOHUP, ...argv] : argv
  // The output of the command must follow ours.
  await waitForReaders()
  let child: ChildProcess
  try {
    child = crossSpawn(command, args, {stdio: [stdin, 'inherit', 'inherit'], env, shell})
  } catch (error) {
    // On Windows, cross-spawn refuses a path that cmd.exe would change, such as one with `%`.
    throw createStartError(command, error as Error)
  }

  // The terminal sends ^C to the command too, and many commands stop immediately after a second
  // one. This applies to all signals on Windows.
  registerForwarder((signal) => {
    const hasReachedCommand = isWindows || (signal === 'SIGINT' && atTerminal)
    if (!hasReachedCommand) child.kill(signal)
  })

  const [code, signal] = await once(child, 'exit').catch((error) => {
    throw createStartError(command, error)
  })
  await waitForOwnSignal(code, signal)
  return code ?? 128 + constants.signals[signal as NodeJS.Signals]
}

function createStartError(command: string, {code, message}: NodeJS.ErrnoException): CliError {
  if (code === 'ENOENT') return new CliError(`${command}: no such command`, {exitCode: NOT_FOUND})

  const why = code === 'EACCES' ? 'not permitted to run it' : message
  return new CliError(`${command}: ${why}`, {exitCode: CANNOT_RUN})
}

/**
 * Sends a signal to this program and all that it started, if they are a separate job of the shell.
 *
 * @returns false if it is part of a larger job, which must not be ended
 */
export function signalJob(signal: NodeJS.Signals): boolean {
  if (!isInputTerminal() || !isOutputTerminal()) return false
  try {
    return process.kill(-process.pid, signal)
  } catch {
    return false
  }
}
