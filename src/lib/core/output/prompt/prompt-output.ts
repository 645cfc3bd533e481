import {constants, openSync} from 'node:fs'
import type {WriteStream} from 'node:tty'
import {isWindows} from '#core/os/platform.ts'
import {renderBytes} from '../sanitize.ts'
import {takeTextsForPrompt} from '../stdout.ts'
import {isErrorTerminal} from '../terminal.ts'

/** The terminal of stdin comes first, because the answer is typed there. */
const TERMINAL_PATHS = isWindows ? ['\\\\.\\CONOUT$'] : ['/dev/fd/0', '/dev/tty']

/** Stays open for further prompts. `nats shell` closes it after each command. */
let terminal: WriteStream | undefined

/**
 * Where a prompt is drawn: stderr, or the terminal if stderr is redirected. The terminal then first
 * gets the warnings that the user has not seen.
 */
export function openPromptOutput(): WriteStream {
  if (isErrorTerminal()) return process.stderr

  if (terminal?.destroyed) terminal = undefined
  terminal ??= new (process.getBuiltinModule('node:tty').WriteStream)(openTerminal())
  const screen = {terminal: true, colors: false, columns: terminal.columns || 80}
  for (const text of takeTextsForPrompt()) {
    terminal.write(Buffer.concat([...renderBytes(text, screen)]))
  }
  return terminal
}

function openTerminal(): number {
  for (const path of TERMINAL_PATHS) {
    try {
      return openSync(path, constants.O_RDWR | constants.O_NOCTTY)
    } catch {}
  }
  // After `su -c`, the terminal cannot be opened again, but stdin is open for writing, too.
  return 0
}
