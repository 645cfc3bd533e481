// The values of settings as `info`, --json and `export` print them: `WorkQueue`, `unlimited`, `1,000`.

import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {formatNanoseconds, NANOSECONDS} from '#core/base/units.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {DeclaredFlag, DeclaredFlags} from './facts.ts'
import type {Syntax} from './syntax.ts'
import {hasStrayValue, isFlagToken, type OptionToken, setSwitch, type Token} from './tokens.ts'

/**
 * Replaces printed values with those that the flags declare.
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
    token.kind === 'option' ? readOption(token, flags[token.flag.name]!, given) : token,
  )

  // In `kv add --compress true`, true is the name of the bucket. It is the value of the switch only
  // if the line is invalid otherwise, or has other values or names of a configuration.
  const takesNextWords =
    isInvalid(tokens, command) ||
    tokens.some((token, i) => token !== given[i] || isWrittenAsField(token, flags))

  const joined: Token[] = []
  for (const token of tokens) {
    const last = joined.at(-1)
    joined.push(token)
    if (token.kind !== 'argument' || last?.kind !== 'switch') continue

    const isTrue = readSwitch(flags[last.flag.name]!, token.value)
    const hasValue = last.value !== undefined && last.rest === undefined
    if (isTrue === undefined || hasValue || !last.written.startsWith('--')) continue

    if (takesNextWords) {
      joined.splice(-2, 2, setSwitch({...last, value: token.value, end: token.end}, isTrue))
    } else {
      reporter.warn(
        `${quote(token.value)} is read as a name; if it is a value, write ${last.written}=${token.value}`,
      )
    }
  }
  return joined
}

function isInvalid(tokens: Token[], {args = {}, contradictions = []}: Syntax): boolean {
  const isGiven = (name: string) =>
    tokens.some((token) => isFlagToken(token) && token.flag.name === name && !token.flag.isNegated)
  return (
    tokens.filter(({kind}) => kind === 'argument').length > Object.keys(args).length ||
    contradictions
      .flatMap((table) => Object.entries(table))
      .some(([name, others]) => isGiven(name) && others?.some(isGiven))
  )
}

function isWrittenAsField(token: Token, flags: DeclaredFlags): boolean {
  if (isFlagToken(token) && token.flag.isHiddenAlias) return true
  if (token.kind !== 'switch' || token.value === undefined) return false
  return !hasStrayValue(token) || readSwitch(flags[token.flag.name]!, token.value) !== undefined
}

/** A value without what differs between its printed forms. */
export const simplify = (value: string): string =>
  value.toLowerCase().replaceAll(/[\s_-]|compression$/g, '')

function respell({spellings = {}}: DeclaredFlag, value: string): string | undefined {
  const word = simplify(value)
  return Object.hasOwn(spellings, word) ? spellings[word] : word
}

function readSwitch(flag: DeclaredFlag, value: string): boolean | undefined {
  const word = flag.isNoSetting ? undefined : respell(flag, value)
  return word === 'true' || word === 'false' ? word === 'true' : undefined
}

function readOption(token: OptionToken, flag: DeclaredFlag, line: Token[]): Token[] {
  const {written, value = ''} = token
  const translated = flag.translate?.({...token, value}, line) ?? 'keep'
  if (translated === 'drop') return []
  if (translated !== 'keep') return translated

  const declared = flag.options
    ? flag.options.find((option) => simplify(option) === respell(flag, value))
    : readNumber(written, flag, value)
  return [declared === undefined || declared === value ? token : {...token, value: declared}]
}

function readNumber(written: string, flag: DeclaredFlag, value: string): string | undefined {
  if (flag.canBeUnlimited && simplify(value) === 'unlimited') return '-1'
  if (flag.quantity === 'duration') return readJsonDuration(written, flag, value)

  const hasCommas = flag.quantity === 'number' && /^[1-9]\d{0,2}(,\d{3})+$/.test(value)
  return hasCommas ? value.replaceAll(',', '') : undefined
}

/** JSON has nanoseconds. A number that is not round in this unit may be milliseconds. */
function readJsonDuration(
  written: string,
  {isLifetime}: DeclaredFlag,
  value: string,
): string | undefined {
  if (!/^[1-9]\d{6,18}$/.test(value)) return undefined

  const number = BigInt(value)
  const round = isLifetime ? 60n * NANOSECONDS.s : NANOSECONDS.s
  if (number % round === 0n) return formatNanoseconds(number)
  throw new UsageError(
    `${written}: ${value} has no unit`,
    `write ${formatNanoseconds(number)} if it is nanoseconds, as in JSON, or ${formatNanoseconds(number * 1_000_000n)} if it is milliseconds`,
  )
}
