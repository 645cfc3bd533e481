import {UsageError} from '../base/errors.ts'
import {
  type FlagShape,
  flagTable,
  flagWord,
  isSecretFlag,
  shownFlag,
  words,
} from '../base/flag-words.ts'
import {hasSecret, MASK, maskSecrets} from '../base/secrets.ts'
import {quote, truncate} from '../base/text.ts'
import {globalFlags} from './flags.ts'
import {type ExplainSetting, listFlags, suggestFlag} from './suggest-flag.ts'
import {joinHints, type Syntax, withUsage} from './syntax.ts'

type ParseError = Error & {oclif?: unknown; args?: (string | {name: string})[]; flags?: string[]}

/** Arguments whose text can contain spaces, and begin with a dash. */
const TEXT_ARGS = ['body', 'payload', 'value', 'pattern']

/** What a surplus or invalid argument is probably meant for. */
const ARGUMENT_ADVICE: {[command: string]: string} = {
  'stream:add': "give subjects with --subjects 'a.*,b.>', and a file with --config",
  'stream:get': '--last-for SUBJECT gets the last message of a subject',
  'stream:purge': 'give a subject with --subject',
  'stream:ls': '`nats stream info STREAM` shows one stream',
  'consumer:add': 'give a subject with --filter',
  'consumer:ls': '`nats consumer info STREAM CONSUMER` shows one consumer',
  'context:add': 'give the address with --server',
  'kv:add': '`nats kv put BUCKET KEY VALUE` adds a key',
  'object:add': '`nats object put BUCKET FILE` adds a file',
  'object:get': 'name the file to write with --output',
}

/** Commands check some arguments themselves, because a prompt or a flag can replace them. */
const MISSING_ARGUMENT = /^(missing|required) argument |^no \w+ given$|cannot prompt for CONSUMER$/
const INVALID_ARGUMENT = /^id: |^".*" is not a valid (stream|bucket) name$/

/** Finds the position of the first unknown flag, and words after a secret, which errors must not print. */
function scan(
  argv: string[],
  flags: {[name: string]: FlagShape},
): {unknown?: number; behindSecret: string[]} {
  const table = flagTable(flags)
  const behindSecret: string[] = []
  let secret = false

  for (let i = 0; i < argv.length && argv[i] !== '--'; i++) {
    const word = argv[i]!
    if (!/^-[^\d]/.test(word)) {
      if (secret) behindSecret.push(word)
      continue
    }

    const {written, attached} = flagWord(word)
    const flag = table.get(written)
    const lacksDash = word.length > 3 && table.has(`-${word}`)
    if (!flag || lacksDash) return {unknown: i, behindSecret}

    if (flag.type === 'option' && !attached) i++
    // A header can contain a secret, too: `-H Authorization:Bearer SECRET`.
    secret = isSecretFlag(flag.name) || hasSecret(argv[i] ?? '')
  }

  return {behindSecret}
}

/**
 * Converts parse errors of oclif, whose classes are not exported, into usage errors. An unknown
 * flag is reported first and without its value, because the secret in `--pasword SECRET` looks like
 * an argument.
 */
export function toUsageError(
  error: ParseError,
  command: Syntax,
  argv: string[],
  explainSetting?: ExplainSetting,
): Error {
  if (!(error instanceof UsageError || 'oclif' in error)) return error

  const {unknown, behindSecret} = scan(argv, {...globalFlags, ...command.flags})
  if (unknown !== undefined) return refuseFlag(argv.slice(unknown), command, explainSetting)

  const {detail, hint} = explained(error, command, argv)
  const shown = behindSecret.reduce(
    (text, word) => text.replaceAll(quote(word), `"${MASK}"`),
    detail,
  )
  return new UsageError(shown, hint)
}

/** Adds the usage line and an example to an error about the arguments of a command. */
export function addUsage(error: UsageError, command: Syntax): void {
  if (MISSING_ARGUMENT.test(error.detail)) {
    error.hint = withUsage(command, error.hint)
  } else if (INVALID_ARGUMENT.test(error.detail)) {
    error.hint = withUsage(command, joinHints([error.hint, ARGUMENT_ADVICE[command.id]]))
  }
}

const findTextArg = ({args = {}}: Syntax) => TEXT_ARGS.find((name) => name in args)?.toUpperCase()

function refuseFlag(
  [word = '', next]: string[],
  command: Syntax,
  explainSetting?: ExplainSetting,
): UsageError {
  const {written, attached} = flagWord(word)
  if (flagTable({...globalFlags, ...command.flags}).has(`-${word}`)) {
    return new UsageError(`unknown flag '${word}'`, `did you mean -${word}?`)
  }

  const suggest = (name: string, value?: string) =>
    suggestFlag({name, value}, command, globalFlags, explainSetting)
  const name = written.replace(/^--?/, '')
  const value = attached ? word.slice(written.length).replace(/^=/, '') : next

  // After one dash, the letters can be a long flag, a short one with its value, or any text.
  const [, letters] = /^-([a-z][\w-]+)(=|$)/i.exec(word) ?? []
  const isText = !/^--?[a-z][\w.-]*(=|$)/i.test(word)
  const near = isText ? undefined : (letters && suggest(letters)) || suggest(name, value)

  const mayBeText = isText || (findTextArg(command) && (letters || !near))
  const hints = [
    near ?? (!isText && listFlags(command)),
    mayBeText && 'if an argument begins with a dash, put all flags first, and -- before it',
  ]
  return new UsageError(`unknown flag '${shownFlag(written)}'`, joinHints(hints))
}

function adviseOnSurplus(word: string, command: Syntax, argv: string[]): string | undefined {
  const table = flagTable(command.flags ?? {})
  const position = argv.findLastIndex((other) => other === word || other.endsWith(`=${word}`))
  const before = argv[argv[position] === word ? position - 1 : position] ?? ''
  const flag = table.get(flagWord(before).written)
  if (flag?.type === 'boolean' && (before.includes('=') || /^(true|false|\d+)$/.test(word))) {
    return `--${flag.name} takes no value${flag.allowNo ? `; its opposite is --no-${flag.name}` : ''}`
  }

  const [name] = word.split('=')
  if (name === 'json' || table.has(`--${name}`)) return `did you mean --${name}?`

  const option = table.get(argv[position - 2] ?? '')
  if (option?.type === 'option') {
    const canRepeat = command.flags?.[option.name]?.multiple
    return `--${option.name} takes one value: ${canRepeat ? 'repeat the flag for each' : 'put it in quotes if it has spaces'}`
  }

  const text = findTextArg(command)
  return text
    ? `put ${text} in quotes if it has spaces`
    : (ARGUMENT_ADVICE[command.id] ?? listFlags(command))
}

function explained(
  error: ParseError,
  command: Syntax,
  argv: string[],
): {detail: string; hint?: string} {
  if (error instanceof UsageError) return error

  const help = `see: nats ${words(command.id)} --help`
  const [first] = error.args ?? []
  if (typeof first === 'string') {
    const hint = withUsage(command, adviseOnSurplus(first, command, argv))
    return {detail: `unexpected argument ${quote(first)}`, hint}
  }
  if (first) {
    const hint = command.id === 'kv:create' ? '`nats kv add BUCKET` creates a bucket' : undefined
    return {detail: `required argument '${first.name}' not provided`, hint}
  }

  const [detail, name] = /^Flag (--\S+) expects a value/.exec(error.message) ?? []
  if (detail) {
    return {detail, hint: `write ${name} VALUE, or ${name}=VALUE if it begins with a dash`}
  }

  const missing = [...error.message.matchAll(/^\s*Missing required flag (\S+)$/gm)].map(
    ([, name]) => `--${name}`,
  )
  if (missing.length > 0) {
    return {
      detail: `required flag${missing.length > 1 ? 's' : ''} ${missing.join(', ')} not provided`,
      hint: withUsage(command),
    }
  }

  const [flag] = error.flags ?? []
  if (flag) return {detail: `unknown flag '${flagWord(flag).written}'`, hint: listFlags(command)}
  return {
    detail: truncate(maskSecrets(error.message.replace(/\nSee more help with --help$/, '')), 300),
    hint: help,
  }
}
