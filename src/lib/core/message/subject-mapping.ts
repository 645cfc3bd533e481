// A mapping has a source such as `orders.*.*`, and a destination such as `new.$2.{{left(1,3)}}`.
// A token of the destination is a literal, or the call of a mapping function. A call refers to the
// `*` wildcards of the source by their number, from 1. Each token is compiled to a `TokenBuilder`.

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
  const sourceTokens = source.split('.')
  const destinationTokens = destination.split('.')
  const hasFullWildcard = sourceTokens.at(-1) === '>'
  const problem = findDestinationProblem(destinationTokens, hasFullWildcard)
  if (problem) throw new UsageError(`invalid mapping destination: ${quote(destination)} ${problem}`)

  const builders: TokenBuilder[] = (
    hasFullWildcard ? destinationTokens.slice(0, -1) : destinationTokens
  ).map((token) => compileCall(token, sourceTokens) ?? (() => token))
  const matches = matcher([source])

  return (subject) => {
    if (!matches(subject)) return undefined
    const tokens = subject.split('.')
    const rest = hasFullWildcard ? tokens.slice(sourceTokens.length - 1) : []
    return [...builders.map((build) => build(tokens, subject)), ...rest].join('.')
  }
}

function findDestinationProblem(
  destination: string[],
  hasFullWildcard: boolean,
): string | undefined {
  if (destination.includes('*')) {
    return 'has a wildcard: refer to the wildcards of SOURCE as $1 or {{wildcard(1)}}'
  }
  if (destination.includes('')) return 'has an empty token: add the token, or remove the dot'
  if (destination.some((token) => /\s/.test(token) && !isCall(token))) return 'contains whitespace'

  // `>` must be the last token if the source ends with it, and otherwise absent (index -1).
  const expectedIndex = hasFullWildcard ? destination.length - 1 : -1
  return destination.indexOf('>') === expectedIndex
    ? undefined
    : 'and SOURCE must both end with >, or neither'
}

/** Creates one or more tokens of the new subject from the old `subject` and its `tokens`. */
type TokenBuilder = (tokens: string[], subject: string) => string

/**
 * Reads the arguments of a call. `i` is the position of an argument, from 0.
 *
 * @throws UsageError
 */
type ArgumentReader = {
  text(i: number): string
  number(i: number): number
  /** Reads the number of a wildcard (from 1), and returns its position in a subject (from 0). */
  tokenIndex(i: number): number
  /** As `tokenIndex`, for this argument and all later ones. Empty for a literal source. */
  tokenIndexesFrom(i: number): number[]
}

type MappingFunction = {
  minArguments: number
  maxArguments: number
  compile(args: ArgumentReader): TokenBuilder
}

/** The server accepts each word of a name with or without a capital, and no other spelling. */
const ACCEPTED_SPELLINGS =
  /^([wW]ildcard|[pP]artition|[rR]andom|[sS]plit|([sS]plit|[sS]lice)[fF]rom([lL]eft|[rR]ight)|[lL]eft|[rR]ight)$/

/** By their names in lower case. */
const FUNCTIONS: Record<string, MappingFunction> = {
  wildcard: defineFunction(1, 1, (args) => {
    const index = args.tokenIndex(0)
    return (tokens) => tokens[index]!
  }),
  partition: defineFunction(1, Infinity, (args) => {
    const count = args.number(0)
    const keyIndexes = args.tokenIndexesFrom(1)
    return (tokens, subject) =>
      partition(
        keyIndexes.length ? keyIndexes.map((index) => tokens[index]).join('') : subject,
        count,
      )
  }),
  random: defineFunction(1, 1, (args) => {
    const count = Math.max(args.number(0), 0)
    return () => String(Math.floor(Math.random() * count))
  }),
  split: defineFunction(2, 2, (args) => {
    const index = args.tokenIndex(0)
    const delimiter = args.text(1)
    return (tokens) => split(tokens[index]!, delimiter)
  }),
  splitfromleft: defineCutFunction((token, size) => [
    token.subarray(0, size),
    token.subarray(size),
  ]),
  splitfromright: defineCutFunction((token, size) => [
    token.subarray(0, -size),
    token.subarray(-size),
  ]),
  slicefromleft: defineCutFunction((token, size) => slices(token, size, size)),
  // Counted from the right, the first slice gets the bytes that are left over.
  slicefromright: defineCutFunction((token, size) =>
    slices(token, token.length % size || size, size),
  ),
  left: defineCutFunction((token, size) => [token.subarray(0, size)]),
  right: defineCutFunction((token, size) => [token.subarray(-size)]),
}

/** Defines `name(wildcard, size)`, which cuts a token by bytes. Short tokens stay whole. */
function defineCutFunction(cut: (token: Buffer, size: number) => Buffer[]): MappingFunction {
  return defineFunction(2, 2, (args) => {
    const index = args.tokenIndex(0)
    const size = args.number(1)
    return (tokens) => {
      const token = tokens[index]!
      const bytes = Buffer.from(token)
      return size > 0 && size < bytes.length ? cut(bytes, size).join('.') : token
    }
  })
}

function defineFunction(
  minArguments: number,
  maxArguments: number,
  compile: (args: ArgumentReader) => TokenBuilder,
): MappingFunction {
  return {minArguments, maxArguments, compile}
}

/** Whether a token of a destination is written as a function: `{{wildcard(1)}}`. */
const isCall = (token: string): boolean =>
  token.length > 4 && token.startsWith('{{') && token.endsWith('}}')

/** Undefined for a literal token. The name is empty if the text in the braces is no call. */
function parseCall(token: string): {name: string; argumentText: string} | undefined {
  // `$1` is short for `{{wildcard(1)}}`.
  if (/^\$[+-]?\d+$/.test(token)) return {name: 'wildcard', argumentText: token.slice(1)}
  if (!isCall(token)) return undefined

  const [, name = '', argumentText = ''] = /\{\{\s*(\w+)\s*\((.*)\)\s*\}\}/.exec(token) ?? []
  return {name, argumentText}
}

/**
 * Compiles a token of the destination that calls a function. Undefined for a literal token.
 *
 * @throws UsageError
 */
function compileCall(destinationToken: string, source: string[]): TokenBuilder | undefined {
  const call = parseCall(destinationToken)
  if (!call) return undefined

  const {name, argumentText} = call
  const known = ACCEPTED_SPELLINGS.test(name) ? FUNCTIONS[name.toLowerCase()] : undefined
  if (!known) throw createCallError('unknown function', destinationToken)

  const args = argumentText ? argumentText.split(/,\s*/) : []
  const {minArguments, maxArguments, compile} = known
  if (args.length < minArguments) {
    throw createCallError('not enough arguments passed to the function', destinationToken)
  }
  if (args.length > maxArguments) {
    throw createCallError('too many arguments passed to the function', destinationToken)
  }
  return compile(createArgumentReader(args, destinationToken, source))
}

function createCallError(why: string, token: string, detail = ''): UsageError {
  return new UsageError(`invalid mapping destination: ${why} in ${token}${detail}`)
}

function createArgumentReader(
  args: string[],
  destinationToken: string,
  source: string[],
): ArgumentReader {
  const wildcardIndexes = source.flatMap((part, i) => (part === '*' ? [i] : []))
  const isSourceLiteral = wildcardIndexes.length === 0 && source.at(-1) !== '>'
  const invalid = () =>
    createCallError('function argument is invalid or in the wrong format', destinationToken)
  const reader = {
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
    tokenIndex(i: number) {
      const number = reader.number(i)
      if (number > wildcardIndexes.length) {
        throw createCallError('wildcard index out of range', destinationToken, `: [${number}]`)
      }
      // The server takes the first token for a number below 1.
      return wildcardIndexes[number - 1] ?? 0
    },
    tokenIndexesFrom: (i: number) =>
      isSourceLiteral ? [] : args.slice(i).map((_, offset) => reader.tokenIndex(i + offset)),
  }
  return reader
}

/** The partition of a key: its 32-bit FNV-1a hash, modulo the number of partitions. */
function partition(key: string, count: number): string {
  let hash = 0x811c9dc5
  for (const byte of Buffer.from(key)) hash = Math.imul(hash ^ byte, 0x01000193)
  // `>>> 0` converts to an unsigned 32-bit integer, also for a negative count.
  return String(count === 0 ? 0 : (hash >>> 0) % (count >>> 0))
}

/**
 * Splits a token. Like the server, omits empty parts, but keeps one if the token starts with two
 * delimiters.
 */
function split(token: string, delimiter: string): string {
  const parts = delimiter === '' ? [...token] : token.split(delimiter)
  const joined = parts.filter(Boolean).join('.')
  const startsWithTwo = delimiter !== '' && token.startsWith(delimiter + delimiter)
  return startsWithTwo && joined !== '' ? `.${joined}` : joined
}

/** Cuts a token into a slice of `firstSize` bytes, followed by slices of `size` bytes. */
function slices(token: Buffer, firstSize: number, size: number): Buffer[] {
  const found = [token.subarray(0, firstSize)]
  for (let from = firstSize; from < token.length; from += size) {
    found.push(token.subarray(from, from + size))
  }
  return found
}
