// Turns an error from parsing a command line into a usage error with advice and without secrets.
// An option is a flag with a value, and a switch is one without. A surplus argument is a word after
// the last argument that the command takes.

import {InvalidArgument, MissingArgument, UsageError} from '#core/base/errors.ts'
import {
  type FlagTable,
  flagTable,
  isSecretFlag,
  shownFlag,
  toTypedCommand,
} from '#core/base/flag-words.ts'
import {hasSecret, MASK, maskSecrets} from '#core/base/secrets.ts'
import {quote, truncate} from '#core/base/text.ts'
import {ASCII_DASH_HINT, TYPOGRAPHIC_DASH} from '#core/base/typography.ts'
import {isWindows} from '#core/os/platform.ts'
import {describeAlteration, findAlterations} from './altered-words.ts'
import {globalFlags} from './flags.ts'
import {type ExplainSetting, suggestCommonFlags, suggestFlag} from './suggest-flag.ts'
import {joinHints, type Syntax, withUsage} from './syntax.ts'
import {hasStrayValue, isFlagToken, type Token, type UnknownToken} from './tokens.ts'

/**
 * An error from parsing. Those of oclif have `oclif`, and for wrong arguments also `args`: the
 * surplus words as strings, or the declarations of the missing arguments.
 */
type ParseError = Error & {oclif?: unknown; args?: (string | {name: string})[]}
type Line = {words: string[]; tokens: Token[]; table: FlagTable}

/** Arguments whose text can contain spaces, and begin with a dash. */
const TEXT_ARGS = ['body', 'payload', 'value', 'pattern']

/** The arguments after a flag with a secret: the shell splits an unquoted secret at its spaces. */
function listPossibleSecretParts(tokens: Token[]): string[] {
  const found: string[] = []
  // The login in a URL ends with `@`.
  const mayEndLogin = tokens.some((token) => token.kind === 'argument' && token.value.includes('@'))
  const mayBeSplit = (flag: string) =>
    isSecretFlag(flag) && (mayEndLogin || !/^server$|-proxy$/.test(flag))
  let followsSecret = false
  for (const token of tokens) {
    if (token.kind === 'argument' && followsSecret) found.push(token.value)
    // A header can contain a secret, too: `-H Authorization:Bearer SECRET`.
    if (isFlagToken(token)) {
      followsSecret = mayBeSplit(token.flag.name) || hasSecret(token.value ?? '')
    }
  }
  return found
}

/**
 * Converts parse errors of oclif, whose classes are not exported, into usage errors. An unknown
 * flag is reported first and without its value, because the secret in `--pasword SECRET` looks like
 * an argument.
 */
export function toUsageError(
  error: ParseError,
  command: Syntax,
  line: Line,
  explainSetting?: ExplainSetting,
): Error {
  if (!(error instanceof UsageError || 'oclif' in error)) return error

  for (const token of line.tokens) {
    const word = line.words[token.at] ?? ''
    // A long flag with one dash: `-json`.
    if (token.kind !== 'argument' && word.length > 2 && line.table.has(`-${word}`)) {
      return new UsageError(`unknown flag '${word}'`, `did you mean -${word}?`)
    }
    if (token.kind === 'unknown') {
      return createUnknownFlagError(token, line, command, explainSetting)
    }
  }

  const secretParts = listPossibleSecretParts(line.tokens)
  // Advice on a part of a secret must not quote it.
  const alterationHints = findAlterations(line.tokens, command, line.table).map((found) =>
    secretParts.some((word) => word.startsWith(found.word))
      ? found.advice
      : describeAlteration(found),
  )
  const usageError =
    error instanceof UsageError ? error : describeOclifError(error, command, line.tokens)
  addUsage(usageError, command)
  const hasSurplusArgument = typeof error.args?.[0] === 'string'
  // An alteration explains a surplus argument better than the guess of `adviseOnSurplus`.
  const hint =
    alterationHints.length > 0 && hasSurplusArgument ? withUsage(command) : usageError.hint
  const maskedMessage = secretParts.reduce(
    (text, word) => text.replaceAll(quote(word), `"${MASK}"`),
    withTypedNames(usageError.detail, line.tokens),
  )
  return new UsageError(maskedMessage, joinHints([...alterationHints, hint]) || undefined)
}

/** Names a flag as the user has typed it: `--since` in place of `--from`. */
export function withTypedNames(message: string, tokens: Token[]): string {
  const options = tokens.filter((token) => token.kind === 'option')
  return message.replace(/--([a-z][a-z-]*)/g, (declared, name) => {
    const given = options.filter(({flag}) => flag.name === name)
    return given.length === 1 && given[0]!.flag.isHiddenAlias ? given[0]!.written : declared
  })
}

/** Adds the usage line and an example to an error about the arguments of a command. */
export function addUsage(error: UsageError, command: Syntax): void {
  if (error instanceof MissingArgument) {
    error.hint = withUsage(command, error.hint)
  } else if (error instanceof InvalidArgument) {
    error.hint = withUsage(command, joinHints([error.hint, command.argumentAdvice?.invalid]))
  }
}

const findTextArg = ({args = {}}: Syntax) => TEXT_ARGS.find((name) => name in args)?.toUpperCase()

const DASHED_ARGUMENT_HINT =
  'if an argument begins with a dash, put all flags first, and -- before it'

function createUnknownFlagError(
  {word, written, value, end}: UnknownToken,
  {words, tokens}: Line,
  command: Syntax,
  explainSetting?: ExplainSetting,
): UsageError {
  const message = `unknown flag '${shownFlag(written)}'`
  if (TYPOGRAPHIC_DASH.test(word)) return new UsageError(message, ASCII_DASH_HINT)
  const looksLikeFlagName = /^--?[a-z][\w.-]*(=|$)/i.test(word)
  if (!looksLikeFlagName) return new UsageError(message, DASHED_ARGUMENT_HINT)

  const hasUser = tokens.some((token) => isFlagToken(token) && token.flag.name === 'user')
  const suggest = (name: string, value?: string) =>
    suggestFlag({name, value, hasUser}, command, globalFlags, explainSetting)

  // `-count` can be a long flag with a missing dash, so all its letters are tried first. But its
  // token is the short flag `-c`, whose name is tried next.
  const [, lettersAfterOneDash] = /^-([a-z][\w-]+)(=|$)/i.exec(word) ?? []
  const tokenName = written.replace(/^--?/, '')
  const suggestion =
    (lettersAfterOneDash && suggest(lettersAfterOneDash)) || suggest(tokenName, value ?? words[end])

  // With one dash, the word may be a body or value even if a flag is similar.
  const mayBeTextArgument = findTextArg(command) && (lettersAfterOneDash || !suggestion)
  const hints = [
    suggestion ?? suggestCommonFlags(command),
    mayBeTextArgument && DASHED_ARGUMENT_HINT,
  ]
  return new UsageError(message, joinHints(hints))
}

/** The shell splits `{"a":1,"b":2}` into `a:1` and `b:2`. Double quotes would strip those of JSON. */
function describeQuotes(surplus: string, tokens: Token[]): string {
  const beginsJson = (token: Token) => 'value' in token && /^[[{]/.test(token.value ?? '')
  const mayBeJson = surplus.includes(':') || tokens.some(beginsJson)
  return mayBeJson && !isWindows
    ? `single quotes if it is JSON or has spaces: '{"id": 1}'`
    : 'quotes if it has spaces'
}

/** Guesses why there is a surplus argument, mainly from the flag before it. */
function adviseOnSurplus(word: string, command: Syntax, tokens: Token[]): string | undefined {
  const {flags = {}} = command
  const position = tokens.findLastIndex(
    (token) => token.kind === 'argument' && token.value === word,
  )
  // The text of `--force=text` becomes an argument, so this switch is the cause wherever it is.
  const switchWithText = tokens.find((token) => token.kind === 'switch' && hasStrayValue(token))
  const suspectedFlag = switchWithText ?? tokens[position - 1]
  const looksLikeValue = /^(true|false|yes|no|\d+)$/i.test(word)
  if (suspectedFlag?.kind === 'switch' && (switchWithText || looksLikeValue)) {
    return `${suspectedFlag.written} takes only =true or =false`
  }

  const [name] = word.split('=')
  if (name === 'json' || flagTable(flags).has(`--${name}`)) return `did you mean --${name}?`

  if (suspectedFlag?.kind === 'option' && suspectedFlag.flag.name in flags) {
    const canRepeat = flags[suspectedFlag.flag.name]?.multiple
    return `--${suspectedFlag.flag.name} takes one value: ${canRepeat ? 'repeat the flag for each value' : `put it in ${describeQuotes(word, tokens)}`}`
  }

  const textArgument = findTextArg(command)
  return textArgument
    ? `put ${textArgument} in ${describeQuotes(word, tokens)}`
    : (command.argumentAdvice?.invalid ?? suggestCommonFlags(command))
}

function describeOclifError(error: ParseError, command: Syntax, tokens: Token[]): UsageError {
  const [argument] = error.args ?? []
  if (typeof argument === 'string') {
    const hint = withUsage(command, adviseOnSurplus(argument, command, tokens))
    return new UsageError(`unexpected argument ${quote(argument)}`, hint)
  }
  if (argument) {
    const hint = command.argumentAdvice?.missing
    return new MissingArgument(`required argument '${argument.name}' not provided`, hint)
  }

  const given = tokens.filter(isFlagToken).map(({flag}) => flag.name)
  const missing = Object.entries(command.flags ?? {})
    .filter(([name, {required}]) => required && !given.includes(name))
    .map(([name]) => `--${name}`)
    .sort()
  if (missing.length > 0) {
    return new UsageError(
      `required flag${missing.length > 1 ? 's' : ''} ${missing.join(', ')} not provided`,
      withUsage(command),
    )
  }

  return new UsageError(
    truncate(maskSecrets(error.message.replace(/\nSee more help with --help$/, '')), 300),
    `see: nats ${toTypedCommand(command.id)} --help`,
  )
}
