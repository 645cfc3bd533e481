import {type FlagShape, flagTable, flagWord} from '../../core/base/flag-words.ts'
import type {RunningProgram, Topic} from '../../core/command.ts'
import {flagTableWithAliases} from '../../core/flags/aliases.ts'
import {globalFlags} from '../../core/flags/flags.ts'

/** What a command declares, from its help file. */
type Declaration = {
  args?: {[name: string]: {multiple?: boolean}}
  flags?: {[name: string]: FlagShape}
}

export type FoundCommand = {
  /** `kv:put` */
  id: string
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
  let onlyArguments = false
  let fits = true
  const positions: number[] = []

  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? ''
    if (!onlyArguments && word === '--') {
      onlyArguments = true
      continue
    }

    if (!onlyArguments && /^-\D/.test(word)) {
      const {written, attached} = flagWord(word)
      fits &&= flags.has(written)
      if (flags.get(written)?.type === 'option' && !attached) at++
      continue
    }

    const name = own(node.names, word) ?? word
    const child: Topic | undefined = positions.length === 0 ? own(node.children, name) : undefined
    if (!child) {
      positions.push(at)
      continue
    }

    node = child
    if (child.id === undefined) continue

    declared = JSON.parse(readFile(`help/${child.id.replaceAll(':', '/')}.json`))
    // Help files do not say whether -y stands for --force. If it does not, the command refuses it.
    const force = declared.flags?.force && {
      force: {...declared.flags.force, onlySkipsQuestion: true},
    }
    flags = flagTableWithAliases({...globalFlags, ...declared.flags, ...force})
  }

  if (node.id === undefined) return undefined

  const all = Object.entries(declared.args ?? {})
  const [repeated] = all.find(([, {multiple}]) => multiple) ?? []
  const args = new Map<number, string>()

  for (const [index, at] of positions.entries()) {
    const name = all[index]?.[0] ?? repeated
    if (name !== undefined) args.set(at, name)
  }

  return {id: node.id, args, fits: fits && args.size === positions.length}
}

const own = <T>(table: {[name: string]: T} = {}, name: string): T | undefined =>
  Object.hasOwn(table, name) ? table[name] : undefined
