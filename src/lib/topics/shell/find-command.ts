import {flagTable} from '#core/base/flag-words.ts'
import {flagTableWithAliases} from '#core/flags/aliases.ts'
import type {DeclaredFlags} from '#core/flags/facts.ts'
import {globalFlags} from '#core/flags/flags.ts'
import {readTokens, type Token} from '#core/flags/tokens.ts'
import type {RunningProgram, Topic} from '#core/program.ts'

/** What a command declares, from its help file. */
type Declaration = {
  args?: {[name: string]: {multiple?: boolean}}
  flags?: DeclaredFlags
}

export type FoundCommand = {
  /** `kv:put` */
  id: string
  tokens: Token[]
  /** The names of the arguments, by the positions of their words. */
  args: Map<number, string>
  /** Whether the command has all flags, and an argument for each other word. */
  fits: boolean
}

/** Finds the command of a line, and what its words are, without running it. */
export function findCommand(
  words: string[],
  {commands, readFile}: RunningProgram,
): FoundCommand | undefined {
  let node: Pick<Topic, 'id' | 'children'> & {names?: {[alias: string]: string}} = commands
  let declared: Declaration = {}
  let flags = flagTable(globalFlags)
  const tokens: Token[] = []
  const positions: number[] = []

  for (const token of readTokens(words, {get: (written) => flags.get(written)})) {
    tokens.push(token)
    if (token.kind !== 'argument') continue

    const {value: word, at} = token
    const name = own(node.names, word) ?? word
    const child: Topic | undefined = positions.length === 0 ? own(node.children, name) : undefined
    if (!child) {
      positions.push(at)
      continue
    }

    node = child
    if (child.flags) flags = flagTable({...globalFlags, ...child.flags})
    if (child.id === undefined) continue

    declared = JSON.parse(readFile(`help/${child.id.replaceAll(':', '/')}.json`))
    flags = flagTableWithAliases({...globalFlags, ...declared.flags})
  }

  if (node.id === undefined) return undefined

  const all = Object.entries(declared.args ?? {})
  const [repeated] = all.find(([, {multiple}]) => multiple) ?? []
  const args = new Map<number, string>()

  for (const [index, at] of positions.entries()) {
    const name = all[index]?.[0] ?? repeated
    if (name !== undefined) args.set(at, name)
  }

  const hasAllFlags = tokens.every(({kind}) => kind !== 'unknown')
  return {id: node.id, tokens, args, fits: hasAllFlags && args.size === positions.length}
}

const own = <T>(table: {[name: string]: T} = {}, name: string): T | undefined =>
  Object.hasOwn(table, name) ? table[name] : undefined
