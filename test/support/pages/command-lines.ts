import {flagTable} from '#core/base/flag-words.ts'
import {readTokens} from '#core/flags/tokens.ts'
import {type Index, interpret} from '../../../src/argv.ts'
import {commands, globalFlags, index} from '../program/build.ts'
import {splitWords} from '../run/shell-words.ts'

/** Matches the parts of a shell line between unquoted operators. */
const PARTS = /(?:\\.|'[^']*'|"(?:\\.|[^"\\])*"|[^\s\\'"|;&<>()]|[ \t])+/g
/** Matches the number that is left at the end of a part by a redirection such as `2>`. */
const REDIRECTION = /\s\d$/

/**
 * The words after each `nats` in a line of shell: several for a pipe, and for
 * `nats server exec -- nats …`.
 */
export function findInvocations(line: string): string[][] {
  const found: string[][] = []
  for (const [part] of line.matchAll(PARTS)) {
    const words = splitWords(part.replace(REDIRECTION, ''))
    const starts = words.flatMap((word, i) => (word === 'nats' ? [i] : []))
    for (const [i, start] of starts.entries()) found.push(words.slice(start + 1, starts[i + 1]))
  }
  return found.filter((words) => words.length > 0)
}

/**
 * Checks, without running a command line, that its command, flags and values of flags exist, and
 * that it does not have too many arguments.
 *
 * @returns the first error, if any. Missing arguments are allowed, because texts mention commands
 *   without them.
 */
export function findFault(words: string[]): string | undefined {
  let request: ReturnType<typeof interpret>
  try {
    request = interpret(words, index as Index)
  } catch (error) {
    return (error as Error).message
  }

  if (request.kind === 'plugin') return request.unknown?.message
  if (request.kind !== 'run') return undefined

  const {id, argv} = request
  const command = commands.find((other) => other.id === id)!

  const flags = {...globalFlags, ...command.flags}
  const table = flagTable(flags as Parameters<typeof flagTable>[0])
  let count = 0
  for (const token of readTokens(argv, table)) {
    if (token.kind === '--') break
    if (token.kind === 'unknown') return `${id} has no flag ${token.written}`
    if (token.kind === 'argument') count++
    if (token.kind !== 'option') continue

    const {flag, written, value} = token
    const {options} = flags[flag.name]!
    if (value !== undefined && options && !options.includes(value)) {
      return `${written} has no value ${value}`
    }
  }

  const args = Object.values(command.args)
  if (count > args.length && !args.some(({multiple}) => multiple)) {
    return `${id} has ${args.length} arguments`
  }

  return undefined
}
