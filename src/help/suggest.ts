// Hints for an unknown command. The word can be a name in another spelling (`Streams`), a synonym
// from another program (`describe`), a command of another topic, or a typing error. Suggestions are
// command lines without `nats`. As in COMMAND_SYNONYMS, the names of commands can be followed by
// placeholders in capitals and by flags: `cat STREAM --last 10`. The ID '' is that of the root.
// `isSecret` marks a word that may be the rest of a secret with a space, typed without quotes.

import {findSimilarWord, toTypedCommand} from '#core/base/flag-words.ts'
import {
  COMMAND_ADVICE,
  COMMAND_SYNONYMS,
  findSynonyms,
  HINT_ONLY,
  hasWord,
  isSameName,
} from '#core/base/synonyms.ts'
import {shellLine} from '#core/base/text.ts'
import {ASCII_DASH_HINT, TYPOGRAPHIC_DASH} from '#core/base/typography.ts'
import {suggestFlag} from '#core/flags/suggest-flag.ts'
import type {Index, Node, UnknownCommand, UnknownLeadingFlag} from '../argv.ts'
import type {Command} from './declarations.ts'
import {guides} from './guides.ts'

/** Aliases that are as well known as the names of their commands. */
const WELL_KNOWN = ['pub', 'sub']

/** Shorter aliases are similar to too many words. */
const MIN_ALIAS_LENGTH = 4

const MAX_SUGGESTIONS = 3

/** We have these commands too, but for a message or a key. */
const KUBECTL_VERBS = new Map([
  ['get stream', 'info'],
  ['get kv', 'ls'],
  ['create kv', 'add'],
])

/** `bench js pub` is the only topic that people take for a command with a subject. */
const suggestMode = (id: string, subject = 'SUBJECT') =>
  id === 'bench:js:pub'
    ? `name a mode (sync, async, atomic or fast): ${shellLine`nats bench js pub async ${subject} --create`}`
    : undefined

/** A hint that is better than any similar command or flag. */
function findAdvice(error: UnknownCommand | UnknownLeadingFlag): string | undefined {
  if ('flag' in error) return suggestMode(error.id)

  const {word, topic, id, isSecret} = error
  if (TYPOGRAPHIC_DASH.test(word)) return ASCII_DASH_HINT
  if (findSimilarWord(word, Object.keys(topic.children))) return undefined
  return suggestMode(id, isSecret || !word ? undefined : word)
}

/** A hint with the commands or flags that the user may mean; undefined if there is none. */
export function suggest(
  error: UnknownCommand | UnknownLeadingFlag,
  {root, globalFlags}: Index,
): string | undefined {
  const advice = findAdvice(error)
  if (advice) return advice

  if ('flag' in error) {
    const flags = {
      json: {type: 'boolean'},
      version: {type: 'boolean'},
      help: {type: 'boolean'},
    } as const
    return suggestFlag({name: error.flag.replace(/^-+/, '')}, {id: '', flags}, globalFlags)
  }

  const {word, topic, id, isHelp, isSecret} = error
  const guide = isHelp && Object.keys(guides).find((name) => name.startsWith(word))
  if (guide) return `did you mean: nats help ${guide}?`

  const adviceRow = COMMAND_ADVICE.find(
    (row) => row.topic === id && row.words.split(' ').includes(word),
  )
  if (adviceRow) return adviceRow.advice

  const commands = id ? suggestInTopic(error, root) : suggestFirstWords(error, root)
  const question = commands.length > 0 && `did you mean: nats ${commands.join(' or nats ')}?`
  if (isHelp && !isSecret) {
    return `${question || 'see: nats --help;'} \`nats help guides\` lists the guides`
  }
  if (question) return question
  if (!id || isSecret) return undefined

  const names = listVisible(topic).map(([name]) => name)
  return `the commands of \`nats ${toTypedCommand(id)}\` are ${names.join(', ')}`
}

/** The command line with our name in place of a synonym, if that command only reads. */
export function replaceSynonym(
  argv: string[],
  {word, following, topic, id, isHelp, isSecret}: UnknownCommand,
  {root}: Index,
  readFile: (name: string) => string,
): string[] | undefined {
  if (isHelp || isSecret) return undefined

  // In `list streams`, the second word is not an argument.
  const [next = ''] = following
  if (!id && /^\w/.test(next) && findByNameOrSynonym(next, root)) return undefined

  // Only the exact word counts: LOGS in `stream LOGS info` is a name.
  const [ourLine = ''] =
    Object.entries(COMMAND_SYNONYMS).find(
      ([ours, others]) => others.split(' ').includes(word) && hasCommand(topic, ours.split(' ')),
    ) ?? []
  // Placeholders such as BUCKET are left out, because the user's own arguments follow.
  const names = ourLine.split(' ').filter((name) => !/^[A-Z]+$/.test(name))
  const meant = names.reduce<Node | undefined>((above, name) => above?.children[name], topic)?.id
  // Rows with a topic are for the first word of a line.
  if (!meant || (id && names.length > 1)) return undefined
  if (HINT_ONLY.words.includes(word) || HINT_ONLY.commands.test(meant)) return undefined
  if (!id && HINT_ONLY.firstWords.includes(word)) return undefined

  const command: Command = JSON.parse(readFile(`help/${meant.replaceAll(':', '/')}.json`))
  if (command.impact !== 'reads' || command.impactOfFlags) return undefined
  return [...argv.slice(0, -following.length - 1), ...names, ...following]
}

/** Suggestions for an unknown first word of a line. */
function suggestFirstWords({word, following: [next = '']}: UnknownCommand, root: Node): string[] {
  // `get streams`, as in kubectl, and `bucket ls`.
  const command = findByNounAndVerb(next, word, root) ?? findByNounAndVerb(word, next, root)
  const meant = command ?? findByNameOrSynonym(word, root)
  if (meant) return [meant]

  // `delete ORDERS` lacks its topic.
  const verbs = ['stream', 'consumer', 'kv'].flatMap(
    (noun) => findByNounAndVerb(noun, word, root) ?? [],
  )
  return verbs.length > 1 ? verbs : suggestCommands(word, root)
}

/** Suggestions for an unknown word after a topic. */
function suggestInTopic(
  {word, following: [next = ''], topic, id}: UnknownCommand,
  root: Node,
): string[] {
  const inTopic = (command: string) => `${toTypedCommand(id)} ${command}`
  const meant = findByNameOrSynonym(word, topic)
  if (meant) return [inTopic(meant)]

  // `stream publish` and `stream consumers` mean commands outside of the topic. A command with
  // exactly this name in a subtopic takes precedence.
  const isInSubtopic = listPathsBelow(word, topic, 1).length > 0
  const outsideTopic =
    findByNounAndVerb(word, next, root) ??
    findByNounAndVerb(word, 'ls', root) ??
    findByNameOrSynonym(word, root)
  if (outsideTopic && !isInSubtopic && word.length > 2) return [outsideTopic]

  const similar = suggestCommands(word, topic)
  if (similar.length > 0) return similar.map(inTopic)

  // `stream ORDERS info` and `stream ORDERS`.
  const verb = findByName(next || (/[A-Z]/.test(word) ? 'info' : ''), topic)
  return verb ? [inTopic(`${verb} NAME`)] : []
}

/** The command for a noun and a verb, each of which may be a word of another program. */
function findByNounAndVerb(noun: string, verb: string, root: Node): string | undefined {
  const name = findByNameOrSynonym(noun, root) ?? ''
  const topic = root.children[name]
  if (!topic) return undefined

  const isList = noun.endsWith('s') && hasWord('get show', verb)
  const meant = isList ? 'ls' : (KUBECTL_VERBS.get(`${verb} ${name}`) ?? verb)
  const command = findByNameOrSynonym(meant, topic)
  return command && `${name} ${command}`
}

const findByNameOrSynonym = (word: string, topic: Node) =>
  findByName(word, topic) ?? findSynonym(word, topic)

/** Finds a name or alias, also in capitals or in the plural. */
function findByName(word: string, topic: Node): string | undefined {
  const alias = Object.entries(topic.names).find(([alias]) => isSameName(alias, word))
  return listVisible(topic).find(([name]) => isSameName(name, alias?.[1] ?? word))?.[0]
}

/** The commands below a topic that an unknown word may stand for: `server doctor` for `doctor`. */
function suggestCommands(word: string, topic: Node): string[] {
  const inSubtopics = listPathsBelow(word, topic, 1)
  if (inSubtopics.length > MAX_SUGGESTIONS) return []
  if (inSubtopics.length > 0) return inSubtopics

  const similar = correctTypo(word, topic)
  if (similar) return [similar]

  const deeper = listPathsBelow(word, topic, 2)
  return deeper.length > MAX_SUGGESTIONS ? [] : deeper
}

const listVisible = ({children}: Node) => Object.entries(children).filter(([, {hidden}]) => !hidden)

function findSynonym(word: string, topic: Node): string | undefined {
  return findSynonyms(COMMAND_SYNONYMS, word).find((line) => hasCommand(topic, line.split(' ')))
}

/** Whether the words name a command or topic, up to the first placeholder or flag. */
function hasCommand({children}: Node, [name = '', ...rest]: string[]): boolean {
  const child = children[name]
  return child !== undefined && (!/^[a-z]/.test(rest[0] ?? '') || hasCommand(child, rest))
}

/** The commands and topics with this name, `depth` topics further down. */
function listPathsBelow(word: string, topic: Node, depth: number): string[] {
  return listVisible(topic).flatMap(([name, child]) => {
    if (depth === 0) return name === word ? [name] : []
    return listPathsBelow(word, child, depth - 1).map((path) => `${name} ${path}`)
  })
}

/** Corrects a typing error. For a mistyped alias, it returns the name that help shows. */
function correctTypo(word: string, topic: Node): string | undefined {
  const visible = listVisible(topic).map(([name]) => name)
  const suggestions = new Map(visible.map((name) => [name, name]))
  for (const [alias, name] of Object.entries(topic.names)) {
    if (WELL_KNOWN.includes(alias) && visible.includes(name)) {
      suggestions.set(alias, alias)
    } else if (alias.length >= MIN_ALIAS_LENGTH && visible.includes(name)) {
      suggestions.set(alias, name)
    }
  }

  const near = findSimilarWord(word, [...suggestions.keys()])
  return near && suggestions.get(near)
}
