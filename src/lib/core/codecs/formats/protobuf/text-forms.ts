import {parseNanoTime} from '#core/base/units.ts'

// The well-known types that are text in JSON. Each `parse` returns undefined for text that is
// invalid or out of range.

export type ProtoTime = {seconds: number; nanos: number}

/** 0001-01-01T00:00:00Z to 9999-12-31T23:59:59Z. */
const isTimestamp = (seconds: number): boolean =>
  seconds >= -62_135_596_800 && seconds <= 253_402_300_799

/** 10,000 years. */
const MAX_DURATION = 315_576_000_000

const TIMESTAMP = /^(\d{4}-\d\d-\d\dT(?:[01]\d|2[0-3]):\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)$/
const DURATION = /^(-?)(\d+)(?:\.(\d{1,9}))?s$/

export function printTimestamp({seconds, nanos}: ProtoTime): string {
  if (!isTimestamp(seconds) || nanos < 0 || nanos >= 1e9) {
    throw new Error(`a Timestamp of ${seconds} seconds and ${nanos} nanoseconds is out of range`)
  }
  return `${new Date(seconds * 1000).toISOString().slice(0, -'.000Z'.length)}${printFraction(nanos)}Z`
}

export function parseTimestamp(text: string): ProtoTime | undefined {
  const [, time, fraction, zone] = TIMESTAMP.exec(text) ?? []
  const nanoseconds = time === undefined ? undefined : parseNanoTime(time + zone)
  if (nanoseconds === undefined) return undefined

  const seconds = Number(nanoseconds / 1_000_000_000n)
  return isTimestamp(seconds) ? {seconds, nanos: parseFraction(fraction)} : undefined
}

export function printDuration({seconds, nanos}: ProtoTime): string {
  if (Math.abs(seconds) > MAX_DURATION || Math.abs(nanos) >= 1e9 || seconds * nanos < 0) {
    throw new Error(`a Duration of ${seconds} seconds and ${nanos} nanoseconds is invalid`)
  }
  const sign = seconds < 0 || nanos < 0 ? '-' : ''
  return `${sign}${Math.abs(seconds)}${printFraction(Math.abs(nanos))}s`
}

export function parseProtoDuration(text: string): ProtoTime | undefined {
  const [, minus, seconds, fraction] = DURATION.exec(text) ?? []
  if (seconds === undefined || Number(seconds) > MAX_DURATION) return undefined

  const sign = minus ? -1 : 1
  return {seconds: sign * Number(seconds), nanos: sign * parseFraction(fraction)}
}

/** With 0, 3, 6 or 9 digits. */
function printFraction(nanos: number): string {
  if (nanos === 0) return ''
  return `.${String(nanos).padStart(9, '0')}`.replace(/(000)+$/, '')
}

const parseFraction = (digits = ''): number => Number(digits.padEnd(9, '0'))

export function printFieldMask(paths: string[]): string {
  const wrong = paths.find((path) => /^$|[A-Z,]|_(?![a-z])/.test(path))
  if (wrong !== undefined) {
    throw new Error(`the path ${JSON.stringify(wrong)} of a FieldMask cannot be written in JSON`)
  }
  return paths.join(',').replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase())
}

export function parseFieldMask(text: string): {paths: string[]} | undefined {
  if (text === '') return {paths: []}
  const paths = text.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`).split(',')
  return text.includes('_') || paths.includes('') ? undefined : {paths}
}
