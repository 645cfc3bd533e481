import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {checkSubject, matcher} from './subject.ts'

/**
 * Maps subjects like nats-server 2.15, with its checks and messages
 * (https://docs.nats.io/nats-concepts/subject_mapping).
 *
 * @returns a function that returns undefined if a subject does not match `source`
 * @throws UsageError
 */
export function subjectMapping(
  source: string,
  destination: string,
): (subject: string) => string | undefined {
  checkSubject(source, 'SOURCE', {wildcards: true})
  const from = source.split('.')
  const to = destination.split('.')
  const hasFullWildcard = from.at(-1) === '>'
  const wrong = problem(to, hasFullWildcard)
  if (wrong) throw new UsageError(`invalid mapping destination: ${quote(destination)} ${wrong}`)

  const parts: Part[] = (hasFullWildcard ? to.slice(0, -1) : to).map(
    (token) => parseFunction(token, from) ?? (() => token),
  )
  const matches = matcher([source])

  return (subject) => {
    if (!matches(subject)) return undefined
    const tokens = subject.split('.')
    const rest = hasFullWildcard ? tokens.slice(from.length - 1) : []
    return [...parts.map((part) => part(tokens, subject)), ...rest].join('.')
  }
}

function problem(destination: string[], hasFullWildcard: boolean): string | undefined {
  if (destination.includes('*')) {
    return 'has a wildcard: refer to the wildcards of SOURCE as $1 or {{wildcard(1)}}'
  }
  if (destination.includes('')) return 'has an empty token: add the token, or remove the dot'
  if (destination.some((token) => /\s/.test(token) && !isCall(token))) return 'contains whitespace'

  const end = hasFullWildcard ? destination.length - 1 : -1
  return destination.indexOf('>') === end
    ? undefined
    : 'and SOURCE must both end with >, or neither'
}

/** Creates one or more tokens of the mapped subject. */
type Part = (tokens: string[], subject: string) => string

/**
 * Reads the arguments of a mapping function by their index.
 *
 * @throws UsageError
 */
type Arguments = {
  text(i: number): string
  number(i: number): number
  /** The index of the token that the wildcard with this number matches. */
  token(i: number): number
  /**
   * The indexes of the tokens for this argument and all later ones; empty if the source has no
   * wildcards.
   */
  tokensFrom(i: number): number[]
}

type MappingFunction = {fewest: number; most: number; make(args: Arguments): Part}

const NAMES =
  /^([wW]ildcard|[pP]artition|[rR]andom|[sS]plit|([sS]plit|[sS]lice)[fF]rom([lL]eft|[rR]ight)|[lL]eft|[rR]ight)$/

const FUNCTIONS: Record<string, MappingFunction> = {
  wildcard: withArguments(1, 1, (args) => {
    const at = args.token(0)
    return (tokens) => tokens[at]!
  }),
  partition: withArguments(1, Infinity, (args) => {
    const count = args.number(0)
    const chosen = args.tokensFrom(1)
    return (tokens, subject) =>
      partition(chosen.length ? chosen.map((at) => tokens[at]).join('') : subject, count)
  }),
  random: withArguments(1, 1, (args) => {
    const count = Math.max(args.number(0), 0)
    return () => String(Math.floor(Math.random() * count))
  }),
  split: withArguments(2, 2, (args) => {
    const at = args.token(0)
    const delimiter = args.text(1)
    return (tokens) => split(tokens[at]!, delimiter)
  }),
  splitfromleft: cutting((token, size) => [token.subarray(0, size), token.subarray(size)]),
  splitfromright: cutting((token, size) => [token.subarray(0, -size), token.subarray(-size)]),
  slicefromleft: cutting((token, size) => slices(token, size, size)),
  slicefromright: cutting((token, size) => slices(token, token.length % size || size, size)),
  left: cutting((token, size) => [token.subarray(0, size)]),
  right: cutting((token, size) => [token.subarray(-size)]),
}

/** Creates a function that cuts a token after a number of bytes. Shorter tokens stay whole. */
function cutting(cut: (token: Buffer, size: number) => Buffer[]): MappingFunction {
  return withArguments(2, 2, (args) => {
    const at = args.token(0)
    const size = args.number(1)
    return (tokens) => {
      const token = tokens[at]!
      const bytes = Buffer.from(token)
      return size > 0 && size < bytes.length ? cut(bytes, size).join('.') : token
    }
  })
}

/** Creates a function with at least `fewest` and at most `most` arguments. */
function withArguments(
  fewest: number,
  most: number,
  make: (args: Arguments) => Part,
): MappingFunction {
  return {fewest, most, make}
}

/** Whether a token of a destination is written as a function: `{{wildcard(1)}}`. */
const isCall = (token: string): boolean =>
  token.length > 4 && token.startsWith('{{') && token.endsWith('}}')

/**
 * The function that a token of the destination calls, if any. `$1` is short for `{{wildcard(1)}}`.
 *
 * @throws UsageError
 */
function parseFunction(token: string, source: string[]): Part | undefined {
  const [, short] = /^\$([+-]?\d+)$/.exec(token) ?? []
  if (short === undefined && !isCall(token)) return undefined

  const call = /\{\{\s*(\w+)\s*\((.*)\)\s*\}\}/.exec(token)
  const [name, list] = short === undefined ? [call?.[1] ?? '', call?.[2]] : ['wildcard', short]
  const known = NAMES.test(name) ? FUNCTIONS[name.toLowerCase()] : undefined
  if (!known) throw refusal('unknown function', token)

  const args = list ? list.split(/,\s*/) : []
  const {fewest, most, make} = known
  if (args.length < fewest) throw refusal('not enough arguments passed to the function', token)
  if (args.length > most) throw refusal('too many arguments passed to the function', token)
  return make(readArguments(args, token, source))
}

function refusal(why: string, token: string, detail = ''): UsageError {
  return new UsageError(`invalid mapping destination: ${why} in ${token}${detail}`)
}

function readArguments(args: string[], token: string, source: string[]): Arguments {
  const wildcards = source.flatMap((part, i) => (part === '*' ? [i] : []))
  const isLiteral = wildcards.length === 0 && source.at(-1) !== '>'
  const invalid = () => refusal('function argument is invalid or in the wrong format', token)
  const read = {
    text(i: number) {
      const text = args[i]
      if (text === undefined || text.includes(' ')) throw invalid()
      return text
    },
    number(i: number) {
      const text = args[i]
      if (text === undefined || !/^ *[+-]?\d+ *$/.test(text)) throw invalid()

      const value = Number(text)
      if (Math.abs(value) >= 2 ** 31) throw invalid()
      return value
    },
    token(i: number) {
      const number = read.number(i)
      if (number > wildcards.length) {
        throw refusal('wildcard index out of range', token, `: [${number}]`)
      }
      // The server takes the first token for a number below 1.
      return wildcards[number - 1] ?? 0
    },
    tokensFrom: (i: number) =>
      isLiteral ? [] : args.slice(i).map((_, more) => read.token(i + more)),
  }
  return read
}

/** The partition of a key: its 32-bit FNV-1a hash, modulo the number of partitions. */
function partition(key: string, count: number): string {
  let hash = 0x811c9dc5
  for (const byte of Buffer.from(key)) hash = Math.imul(hash ^ byte, 0x01000193)
  return String(count === 0 ? 0 : (hash >>> 0) % (count >>> 0))
}

/**
 * Splits a token. Like the server, omits empty parts, but keeps one if the token starts with two
 * delimiters.
 */
function split(token: string, delimiter: string): string {
  const parts = delimiter === '' ? [...token] : token.split(delimiter)
  const joined = parts.filter(Boolean).join('.')
  return joined && token.startsWith(delimiter + delimiter) && delimiter ? `.${joined}` : joined
}

function slices(token: Buffer, first: number, size: number): Buffer[] {
  const found = [token.subarray(0, first)]
  for (let from = first; from < token.length; from += size) {
    found.push(token.subarray(from, from + size))
  }
  return found
}
