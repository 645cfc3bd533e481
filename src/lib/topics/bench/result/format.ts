import {bytes, formatNumber} from '#core/output/human.ts'

/** Messages per second without the unit: `1,204,529`, `0.48`. */
export const formatRate = (perSecond: number): string =>
  perSecond < 9.995 ? String(Number(perSecond.toFixed(2))) : formatNumber(Math.round(perSecond))

/** `1,204,529 msgs/sec ~ 147 MiB/sec`, like the Go client */
export const formatRates = ({
  rate: messages,
  byte_rate,
}: {
  rate: number
  byte_rate: number
}): string => `${formatRate(messages)} msgs/sec ~ ${bytes(byte_rate)}/sec`

/** Microseconds like in the Go client, with up to two decimals: `0.07us`, `1,851.11us`. */
export function formatMicroseconds(microseconds: number): string {
  const [whole, fraction] = String(Number(microseconds.toFixed(2))).split('.')
  return `${formatNumber(Number(whole))}${fraction ? `.${fraction}` : ''}us`
}

type Unit = [microseconds: number, name: string]

const NANOSECOND: Unit = [1e-3, 'ns']
const SECOND: Unit = [1e6, 's']
const UNITS: Unit[] = [SECOND, [1e3, 'ms'], [1, 'µs'], NANOSECOND]

/**
 * Microseconds with three significant digits, the precision of latencies: `20.2µs`, `1.85ms`,
 * `12.3s`.
 */
export function formatLatency(microseconds: number): string {
  if (microseconds === 0) return '0s'
  const rounded = Number(microseconds.toPrecision(3))
  const [size, unit] = UNITS.find(([least]) => rounded >= least) ?? NANOSECOND
  const amount = rounded / size
  if (amount >= 1000 || unit === 'ns') return `${formatNumber(Math.round(amount))}${unit}`
  if (amount >= 100) return `${amount.toFixed(0)}${unit}`
  return `${amount.toFixed(amount >= 10 ? 1 : 2)}${unit}`
}

/** A latency on a scale, without zeros at the end: `10µs`. */
export const formatLatencyTick = (microseconds: number): string =>
  formatLatency(microseconds).replace(/\.0+(?=\D)/, '')
