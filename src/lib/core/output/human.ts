import {isSystemInUtc} from '#core/os/platform.ts'

const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB']

const two = (value: number) => String(value).padStart(2, '0')

/** A date whose UTC fields have the local time. Loading a time zone takes 2 ms, so UTC skips that. */
const toLocal = (date: Date): Date =>
  isSystemInUtc() ? date : new Date(date.getTime() - 60_000 * date.getTimezoneOffset())

/** Local time of day: `HH:MM:SS`. */
export function formatTimeOfDay(date = new Date()): string {
  const local = toLocal(date)
  return `${two(local.getUTCHours())}:${two(local.getUTCMinutes())}:${two(local.getUTCSeconds())}`
}

/** Local date and time: `2026-11-21 21:13:05`. */
export function dateTime(date: Date): string {
  const local = toLocal(date)
  return `${local.getUTCFullYear()}-${two(local.getUTCMonth() + 1)}-${two(local.getUTCDate())} ${formatTimeOfDay(date)}`
}

/** For file names: `20261121-211305`. */
export const fileTime = (date: Date): string =>
  dateTime(date).replace(/[-:]/g, '').replace(' ', '-')

/** With thousands separators: `1,234,567`. */
export function formatNumber(value: number | bigint): string {
  // toLocaleString would load language data, which takes 10 ms.
  return String(value).replace(/\B(?=(\d{3})+$)/g, ',')
}

/** `1 message`, `1,234 messages`. */
export const counted = (value: number | bigint, noun: string): string =>
  `${formatNumber(value)} ${noun}${Number(value) === 1 ? '' : 's'}`

const MAX_LISTED = 40

/** The first items of a list, and the number of the others. */
export function shortList(items: readonly string[], max = MAX_LISTED): string[] {
  const more = items.length - max
  return more > 0 ? [...items.slice(0, max), `and ${formatNumber(more)} more`] : [...items]
}

/** In powers of 1024, with a decimal below 10: `142 B`, `1.5 MiB`, `10 MiB`. */
export function bytes(value: number | bigint): string {
  const size = Number(value)
  if (size < 0) return `-${bytes(-size)}`

  let amount = size
  let unit = 0
  while (tenths(amount) >= 1024 && unit < BYTE_UNITS.length - 1) {
    amount /= 1024
    unit++
  }

  const shown = unit === 0 ? amount : tenths(amount)
  return `${unit > 0 && shown < 10 ? shown.toFixed(1) : halfToEven(shown)} ${BYTE_UNITS[unit]}`
}

const tenths = (value: number) => Math.floor(value * 10 + 0.5) / 10

/** Rounds like Go's `%.0f`. */
const halfToEven = (value: number) =>
  value % 1 === 0.5 ? 2 * Math.round(value / 2) : Math.round(value)

/**
 * Formats milliseconds for people, with years of 365 days: `88µs`, `476ms`, `30.00s`, `5m8s`,
 * `3d4h12m5s`.
 */
export function duration(milliseconds: number): string {
  if (milliseconds < 0) return `-${duration(-milliseconds)}`
  if (milliseconds === 0) return '0s'
  if (milliseconds < 0.0005) return `${Math.round(milliseconds * 1e6)}ns`
  if (milliseconds < 0.9995) return `${Math.round(milliseconds * 1000)}µs`
  if (milliseconds < 999.5) return `${Math.round(milliseconds)}ms`
  if (milliseconds < 59_995) return `${(milliseconds / 1000).toFixed(2)}s`

  const seconds = Math.floor(Math.max(60_000, milliseconds) / 1000)
  const days = Math.floor(seconds / 86_400)
  const hours = Math.floor(seconds / 3600) % 24
  const parts = [
    `${Math.floor(days / 365)}y`,
    `${days % 365}d`,
    `${hours}h`,
    `${Math.floor(seconds / 60) % 60}m`,
  ]

  const first = parts.findIndex((part) => !part.startsWith('0'))
  return `${parts.slice(first).join('')}${seconds % 60}s`
}

/**
 * Formats milliseconds like Go's `Duration.String`, for settings and for programs: `195.42µs`,
 * `1.5s`, `26h0m0s`.
 */
export function goDuration(milliseconds: number): string {
  if (milliseconds < 0) return `-${goDuration(-milliseconds)}`
  if (milliseconds === 0) return '0s'
  if (milliseconds < 0.001) return `${Math.round(milliseconds * 1e6)}ns`
  if (milliseconds < 1) return `${decimals(milliseconds * 1000, 3)}µs`
  if (milliseconds < 1000) return `${decimals(milliseconds, 6)}ms`

  const minutes = Math.floor(milliseconds / 60_000)
  const seconds = `${decimals((milliseconds % 60_000) / 1000, 9)}s`
  if (minutes === 0) return seconds
  return minutes < 60
    ? `${minutes}m${seconds}`
    : `${Math.floor(minutes / 60)}h${minutes % 60}m${seconds}`
}

/** Timers and the last round trip may add this much to a timeout. */
const WAIT_TOLERANCE_MS = 500

/**
 * The time for the error of a wait that has just ended: its timeout, or the real time if that was
 * noticeably longer.
 *
 * @param start the `performance.now()` at which the wait began
 */
export function formatWaitedTime(timeout: number, start: number): string {
  const elapsed = performance.now() - start
  const isLonger = elapsed >= timeout + WAIT_TOLERANCE_MS
  return goDuration(isLonger ? 100 * Math.round(elapsed / 100) : timeout)
}

const decimals = (value: number, digits: number) => String(Number(value.toFixed(digits)))

/** Formats nanoseconds, the unit of servers, like `duration`. */
export const nanoDuration = (nanoseconds: number | bigint): string =>
  duration(Number(nanoseconds) / 1e6)

/** Servers omit a missing time, or send Go's zero time, in the year 1. */
export const isTime = (time: unknown): time is string =>
  typeof time === 'string' && !time.startsWith('0001-') && !Number.isNaN(Date.parse(time))

/** A server's time in the user's time zone: `2026-11-21 21:12:22`. */
export const localTime = (time: string | undefined): string =>
  isTime(time) ? dateTime(new Date(time)) : 'unknown'

/** An exact time as Go writes it: `2026-11-21 20:19:28.581136498 +0000 UTC`. */
export function utcTime(time: string): string {
  const [fraction = ''] = /\.\d+/.exec(time) ?? []
  return `${new Date(time).toISOString().slice(0, 19).replace('T', ' ')}${fraction} +0000 UTC`
}

/**
 * Time of a response by the server's clock, in milliseconds since the epoch; ours if it has none, as
 * on server 2.9. An age that decides a deletion must count from this time.
 */
export const serverClock = ({ts}: {ts?: string} = {}): number =>
  isTime(ts) ? Date.parse(ts) : Date.now()

/** Time between an RFC 3339 time and `now`: `98ms`, or `never` without a time. */
export const age = (time: string | undefined, now: number): string =>
  isTime(time) ? duration(Math.max(0, now - Date.parse(time))) : 'never'
