import type {Node} from '../argv.ts'
import {topics} from './topics.ts'

type Declared = {id: string; aliases: string[]; summary: string; hidden?: boolean}

/** A command with one of these names also gets the others as hidden aliases, if they are free. */
const SAME_MEANING = [
  ['rm', 'del', 'delete', 'remove'],
  ['ls', 'list'],
]

/** Builds the tree of command names at build time, which makes every start faster. */
export function commandTree(commands: Declared[]): Node {
  const root = topic('')
  for (const {id, summary, aliases, hidden} of commands) {
    const words = id.split(':')
    let node = root
    for (const [depth, word] of words.entries()) {
      const above = node
      const path = words.slice(0, depth + 1).join(':')
      above.children[word] ??= topic(path)
      node = above.children[word]

      if (path === id) {
        Object.assign(node, {id, summary, hidden, aliases: toLastWords(id, aliases)})
      }

      for (const alias of node.aliases) above.names[alias] = word
    }
  }

  addHiddenAliases(root)
  return root
}

/** An alias is a whole ID, as in oclif, and in the topic of its command: `stream:create`. */
function toLastWords(id: string, aliases: string[]): string[] {
  const prefix = id.slice(0, id.lastIndexOf(':') + 1)
  return aliases.map((alias) => {
    if (!alias.startsWith(prefix)) throw new Error(`${id}: write its alias as ${prefix}${alias}`)
    return alias.slice(prefix.length)
  })
}

function addHiddenAliases({children, names}: Node): void {
  for (const group of SAME_MEANING) {
    const taken = group.filter((word) => children[word] || names[word])
    const [first] = taken
    if (first === undefined) continue
    for (const word of group.filter((other) => !taken.includes(other))) {
      names[word] = names[first] ?? first
    }
  }
  for (const child of Object.values(children)) addHiddenAliases(child)
}

function topic(path: string): Node {
  const {summary = path.replaceAll(':', ' '), aliases = []} = topics[path] ?? {}
  return {summary, aliases, children: {}, names: {}}
}
