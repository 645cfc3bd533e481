import {type Node, own} from '../argv.ts'
import type {Arg, Command, Flag} from '../help/help.ts'
import {flagTable, flagWord} from '../lib/base/flag-words.ts'
import {flagTableWithAliases} from '../lib/flags/aliases.ts'

/**
 * Arguments (`stream`) and flags (`--context`) with their values; those of switches are booleans.
 */
export type GivenWords = {[name: string]: (string | boolean)[]}

/** A command line up to the cursor. */
export type CommandLine = {
  /** The command or topic. */
  node: Node
  /** Undefined for a topic. */
  command?: Command
  /** The flags of the command, followed by the global ones. */
  flags: Flag[]
  given: GivenWords
  /** The word at the cursor, without `lead`. */
  word: string
  /** Text before the value in the same word: `--context=`. */
  lead: string
  /** Whether the word is the name of a flag. */
  isFlag: boolean
  /** Whether the word can be a command. */
  isCommand: boolean
  /** The argument or flag (`--context`) that takes the word as its value. */
  declared?: Pick<Flag & Arg, 'name' | 'helpValue' | 'options'>
}

/**
 * Parses an incomplete command line.
 *
 * @param words the words after the program's name; the last one may be empty
 * @param help reads the help of a command, or of the global flags: `stream/info`, `global-flags`
 */
export function readLine(
  words: string[],
  root: Node,
  help: (name: string) => unknown,
): CommandLine {
  const globalFlags = help('global-flags') as Record<string, Flag>
  const given: GivenWords = {}
  const give = (name: string, value: string | boolean) => {
    given[name] = [...(given[name] ?? []), value]
  }

  let node = root
  let command: Command | undefined
  let flags = globalFlags
  let table = flagTable(flags)
  let args = 0

  /** A flag whose value is the next word. */
  let open: Flag | undefined
  let onlyArguments = false
  const argument = (): Arg | undefined => {
    const all = Object.values(command?.args ?? {})
    const repeated = all.findIndex(({multiple}) => multiple)
    return all[repeated >= 0 ? Math.min(args, repeated) : args]
  }

  for (const word of words.slice(0, -1)) {
    if (open) {
      give(`--${open.name}`, word)
      open = undefined
    } else if (word === '--' && !onlyArguments) {
      onlyArguments = true
    } else if (isFlag(word) && !onlyArguments) {
      const {written, attached} = flagWord(word)
      const flag = table.get(written)
      if (flag?.type === 'boolean') give(`--${flag.name}`, written !== `--no-${flag.name}`)
      else if (flag && attached) give(`--${flag.name}`, word.slice(leadOf(word).length))
      else if (flag) open = flags[flag.name]
    } else {
      const name = own(node.names, word) ?? word
      const next = args === 0 ? own(node.children, name) : undefined
      if (next) {
        node = next
        if (!node.id) continue
        command = help(node.id.replaceAll(':', '/')) as Command
        flags = {...command.flags, ...globalFlags}
        table = flagTableWithAliases(flags)
      } else if (node !== root || word !== 'help') {
        const arg = argument()
        if (arg) give(arg.name, word)
        args++
      }
    }
  }

  const last = words.at(-1) ?? ''
  const line = {
    node,
    command,
    flags: Object.values(flags),
    given,
    word: last,
    lead: '',
    isFlag: false,
    isCommand: false,
  }

  const toDeclared = (flag: Flag) => ({...flag, name: `--${flag.name}`})
  if (open) return {...line, declared: toDeclared(open)}
  if (onlyArguments) return {...line, declared: argument()}
  if (!last.startsWith('-')) return {...line, isCommand: args === 0, declared: argument()}

  const {written, attached} = flagWord(last)
  const flag = attached ? table.get(written) : undefined
  if (flag?.type !== 'option') return {...line, isFlag: true}

  const lead = leadOf(last)
  return {...line, word: last.slice(lead.length), lead, declared: toDeclared(flags[flag.name]!)}
}

const isFlag = (word: string) => word.length > 1 && word.startsWith('-')

/** The part of a word before the value of a flag: `--context=`, `-s`. */
const leadOf = (word: string) =>
  word.startsWith('--') ? word.slice(0, word.indexOf('=') + 1) : word.slice(0, 2)
