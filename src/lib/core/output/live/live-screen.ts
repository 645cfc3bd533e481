// Commands such as `top` redraw the whole terminal. `LiveScreen` enters and leaves the alternate
// screen, and draws one picture over the last. `LiveView` adds the loop of rounds, each of which
// reads the data once and shows it. It also handles keys, and restores the terminal after a signal.

import {once} from 'node:events'
import {emitKeypressEvents, type Interface, type Key} from 'node:readline'
import {toJson} from '#core/base/json.ts'
import {after} from '#core/base/timer.ts'
import {outputBusy} from '#core/os/pipe-queue.ts'
import {isWindows} from '#core/os/platform.ts'
import {renderText, Span, styled, type Text} from '../sanitize.ts'
import {flush, setBeforeStderrHook, write, writeStderr} from '../stdout.ts'
import {isErrorTerminal, isInputTerminal, isOutputTerminal, rows} from '../terminal.ts'
import {TerminalInput} from './terminal-input.ts'

/**
 * Signals that end a program which does not handle them. Commands handle the others: see
 * signals.ts.
 */
const FATAL_SIGNALS = [
  'SIGQUIT',
  'SIGABRT',
  'SIGALRM',
  'SIGUSR2',
  'SIGXCPU',
  'SIGXFSZ',
  'SIGVTALRM',
  'SIGIO',
] as const

/** The alternate screen, without a cursor or line wrapping. Leaving restores the old content. */
const ENTER_SCREEN = new Span(() => ['\u001b[?1049h\u001b[?25l\u001b[?7l'])
const LEAVE_SCREEN = new Span(() => ['\u001b[?7h\u001b[?25h\u001b[?1049l'])

/**
 * Draws a text over the previous one line by line, to avoid flicker. It is cut to the height of the
 * screen, which has the footer in its last line.
 */
const renderPicture = (text: Text, footer: string): Span =>
  new Span(function* (screen) {
    const lines = [...renderText(text, screen)].join('').trimEnd().split('\n')
    const height = footer ? rows() - 1 : rows()
    const shown = lines.length > height ? [...lines.slice(0, height - 1), '…'] : lines

    // The code H moves the cursor, K clears the rest of a line, and J the rest of the screen.
    // K comes before the text of a line, because after a full line it would clear the last column.
    const clearBelow = shown.length < height ? '\n\u001b[J' : ''
    yield `\u001b[H${shown.map((line) => `\u001b[K${line}`).join('\n')}${clearBelow}`
    if (footer) yield `\u001b[${rows()};1H\u001b[K${footer}`
  })

/**
 * The alternate screen of the terminal. It is left before anything is written to stderr and when
 * the program ends, and entered again with the next picture.
 */
export class LiveScreen {
  private isShown = false

  constructor() {
    setBeforeStderrHook(() => isErrorTerminal() && this.leave())
    process.on('exit', this.leave)
  }

  draw(text: Text, footer = ''): void {
    if (!this.isShown) write(ENTER_SCREEN)
    this.isShown = true
    write(renderPicture(text, footer))
  }

  close(): void {
    this.leave()
    process.off('exit', this.leave)
  }

  /** Restores the previous content until the next picture. */
  readonly leave = (): void => {
    if (!this.isShown) return
    this.isShown = false
    write(LEAVE_SCREEN)
    flush()
  }
}

type LiveOptions<T> = {
  /** Milliseconds between rounds. */
  interval: number
  interrupt: AbortSignal
  /** Write each round as a line of JSON instead. */
  json?: boolean | undefined
  /**
   * Handles a character that was typed, or another key by its name in node:readline: `up`,
   * `return`, `ctrl+u`. It is also called with `resize` when the window has a new size. `q` and
   * `ctrl+c` end the view, unless this returns true to say that it has handled them.
   */
  press?: (key: string) => unknown
  /** Descriptions of keys for the last line: `s: subscriptions`. */
  keys?: () => string[]
  /** Number of rounds (default: unlimited). */
  count?: number
  /** Shown until the first round is complete. */
  initial?: T
}

/**
 * Time (ms) after which an escape character counts as the Escape key, not as the start of another
 * key's code.
 */
const ESCAPE_MS = 50

/**
 * Shows changing data until it is interrupted or `q` is pressed. Without a terminal, each round is
 * appended as text.
 */
export class LiveView<T extends object> {
  private readonly readRound: () => Promise<T>
  private readonly formatRound: (round: T) => Text
  private readonly options: LiveOptions<T>
  /** Undefined with `json`, and if stdout is no terminal. */
  private readonly screen: LiveScreen | undefined
  /** Undefined without `screen`, and if stdin is no terminal. */
  private readonly input: TerminalInput | undefined
  private latestRound: T | undefined
  private isOver = false
  /** Whether `lend` has given the terminal to other code, so that nothing may be drawn. */
  isLent = false
  private readonly parentPid = process.ppid
  /** Ends the current round of `run`, whether that waits for its data or in the pause after it. */
  private endRound = () => {}

  constructor(
    readRound: () => Promise<T>,
    formatRound: (round: T) => Text,
    options: LiveOptions<T>,
  ) {
    this.readRound = readRound
    this.formatRound = formatRound
    this.options = options
    this.latestRound = options.initial
    this.screen = !options.json && isOutputTerminal() ? new LiveScreen() : undefined
    this.input = this.screen && isInputTerminal() ? new TerminalInput() : undefined
  }

  /** @throws any error of `readRound` and `formatRound`, after restoring the screen */
  async run(): Promise<void> {
    const {interrupt, interval, count = Infinity} = this.options
    this.isOver = interrupt.aborted
    interrupt.addEventListener('abort', this.end)
    if (this.screen) process.stdout.on('resize', this.resize)
    this.addSignalHandlers()
    this.startReadingKeys()
    this.redraw()

    try {
      for (let shownRounds = 0; !this.isOver;) {
        const roundEnded = new Promise<void>((resolve) => {
          this.endRound = resolve
        })
        const reading = this.readRound()
        // An abandoned read can still fail.
        reading.catch(() => {})

        // This is undefined if `end` or `refresh` ends the round before its data has arrived.
        const round = await Promise.race([reading, roundEnded])
        if (this.screen && this.hasParentExited) break
        if (!round) continue

        this.latestRound = round
        this.show(round)
        shownRounds++
        if (shownRounds >= count) break

        const cancel = after(interval, this.endRound)
        await roundEnded
        cancel()
        await outputBusy()
      }
    } finally {
      interrupt.removeEventListener('abort', this.end)
      process.stdout.off('resize', this.resize)
      this.removeSignalHandlers()
      this.stopReadingKeys()
      this.screen?.close()
    }
  }

  /** After the program that started this one has exited, another program uses the terminal. */
  private get hasParentExited(): boolean {
    return process.ppid !== this.parentPid
  }

  private addSignalHandlers(): void {
    if (!this.screen || isWindows) return
    for (const signal of FATAL_SIGNALS) process.on(signal, this.dieFromSignal)
    process.on('SIGTSTP', this.suspend).on('SIGCONT', this.resume)
  }

  private removeSignalHandlers(): void {
    for (const signal of FATAL_SIGNALS) process.off(signal, this.dieFromSignal)
    process.off('SIGTSTP', this.suspend).off('SIGCONT', this.resume)
  }

  /** Ends the program by a signal, after restoring the terminal. */
  private readonly dieFromSignal = (signal: NodeJS.Signals): void => {
    this.removeSignalHandlers()
    this.stopReadingKeys()
    this.screen?.leave()
    process.kill(process.pid, signal)
  }

  /** Stops the program until `fg`. */
  private readonly suspend = (): void => {
    if (!this.isLent) {
      this.stopReadingKeys()
      this.screen?.leave()
    }
    process.kill(process.pid, 'SIGSTOP')
  }

  /**
   * After SIGCONT. The shell may have reset the terminal meanwhile, also without `suspend`. So raw
   * mode and the alternate screen are turned off first, to make sure that they are set again.
   */
  private readonly resume = (): void => {
    if (this.isLent) return
    this.stopReadingKeys()
    this.startReadingKeys()
    this.screen?.leave()
    this.redraw()
  }

  /** Makes `run` return. */
  readonly end = (): void => {
    this.isOver = true
    this.endRound()
  }

  /** Begins the next round now. */
  refresh(): void {
    this.endRound()
  }

  redraw(): void {
    if (!this.latestRound || !this.screen || this.isLent) return
    const {keys = () => ['q: quit']} = this.options
    this.screen.draw(this.formatRound(this.latestRound), this.input ? keys().join('  ') : '')
  }

  /** Releases the terminal, with its previous content, while `use` runs. */
  async lend(use: () => Promise<void>): Promise<void> {
    this.isLent = true
    this.stopReadingKeys()
    this.screen?.leave()

    try {
      await use()
    } finally {
      this.isLent = false
      this.startReadingKeys()
      this.refresh()
    }
  }

  private show(round: T): void {
    if (this.options.json) write(`${toJson(round)}\n`)
    else if (this.screen) this.redraw()
    else write(styled`${this.formatRound(round)}\n\n`)
  }

  private startReadingKeys(): void {
    if (!this.input) return
    // Node takes this timeout only from a readline Interface, so an object stands in for one.
    emitKeypressEvents(this.input, {escapeCodeTimeout: ESCAPE_MS} as unknown as Interface)
    this.input.setRawMode(true).on('keypress', this.handleKey).resume()
  }

  private stopReadingKeys(): void {
    try {
      this.input?.setRawMode(false)
    } catch {
      // The terminal already belongs to another program.
    }
    this.input?.off('keypress', this.handleKey).pause()
  }

  private readonly handleKey = (text: string | undefined, pressed: Key) => {
    const key = keyName(text, pressed)

    // Without raw mode, the terminal itself would send these signals to the process group (pid 0).
    if (key === 'ctrl+z' && !isWindows) return process.kill(0, 'SIGTSTP')
    const isHandled = this.options.press?.(key) === true
    if (isHandled || (key !== 'q' && key !== 'ctrl+c')) return this.redraw()
    if (key === 'q') return this.end()
    // Windows has no process groups.
    return isWindows ? process.emit('SIGINT', 'SIGINT') : process.kill(0, 'SIGINT')
  }

  private readonly resize = () => {
    this.options.press?.('resize')
    this.redraw()
  }
}

/** Waits for a key, so that the user can read what was printed. */
export async function waitForKey(text: string): Promise<void> {
  const input = new TerminalInput().setRawMode(true)
  writeStderr(text)
  await once(input, 'data')
  input.setRawMode(false).destroy()
  writeStderr('\n')
}

/** @throws as LiveView.run */
export const showLive = <T extends object>(
  readRound: () => Promise<T>,
  formatRound: (round: T) => Text,
  options: LiveOptions<T>,
): Promise<void> => new LiveView(readRound, formatRound, options).run()

function keyName(text: string | undefined, {name = '', ctrl}: Key): string {
  if (ctrl) return `ctrl+${name}`
  if (text !== undefined && /^[^\0-\u001f\u007f]/.test(text)) return text
  // Until the terminal is in raw mode, it changes Return to a line feed.
  return name === 'enter' ? 'return' : name
}
