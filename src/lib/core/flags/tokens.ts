// The only code that splits the words of a command line into flags, values and arguments. An option
// is a flag with a value (`--count 5`), and a switch is one without (`--force`). A switch can have
// `=true` or `=false`; any other text after its `=` is called a stray value.
import type {FlagForm, FlagTable} from '#core/base/flag-words.ts'

type Place = {
  /** The position of its word. Tokens can share one: `-af`. */
  at: number
  /** The position after its last word. */
  end: number
}

type Written = Place & {
  /** The flag without its value: `-s`, `--no-ack`. */
  written: string
  /** The value, also if it is the next word. */
  value?: string
}

export type OptionToken = Written & {kind: 'option'; flag: FlagForm}

export type SwitchToken = Written & {
  kind: 'switch'
  flag: FlagForm
  isOn: boolean
  /**
   * The part of the word that this switch has not used, which is read next like a word of its own:
   * the further letters `-f` of `-af`, or the stray value `text` of `--force=text`.
   */
  rest?: string
}

export type UnknownToken = Written & {kind: 'unknown'; word: string}
export type FlagToken = OptionToken | SwitchToken

export type Token =
  FlagToken | UnknownToken | (Place & {kind: 'argument'; value: string}) | (Place & {kind: '--'})

type Flags = Pick<FlagTable, 'get'>

export const isFlagToken = (token: Token): token is FlagToken => 'flag' in token

/** The value of a switch; undefined if the text is none. */
export function readBoolean(text = ''): boolean | undefined {
  const word = text.toLowerCase()
  if (['true', '1', 'yes'].includes(word)) return true
  return ['false', '0', 'no'].includes(word) ? false : undefined
}

/**
 * Splits a command line. Never throws.
 *
 * @param flags asked for each token in turn, so they can change once the command is known
 */
export function* readTokens(words: string[], flags: Flags): Generator<Token> {
  let at = 0
  let rest: string | undefined
  while (at < words.length) {
    const token = readToken(words, flags, at, rest)
    yield token
    rest = token.kind === 'switch' ? token.rest : undefined
    // With a rest, the next token comes from the same word.
    if (rest === undefined) at = token.end
    if (token.kind === '--') break
  }

  for (const value of words.slice(at)) {
    yield {kind: 'argument', value, at, end: at + 1}
    at++
  }
}

/**
 * Reads the first token, or the one at a position.
 *
 * @param word the `rest` of a switch, to read in place of the whole word at that position
 */
export function readToken(words: string[], flags: Flags, at = 0, word = words[at] ?? ''): Token {
  const end = at + 1
  if (word === '--') return {kind: '--', at, end}
  if (!looksLikeFlag(word)) return {kind: 'argument', value: word, at, end}

  // A long flag ends at `=`. A short one has one letter, and the rest is attached: `-sHOST`, `-af`.
  const [written = ''] = word[1] === '-' ? word.split('=', 1) : [word.slice(0, 2)]
  const attached = word.slice(written.length)
  const hasEquals = attached[0] === '='
  const value = hasEquals ? attached.slice(1) : attached || undefined
  const flag = flags.get(written)
  if (!flag) return {kind: 'unknown', word, written, value, at, end}

  if (flag.type === 'option') {
    return attached
      ? {kind: 'option', flag, written, value, at, end}
      : {kind: 'option', flag, written, value: words[end], at, end: end + 1}
  }

  const token: SwitchToken = {kind: 'switch', flag, written, isOn: !flag.isNegated, at, end}
  if (!hasEquals) return attached ? {...token, rest: `-${attached}`} : token

  const isTrue = readBoolean(value)
  // As in oclif, any other value is a separate word: `--json=ORDERS` is `--json ORDERS`.
  return isTrue === undefined
    ? {...token, value, rest: value}
    : setSwitch({...token, value}, isTrue)
}

/** Gives a switch a value: `--no-ack=false` turns --ack on. */
export const setSwitch = (token: SwitchToken, isTrue: boolean): SwitchToken => ({
  ...token,
  isOn: token.flag.isNegated ? !isTrue : isTrue,
  rest: undefined,
})

/** `-` and negative numbers are arguments. */
export const looksLikeFlag = (word: string): boolean =>
  word[0] === '-' && word.length > 1 && !'0123456789'.includes(word.charAt(1))

/** Whether a switch has a value (after `=`) that it has not used, because it is no boolean. */
export const hasStrayValue = ({value, rest}: SwitchToken): boolean =>
  value !== undefined && rest !== undefined

/** Whether a switch is on. If it is repeated, the last one counts. */
export function isSwitchedOn(tokens: Token[], name: string): boolean {
  const last = tokens.findLast((token) => token.kind === 'switch' && token.flag.name === name)
  return last?.kind === 'switch' && last.isOn
}

/** The words of some tokens as they were typed, with a word for each letter of `-af`. */
export function toTypedWords(tokens: Token[], words: string[]): string[] {
  return tokens.flatMap((token) => {
    if (token.kind === '--') return '--'
    if (token.kind === 'argument') return token.value
    if (token.kind === 'unknown') return token.word

    const {written, value, at, end} = token
    if (value === undefined || (token.kind === 'switch' && hasStrayValue(token))) return written
    // In `-as HOST`, the -a has its own token, so this option is written as `-s=HOST`.
    return words[at]?.startsWith(written) ? words.slice(at, end) : `${written}=${value}`
  })
}

/** The switches that ask for help. No command declares them. */
export const HELP_FLAGS = {
  help: {type: 'boolean', char: 'h'},
  'help-llm': {type: 'boolean'},
} as const
