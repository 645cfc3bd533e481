import type {Interfaces} from '@oclif/core'
import type {FlagFacts} from './facts.ts'
import {isFlagToken, isSwitchedOn, looksLikeFlag, type Token} from './tokens.ts'

/**
 * oclif refuses a value that looks like a flag, even after `=`, so this is put before such a value.
 * The user cannot have typed it: the arguments of a process never contain NUL.
 */
const ESCAPE = '\0'

export const unescapeValue = (text: string): string =>
  text.startsWith(`${ESCAPE}-`) ? text.slice(1) : text

/**
 * Writes tokens as words that oclif can read in only one way. Also returns the declarations that
 * oclif needs for these words, some of them adapted.
 */
export function toOclifInput(
  tokens: Token[],
  declared: Interfaces.FlagInput,
): {words: string[]; flags: Interfaces.FlagInput} {
  // oclif takes time for each flag that it knows, so it gets only those that affect the result.
  const given = tokens.filter(isFlagToken).map(({flag}) => flag.name)
  const flags: Interfaces.FlagInput = {}
  for (const name in declared) {
    const flag = declared[name]!
    const isChecked = flag.required || flag.exactlyOne || flag.atLeastOne
    const hasValue = given.includes(name) || flag.default !== undefined || flag.env
    if (hasValue || isChecked) flags[name] = flag
  }

  function declareAndWriteSwitch(name: string): string[] {
    if (isSwitchedOn(tokens, name)) return [`--${name}`]

    const flag = declared[name] as Interfaces.BooleanFlag<unknown> & FlagFacts
    // Only these switches can be `false`. For others, such as --force, `=false` means not given.
    const canBeFalse = flag.allowNo || flag.canBeOff || flag.default || flag.env
    if (!canBeFalse) return []
    flags[name] = {...flag, allowNo: true}
    return [`--no-${name}`]
  }

  function declareAndWriteOption(name: string, value = ''): string {
    const flag = declared[name] as Interfaces.OptionFlag<unknown>
    // oclif compares a value with `options` before it calls `parse`, which would remove the escape.
    if (!looksLikeFlag(value) || flag.options) return `--${name}=${value}`

    const parse: typeof flag.parse = (text, ...rest) => flag.parse(unescapeValue(text), ...rest)
    flags[name] = {...flag, parse}
    return `--${name}=${ESCAPE}${value}`
  }

  const words = tokens.flatMap((token) => {
    if (token.kind === 'switch') return declareAndWriteSwitch(token.flag.name)
    if (token.kind === 'option') return declareAndWriteOption(token.flag.name, token.value)
    if (token.kind === 'unknown') return token.word
    return token.kind === 'argument' ? token.value : '--'
  })
  return {words, flags}
}
