// The kinds of flags and arguments that commands declare. A flag is exported in one of three forms:
// - a finished flag, which is used as it is: `force`, `header`, `readOnly`
// - a function that creates one: `countFlag({summary})`, `durationLimit({summary})`, `textFlag(…)`
// - a function that returns such a function: `numberFlag(…)({summary})`, `sizeLimit(-1)({summary})`
import type {Interfaces} from '@oclif/core'
import {custom as customArg} from '@oclif/core/args'
import {boolean, custom, string} from '@oclif/core/flags'
import {InvalidArgument, UsageError} from '#core/base/errors.ts'
import {type Integer, MAX_INT64, MAX_UINT64} from '#core/base/integers.ts'
import {quote} from '#core/base/text.ts'
import {parseBytes, parseCount, parseMilliseconds, parseNanoseconds} from '#core/base/units.ts'
import type {FlagFacts} from './facts.ts'

export * as Args from '@oclif/core/args'
export * as Flags from '@oclif/core/flags'

/** The parsed values of a set of flags. Any of them may be missing. */
export type FlagValues<F extends Interfaces.FlagInput> = Partial<Interfaces.InferredFlags<F>>

/*
 * Empty text is most often an unset shell variable. test/conventions/values.slow.test.ts checks
 * this rule for every flag and argument:
 * - Empty text is refused where it would widen or change what a command does: what to delete,
 *   purge, edit or name (usage.ts).
 * - `mayBeEmpty`: empty text is a value, such as an empty message body or a removed description.
 * - `emptyMeansNotGiven`: the flag counts as not given, as in the Go client, where scripts pass
 *   `--filter ''` for "no filter".
 * - Empty connection flags count as not given (connection/settings/settings.ts); `context add` then
 *   clears the setting.
 */

/** Spread into a flag or argument that accepts empty text as a value. */
export const mayBeEmpty = {mayBeEmpty: true}

/** Spread into a flag that counts as not given if its value is empty. */
export const emptyMeansNotGiven = {emptyMeansNotGiven: true}

/** Adds facts to a flag: our own settings, which the types of oclif do not allow. */
export const withFacts = <F extends object>(flag: F, facts: FlagFacts): F => ({...flag, ...facts})

/**
 * Names an environment variable in the help of a flag. The command must read the variable itself.
 */
export const withVariable = <F extends {summary?: string}>(
  variable: string,
  flag: F,
  exampleValue = '',
): F => ({
  ...flag,
  variable,
  summary: `${flag.summary} [env: ${variable}${exampleValue && `=${exampleValue}`}]`,
})

const DURATION_FACTS = {quantity: 'duration'} as const
const NUMBER_FACTS = {quantity: 'number'} as const

type Named = {name: string}

/** Reads the value of a flag or argument. Returns undefined for invalid text. */
type Reader<T> = (text: string) => T | undefined

/**
 * Creates the `parse` function of oclif for a flag or argument.
 *
 * @param expected describes valid values, and continues `"x" is not …`
 */
const createParser =
  <T>(kind: 'flag' | 'argument', expected: string, read: Reader<T>) =>
  async (input: string, _context: unknown, options: unknown): Promise<T> => {
    const value = read(input)
    if (value !== undefined) return value

    const {name} = options as Named
    if (kind === 'flag') throw createInvalidValueError(`--${name}`, input, expected)
    // This class of error also gets the usage line.
    throw new InvalidArgument(createInvalidValueError(name, input, expected).detail)
  }

/** Defines a kind of flag with a numeric value. `expected` is as for `createParser`. */
export const numberFlag = (
  helpValue: string,
  expected: string,
  read: Reader<number>,
  facts?: FlagFacts,
) => custom<number>({...facts, helpValue, parse: createParser('flag', expected, read)})

/** A flag for whole numbers of any size. */
const integerFlag = (
  helpValue: string,
  expected: string,
  read: Reader<Integer>,
  facts: FlagFacts,
) => custom<Integer>({...facts, helpValue, parse: createParser('flag', expected, read)})

function createInvalidValueError(where: string, input: string, expected: string): UsageError {
  return new UsageError(`${where}: ${quote(input)} is not ${expected}`)
}

export const A_DURATION =
  'a duration; give a number with a unit, for example 500ms, 5s, 1h30m or 7d'
const A_COUNT = 'a count; give a whole number from 0 up, for example 1000 or 10k'
const A_SEQUENCE = 'a sequence; give a whole number from 0 up'
const A_SIZE = 'a size; give a number of bytes, for example 512, 10k or 1MiB'

/** Returns a reader that also refuses values below 0 and above `largest`. */
function fromZeroTo<T extends Integer>(largest: Integer, read: Reader<T>): Reader<T> {
  return (text) => {
    const value = read(text)
    return value !== undefined && value >= 0 && value <= largest ? value : undefined
  }
}

const readCount = fromZeroTo(Number.MAX_SAFE_INTEGER, parseCount) as Reader<number>
const readSequence = fromZeroTo(MAX_UINT64, parseCount)
/** Reads a duration in nanoseconds. */
export const readNanoseconds = fromZeroTo(MAX_INT64, parseNanoseconds)

/** A duration in milliseconds. */
export const durationFlag = numberFlag(
  'DURATION',
  A_DURATION,
  fromZeroTo(Infinity, parseMilliseconds),
  DURATION_FACTS,
)

/** Refuses 0 and less with the words of the Go client. */
export const positiveDuration = custom<number>({
  ...DURATION_FACTS,
  helpValue: 'DURATION',
  async parse(input, _context, {name}) {
    const value = parseMilliseconds(input)
    if (value === undefined) throw createInvalidValueError(`--${name}`, input, A_DURATION)
    if (value <= 0) throw new UsageError(`--${name} must be greater than 0`, 'for example 10s')
    return value
  },
})

/** A size in bytes; `10k`, `1MB` and `2GiB` are powers of 1024. */
export const bytesFlag = numberFlag(
  'BYTES',
  A_SIZE,
  fromZeroTo(Number.MAX_SAFE_INTEGER, parseBytes) as Reader<number>,
  NUMBER_FACTS,
)

/** A duration in nanoseconds, like the server's. */
export const durationNsFlag = integerFlag('DURATION', A_DURATION, readNanoseconds, DURATION_FACTS)

/** A whole number from 0; accepts `10k` and `1M`. */
export const countFlag = numberFlag('COUNT', A_COUNT, readCount, NUMBER_FACTS)

/** A stream sequence, exact to 64 bits. */
export const sequenceFlag = integerFlag('SEQUENCE', A_SEQUENCE, readSequence, NUMBER_FACTS)

export const countArg = customArg<number>({parse: createParser('argument', A_COUNT, readCount)})

export const durationArg = customArg<number>({
  parse: createParser('argument', A_DURATION, fromZeroTo(Infinity, parseMilliseconds)),
})

export const sequenceArg = customArg<Integer>({
  parse: createParser('argument', A_SEQUENCE, readSequence),
})

/**
 * The summary of a flag as the description of a setting. It removes the remarks that `toLimitFlag`,
 * `repeatable` and `withDefaultInHelp` append.
 */
export const summaryWithoutRemarks = (flag: {summary?: string} | undefined): string | undefined =>
  flag?.summary?.replace(/ \((-1 for [^)]*|repeatable|default [^)]*)\)/g, '')

/**
 * Spread into an option (a flag with a value) to show a default in its help. Unlike oclif's
 * `default`, it does not set the flag. oclif requires `defaultHelp` to be a function.
 */
const defaultInHelp = (value: string) => ({defaultHelp: async () => value})

/** Shows the default of a switch (a flag without a value) in its help, which oclif does not do. */
export const withDefaultInHelp = <F extends {summary?: string}>(value: string, flag: F): F => ({
  ...flag,
  fallback: value,
  summary: `${flag.summary} (default ${value})`,
})

/** Shows defaults in the help of several options and switches, without setting them. */
export function withDefaultsInHelp<F extends Interfaces.FlagInput>(
  flags: F,
  defaults: {[name in keyof F]?: string},
): F {
  const entries = Object.entries(defaults).map(([name, value = '']) => {
    const flag = flags[name]!
    return [
      name,
      flag.type === 'boolean' ? withDefaultInHelp(value, flag) : {...flag, ...defaultInHelp(value)},
    ]
  })
  return {...flags, ...Object.fromEntries(entries)}
}

/** The names of flags by their heading in help. */
type FlagGroups = {[heading: string]: string[]}

/** Puts flags under headings. Commands share groups, so a name that `flags` lacks is ignored. */
export function withGroups<F extends Interfaces.FlagInput>(groups: FlagGroups, flags: F): F {
  const grouped: Interfaces.FlagInput = {...flags}
  for (const [helpGroup, names] of Object.entries(groups)) {
    for (const name of names) {
      const flag = flags[name]
      if (flag) grouped[name] = {...flag, helpGroup}
    }
  }
  return grouped as F
}

/** `-H NAME:VALUE`, repeatable; lib/core/message/headers.ts parses them. */
export const header = string({
  char: 'H',
  helpValue: 'NAME:VALUE',
  multiple: true,
  // Otherwise the following arguments would be headers too.
  multipleNonGreedy: true,
  summary: 'Header to send; can be given more than once',
})

/** The usual --force, which only skips the confirmation prompt. */
export const force = withFacts(boolean({char: 'f', summary: 'Skip the confirmation'}), {
  onlySkipsQuestion: true,
  neverTakesNextWord: true,
})

export const dryRunFlag = (summary: string) =>
  withFacts(boolean({summary}), {neverTakesNextWord: true})

/**
 * A --force that allows what the command refuses otherwise, such as replacing a file. Unlike with
 * `force`, --yes is no alias of it.
 */
export const forceOverrideFlag = (summary: string) => boolean({char: 'f', summary})

/** For a command with `forceOverrideFlag` that also prompts. --yes skips only the prompt. */
export const yes = boolean({hidden: true, summary: 'Skip the confirmation, and nothing else'})

/**
 * The flag `--all` of stream commands that offer no list of streams. The Go client accepts it, too.
 */
export const ignoredAll = boolean({
  char: 'a',
  hidden: true,
  summary: 'Accepted for consistency with other stream commands; ignored',
})

/**
 * Flags of a command that always asks before it deletes. With --dry-run, the command must show the
 * change instead.
 */
export const confirmationFlags = {
  force,
  'dry-run': dryRunFlag('Show what would change; the exit code is 10 if anything would'),
}

/** Flags of a command that asks only if its change deletes messages as a side effect. */
export const lossFlags = {
  force: {...force, summary: 'Skip the confirmation if this deletes messages'},
  'dry-run': dryRunFlag('Show what this would delete, and change nothing; the exit code is 10'),
}

/** For commands that run other commands. */
export const readOnly = withVariable(
  'NATS_READ_ONLY',
  boolean({
    summary: 'Refuse commands that write or delete, in every context',
  }),
)

function connectionHelp(summary: string, env?: string) {
  const help = {summary, helpGroup: 'CONNECTION'}
  return env ? withVariable(env, help) : help
}
const connectionFlag = (helpValue: string, summary: string, env?: string) =>
  custom<string>()({helpValue, ...connectionHelp(summary, env)})

/**
 * The global flags. lib/core/connection combines them with variables, the context and defaults. A
 * location says where a secret is read from, such as `env://NAME`.
 */
export const globalFlags = {
  server: custom<string>()({
    char: 's',
    helpValue: 'URL',
    ...connectionHelp('Server URLs, separated by commas', 'NATS_URL'),
  }),
  user: connectionFlag('NAME', 'User name, or a token if there is no password', 'NATS_USER'),
  password: connectionFlag('PASSWORD', 'Password of the user, or its location', 'NATS_PASSWORD'),
  token: connectionFlag('TOKEN', 'Authentication token, or its location', 'NATS_TOKEN'),
  creds: connectionFlag(
    'LOCATION',
    'Credentials file; also nsc://OPERATOR/ACCOUNT/USER',
    'NATS_CREDS',
  ),
  nkey: connectionFlag('LOCATION', 'NKEY seed of the user', 'NATS_NKEY'),
  jwt: connectionFlag('JWT', 'User JWT, or its location', 'NATS_JWT'),
  seed: connectionFlag('SEED', 'NKEY seed for the JWT, or its location', 'NATS_SEED'),
  tlscert: connectionFlag('LOCATION', 'TLS client certificate (PEM)', 'NATS_CERT'),
  tlskey: connectionFlag('LOCATION', 'Private key of the client certificate (PEM)', 'NATS_KEY'),
  tlsca: connectionFlag(
    'LOCATION',
    'TLS certificate authority to trust (PEM); requires TLS',
    'NATS_CA',
  ),
  tlsname: connectionFlag('HOST', "Name that the server's certificate must have; requires TLS"),
  tlsfirst: boolean({
    allowNo: true,
    aliases: ['tls-first'],
    ...connectionHelp('Start TLS before the server sends INFO'),
  }),
  'socks-proxy': connectionFlag('URL', 'SOCKS5 proxy to connect through', 'NATS_SOCKS_PROXY'),
  'http-proxy': connectionFlag('URL', 'HTTP proxy to connect through', 'NATS_HTTP_PROXY'),
  timeout: custom<string>()({
    helpValue: 'DURATION',
    ...defaultInHelp('5s'),
    ...connectionHelp('Timeout for connections and replies', 'NATS_TIMEOUT'),
  }),
  'connection-name': connectionFlag('NAME', 'Connection name shown in server reports'),
  'inbox-prefix': connectionFlag('PREFIX', 'Prefix for inbox subjects (default _INBOX)'),
  'js-domain': custom<string>()({
    helpValue: 'DOMAIN',
    aliases: ['domain'],
    ...connectionHelp('JetStream domain'),
  }),
  'js-api-prefix': connectionFlag(
    'PREFIX',
    'Subject prefix of the JetStream API (default $JS.API)',
  ),
  'js-event-prefix': connectionFlag('PREFIX', 'Subject prefix of JetStream events and advisories'),
  'minimal-requests': boolean({
    allowNo: true,
    ...connectionHelp(
      'Omit optional requests, which servers may log as permission violations. This disables hints, cleanup and some checks for lost messages; reads may come from a replica that is behind',
      'NATS_MINIMAL_REQUESTS',
    ),
  }),
  context: connectionFlag('NAME', 'Saved context to use, or a .json file', 'NATS_CONTEXT'),
  'no-context': boolean(connectionHelp('Ignore the selected context')),
  colors: custom<string>()({
    helpValue: 'SCHEME',
    options: ['blue', 'cyan', 'double', 'green', 'magenta', 'red', 'rounded', 'yellow'],
    ...connectionHelp('Color scheme of tables', 'NATS_COLOR'),
  }),
  trace: boolean(connectionHelp('Print requests and replies to stderr, without secrets')),
  json: boolean({char: 'j', summary: 'Print JSON'}),
}

/** Returns a reader that gives `noLimitValue` for `-1`, and refuses other negative numbers. */
function withMinusOneAs(noLimitValue: -1 | 0, read: Reader<Integer>): Reader<Integer> {
  const readFromZero = fromZeroTo(MAX_INT64, read)
  return (text) => (text === '-1' ? noLimitValue : readFromZero(text))
}

const OR_NO_LIMIT = ', or -1 for no limit'

/** Returns a reader of a limit, exact to 64 bits. `noLimitValue` is the API's value for -1. */
export const readLimit = (noLimitValue: -1 | 0) => withMinusOneAs(noLimitValue, parseCount)

/** Like `readLimit`, in bytes; `10k`, `1MB` and `2GiB` are powers of 1024. */
export const readSizeLimit = (noLimitValue: -1 | 0) => withMinusOneAs(noLimitValue, parseBytes)

/** Reads a limit in nanoseconds; no limit is 0 in the API. `-1s` is a default of the Go client. */
export const readDurationLimit = (text: string): Integer | undefined =>
  text === '-1s' ? 0 : withMinusOneAs(0, parseNanoseconds)(text.replaceAll(' ', ''))

type LimitOptions = FlagFacts & {
  summary: string
  helpValue?: string
  aliases?: string[]
  /** The meaning of -1 in help, if that is not "no limit". `unlimited` is then not accepted. */
  minusOneMeans?: string
}

/** Wraps a function that creates flags which accept -1, so that their help says what it means. */
function toLimitFlag(createFlag: ReturnType<typeof integerFlag>) {
  return ({summary, minusOneMeans, ...options}: LimitOptions) => {
    const flag = createFlag({
      ...options,
      summary: `${summary} (-1 for ${minusOneMeans ?? 'no limit'})`,
    })
    return withFacts(flag, {canBeUnlimited: minusOneMeans === undefined})
  }
}

/**
 * A limit on a number.
 *
 * @param noLimitValue what the command gets for -1: the API's value for no limit, or its default
 */
export const numberLimit = (noLimitValue: -1 | 0) =>
  toLimitFlag(integerFlag('COUNT', A_COUNT + OR_NO_LIMIT, readLimit(noLimitValue), NUMBER_FACTS))

/** A limit in bytes. */
export const sizeLimit = (noLimitValue: -1 | 0) =>
  toLimitFlag(integerFlag('BYTES', A_SIZE + OR_NO_LIMIT, readSizeLimit(noLimitValue), NUMBER_FACTS))

/** A limit in nanoseconds; no limit is 0 in the API. */
export const durationLimit = toLimitFlag(
  integerFlag('DURATION', A_DURATION + OR_NO_LIMIT, readDurationLimit, DURATION_FACTS),
)

/** Like `durationLimit`, but -1 stays -1, so that the command can tell it from 0. */
export const durationLimitKeepingMinusOne = toLimitFlag(
  integerFlag(
    'DURATION',
    A_DURATION + OR_NO_LIMIT,
    (text) => (text === '-1' ? -1 : readDurationLimit(text)),
    DURATION_FACTS,
  ),
)

/** A TCP port, or 0 for a free one. */
export const tcpPortFlag = numberFlag(
  'PORT',
  'a port; give a number from 1 to 65535, or 0 for a free one',
  (text) => (/^\d+$/.test(text) && Number(text) <= 65535 ? Number(text) : undefined),
)

/**
 * Splits the values of a repeatable flag at commas and spaces, and omits empty names.
 *
 * @throws UsageError if nothing is left: the server would use all names, or create one
 */
export function splitList(flag: string, values: string[]): string[] {
  const list = values.flatMap((value) => value.split(/[\s,]+/)).filter(Boolean)
  if (list.length === 0) {
    throw new UsageError(
      `${flag}: ${values.map((value) => JSON.stringify(value)).join(' ')} names nothing`,
    )
  }
  return list
}

/**
 * Parses `key=value` and `key:value`. The value may be empty and may contain `=` and `:`.
 *
 * @throws UsageError without a key or separator
 */
export function metadataMap(values: string[]): Record<string, string> {
  return Object.fromEntries(
    values.map((value) => {
      const at = value.search(/[=:]/)
      if (at < 1) throw new UsageError(`--metadata: ${JSON.stringify(value)} is not KEY=VALUE`)
      return [value.slice(0, at), value.slice(at + 1)]
    }),
  )
}

type TextOptions = FlagFacts & {
  char?: 'S' | 'O'
  aliases?: string[]
  emptyMeansNotGiven?: boolean
  mayBeEmpty?: boolean
}

/** A flag with any text. `helpValue` is its placeholder in help: `NAME`. */
export const textFlag = (helpValue: string, summary: string, options: TextOptions = {}) =>
  string({helpValue, summary, ...options})

/** A text flag that can be repeated. */
export const repeatable = (helpValue: string, summary: string, options: TextOptions = {}) =>
  string({
    multiple: true,
    multipleNonGreedy: true,
    helpValue,
    summary: `${summary} (repeatable)`,
    ...options,
  })

/** A text that selects what a command works on; empty text counts as not given. */
export const textOrNoneFlag = (helpValue: string, summary: string) =>
  string({...emptyMeansNotGiven, helpValue, summary})

/** The examples of a command, by what follows its name: `examples('ORDERS --keep 100')`. */
export const examples = (...lines: string[]): string[] =>
  lines.map((line) => `<%= config.bin %> <%= command.id %> ${line}`.trimEnd())
