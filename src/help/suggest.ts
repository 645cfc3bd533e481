import type {Node, UnknownCommand} from '../argv.ts'
import {nearest} from '../lib/core/base/flag-words.ts'
import {guides} from './guides.ts'

/**
 * Commands, and the words that other programs have for them. The first one that a topic has is
 * suggested.
 */
const SYNONYMS = {
  select: ['use', 'switch', 'set'],
  put: ['set', 'write', 'upload'],
  add: ['create', 'new', 'make'],
  info: ['show', 'describe', 'inspect', 'status', 'get', 'current'],
  edit: ['update', 'set', 'modify'],
  get: ['read', 'download'],
  publish: ['send', 'produce'],
  subscribe: ['listen', 'consume'],
  run: ['start'],
}

/** Aliases that are as well known as the names of their commands. */
const WELL_KNOWN = ['pub', 'sub']

/** Shorter aliases are similar to too many words. */
const MIN_ALIAS_LENGTH = 4

const MAX_SUGGESTIONS = 3

/** A hint with the commands that the user may mean; undefined if there is none. */
export function suggest({word, topic, lead, isHelp}: UnknownCommand): string | undefined {
  const guide = isHelp && Object.keys(guides).find((name) => name.startsWith(word))
  if (guide) return `did you mean: nats help ${guide}?`

  const commands = suggestCommands(word, topic).map((command) => lead + command)
  return commands.length > 0 ? `did you mean: ${commands.join(' or ')}?` : undefined
}

/** The commands below a topic that an unknown word may stand for: `server doctor` for `doctor`. */
function suggestCommands(word: string, topic: Node): string[] {
  const synonym = findSynonym(word, topic)
  if (synonym) return [synonym]

  const inSubtopics = findBelow(word, topic, 1)
  if (inSubtopics.length > MAX_SUGGESTIONS) return []
  if (inSubtopics.length > 0) return inSubtopics

  const similar = findSimilar(word, topic)
  if (similar) return [similar]

  const deeper = findBelow(word, topic, 2)
  return deeper.length > MAX_SUGGESTIONS ? [] : deeper
}

const listVisible = ({children}: Node) => Object.entries(children).filter(([, {hidden}]) => !hidden)

function findSynonym(word: string, {children}: Node): string | undefined {
  return Object.entries(SYNONYMS).find(
    ([name, synonyms]) => children[name] && synonyms.includes(word),
  )?.[0]
}

/** The commands and topics with this name, `depth` topics further down. */
function findBelow(word: string, topic: Node, depth: number): string[] {
  return listVisible(topic).flatMap(([name, child]) => {
    if (depth === 0) return name === word ? [name] : []
    return findBelow(word, child, depth - 1).map((path) => `${name} ${path}`)
  })
}

/** Corrects a typing error. For a mistyped alias, it returns the name that help shows. */
function findSimilar(word: string, topic: Node): string | undefined {
  const visible = listVisible(topic).map(([name]) => name)
  const suggestions = new Map(visible.map((name) => [name, name]))
  for (const [alias, name] of Object.entries(topic.names)) {
    if (WELL_KNOWN.includes(alias) && visible.includes(name)) {
      suggestions.set(alias, alias)
    } else if (alias.length >= MIN_ALIAS_LENGTH && visible.includes(name)) {
      suggestions.set(alias, name)
    }
  }

  const near = nearest(word, [...suggestions.keys()])
  return near && suggestions.get(near)
}
