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
const CONTINUED = '> '

const CLEAR = {ctrl: true, name: 'u'}

/** Prints at once, because readline writes to the same terminal. */
function print(text: Span): void {
  write(text)
  flush()
}

/** Reads lines from the terminal, with a history, Tab completion, and a search with Ctrl+R. */
export class LineEditor {
  private readonly input = new TerminalInput()
  private readonly lines: Interface
  private readonly prompt: string
  private readonly history: string[]
  /** The history that readline uses. */
  private recalled: string[] = []
  /** Lines that were pasted together with an earlier one. */
  private readonly waiting: string[] = []
  private take: (line?: string) => void = (line) =>
    void (line !== undefined && this.waiting.push(line))
  isClosed = false

  constructor({prompt, history, complete}: Options) {
    this.prompt = sanitize(prompt)
    this.history = [...new Set(history)]
    this.lines = createInterface({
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

    this.lines
      .on('line', (line) => this.take(line))
      .on('close', () => {
        this.isClosed = true
        this.take()
      })
      // readline adds each line to its history, even a secret or a part of a command, so ours
      // replaces it.
      .on('history', (lines) => {
        this.recalled = lines
        this.recall()
      })
      .on('SIGINT', () => {
        this.lines.write(null, CLEAR)
        if (this.lines.getPrompt() !== CONTINUED) return this.notice('')
        print(styled`\n`)
        this.take()
      })
      // After Ctrl+Z and `fg`.
      .on('SIGCONT', () => this.lines.prompt(true))
    this.input.on('keypress', this.search)
  }

  /**
   * Reads a line that begins with `initial`.
   *
   * @param isContinued whether it belongs to the previous one; Ctrl+C then ends both
   * @returns undefined after Ctrl+D, or Ctrl+C in a continued line
   */
  async read(initial = '', isContinued = false): Promise<string | undefined> {
    const next = this.waiting.shift()
    if (next !== undefined || this.isClosed) return next

    const queue = this.take
    this.lines.setPrompt(isContinued ? CONTINUED : this.prompt)
    this.lines.prompt()
    if (initial) this.lines.write(initial)

    return new Promise<string | undefined>((resolve) => {
      this.take = (typed) => {
        this.take = queue
        resolve(typed)
      }
    })
  }

  /** Adds a command to the history. */
  keep(command: string): void {
    const earlier = this.history.filter((line) => line !== command)
    this.history.splice(0, Infinity, command, ...earlier)
    this.recall()
  }

  private recall(): void {
    this.recalled.splice(0, Infinity, ...this.history)
  }

  /** Releases the terminal while `use` runs. */
  async lend<T>(use: () => Promise<T>): Promise<T> {
    this.lines.pause()
    this.input.setRawMode(false)
    try {
      return await use()
    } finally {
      if (!this.isClosed) {
        // A full line of spaces moves the cursor to the next line only if something precedes it:
        // output without a newline.
        print(styled`${' '.repeat(columns())}${clearLine}`)
        this.input.setRawMode(true)
        this.lines.resume()
      }
    }
  }

  /** Prints a line above the prompt. */
  notice(text: string): void {
    print(styled`${clearLine}${text}\n`)
    this.lines.prompt(true)
  }

  close(): void {
    this.input.off('keypress', this.search)
    this.lines.close()
  }

  private readonly search = async (_: string, key: {ctrl?: boolean; name?: string}) => {
    if (!key.ctrl || key.name !== 'r' || this.history.length === 0) return

    const input = new TerminalInput()
    const found = await this.lend(() => pickName('History', this.history, undefined, input)).catch(
      () => undefined,
    )
    input.destroy()
    this.lines.write(null, CLEAR)
    if (found) this.lines.write(found)
  }
}
