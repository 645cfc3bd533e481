import {UsageError} from '#core/base/errors.ts'
import {SYSTEM} from '#core/os/platform.ts'
import type {CmdScript} from './cmd.ts'
import {type Separator, split, Unfinished} from './split.ts'
import {getWordText, toShell, unquote} from './words.ts'

/** Runs after the previous step: always, or only if that succeeded or failed. */
export type PipelineStep = {separatorBefore: Separator; words: string[]}

/**
 * What a line means: commands of this program, or a script for the user's shell. `names` are the
 * commands of this program in the script.
 */
export type ShellLine =
  {kind: 'steps'; steps: PipelineStep[]} | {kind: 'script'; script: string; names: string[]}

/**
 * Reads a line. If it has a pipe or redirection, all of it becomes a script for the user's shell.
 * Commands of this program at its beginning or after `;`, `&&` or `||` are quoted, so that their
 * arguments mean the same as without a pipe.
 *
 * @param isCommand whether a word is a command of this program
 * @param cmd builds the script for cmd.exe on Windows
 * @throws Unfinished if the line continues in the next one, UsageError if it cannot be run
 */
export function parseLine(
  line: string,
  isCommand: (name: string) => boolean,
  cmd?: CmdScript,
): ShellLine {
  const platform = cmd ? 'win32' : SYSTEM
  const read = (word: string) => unquote(word, platform)
  const text = line.trimStart()
  if (text.startsWith('!')) return {kind: 'script', script: text.slice(1), names: []}

  const parts = split(text, platform)
  if (parts.every(({operatorAt}) => operatorAt === undefined)) {
    const steps = parts.map(({separatorBefore, words}) => ({
      separatorBefore,
      words: words.map((word) => getWordText(read(word))),
    }))
    return {kind: 'steps', steps}
  }

  if (cmd && parts.slice(1).some(({separatorBefore}) => separatorBefore === ';')) {
    throw new UsageError('on Windows, ";" cannot be used with a pipe', 'use &&, or another line')
  }

  const names: string[] = []
  let script = ''
  let copiedUpTo = 0

  for (const {from, to, words, operatorAt, problem} of parts) {
    const name = words[0] ?? ''
    if (!name.startsWith('-') && !isCommand(name)) continue
    if (problem) throw problem

    const commandWords = name === 'nats' ? words.slice(1) : words
    names.push(commandWords[0] ?? '')
    const before = text.slice(copiedUpTo, from)
    const command =
      cmd?.addCommand(commandWords.map(read).map(getWordText)) ??
      ['nats', ...commandWords.map(read).map(toShell)].join(' ')
    script += `${before}${/\S$/.test(before) ? ' ' : ''}${command} `
    copiedUpTo = operatorAt ?? to
  }

  return {kind: 'script', script: script + text.slice(copiedUpTo), names}
}

/**
 * The words of each command in a line as they are written, up to a pipe or redirection. Never
 * throws.
 */
export function listWrittenCommands(line: string): string[][] {
  try {
    return split(line).map(({words}) => words)
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    return line.split(/[;&|\n]/).map((part) => part.trim().split(/\s+/))
  }
}

/** `nats` before a command is optional. */
export const withoutProgram = (words: string[]): string[] =>
  words[0] === 'nats' ? words.slice(1) : words

/**
 * The words of the last command up to the cursor, and the word at the cursor as it is written.
 * Undefined if there is no such word, or after a pipe or redirection.
 *
 * @throws like parseLine
 */
export function wordsBefore(line: string): {words: string[]; last: string} | undefined {
  // The letter stands for the rest of the last word, which may be empty.
  const {words = [], operatorAt} = split(`${line}x`).at(-1) ?? {}
  const last = words.at(-1)
  if (last === undefined || operatorAt !== undefined) return undefined
  return {
    words: words.slice(0, -1).map((word) => getWordText(unquote(word))),
    last: last.slice(0, -1),
  }
}

/** Joins lines until they are a whole command. */
export class CommandReader {
  private text: string | undefined
  /** Spares splitting the text again for a line that cannot complete the command. */
  private canEndWith: Unfinished['canEndWith'] = () => true

  /** Whether a command has begun. */
  get isOpen(): boolean {
    return this.text !== undefined
  }

  /**
   * Adds a line.
   *
   * @returns the command if it is complete
   */
  add(line: string): string | undefined {
    this.text = this.text === undefined ? line : `${this.text}\n${line}`
    if (!this.canEndWith(line)) return undefined

    try {
      split(this.text.replace(/^\s*!/, ''))
    } catch (error) {
      if (error instanceof Unfinished) {
        this.canEndWith = error.canEndWith
        return undefined
      }
    }

    return this.take()
  }

  /** Returns what was added since the last command. */
  take(): string | undefined {
    const {text} = this
    this.text = undefined
    this.canEndWith = () => true
    return text
  }
}
