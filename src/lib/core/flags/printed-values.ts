// Lets flags take the values of settings as `info`, --json and `export` print them: `WorkQueue`,
// `unlimited`, `1,000`. These are replaced in the tokens, before oclif parses the values.

import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {formatNanoseconds, hasThousandsSeparators, NANOSECONDS} from '#core/base/units.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {DeclaredFlag, DeclaredFlags} from './facts.ts'
import type {Syntax} from './syntax.ts'
import {
  hasStrayValue,
  isFlagToken,
  type OptionToken,
  type SwitchToken,
  setSwitch,
  type Token,
} from './tokens.ts'

/**
 * Replaces printed values with those that the flags declare, and joins a switch with a following
 * `true` or `false` if that is meant as its value.
 *
 * @throws UsageError that says what to type for a printed value that has no certain replacement
 */
export function readPrintedValues(
  given: Token[],
  flags: DeclaredFlags,
  command: Syntax,
  reporter: Reporter,
): Token[] {
  const tokens = given.flatMap((token) =>
    token.kind === 'option' ? replacePrintedValue(token, flags[token.flag.name]!, given) : token,
  )

  // In `kv add --compress true`, true is the name of the bucket. It is the value of the switch only
  // if the line is invalid otherwise, or has other values or names of a configuration.
  const hasReplacedValue = tokens.some((token, i) => token !== given[i])
  const switchesTakeNextWord =
    hasSurplusOrContradiction(tokens, command) ||
    hasReplacedValue ||
    tokens.some((token) => isWrittenAsField(token, flags))

  const joined: Token[] = []
  for (const token of tokens) {
    const previous = joined.at(-1)
    if (token.kind === 'argument' && isLongSwitchWithoutValue(previous)) {
      const isTrue = readSwitchValue(flags[previous.flag.name]!, token.value)
      if (isTrue !== undefined && switchesTakeNextWord) {
        const withValue = {...previous, value: token.value, end: token.end}
        joined[joined.length - 1] = setSwitch(withValue, isTrue)
        continue
      }
      if (isTrue !== undefined) {
        reporter.warn(
          `${quote(token.value)} is read as a name; if it is a value, write ${previous.written}=${token.value}`,
        )
      }
    }
    joined.push(token)
  }
  return joined
}

/** A stray value does not count: the `s2` of `--compress=s2` follows as an argument. */
function isLongSwitchWithoutValue(token: Token | undefined): token is SwitchToken {
  if (token?.kind !== 'switch' || !token.written.startsWith('--')) return false
  return token.value === undefined || hasStrayValue(token)
}

/** Whether a line has too many arguments, or flags that exclude each other. */
function hasSurplusOrContradiction(
  tokens: Token[],
  {args = {}, contradictions = []}: Syntax,
): boolean {
  const isGiven = (name: string) =>
    tokens.some((token) => isFlagToken(token) && token.flag.name === name && !token.flag.isNegated)
  return (
    tokens.filter(({kind}) => kind === 'argument').length > Object.keys(args).length ||
    contradictions
      .flatMap((table) => Object.entries(table))
      .some(([name, others]) => isGiven(name) && others?.some(isGiven))
  )
}

/**
 * Whether a flag is written like a field of a configuration: by a hidden alias (`--max_age`), or as
 * a switch with a value that it understands (`--compress=s2`).
 */
function isWrittenAsField(token: Token, flags: DeclaredFlags): boolean {
  if (isFlagToken(token) && token.flag.isHiddenAlias) return true
  if (token.kind !== 'switch' || token.value === undefined) return false
  return (
    !hasStrayValue(token) || readSwitchValue(flags[token.flag.name]!, token.value) !== undefined
  )
}

/** Unifies printed forms: `Work Queue` becomes `workqueue`, and `S2 Compression` becomes `s2`. */
export const normalizeSpelling = (value: string): string =>
  value.toLowerCase().replaceAll(/[\s_-]|compression$/g, '')

function toDeclaredSpelling({spellings = {}}: DeclaredFlag, value: string): string | undefined {
  const word = normalizeSpelling(value)
  return Object.hasOwn(spellings, word) ? spellings[word] : word
}

/** Undefined if the word is no value of this switch. */
function readSwitchValue(flag: DeclaredFlag, value: string): boolean | undefined {
  const word = flag.neverTakesNextWord ? undefined : toDeclaredSpelling(flag, value)
  return word === 'true' || word === 'false' ? word === 'true' : undefined
}

/** Returns the same token object if nothing is replaced. */
function replacePrintedValue(token: OptionToken, flag: DeclaredFlag, line: Token[]): Token[] {
  const {written, value = ''} = token
  const translated = flag.translate?.({...token, value}, line) ?? 'keep'
  if (translated === 'drop') return []
  if (translated !== 'keep') return translated

  const declared = flag.options
    ? flag.options.find((option) => normalizeSpelling(option) === toDeclaredSpelling(flag, value))
    : findNumberReplacement(written, flag, value)
  return [declared === undefined || declared === value ? token : {...token, value: declared}]
}

/** The text that the flag accepts for a printed number or duration; undefined to keep the value. */
function findNumberReplacement(
  written: string,
  flag: DeclaredFlag,
  value: string,
): string | undefined {
  if (flag.canBeUnlimited && normalizeSpelling(value) === 'unlimited') return '-1'
  if (flag.quantity === 'duration') return readJsonDuration(written, flag, value)

  const hasCommas = flag.quantity === 'number' && hasThousandsSeparators(value)
  return hasCommas ? value.replaceAll(',', '') : undefined
}

/**
 * Gives a unit to a duration from JSON, which is in nanoseconds. A number that is not whole seconds
 * (whole minutes for a lifetime) may be meant as milliseconds, and is refused.
 */
function readJsonDuration(
  written: string,
  {isLifetime}: DeclaredFlag,
  value: string,
): string | undefined {
  // 7 digits are a millisecond, and 19 fill 64 bits. The flag parses all other values itself.
  if (!/^[1-9]\d{6,18}$/.test(value)) return undefined

  const number = BigInt(value)
  // If milliseconds were taken for nanoseconds, a lifetime would be far too short: be stricter.
  const roundUnit = isLifetime ? 60n * NANOSECONDS.s : NANOSECONDS.s
  if (number % roundUnit === 0n) return formatNanoseconds(number)
  throw new UsageError(
    `${written}: ${value} has no unit`,
    `write ${formatNanoseconds(number)} if it is nanoseconds, as in JSON, or ${formatNanoseconds(number * 1_000_000n)} if it is milliseconds`,
  )
}
