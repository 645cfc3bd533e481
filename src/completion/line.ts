import {type Node, own} from '../argv.ts'
import type {Arg, Command, Flag} from '../help/declarations.ts'
import {flagTable, flagWord} from '../lib/core/base/flag-words.ts'
import {flagTableWithAliases} from '../lib/core/flags/aliases.ts'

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

/** Reads the help of a command, or of the global flags: `stream/info`, `global-flags`. */
type ReadHelp = (name: string) => unknown

/**
 * Parses an incomplete command line.
 *
 * @param words the words after the program's name; the last one may be empty
 */
export function readLine(words: string[], root: Node, help: ReadHelp): CommandLine {
  const reader = new LineReader(root, help)
  for (const word of words.slice(0, -1)) reader.read(word)
  return reader.finish(words.at(-1) ?? '')
}

class LineReader {
  private readonly root: Node
  private readonly help: ReadHelp
  private readonly globalFlags: Record<string, Flag>

  private node: Node
  private command: Command | undefined
  private flags: Record<string, Flag>
  /** The flags by the ways to write them. */
  private table: ReturnType<typeof flagTable>

  private readonly given: GivenWords = {}
  private argumentCount = 0
  /** A flag whose value is the next word. */
  private openFlag: Flag | undefined
  /** Whether `--` was read. */
  private onlyArguments = false

  constructor(root: Node, help: ReadHelp) {
    this.root = root
    this.help = help
    this.globalFlags = help('global-flags') as Record<string, Flag>
    this.node = root
    this.flags = this.globalFlags
    this.table = flagTable(this.flags)
  }

  /** Reads a word before the one at the cursor. */
  read(word: string): void {
    if (this.openFlag) {
      this.addValue(`--${this.openFlag.name}`, word)
      this.openFlag = undefined
    } else if (this.onlyArguments || !isFlag(word)) {
      this.readNameOrArgument(word)
    } else if (word === '--') {
      this.onlyArguments = true
    } else {
      this.readFlag(word)
    }
  }

  /** Reads the word at the cursor. */
  finish(word: string): CommandLine {
    const line = {
      node: this.node,
      command: this.command,
      flags: Object.values(this.flags),
      given: this.given,
      word,
      lead: '',
      isFlag: false,
      isCommand: false,
    }

    if (this.openFlag) return {...line, declared: toDeclared(this.openFlag)}
    if (this.onlyArguments) return {...line, declared: this.nextArgument()}
    if (!word.startsWith('-')) {
      return {...line, isCommand: this.argumentCount === 0, declared: this.nextArgument()}
    }

    const {written, attached} = flagWord(word)
    const flag = attached ? this.table.get(written) : undefined
    if (flag?.type !== 'option') return {...line, isFlag: true}

    const {lead, value} = splitAttached(word)
    return {...line, word: value, lead, declared: toDeclared(this.flags[flag.name]!)}
  }

  private readFlag(word: string): void {
    const {written, attached} = flagWord(word)
    const flag = this.table.get(written)
    if (!flag) return

    const name = `--${flag.name}`
    if (flag.type === 'boolean') this.addValue(name, written !== `--no-${flag.name}`)
    else if (attached) this.addValue(name, splitAttached(word).value)
    else this.openFlag = this.flags[flag.name]
  }

  private readNameOrArgument(word: string): void {
    const name = own(this.node.names, word) ?? word
    const child = this.argumentCount === 0 ? own(this.node.children, name) : undefined
    if (child) {
      this.enter(child)
      return
    }
    if (this.node === this.root && word === 'help') return

    const argument = this.nextArgument()
    if (argument) this.addValue(argument.name, word)
    this.argumentCount++
  }

  /** Continues in a topic or command. */
  private enter(node: Node): void {
    this.node = node
    if (!node.id) return

    this.command = this.help(node.id.replaceAll(':', '/')) as Command
    this.flags = {...this.command.flags, ...this.globalFlags}
    this.table = flagTableWithAliases(this.flags)
  }

  /** A repeated argument takes all remaining words. */
  private nextArgument(): Arg | undefined {
    const all = Object.values(this.command?.args ?? {})
    const repeated = all.findIndex(({multiple}) => multiple)
    return all[repeated >= 0 ? Math.min(this.argumentCount, repeated) : this.argumentCount]
  }

  private addValue(name: string, value: string | boolean): void {
    this.given[name] = [...(this.given[name] ?? []), value]
  }
}

const isFlag = (word: string) => word.length > 1 && word.startsWith('-')

const toDeclared = (flag: Flag) => ({...flag, name: `--${flag.name}`})

/** Splits a flag with a value in the same word, after `--context=` or `-s`. */
function splitAttached(word: string): {lead: string; value: string} {
  const at = word.startsWith('--') ? word.indexOf('=') + 1 : 2
  return {lead: word.slice(0, at), value: word.slice(at)}
}
