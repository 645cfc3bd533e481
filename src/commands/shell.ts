import {createReadStream} from 'node:fs'
import {toUtf8} from '#core/base/decode-text.ts'
import {CliError, Exit, ExitCode, PassedOnExit} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags, readOnly} from '#core/flags/flags.ts'
import {createNoInput, openStdin, readLines} from '#core/message/stdin.ts'
import {toExitCode} from '#core/os/signals.ts'
import {exitProcess} from '#core/output/exit.ts'
import type {LineEditor} from '#core/output/prompt/line-editor.ts'
import {forwardTo} from '#core/output/reporter.ts'
import {writeStderr} from '#core/output/stdout.ts'
import {isInputTerminal, isOutputTerminal} from '#core/output/terminal.ts'
import {createLineEditor, remember, savedForm} from '#topics/shell/history.ts'
import {globalWords, Shell} from '#topics/shell/shell.ts'
import {CommandReader} from '#topics/shell/syntax.ts'

const MAX_LINE_BYTES = 64 * 1024 * 1024

const GREETING = 'Type commands without `nats`. help shows them, exit or Ctrl+D ends.\n'

export default class ShellCommand extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Run several commands over one connection'
  static override description =
    'In a terminal, type commands without `nats`; `help` lists those of the shell. Otherwise it reads commands from stdin, and stops at the first failure. `;`, `&&`, `||`, comments, quotes and `$NAME` work as in bash. A line with a pipe or redirection runs in your shell, as does `!ls`.'
  static override examples = examples('', '-f commands.txt', '--keep-going < commands.txt')
  static override flags = {
    file: Flags.string({char: 'f', helpValue: 'FILE', summary: 'Run the lines of this file'}),
    'keep-going': Flags.boolean({
      summary: 'Continue after a failure, except to switch the server; the exit code is then 9',
    }),
    'read-only': readOnly,
  }

  private editor?: LineEditor

  async run() {
    const {flags} = await this.parse(ShellCommand)
    if (flags['read-only']) process.env.NATS_READ_ONLY = '1'

    // Reading the settings prints a warning if NATS_URL takes precedence over the context.
    await this.settings()
    const isInteractive = flags.file === undefined && isInputTerminal() && isOutputTerminal()
    const shell = new Shell({
      program: this.wholeProgram,
      flags: globalWords(this.globals),
      choice: this.connections.choice,
      // The script is read from stdin, which commands must not read.
      openCommandInput: flags.file === undefined && !isInteractive ? createNoInput : undefined,
      stopsAtFailure: !isInteractive && !flags['keep-going'],
      reporter: forwardTo((notice) =>
        this.editor ? this.editor.notice(notice.text) : this.reporter.report(notice),
      ),
    })

    // A running command handles signals. Afterwards the shell ends, except after Ctrl+C at a
    // prompt.
    this.interruption.passTo((signal) => {
      if (isInteractive && signal === 'SIGINT') this.interruption.forgetSigint()
      else if (!shell.isRunning) exitProcess(toExitCode(signal))
    })

    try {
      if (isInteractive) await this.prompt(shell)
      else await this.runLines(shell, flags)
    } finally {
      await shell.close()
    }

    if (shell.exitCode) throw new PassedOnExit(shell.exitCode)
  }

  /** Runs commands from the terminal until Ctrl+D or `exit`. */
  private async prompt(shell: Shell): Promise<void> {
    writeStderr(GREETING)
    for (let isOpen = true; isOpen;) {
      const {context, place} = shell
      const editor = createLineEditor(shell)
      this.editor = editor

      // Each context has its own prompt and history.
      while (isOpen && shell.place === place) {
        for (const text of shell.takeContextNotices()) editor.notice(text)
        const command = await readCommand(editor)
        if (command !== undefined) {
          remember(context, command)
          const saved = savedForm(command)
          if (saved) editor.addToHistory(saved)
          isOpen = (await editor.lend(() => shell.run(command))) !== 'exit'
        }

        if (shell.signal && shell.signal !== 'SIGINT') throw new Exit(toExitCode(shell.signal))
        isOpen &&= !editor.isFinished
      }

      editor.close()
    }
  }

  private async runLines(
    shell: Shell,
    {file, 'keep-going': keepGoing}: {file?: string; 'keep-going'?: boolean},
  ) {
    const input = file === undefined ? openStdin() : createReadStream(file)
    const reader = new CommandReader()
    let lineNumber = 0

    // A command can span several lines, and is reported by its first one.
    let commandStartLine = 0
    let failures = 0
    /** The line of a command that failed to switch to another server. */
    let failedSwitch: number | undefined
    const run = async (command: string) => {
      // After a failed switch, only comments and blank lines may follow.
      if (failedSwitch !== undefined && !/^\s*(#|$)/.test(command)) throw switchError(failedSwitch)

      const code = await shell.run(command)
      if (shell.hasFailedSwitch) failedSwitch = commandStartLine
      if (shell.signal) throw new Exit(toExitCode(shell.signal))

      for (const text of shell.takeContextNotices()) this.inform(text)
      if (code === 'exit' || code === 0) return code

      failures++
      const message = `line ${commandStartLine} ended with exit code ${code}`
      if (!keepGoing) throw new CliError(message, {exitCode: code, kind: 'passed on'})

      this.inform(message)
      return code
    }

    const throwIfLinesFailed = () => {
      // A number after `exit` takes precedence.
      if (failures === 0 || shell.exitCode !== undefined) return
      throw new CliError(`${failures} of ${lineNumber} lines failed`, {exitCode: ExitCode.Partial})
    }

    for await (const lines of readLines(toUtf8(input), MAX_LINE_BYTES)) {
      for (const line of lines) {
        lineNumber++
        if (!reader.isOpen) commandStartLine = lineNumber
        const command = reader.add(line.toString().replace(/\r$/, ''))
        if (command !== undefined && (await run(command)) === 'exit') return throwIfLinesFailed()
      }
    }

    // An incomplete command fails, and reports what is missing.
    const rest = reader.take()
    if (rest !== undefined) await run(rest)
    throwIfLinesFailed()
  }
}

const switchError = (line: number) =>
  new CliError(`line ${line} failed to switch the server`, {
    exitCode: ExitCode.Partial,
    hint: 'the script ends here, because further lines would use the previous server',
  })

/**
 * Reads lines until they are a whole command.
 *
 * @returns undefined if the editor gives no further line
 */
async function readCommand(editor: LineEditor): Promise<string | undefined> {
  const reader = new CommandReader()
  for (;;) {
    const line = await editor.read('', reader.isOpen)
    if (line === undefined) return undefined
    const command = reader.add(line)
    if (command !== undefined) return command
  }
}
