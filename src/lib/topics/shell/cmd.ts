// Runs lines with pipes and redirections on Windows, which has cmd.exe instead of a POSIX shell.
import {UsageError} from '#core/base/errors.ts'
import type {Variables} from '#core/connection/inheritance.ts'

const VARIABLE = 'NATS_SHELL_COMMAND'

/** Quotes a word for cmd.exe and the C runtime. `""` is a quote that does not end the quoted text. */
export function quoteForCmd(word: string): string {
  if (/[\r\n]/.test(word)) {
    throw new UsageError('on Windows, a command with a pipe cannot have a line break')
  }
  return `"${word.replace(/(\\*)("|$)/g, (_, slashes, end) => slashes + slashes + end + end)}"`
}

/**
 * Builds a script for cmd.exe. The commands of this program are in variables, because cmd.exe would
 * replace `%NAME%` in their arguments, but does not look into the values of variables.
 */
export class CmdScript {
  readonly env: Variables = {}
  private readonly program: string[]

  /** @param program starts this program with the flags of the shell */
  constructor(program: string[]) {
    this.program = program
  }

  /** Returns what stands for a command of this program in the script. */
  addCommand(words: string[]): string {
    const name = `${VARIABLE}_${Object.keys(this.env).length + 1}`
    this.env[name] = [...this.program, ...words].map(quoteForCmd).join(' ')
    return `%${name}%`
  }

  /**
   * Replaces each further `nats` at the beginning of a command, which would run without the flags
   * of the shell.
   */
  finish(script: string): string {
    if (script.includes('\n')) throw new UsageError('on Windows, a pipe must be on one line')
    return script.replace(/"[^"]*"|(^|[|&(])(\s*)nats(?=\s|$)/g, (text, before, blanks) =>
      before === undefined ? text : before + blanks + this.addCommand([]),
    )
  }
}
