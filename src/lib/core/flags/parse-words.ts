// Parses the words after the name of a command. It splits them into tokens: arguments, options
// (flags with a value) and switches (flags without one). oclif then parses the values. Code that
// only some command lines need is imported late, so that the others start faster.

import {existsSync} from 'node:fs'
import type {Interfaces} from '@oclif/core'
import {parse} from '@oclif/core/parser'
import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import {type FlagTable, flagTable} from '#core/base/flag-words.ts'
import {forwardTo, type Notice, toWarning} from '#core/output/reporter.ts'
import {flagTableWithAliases} from './aliases.ts'
import type {DeclaredFlags} from './facts.ts'
import {toOclifInput, unescapeValue} from './oclif-input.ts'
import {assignRepeatedArgument, hideRepeatedArgument} from './repeated-argument.ts'
import type {ExplainSetting} from './suggest-flag.ts'
import type {Syntax} from './syntax.ts'
import {
  HELP_FLAGS,
  hasStrayValue,
  type OptionToken,
  readToken,
  readTokens,
  type Token,
} from './tokens.ts'
import {dropEmpty, refuseEmpty} from './usage.ts'

/** The static members of a command class that parsing needs. */
type Declaration = Omit<Syntax, 'flags' | 'args'> & {
  flags?: Interfaces.FlagInput
  baseFlags?: Interfaces.FlagInput
  args?: Interfaces.ArgInput
  strict?: boolean
  /** Its flags take values as `info` and --json print them: `unlimited`, `1,000`. */
  takesPrintedValues?: boolean
  /** It starts from an existing stream or consumer, and keeps the settings that have no flag. */
  keepsSettings?: boolean
}

export type ParsedLine = Interfaces.ParserOutput & {
  tokens: Token[]
  warnings: Notice[]
  /** Advice on a subject whose `>` the shell may have taken. */
  lostWildcard?: string
}

/**
 * Splits a command line, and lets oclif parse the values.
 *
 * @param loadHints only called for a line that is refused
 * @throws UsageError, with secrets masked
 */
export async function parseWords(
  words: string[],
  command: Declaration,
  loadHints?: () => Promise<{explainSetting: ExplainSetting}>,
): Promise<ParsedLine> {
  const flags = {...command.baseFlags, ...command.flags}
  const table = flagTableWithAliases(flags)
  const typedTokens = [...readTokens(words, table)].filter((token) => !isHelpOff(token))
  let tokens = typedTokens
  // `parsed` gets this list and not a copy, so it also has the warnings that are added after it.
  const warnings: Notice[] = []
  const reporter = forwardTo((notice) => warnings.push(notice))

  try {
    for (const token of tokens) checkToken(token, words, flags, table)
    if (command.takesPrintedValues) {
      const {readPrintedValues} = await import('./printed-values.ts')
      tokens = readPrintedValues(tokens, flags, command, reporter)
    }

    warnings.push(
      ...tokens.flatMap((token) => checkForMisreadValue(token, flags) ?? []).map(toWarning),
    )
    const parsed = {...(await parseValues(tokens, command, flags)), tokens, warnings}
    if (hasEmptyPlacement(command, parsed)) {
      if (!followsGoClient()) throw new UsageError(EMPTY_PLACEMENT, REMOVE_PLACEMENT)
      reporter.warn(`${EMPTY_PLACEMENT}; ${REMOVE_PLACEMENT}`)
    }
    if (command.keepsSettings && followsGoClient()) {
      const {dropGoDefaults} = await import('./go-defaults.ts')
      // The typed values count: `unlimited` has become -1 in `tokens`, but must not be dropped.
      dropGoDefaults(typedTokens, parsed.flags, reporter)
    }
    if (!tokens.some(mayBeAltered)) return parsed

    const {withAlterationWarnings} = await import('./altered-words.ts')
    return withAlterationWarnings(parsed, command, table)
  } catch (error) {
    const {toUsageError} = await import('./parse-error.ts')
    const hints = await loadHints?.()
    throw toUsageError(error as Error, command, {words, tokens, table}, hints?.explainSetting)
  }
}

const EMPTY_PLACEMENT = 'an empty --tag or --cluster does not change the placement'
const REMOVE_PLACEMENT =
  'to remove the placement, run `nats stream edit STREAM --config FILE` with {"placement": null} in the file. The stream of a bucket is KV_NAME or OBJ_NAME'

/** Whether an edit or a copy has `--tag ''` or `--cluster ''`. `dropEmpty` leaves these only in `raw`. */
const hasEmptyPlacement = ({id}: Declaration, {raw}: Interfaces.ParserOutput): boolean =>
  /^(stream|kv|object):(edit|copy)$/.test(id) &&
  raw.some((one) => one.type === 'flag' && /^(tags?|cluster)$/.test(one.flag) && one.input === '')

/**
 * A quick test, so that most lines need not load altered-words.ts. A shell or a word processor may
 * have changed a value that begins with a character beyond ASCII (a typographic dash or quote),
 * ends in a dot (a lost `>`), or is the name of a file here (an expanded `*`).
 */
function mayBeAltered(token: Token): boolean {
  const {value = ''} = token as {value?: string}
  return /^-?[^ -~]|\.$/.test(value) || (!/[\\/]/.test(value) && existsSync(value))
}

async function parseValues(
  tokens: Token[],
  {args = {}, flags: ownFlags = {}, strict}: Declaration,
  allFlags: Interfaces.FlagInput,
): Promise<Interfaces.ParserOutput> {
  // oclif would read a missing argument from stdin, which may belong to the command or to a
  // surrounding shell loop.
  for (const arg of Object.values(args)) arg.ignoreStdin = true

  const {words, flags} = toOclifInput(tokens, allFlags)
  const parsed = await parse(words, hideRepeatedArgument({flags, args, strict}))
  for (const token of parsed.raw) {
    if (token.type === 'flag') token.input = unescapeValue(token.input)
  }

  assignRepeatedArgument(args, parsed)
  refuseEmpty(parsed.raw, ownFlags, args)
  dropEmpty(parsed.flags, ownFlags)
  return parsed
}

/** `--help=false`, which is dropped. No command declares --help, so its token is unknown. */
function isHelpOff(token: Token): boolean {
  if (token.kind !== 'unknown') return false
  const help = readToken([token.word], flagTable(HELP_FLAGS))
  return help.kind === 'switch' && !help.isOn
}

/**
 * @throws UsageError for an option without a value, or an unknown flag (`toUsageError` names it)
 */
function checkToken(token: Token, words: string[], flags: DeclaredFlags, table: FlagTable): void {
  if (token.kind === 'unknown') throw new UsageError('unknown flag')
  if (token.kind !== 'option') return

  // `-json` is `-j -s on`, which would connect to the host `on`.
  const isLongFlagWithOneDash =
    token.written === '-s' && hasAttachedValue(token) && table.has(`-${words[token.at]}`)
  if (isLongFlagWithOneDash) throw new UsageError('unknown flag')
  if (hasValue(token, table)) return

  const {name, isHiddenAlias} = token.flag
  const flag = isHiddenAlias ? token.written : `--${name}`
  const values = flags[name]?.options?.join(', ')
  throw new UsageError(
    `Flag ${flag} expects ${values ? `one of these values: ${values}` : 'a value'}`,
    `write ${flag} VALUE${values ? '' : `, or ${flag}=VALUE if it begins with a dash`}`,
  )
}

/** Whether the value is in the same word as its flag: `--count=5`, `-sHOST`. */
const hasAttachedValue = ({at, end}: OptionToken): boolean => end === at + 1

/** A flag after an option means that the value is missing, as with an unset shell variable. */
function hasValue(token: OptionToken, table: FlagTable): boolean {
  const {value} = token
  if (value === undefined) return false
  if (hasAttachedValue(token)) return true

  const flagInValue = table.get(value.startsWith('--') ? value : value.slice(0, 2))
  // Only a declared name counts, so that a value such as `-y7x` is not taken for the alias -y.
  return !flagInValue || flagInValue.isHiddenAlias === true
}

/**
 * Returns a warning if a value is probably not read as it is meant. The value may be a secret.
 *
 * @throws UsageError for `-f=text`, and for `=text` after a hidden alias of a switch
 */
function checkForMisreadValue(token: Token, flags: DeclaredFlags): string | undefined {
  if (
    token.kind === 'option' &&
    flags[token.flag.name]?.isOneSubject &&
    token.value?.includes(',')
  ) {
    return `${token.written} takes one subject, and the comma is part of it; repeat the flag for each subject`
  }
  if (token.kind !== 'switch' || !hasStrayValue(token)) return undefined

  const {written, flag} = token
  const rule = `${written} takes only =true or =false`
  if (flag.isHiddenAlias || !written.startsWith('--')) throw new UsageError(rule)
  return `${rule}; this is read as ${written}, with the text after = as a separate argument`
}
