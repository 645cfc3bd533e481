import {flagTable} from '#core/base/flag-words.ts'
import {globalFlags} from '#core/flags/flags.ts'
import {isSwitchedOn, readTokens} from '#core/flags/tokens.ts'
import type {RunningProgram} from '#core/program.ts'
import {findCommand} from './find-command.ts'
import {listWrittenCommands, withoutProgram} from './syntax.ts'

/** Global flags that change neither the server nor the account. */
const HARMLESS = ['json', 'j', 'trace', 'timeout', 'colors', 'connection-name']

const SELECTING = ['context:select', 'context:previous', 'context:unselect']

/** Whether a command is meant to switch the server, account or domain of the commands after it. */
export function isSwitch(words: string[], program: RunningProgram): boolean {
  const [name, ...args] = words
  if (name === 'use') return true
  if (name === 'set') return !areHarmless(listFlags(args))
  if (name === 'unset') return !areHarmless(args)

  // Finding the command reads a file, which would slow down every line.
  if (!words.some((word) => (program.commands.names[word] ?? word) === 'context')) return false
  const {id = '', tokens = []} = findCommand(words, program) ?? {}
  return SELECTING.includes(id) || (id.startsWith('context:') && isSwitchedOn(tokens, 'select'))
}

/** Whether a line has such a command, even if the line cannot be run. */
export function hasSwitch(line: string, program: RunningProgram): boolean {
  const commands = listWrittenCommands(line.replace(/^\s*!/, ''))
  return commands.some((words) => isSwitch(withoutProgram(words), program))
}

const listFlags = (words: string[]): string[] =>
  [...readTokens(words, flagTable(globalFlags))].flatMap((token) =>
    'written' in token ? token.written : [],
  )

/** `set staging` has no flag, and is probably meant as `use`. */
const areHarmless = (flags: string[]): boolean =>
  flags.length > 0 && flags.every((flag) => HARMLESS.includes(flag.replace(/^-+/, '')))
