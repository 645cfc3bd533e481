// The written forms of flags, and suggestions for mistyped words. This code also runs before a
// command is loaded.
import {isSecretName} from './secrets.ts'
import {truncate} from './text.ts'

/** The parts of a flag's declaration that say how it is written, and whether it takes a value. */
export type FlagShape = {
  type: 'boolean' | 'option'
  char?: string
  aliases?: string[]
  charAliases?: string[]
  allowNo?: boolean
}

/** One way to write a flag. */
export type FlagForm = {
  /** The declared name, also if this form is an alias. */
  name: string
  type: FlagShape['type']
  /** `--no-ack` */
  isNegated?: boolean
  /** A name that help and completion do not show. */
  isHiddenAlias?: boolean
}

/** Flags by their written form: `--server`, `-s`, `--no-tlsfirst`. */
export type FlagTable = Map<string, FlagForm>

export function flagTable(flags: {[name: string]: FlagShape}): FlagTable {
  const table: FlagTable = new Map()
  for (const name in flags) {
    const {type, char, aliases, charAliases, allowNo} = flags[name]!
    const form = {name, type}
    for (const long of [name].concat(aliases ?? [])) {
      table.set(`--${long}`, form)
      if (allowNo) table.set(`--no-${long}`, {name, type, isNegated: true})
    }
    if (char) table.set(`-${char}`, form)
    if (charAliases) for (const other of charAliases) table.set(`-${other}`, form)
  }
  return table
}

/** Flags whose value may contain a secret. */
const SECRET_FLAGS = new Set([
  'password',
  'token',
  'user',
  'seed',
  'jwt',
  'nkey',
  'creds',
  'server',
  'socks-proxy',
  'http-proxy',
])
/** Whether errors must hide the value of a flag. The name has no leading `--`. */
export const isSecretFlag = (name: string): boolean => SECRET_FLAGS.has(name) || isSecretName(name)

/** The name of an unknown flag without an attached secret: `--passwordSECRET`. */
export function shownFlag(written: string): string {
  const secretFlag = [...SECRET_FLAGS].find(
    (name) => written.startsWith(`--${name}`) && written !== `--${name}`,
  )
  return secretFlag ? `--${secretFlag}…` : truncate(written, 50)
}

/**
 * The closest known word with at most two typing errors (one for short words), or one that begins
 * with `word`.
 */
export function findSimilarWord(word: string, known: string[]): string | undefined {
  const ranked = known
    .filter((name) => Math.abs(name.length - word.length) <= 2)
    .map((name) => ({name, distance: editDistance(word, name)}))
    .sort((a, b) => a.distance - b.distance)
  const [best] = ranked
  // A single letter must match exactly: with one error, it would match every other letter.
  const allowedErrors = word.length > 4 ? 2 : Math.min(1, word.length - 1)
  if (best && best.distance <= allowedErrors) return best.name
  return word.length > 1 ? known.find((name) => name.startsWith(word)) : undefined
}

/** Like `findSimilarWord`, for the name of a stream or consumer, whose case may be wrong too. */
export function findSimilarIgnoringCase(name: string, names: string[]): string | undefined {
  const lower = names.map((other) => other.toLowerCase())
  const near = findSimilarWord(name.toLowerCase(), lower)
  return names.find((other) => other.toLowerCase() === near)
}

/** The hint for a name that does not exist; undefined if none is similar. */
export function didYouMean(name: string, names: string[] = []): string | undefined {
  const near = findSimilarIgnoringCase(name, names)
  return near && near !== name ? `did you mean ${near}?` : undefined
}

/**
 * The number of inserted, deleted, replaced or swapped letters that turn `a` into `b` (the optimal
 * string alignment distance).
 */
export function editDistance(a: string, b: string): number {
  // `row[j]` is the distance between the first `i` letters of `a` and the first `j` letters of `b`.
  let rowBefore: number[] = []
  let row = Array.from({length: b.length + 1}, (_, i) => i)
  for (let i = 0; i < a.length; i++) {
    const nextRow = [i + 1]
    for (let j = 0; j < b.length; j++) {
      const byReplacing = row[j]! + (a[i] === b[j] ? 0 : 1)
      const byDeleting = row[j + 1]! + 1
      const byInserting = nextRow[j]! + 1
      // For a first letter, the index -1 gives undefined, which equals no letter.
      const isSwapped = a[i] === b[j - 1] && a[i - 1] === b[j]
      const bySwapping = isSwapped ? rowBefore[j - 1]! + 1 : Infinity
      nextRow.push(Math.min(byReplacing, byDeleting, byInserting, bySwapping))
    }
    rowBefore = row
    row = nextRow
  }
  return row[b.length]!
}

/** `context:add` is typed as `context add`. */
export const toTypedCommand = (id: string): string => id.replaceAll(':', ' ')

/** The examples of a command, whose declarations are oclif templates. */
export const expandExamples = ({id, examples}: {id: string; examples: string[]}): string[] =>
  examples.map((text) =>
    text
      .replaceAll('<%= config.bin %>', 'nats')
      .replaceAll('<%= command.id %>', toTypedCommand(id)),
  )
