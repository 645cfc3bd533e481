// Finds commands and flags that do not exist in what the program suggests.

import {type FlagTable, flagTable} from '#core/base/flag-words.ts'
import type {Node} from '../../../src/argv.ts'
import {commands, globalFlags, index} from './build.ts'

const toTable = (flags: object) => flagTable(flags as Parameters<typeof flagTable>[0])
const GLOBAL = toTable({...globalFlags, help: {type: 'boolean', char: 'h'}})
const tables = new Map(commands.map(({id, flags}) => [id, toTable(flags)]))
const OF_PROGRAM = ['--version', '--help-llm']

/** `nats` and the words up to the punctuation or conjunction that ends a command in a sentence. */
const SUGGESTION =
  /(?<![\w./"-])nats((?: (?!(?:and|or|then|with|to|nats|--) )(?:(?<=[ =])(?:'[^'\n`]*'|"[^"\n`]*")|[^\s`'",;()#|&])+)+)/g
/** What precedes a command rather than a remark about the program. */
const INTRODUCTION = /(`|: |→ )$/
const LONG_FLAG = /(?<![\w"'=-])--[a-z][a-z\d-]*/g
const QUOTED = /(?<=[ =])('[^'\n]*'|"[^"\n]*")/g
/** The first line of a hint, and those that are indented below it. */
const HINT = /nats: hint: .*(?:\r?\n {12}.*)*/g
const OTHER_PROGRAM = /\b(nats-server|nsc|node|npm|docker|git|protoc|buf|op|curl|Go client)\b/
/** Their output includes that of other commands. */
const RUNS_OTHERS = /^(shell|browse|server:(exec|run|check:exporter)|plugins:run|bench(:run)?|)$/

type Found = {node: Node; id: string; rest: string[]}

function findCommand(words: readonly string[]): Found {
  let [node, id, at] = [index.root, '', 0]
  while (at < words.length) {
    const word = words[at]!
    const name = Object.hasOwn(node.names, word) ? node.names[word]! : word
    if (Object.hasOwn(node.children, name)) {
      node = node.children[name]!
      id = id ? `${id}:${name}` : name
    } else if (!GLOBAL.has(word)) {
      break
    }
    at += GLOBAL.get(word)?.type === 'option' ? 2 : 1
  }
  return {node, id, rest: words.slice(at)}
}

const hasFlag = (flag: string, own: (FlagTable | undefined)[]) =>
  OF_PROGRAM.includes(flag) || [GLOBAL, ...own].some((table) => table?.has(flag))

function listSuggestions(text: string): (Found & {line: string})[] {
  return [...text.matchAll(SUGGESTION)].flatMap((match) => {
    const words = match[1]!.replace(/[.:?]$/, '').match(/(?:'[^']*'|"[^"]*"|\S)+/g) ?? []
    const found = findCommand(words)
    const isIntroduced = INTRODUCTION.test(text.slice(Math.max(0, match.index - 2), match.index))
    return found.id || isIntroduced ? [{...found, line: match[0]}] : []
  })
}

function exists({node, id, rest}: Found): boolean {
  const [next = '', ...page] = rest
  if (node.id) {
    const flags = rest.flatMap((word) => /^(--[a-z][a-z\d-]*|-[a-z])(=|$)/i.exec(word)?.[1] ?? [])
    return flags.every((flag) => hasFlag(flag, [tables.get(id)]))
  }
  if (id === '' && next === 'help') {
    const isPage = ['flags', 'guides', ...index.guides].includes(page[0] ?? '')
    return isPage || exists(findCommand(page))
  }
  // A topic by itself, or before a placeholder for a command. The source has `$` for a variable.
  const below = [...tables].flatMap(([other, table]) => (other.startsWith(`${id}:`) ? table : []))
  if (id === '' && next === 'NAME') return true
  return /^(|COMMAND|TOPIC|GUIDE|…|\.\.\.|\$.*|v?\d.*)$/.test(next) || hasFlag(next, below)
}

/** The commands in a text that do not exist, or that lack a flag which follows them. */
export const findUnknownCommands = (text: string): string[] =>
  listSuggestions(text).flatMap((found) => (exists(found) ? [] : found.line))

/**
 * Checks the hints in the output of a run. A flag in a hint must belong to the command that ran,
 * or to one that the hint names.
 *
 * @param words the words after `nats`; none for a script, where the flag may belong to any command
 */
export function findFaultyHints(output: string, words: readonly string[]): string[] {
  return (output.match(HINT) ?? []).flatMap((hint) => {
    const ids = [findCommand(words), ...listSuggestions(hint)].map(({id}) => id)
    const isAny = RUNS_OTHERS.test(ids[0]!) || !tables.has(ids[0]!)
    const own = isAny ? [...tables.values()] : ids.map((id) => tables.get(id))
    const flags = OTHER_PROGRAM.test(hint) ? [] : (hint.replace(QUOTED, '').match(LONG_FLAG) ?? [])
    const unknown = flags.filter(
      (flag) => !hasFlag(flag, own) && !words.some((word) => word.startsWith(flag)),
    )
    return [...findUnknownCommands(hint), ...unknown].map((fault) => `${fault} in ${hint}`)
  })
}
