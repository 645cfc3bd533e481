import {type Integer, toInteger} from './integers.ts'

/** Servers and JSON have durations in nanoseconds, and timers in milliseconds. */
export const NS_PER_MS = 1e6
export const NS_PER_SECOND = 1e9

const SECOND = 1_000_000_000n
const DAY = 86_400n * SECOND

/** The nanoseconds in each unit of Go, and in d, w, M and y of the Go client. */
export const NANOSECONDS = {
  ns: 1n,
  us: 1000n,
  // These two look alike: the micro sign, and the Greek letter mu.
  µs: 1000n,
  μs: 1000n,
  ms: 1_000_000n,
  s: SECOND,
  m: 60n * SECOND,
  h: 3600n * SECOND,
  d: DAY,
  D: DAY,
  w: 7n * DAY,
  W: 7n * DAY,
  M: 30n * DAY,
  y: 365n * DAY,
  Y: 365n * DAY,
}

const isUnit = (text: string): text is keyof typeof NANOSECONDS => Object.hasOwn(NANOSECONDS, text)

const ANY_UNIT = Object.keys(NANOSECONDS).join('|')
const DURATION = new RegExp(`^([+-]?)((?:\\d+(?:\\.\\d*)?|\\.\\d+)(?:${ANY_UNIT}))+$`)
const DURATION_PART = new RegExp(`(\\d*)\\.?(\\d*)(${ANY_UNIT})`, 'g')

/**
 * Parses `1h30m`, `500ms`, `1.5s` or `2d` exactly, in nanoseconds. As in Go, only 0 needs no unit.
 */
export function parseNanoseconds(text: string): Integer | undefined {
  if (text === '0') return 0
  if (!DURATION.test(text)) return undefined
  let total = 0n
  for (const [, whole = '', fraction = '', unit = ''] of text.matchAll(DURATION_PART)) {
    if (!isUnit(unit)) return undefined
    total += (BigInt(whole + fraction) * NANOSECONDS[unit]) / 10n ** BigInt(fraction.length)
  }
  return toInteger(text.startsWith('-') ? -total : total)
}

/** The units that durations are written with. They must be in descending order. */
const FORMAT_UNITS = ['d', 'h', 'm', 's', 'ms', 'us', 'ns'] as const

/** FORMAT_UNITS without days, which programs in Go do not accept. */
export const GO_UNITS = FORMAT_UNITS.slice(1)

/** Formats nanoseconds without loss: `1d12h`, `1m30s`, `1s500ms`, `0s`. */
export function formatNanoseconds(
  nanoseconds: Integer,
  units: readonly (typeof FORMAT_UNITS)[number][] = FORMAT_UNITS,
): string {
  let remaining = BigInt(nanoseconds)
  const parts = units.map((unit) => {
    const amount = remaining / NANOSECONDS[unit]
    remaining -= amount * NANOSECONDS[unit]
    return amount === 0n ? '' : `${amount}${unit}`
  })
  return parts.join('') || '0s'
}

export const isNow = (text: string): boolean => /^now$/i.test(text)

/** `now` is the shortest age. Use it before a duration is parsed as a time in the past. */
export const nowAsZero = (text: string): string => (isNow(text) ? '0s' : text)

/** Like parseNanoseconds, but in milliseconds with fractions. */
export function parseMilliseconds(text: string): number | undefined {
  const nanoseconds = parseNanoseconds(text)
  return nanoseconds === undefined ? undefined : Number(nanoseconds) / NS_PER_MS
}

/** `g` (giga) and `b` (billion) are the same. */
const POWER_OF_TEN_BY_SUFFIX: Record<string, number> = {'': 0, k: 3, m: 6, g: 9, b: 9, t: 12}
/** Larger numbers are mistakes, and slow to print. */
const MAX_POWER = 30

export const hasThousandsSeparators = (text: string): boolean =>
  /^[1-9]\d{0,2}(,\d{3})+$/.test(text)

const removeUnderscores = (text: string): string => text.replace(/(?<=\d)_(?=\d)/g, '')

/** Parses `1000`, `1_000`, `1e3`, `1e+03`, `10k` or `1.5M` exactly, if it is a whole number. */
export function parseCount(text: string): Integer | undefined {
  const match = /^(\d+)(?:\.(\d+))?(?:e\+?(\d{1,2}))?([kmgbt]?)$/i.exec(removeUnderscores(text))
  if (!match) return undefined

  const [, whole = '', fraction = '', exponent = '0', suffix = ''] = match
  const suffixPower = POWER_OF_TEN_BY_SUFFIX[suffix.toLowerCase()]
  if (suffixPower === undefined) return undefined

  const power = Number(exponent) + suffixPower
  if (power > MAX_POWER) return undefined

  const scaled = BigInt(whole + fraction) * 10n ** BigInt(power)
  const divisor = 10n ** BigInt(fraction.length)
  return scaled % divisor === 0n ? toInteger(scaled / divisor) : undefined
}

/** Like parseCount, but accepts fractions: `0.5`, `1.2345k`. */
export function parseDecimal(text: string): number | undefined {
  const [, digits, exponent = '0', suffix = ''] =
    /^(\d+(?:\.\d+)?)(?:e\+?(\d{1,2}))?([kmgbt]?)$/i.exec(removeUnderscores(text)) ?? []
  const suffixPower = POWER_OF_TEN_BY_SUFFIX[suffix.toLowerCase()]
  if (digits === undefined || suffixPower === undefined) return undefined
  return Number(`${digits}e${Number(exponent) + suffixPower}`)
}

const POWER_OF_1024_BY_SUFFIX: Record<string, number> = {'': 0, k: 1, m: 2, g: 3, t: 4, p: 5}

/**
 * Parses `512`, `10k`, `1Gi`, `1MB` or `1.5GiB` in bytes, rounded. All suffixes are powers of 1024,
 * as in the Go client and in server configurations.
 */
export function parseBytes(text: string): Integer | undefined {
  const match = /^(-?)(\d+)(?:\.(\d+))?\s*(?:([kmgtp])i?b?|b)?$/i.exec(text)
  if (!match) return undefined
  const [, sign, whole = '', fraction = '', suffix = ''] = match
  const power = POWER_OF_1024_BY_SUFFIX[suffix.toLowerCase()]
  if (power === undefined) return undefined

  const divisor = 10n ** BigInt(fraction.length)
  const scaled = BigInt(whole + fraction) * 1024n ** BigInt(power)
  const rounded = (scaled + divisor / 2n) / divisor
  return toInteger(sign ? -rounded : rounded)
}

const TIME =
  /^(\d{4})[-:](\d\d)[-:](\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?(Z|[+-]\d\d:?\d\d)?)?$/i
/** More than ten digits are refused, because such a number is probably in milliseconds. */
const UNIX_TIME = /^@(\d{1,10})(?:\.(\d{1,9}))?$/

let checkLocalTime: ((text: string, time: Date) => void) | undefined

/**
 * Sets a check that `toRfc3339` calls for each time without a zone. It warns or throws if the
 * runtime and the system disagree about the time zone.
 */
export function setLocalTimeCheck(check: typeof checkLocalTime): void {
  checkLocalTime = check
}

/**
 * Parses a time and returns it in RFC 3339 and UTC, exact to the nanosecond. Accepts
 * `2026-01-02T03:04:05Z`, other zones, a space instead of the T, and omitted seconds or time.
 * Without a zone it is local time. The date may contain colons, as in prompts of the Go client.
 * `@1797709129` is a Unix time in seconds, as for `date`.
 *
 * @returns undefined for other text and invalid dates
 * @throws the error of the check from `setLocalTimeCheck`, only for a time without a zone
 */
export function toRfc3339(text: string): string | undefined {
  const unix = UNIX_TIME.exec(text)
  if (unix) return formatUtc(new Date(Number(unix[1]) * 1000), unix[2])

  const match = TIME.exec(text)
  if (!match) return undefined

  const [, year, month, day, hour = '00', minute = '00', second = '00', fraction, zone = ''] = match
  const date = `${year}-${month}-${day}`

  // Date would accept February 30 as a day in March.
  if (new Date(`${date}T00:00Z`).getUTCDate() !== Number(day)) return undefined
  const time = new Date(`${date}T${hour}:${minute}:${second}${zone.toUpperCase()}`)
  if (Number.isNaN(time.getTime())) return undefined
  if (!zone) checkLocalTime?.(text, time)
  return formatUtc(time, fraction)
}

const formatUtc = (wholeSeconds: Date, fraction: string | undefined): string =>
  wholeSeconds.toISOString().replace('.000Z', fraction ? `.${fraction}Z` : 'Z')

/** Like toRfc3339, to the millisecond. */
export function parseTime(text: string): Date | undefined {
  const time = toRfc3339(text)
  return time === undefined ? undefined : new Date(time)
}

/** Formats nanoseconds since the epoch as RFC 3339. */
export function formatNanoTime(time: bigint): string {
  // Before 1970, `%` is negative, but the fraction must count forwards from a whole second.
  const fraction = ((time % SECOND) + SECOND) % SECOND
  const seconds = new Date(Number((time - fraction) / SECOND) * 1000)
    .toISOString()
    .slice(0, -'.000Z'.length)
  return `${seconds}.${String(fraction).padStart(9, '0')}Z`
}

/**
 * The reverse of formatNanoTime, for all texts that toRfc3339 accepts. Dates without a time and
 * zone begin at midnight in UTC.
 */
export function parseNanoTime(text: string): bigint | undefined {
  const time = toRfc3339(/^\d{4}-\d\d-\d\d$/.test(text) ? `${text}T00:00:00Z` : text)
  if (time === undefined) return undefined
  const [seconds = '', fraction = ''] = time.replace('Z', '').split('.')
  return BigInt(Date.parse(`${seconds}Z`)) * 1_000_000n + BigInt(fraction.padEnd(9, '0'))
}

let cachedTime = Number.NaN
let cachedText = ''

/** Formats milliseconds since the epoch as RFC 3339. Cached: many messages have the same time. */
export function formatIsoTime(time: number): string {
  if (time !== cachedTime) {
    cachedTime = time
    cachedText = new Date(time).toISOString()
  }
  return cachedText
}

/** Formats a size for a flag, in the largest unit that divides it: `2GiB`, `1500`. */
export function formatBytes(size: Integer): string {
  const units = ['', 'KiB', 'MiB', 'GiB']
  const power = units.findLastIndex((_, i) => BigInt(size) % 1024n ** BigInt(i) === 0n)
  return `${BigInt(size) / 1024n ** BigInt(power)}${units[power]}`
}
