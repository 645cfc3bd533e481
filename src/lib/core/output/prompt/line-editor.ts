import {createInterface, type Interface} from 'node:readline'
import {TerminalInput} from '../live/terminal-input.ts'
import {clearLine, type Span, sanitize, styled} from '../sanitize.ts'
import {flush, write} from '../stdout.ts'
import {columns} from '../terminal.ts'
import {pickName} from './ask.ts'

type Options = {
  prompt: string
  /** Earlier lines, the newest first. */
  history: string[]
  /** Returns candidates for the end of the line, and the part that they replace. */
  complete: (line: string) => Promise<[candidates: string[], end: string]>
}

/** The prompt of a command that began in an earlier line. */
const CONTINUATION_PROMPT = '> '

/** Written to readline as a simulated key, it deletes the line before the cursor. */
const CTRL_U = {ctrl: true, name: 'u'}

/** Prints at once, because readline writes to the same terminal. */
function print(text: Span): void {
  write(text)
  flush()
}

/** Reads lines from the terminal, with a history, Tab completion, and a search with Ctrl+R. */
export class LineEditor {
  private readonly input = new TerminalInput()
  private readonly readline: Interface
  private readonly prompt: string
  /** The commands of `addToHistory`, the newest first. */
  private readonly history: string[]
  /** readline's own array, which is changed in place because it cannot be set. */
  private readlineHistory: string[] = []
  /** Lines that were pasted together with an earlier one. */
  private readonly pastedLines: string[] = []
  /** Set while `read` waits for a line. */
  private resolveRead: ((line?: string) => void) | undefined
  private isClosed = false

  constructor({prompt, history, complete}: Options) {
    this.prompt = sanitize(prompt)
    this.history = [...new Set(history)]
    this.readline = createInterface({
      input: this.input,
      output: process.stdout,
      history: [...this.history],
      historySize: 1000,
      completer: (line, callback) => {
        complete(line).then(
          (found) => callback(null, found),
          () => callback(null, [[], line]),
        )
      },
    })

    this.readline
      .on('line', (line) => this.receiveLine(line))
      .on('close', () => {
        this.isClosed = true
        this.receiveLine()
      })
      // readline adds each line to its history, even a secret or a part of a command, so ours
      // replaces it.
      .on('history', (lines) => {
        this.readlineHistory = lines
        this.overwriteReadlineHistory()
      })
      // Ctrl+C discards the line. In a continued line, it also ends `read`, and so the command.
      .on('SIGINT', () => {
        this.readline.write(null, CTRL_U)
        if (this.readline.getPrompt() !== CONTINUATION_PROMPT) return this.notice('')
        print(styled`\n`)
        this.receiveLine()
      })
      // After Ctrl+Z and `fg`.
      .on('SIGCONT', () => this.readline.prompt(true))
    this.input.on('keypress', this.searchOnCtrlR)
  }

  /** Whether the input has ended, and `read` has returned all of its lines. */
  get isFinished(): boolean {
    return this.isClosed && this.pastedLines.length === 0
  }

  /**
   * Reads a line that begins with `initial`.
   *
   * @param isContinued whether it belongs to the previous one; Ctrl+C then ends both
   * @returns undefined after Ctrl+D, or Ctrl+C in a continued line
   */
  async read(initial = '', isContinued = false): Promise<string | undefined> {
    const next = this.pastedLines.shift()
    if (next !== undefined || this.isClosed) return next

    this.readline.setPrompt(isContinued ? CONTINUATION_PROMPT : this.prompt)
    this.readline.prompt()
    if (initial) this.readline.write(initial)

    return new Promise<string | undefined>((resolve) => {
      this.resolveRead = resolve
    })
  }

  /** Passes a line to `read`, or keeps it for the next call. Without a line, `read` just ends. */
  private receiveLine(line?: string): void {
    const resolve = this.resolveRead
    this.resolveRead = undefined
    if (resolve) resolve(line)
    else if (line !== undefined) this.pastedLines.push(line)
  }

  /** Adds a command to the history. */
  addToHistory(command: string): void {
    const earlier = this.history.filter((line) => line !== command)
    this.history.splice(0, Infinity, command, ...earlier)
    this.overwriteReadlineHistory()
  }

  private overwriteReadlineHistory(): void {
    this.readlineHistory.splice(0, Infinity, ...this.history)
  }

  /** Releases the terminal while `use` runs. */
  async lend<T>(use: () => Promise<T>): Promise<T> {
    if (!this.isClosed) this.readline.pause()
    this.input.setRawMode(false)
    try {
      return await use()
    } finally {
      if (!this.isClosed) {
        // A full line of spaces moves the cursor to the next line only if something precedes it:
        // output without a newline.
        print(styled`${' '.repeat(columns())}${clearLine}`)
        this.input.setRawMode(true)
        this.readline.resume()
      }
    }
  }

  /** Prints a line above the prompt. */
  notice(text: string): void {
    print(styled`${clearLine}${text}\n`)
    if (!this.isClosed) this.readline.prompt(true)
  }

  close(): void {
    this.input.off('keypress', this.searchOnCtrlR)
    this.readline.close()
  }

  private readonly searchOnCtrlR = async (_: string, key: {ctrl?: boolean; name?: string}) => {
    if (!key.ctrl || key.name !== 'r' || this.history.length === 0) return

    const input = new TerminalInput()
    const found = await this.lend(() => pickName('History', this.history, undefined, input)).catch(
      () => undefined,
    )
    input.destroy()
    this.readline.write(null, CTRL_U)
    if (found) this.readline.write(found)
  }
}
