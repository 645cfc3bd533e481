import {type FlagTable, flagTable} from '#core/base/flag-words.ts'
import {flagTableWithAliases} from '#core/flags/aliases.ts'
import {readTokens, type Token} from '#core/flags/tokens.ts'
import {getOwn, type Node} from '../argv.ts'
import type {Arg, Command, Flag} from '../help/declarations.ts'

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
  /** The flags of the command or topic, followed by the global ones. */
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
  /** Whether the line begins with `help`. */
  isHelp: boolean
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
  return new LineReader(root, help).read(words.length > 0 ? words : [''])
}

class LineReader {
  private readonly root: Node
  private readonly help: ReadHelp
  private readonly globalFlags: Record<string, Flag>

  private node: Node
  private command: Command | undefined
  private flags: Record<string, Flag>
  /** The flags by the ways to write them. */
  private table: FlagTable

  private readonly given: GivenWords = {}
  private argumentCount = 0
  /** Whether `--` was read. */
  private onlyArguments = false
  private isHelp = false

  constructor(root: Node, help: ReadHelp) {
    this.root = root
    this.help = help
    this.globalFlags = help('global-flags') as Record<string, Flag>
    this.node = root
    this.flags = this.globalFlags
    this.table = flagTable(this.flags)
  }

  read(words: string[]): CommandLine {
    let atCursor: Token | undefined
    for (const token of readTokens(words, {get: (written) => this.table.get(written)})) {
      // The cursor is in the last word.
      if (token.end < words.length) this.add(token)
      else if (token.end === words.length) atCursor = token
    }
    return this.finish(words.at(-1) ?? '', atCursor)
  }

  /** Adds a token before the word at the cursor. */
  private add(token: Token): void {
    if (token.kind === '--') this.onlyArguments = true
    if (token.kind === 'argument') this.readCommandOrArgument(token.value)
    if (token.kind === 'switch') this.addValue(`--${token.flag.name}`, token.isOn)
    if (token.kind === 'option') this.addValue(`--${token.flag.name}`, token.value ?? '')
  }

  /** Reads the word at the cursor, with the token that it ends. */
  private finish(word: string, token?: Token): CommandLine {
    const line = {
      node: this.node,
      command: this.command,
      flags: Object.values(this.flags),
      given: this.given,
      word,
      lead: '',
      isFlag: false,
      isCommand: false,
      isHelp: this.isHelp,
    }

    if (token?.kind === 'option') {
      const {flag, value = ''} = token
      const lead = word.slice(0, word.length - value.length)
      return {...line, word: value, lead, declared: toDeclared(this.flags[flag.name]!)}
    }
    if (this.onlyArguments) return {...line, declared: this.nextArgument()}
    if (word.startsWith('-')) return {...line, isFlag: true}
    return {...line, isCommand: this.argumentCount === 0, declared: this.nextArgument()}
  }

  private readCommandOrArgument(word: string): void {
    const name = getOwn(this.node.names, word) ?? word
    const child = this.argumentCount === 0 ? getOwn(this.node.children, name) : undefined
    if (child) {
      this.enter(child)
      return
    }
    if (this.node === this.root && word === 'help') {
      this.isHelp = true
      return
    }

    const argument = this.nextArgument()
    if (argument) this.addValue(argument.name, word)
    this.argumentCount++
  }

  /** Continues in a topic or command. */
  private enter(node: Node): void {
    this.node = node
    // Only a command has an `id`. Some topics take flags before their command.
    if (!node.id && !node.flags) return

    if (node.id) this.command = this.help(node.id.replaceAll(':', '/')) as Command
    this.flags = {...(this.command ?? node).flags, ...this.globalFlags}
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

const toDeclared = (flag: Flag) => ({...flag, name: `--${flag.name}`})
