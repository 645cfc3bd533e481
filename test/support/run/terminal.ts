import {join} from 'node:path'

const TERMINAL = join(import.meta.dirname, '..', '..', '..', 'scripts', 'lib', 'terminal.cjs')

export type Size = {cols?: number; rows?: number}

export const quote = (word: string) => `'${word.replaceAll("'", `'\\''`)}'`

/** The program and arguments that run a shell script in a terminal without echo. */
export function wrapInTerminal(
  script: string,
  {cols = 80, rows = 24}: Size,
): [command: string, args: string[]] {
  return [process.execPath, [TERMINAL, `stty cols ${cols} rows ${rows} -echo; ${script}`]]
}

/** A command that runs its argument in a terminal. */
export const IN_TERMINAL = [process.execPath, TERMINAL].map(quote).join(' ')

/** Joins the lines of errors and hints, which a terminal shows wrapped. */
export const unwrap = (screen: string) => screen.replaceAll(/\r\n {6}(?! )/g, ' ')
