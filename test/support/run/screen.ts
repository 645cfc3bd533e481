import xterm from '@xterm/headless'
import {expect} from 'vitest'
import type {Running} from './running.ts'
import type {Size} from './terminal.ts'

const KEYS = {
  up: '\u001b[A',
  down: '\u001b[B',
  home: '\u001b[H',
  end: '\u001b[F',
  pageup: '\u001b[5~',
  pagedown: '\u001b[6~',
  return: '\r',
  escape: '\u001b',
  tab: '\t',
}

/** Returns the text on the screen of a terminal after this output. */
export async function screenAfter(
  output: string,
  {cols = 80, rows = 24}: Size = {},
): Promise<string> {
  const terminal = new xterm.Terminal({cols, rows, allowProposedApi: true})
  await new Promise<void>((resolve) => terminal.write(output, resolve))
  const {active} = terminal.buffer
  const lines = Array.from({length: rows}, (_, i) =>
    active.getLine(active.viewportY + i)!.translateToString(true),
  )
  terminal.dispose()
  return lines.join('\n')
}

/** Uses a full-screen command like a person: presses keys and looks at the screen. */
export class Viewer {
  readonly running: Running
  private readonly size: Size

  constructor(running: Running, size: Size = {}) {
    this.running = running
    this.size = size
  }

  /** Presses keys by their names, or types a text. */
  press(...keys: string[]): void {
    for (const key of keys) this.running.write(KEYS[key as keyof typeof KEYS] ?? key)
  }

  /** Waits until the screen matches, and returns it. */
  async sees(pattern: RegExp): Promise<string> {
    let screen = ''
    const look = async () => {
      screen = await screenAfter(this.running.stdout(), this.size)
      return screen
    }
    await expect.poll(look).toMatch(pattern)
    return screen
  }
}
