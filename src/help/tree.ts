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
        Object.assign(node, {
          id,
          summary,
          hidden,
          aliases: aliases.map((alias) => alias.split(':').at(-1)),
        })
      }

      for (const alias of node.aliases) above.names[alias] = word
    }
  }

  addHiddenAliases(root)
  return root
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
