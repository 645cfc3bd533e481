import type {Interfaces} from '@oclif/core'
import {parse} from '@oclif/core/parser'
import {toUsageError} from './parse-error.ts'
import {dropEmpty, refuseEmpty} from './usage.ts'

type Declared = {flags: Interfaces.FlagInput; args: Interfaces.ArgInput}

/**
 * Parses a command line from another machine, with the same rules as for a command.
 *
 * @param command its name, for errors
 * @returns the values of flags and arguments by their names
 * @throws UsageError
 */
export async function parseWords(
  command: string,
  words: string[],
  {flags, args}: Declared,
): Promise<object> {
  // oclif would read a missing argument from stdin.
  const declared = Object.entries(args).map(([name, arg]) => [name, {...arg, ignoreStdin: true}])
  try {
    const parsed = await parse(words, {flags, args: Object.fromEntries(declared)})
    refuseEmpty(parsed.raw, flags, args)
    dropEmpty(parsed.flags, flags)
    return {...parsed.args, ...parsed.flags}
  } catch (error) {
    throw toUsageError(error as Error, {id: command, flags, args}, words)
  }
}
