import {UsageError} from '../base/errors.ts'
import {
  type FlagShape,
  flagTable,
  flagWord,
  isSecretFlag,
  nearest,
  shownFlag,
} from '../base/flag-words.ts'
import {hasSecret, MASK, maskSecrets} from '../base/secrets.ts'
import {quote, truncate} from '../base/text.ts'

type ParseError = Error & {oclif?: unknown; args?: (string | {name: string})[]; flags?: string[]}

/** Flags of nsc and ours for the same purpose. The nearest spelling would be another flag. */
const NSC_FLAGS = new Map([
  ['allow-pub', ['pub-allow']],
  ['allow-sub', ['sub-allow']],
  ['allow-pubsub', ['pub-allow', 'sub-allow']],
  ['deny-pub', ['pub-deny']],
  ['deny-sub', ['sub-deny']],
  ['deny-pubsub', ['pub-deny', 'sub-deny']],
])

/** Finds the first unknown flag, and words after a secret, which errors must not print. */
function scan(
  argv: string[],
  flags: {[name: string]: FlagShape},
): {unknown?: string; behindSecret: string[]} {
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
    if (!flag) return {unknown: written, behindSecret}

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
  command: string,
  argv: string[],
  flags: {[name: string]: FlagShape},
): Error {
  if (!(error instanceof UsageError || 'oclif' in error)) return error

  const help = `see: nats ${command.replaceAll(':', ' ')} --help`
  const {unknown, behindSecret} = scan(argv, flags)
  if (unknown !== undefined) {
    const name = unknown.replace(/^-+/, '')
    const ours = NSC_FLAGS.get(name)?.filter((flag) => flag in flags)
    const near = ours?.join(' and --') || nearest(name, Object.keys(flags))
    return new UsageError(
      `unknown flag '${shownFlag(unknown)}'`,
      near ? `did you mean --${near}?` : help,
    )
  }

  const {detail, hint} = explained(error, help)
  const shown = behindSecret.reduce(
    (text, word) => text.replaceAll(quote(word), `"${MASK}"`),
    detail,
  )
  return new UsageError(shown, hint)
}

function explained(error: ParseError, help: string): {detail: string; hint?: string} {
  if (error instanceof UsageError) return error
  const [first] = error.args ?? []
  if (typeof first === 'string') return {detail: `unexpected argument ${quote(first)}`, hint: help}
  if (first) return {detail: `required argument '${first.name}' not provided`, hint: help}

  const missing = [...error.message.matchAll(/^\s*Missing required flag (\S+)$/gm)].map(
    ([, name]) => `--${name}`,
  )
  if (missing.length > 0) {
    return {
      detail: `required flag${missing.length > 1 ? 's' : ''} ${missing.join(', ')} not provided`,
      hint: help,
    }
  }

  const [flag] = error.flags ?? []
  if (flag) return {detail: `unknown flag '${flagWord(flag).written}'`, hint: help}
  return {
    detail: truncate(maskSecrets(error.message.replace(/\nSee more help with --help$/, '')), 300),
    hint: help,
  }
}
