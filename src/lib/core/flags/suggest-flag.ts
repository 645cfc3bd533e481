import {
  editDistance,
  type FlagShape,
  findSimilarWord,
  flagTable,
  toTypedCommand,
} from '#core/base/flag-words.ts'
import {
  FLAG_ADVICE,
  FLAG_SYNONYMS,
  findSynonyms,
  hasWord,
  isSameName,
  splitName,
} from '#core/base/synonyms.ts'
import {type Syntax, withUsage} from './syntax.ts'

/** A flag that a command does not have. */
type UnknownFlag = {
  /** Without dashes. */
  name: string
  value?: string
  /** Whether the line has --user. Then -p is meant as the password. */
  hasUser?: boolean
}

/** Returns a hint if the name is that of a field of a stream's or consumer's configuration. */
export type ExplainSetting = (name: string, command: Syntax) => string | undefined

const MAX_SUGGESTIONS = 3
const MAX_LISTED = 15

/** Flags that mean something else without their first word: `--dry-run` is not `--run`. */
const NEEDS_FIRST_WORD = [
  /^--(clear|dry|emit|exclude|ignore|import|match|nak|random|record|require|rm|skip)-/,
  /^--(pinned|response)-ttl$/,
]

/** Says what to type in place of a flag. Its meaning counts more than its spelling. */
export function suggestFlag(
  {name, value = '', hasUser}: UnknownFlag,
  command: Syntax,
  globals: {[name: string]: FlagShape},
  explainSetting?: ExplainSetting,
): string | undefined {
  if (hasUser && name === 'p') return offer(['--password'])

  const ownFlags = listLongFlags(command.flags)
  const allFlags = [...ownFlags, ...listLongFlags(globals)]
  // `-o json` and `--format yaml` of other programs.
  const asksForFormat = hasWord('o output format', name) && hasWord('json yaml raw csv name', value)
  if (asksForFormat) {
    const hint =
      offer(allFlags.filter((flag) => isSameName(flag, value))) ??
      suggestValue(value, command) ??
      findAdvice(value, command)
    if (hint) return hint
  }

  // From the most certain guess to the least. Synonyms of global flags come late: every command has
  // these flags, so they would hide a guess that is specific to this command.
  return (
    // The same name in another spelling: `--maxMsgs`.
    offer(allFlags.filter((flag) => isSameName(flag, name)).slice(0, 1)) ??
    findAdvice(name, command) ??
    explainSetting?.(name, command) ??
    suggestArgument(name, command) ??
    suggestSynonym(name, command, ownFlags) ??
    suggestValue(name, command) ??
    // A single letter: the flags that begin with it, after their two dashes.
    offer(ownFlags.filter((flag) => flag[2] === name.toLowerCase() && !isNegated(flag))) ??
    suggestSynonym(name, command, allFlags) ??
    suggestSpelling(name, ownFlags, allFlags)
  )
}

/** The hint if no flag is similar: the flags that there are. */
export function suggestCommonFlags({id, flags = {}, commonFlags}: Syntax): string {
  const help = `see: nats ${toTypedCommand(id)} --help`
  const names = commonFlags ?? Object.keys(flags).filter((name) => !flags[name]?.hidden)
  if (names.length === 0 || names.length > MAX_LISTED) return help
  return `${commonFlags ? 'common' : 'its'} flags are --${names.join(', --')}; ${help}`
}

function listLongFlags(flags: Syntax['flags'] = {}): string[] {
  return [...flagTable(flags)]
    .filter(([written, {name}]) => written.startsWith('--') && !flags[name]?.hidden)
    .map(([written]) => written)
}

const isNegated = (name: string) => splitName(name)[0] === 'no'

/** Undefined without flags, and if there are too many to help. */
function offer(flags: string[]): string | undefined {
  if (flags.length === 0 || flags.length > MAX_SUGGESTIONS) return undefined
  return `did you mean ${flags.join(' or ')}?`
}

const findAdvice = (name: string, {id}: Syntax) =>
  FLAG_ADVICE.find(({commands, words}) => commands.test(id) && hasWord(words, name))?.advice

/** `--ack explicit` for `--explicit` and `--ack-explicit`. */
function suggestValue(name: string, {flags = {}}: Syntax): string | undefined {
  const found = Object.entries(flags).flatMap(([flag, {options = []}]) =>
    options
      .filter((value) => value.length > 1 && hasWord(`${value} ${flag}-${value}`, name))
      .map((value) => `--${flag} ${value}`),
  )
  return offer(found)
}

function suggestArgument(name: string, command: Syntax): string | undefined {
  const arg = Object.keys(command.args ?? {}).find(
    (arg) => isSameName(arg, name) || isSameName(`${arg}-name`, name),
  )
  return arg && withUsage(command, `give ${arg.toUpperCase()} as an argument, without a flag`)
}

/** Offers the first synonym that is among `flags`, or an argument of the command. */
function suggestSynonym(name: string, command: Syntax, flags: string[]): string | undefined {
  for (const replacement of findSynonyms(FLAG_SYNONYMS, name)) {
    // A replacement can be a flag, a flag with a value, or the name of an argument.
    const [first = ''] = replacement.split(' ')
    if (flags.includes(first)) return offer([replacement])
    if (command.args?.[first.toLowerCase()]) return suggestArgument(first, command)
  }
}

/**
 * Corrects a typing error, or finds the flags with more or fewer words: `--max-age` for `--max` and
 * for `--age`, and `--sort` for `--sort-by`.
 */
function suggestSpelling(name: string, ownFlags: string[], allFlags: string[]): string | undefined {
  // --no-force must not lead to --force.
  const isCandidate = (flag: string) => isNegated(flag) === isNegated(name)
  const names = allFlags.filter(isCandidate).map((flag) => flag.slice(2))
  const near = findSimilarWord(
    name,
    names.filter((flag) => isMistyped(name, flag)),
  )
  if (near) return offer([`--${near}`])

  const beginsWith = (long: string, short: string) =>
    splitName(short).every((word, at) => splitName(long)[at] === word)
  const ending = `-${splitName(name).join('-')}`
  const endsWithName = (flag: string) =>
    splitName(flag).join('-').endsWith(ending) &&
    !NEEDS_FIRST_WORD.some((pattern) => pattern.test(flag))
  // For `--age`, a flag that ends with it; for `--max`, one that begins with it; for `--sort-by`,
  // one that it begins with.
  return (
    offer(ownFlags.filter((flag) => isCandidate(flag) && endsWithName(flag))) ??
    offer(ownFlags.filter((flag) => isCandidate(flag) && beginsWith(flag, name))) ??
    offer(allFlags.filter((flag) => isCandidate(flag) && beginsWith(name, flag)))
  )
}

/** In shorter names, two differences make another word: `retries` and `replies`. */
const TWO_ERRORS_FROM = 9
const SHORT_BELOW = 6

function isMistyped(typed: string, flag: string): boolean {
  // In a short name, another first letter makes another word: `nack` and `ack`.
  if (typed[0] !== flag[0] && flag.length < SHORT_BELOW) return false
  const errors = editDistance(typed, flag)
  return flag.startsWith(typed) || errors <= (flag.length >= TWO_ERRORS_FROM ? 2 : 1)
}
