// The values of settings as `info`, --json and `export` print them: `WorkQueue`, `unlimited`, `1,000`.
// They are only tried after a command line was refused, so they cannot change a valid one.
import {UsageError} from '../base/errors.ts'
import {type FlagShape, flagTable, flagWord} from '../base/flag-words.ts'
import {times} from '../base/integers.ts'
import {formatNanoseconds, parseBytes} from '../base/units.ts'

type Flag = FlagShape & {options?: readonly string[]; helpValue?: unknown; summary?: string}

const WITH_SETTINGS = /^(stream|consumer|kv|object):(add|edit|copy)$/
const NO_SETTINGS = ['force', 'dry-run']
/** A duration that is too short deletes something. */
const LIFETIMES = ['max-age', 'ttl', 'inactive-threshold', 'limit-consumer-inactive']
const SECOND = 1_000_000_000n

/**
 * Replaces printed values with those that the flags declare.
 *
 * @throws UsageError that says what to type for a printed value that has no certain replacement
 */
export function replacePrintedValues(
  command: string,
  argv: string[],
  flags: {[name: string]: Flag},
): string[] {
  if (!WITH_SETTINGS.test(command)) return argv

  const table = flagTable(flags)
  const rest = [...argv]
  const replaced: string[] = []
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--') return [...replaced, word, ...rest]

    const {written, attached} = flagWord(word)
    const name = table.get(written)?.name ?? ''
    const flag = flags[name]
    const value = (attached ? word.slice(written.length + 1) : rest[0]) ?? ''
    const isSetting = flag && /^--(?!no-)/.test(written) && !NO_SETTINGS.includes(name)
    const words = isSetting ? replaceValue(name, flag, value) : undefined
    const next = !attached && (words || flag?.type === 'option') ? rest.splice(0, 1) : []
    replaced.push(...(words ?? [word, ...next]))
  }
  return replaced
}

/** The words for a flag and its value; undefined if they stay. */
function replaceValue(name: string, flag: Flag, value: string): string[] | undefined {
  if (flag.type === 'boolean') return replaceBoolean(name, flag, simplify(value))
  if (name === 'discard' && simplify(value) === 'newpersubject') {
    return ['--discard=new', '--discard-per-subject']
  }

  const declared = flag.options
    ? findOption(name, flag.options, value)
    : readNumber(name, flag, value)
  return declared === undefined || declared === value ? undefined : [`--${name}=${declared}`]
}

const simplify = (value: string) => value.toLowerCase().replaceAll(/[\s_-]|compression$/g, '')

function replaceBoolean(name: string, {allowNo}: Flag, value: string): string[] | undefined {
  const isCompression = name === 'compress'
  if (value === 'true' || (isCompression && value === 's2')) return [`--${name}`]
  if (value !== 'false' && !(isCompression && value === 'none')) return undefined
  if (allowNo) return [`--no-${name}`]
  throw new UsageError(`--${name} can only turn the setting on`, `omit --${name}`)
}

function findOption(name: string, options: readonly string[], value: string): string | undefined {
  if (name === 'backoff' && /^\[?\d/.test(value)) {
    throw new UsageError(
      '--backoff takes linear or none, not delays',
      'use --backoff linear with --backoff-min, --backoff-max and --backoff-steps, or list the delays as "backoff" in the file of --config',
    )
  }
  if (name === 'storage' && value === 'disk') return 'file'
  if (name === 'compression' && value === 'true') return 's2'
  if (name === 'compression' && value === 'false') return 'none'
  return options.find((option) => simplify(option) === simplify(value))
}

function readNumber(
  name: string,
  {helpValue, summary = ''}: Flag,
  value: string,
): string | undefined {
  if (simplify(value) === 'unlimited') return summary.includes('-1 for no limit') ? '-1' : undefined
  if (helpValue === 'DURATION' || helpValue === 'THRESHOLD') return readJsonDuration(name, value)
  if (name === 'bps' && value.endsWith(' / second')) {
    const bytes = parseBytes(value.replace(' / second', ''))
    return bytes === undefined ? undefined : String(times(8, bytes))
  }

  const isNumber = ['COUNT', 'BYTES', 'SEQUENCE', 'PENDING'].includes(String(helpValue))
  return isNumber && /^[1-9]\d{0,2}(,\d{3})+$/.test(value) ? value.replaceAll(',', '') : undefined
}

/** JSON has nanoseconds. A number that is not round in this unit may be milliseconds. */
function readJsonDuration(name: string, value: string): string | undefined {
  if (!/^[1-9]\d{6,18}$/.test(value)) return undefined

  const number = BigInt(value)
  const round = LIFETIMES.includes(name) ? 60n * SECOND : SECOND
  if (number % round === 0n) return formatNanoseconds(number)
  throw new UsageError(
    `--${name}: ${value} has no unit`,
    `write ${formatNanoseconds(number)} if it is nanoseconds, as in JSON, or ${formatNanoseconds(number * 1_000_000n)} if it is milliseconds`,
  )
}
