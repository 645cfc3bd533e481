// The result of a monitoring check is a verdict. It has statuses, each a level with a text, and
// measures, the numbers for graphs. A limit is a threshold at which a value changes its level.

import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import {type Integer, integerOrZero} from '#core/base/integers.ts'
import {durationFlag, numberFlag, numberLimit} from '#core/flags/flags.ts'
import type {PeerInfo} from '#core/jetstream/api/cluster.ts'
import type {SourceState} from '#core/jetstream/api/streams.ts'
import {counted, duration, formatNumber, shortList} from '#core/output/human.ts'

export type Level = 'ok' | 'warning' | 'critical' | 'unknown'

/** The level of one checked value or condition, and its description. */
export type CheckStatus = {level: Level; text: string}

/** Thresholds of a value. 0 and undefined mean none. */
export type CheckLimits = {
  warn?: Integer
  critical?: Integer
  /** Low values raise the alert. By default, they do if `warn` is above `critical`. */
  isLow?: boolean
}

/** A measured value, for graphs. */
export type Measure = Omit<CheckLimits, 'isLow'> & {
  /** Whether both limits are lower bounds, or only `warn`. */
  isLow?: boolean | 'warn'
  /** In the format of Prometheus: `ack_pending`. */
  name: string
  value: Integer
  unit?: 's' | 'B' | '%'
  help: string
}

export type CheckVerdict = {statuses: CheckStatus[]; measures: Measure[]}

/** Joins the results of several checks. */
export const mergeVerdicts = (verdicts: readonly CheckVerdict[]): CheckVerdict => ({
  statuses: verdicts.flatMap(({statuses}) => statuses),
  measures: verdicts.flatMap(({measures}) => measures),
})

/** Whether a value has reached its limit, if it has one. */
export const isOver = (value: Integer, limit: Integer | undefined): boolean =>
  Boolean(limit) && value >= limit!

/** Whether low values raise the alert. */
export const isInverted = ({warn, critical, isLow}: CheckLimits): boolean =>
  isLow ?? Boolean(warn && critical && warn > critical)

/** Compares a value with its limits. Undefined without limits. */
export function judge(value: Integer, limits: CheckLimits): Level | undefined {
  const {warn, critical} = limits
  if (!warn && !critical) return undefined
  const isLow = isInverted(limits)
  const isBad = (limit: Integer | undefined) =>
    isLow ? Boolean(limit) && value <= limit! : isOver(value, limit)
  if (isBad(critical)) return 'critical'
  return isBad(warn) ? 'warning' : 'ok'
}

/** The status of a value; none without limits. */
export function compareWithLimits(
  value: Integer,
  limits: CheckLimits,
  text: string,
): CheckStatus[] {
  const level = judge(value, limits)
  return level ? [{level, text}] : []
}

export const criticalUnless = (isMet: boolean, text: string): CheckStatus => ({
  level: isMet ? 'ok' : 'critical',
  text,
})

/** The status of a number that should be within limits; 0 is no limit. */
export function expectCount(
  count: number,
  noun: string,
  min: Integer = 0,
  max: Integer = 0,
): CheckStatus {
  const isMet = count >= min && (!max || count <= max)
  const limits = [
    ...(min ? [`at least ${formatNumber(min)}`] : []),
    ...(max ? [`at most ${formatNumber(max)}`] : []),
  ]
  const wanted =
    min === max ? ` of expected ${formatNumber(min)}` : `, expected ${limits.join(' and ')}`
  return criticalUnless(isMet, `${counted(count, noun)}${isMet ? '' : wanted}`)
}

const MAX_NAMES = 5

/** The first five names, and the number of others. */
export function formatNames(names: readonly string[]): string {
  return shortList(names, MAX_NAMES).join(', ')
}

/** The state of a replica, mirror or source, compared with its leader or origin. */
export type Follower = {
  name: string
  lag: Integer
  /** Milliseconds since it was last seen; Infinity for never. */
  silence: number
  /**
   * Whether a replica is not current. `lag` can be 0 nevertheless, because the lag of a lost
   * replica is unknown.
   */
  isOutdated: boolean
}

/**
 * Reads the state of a replica or source. Servers report the time since it was last seen in
 * nanoseconds, and "never" as -1, as the maximum duration of Go, or as 0 for a replica that is not
 * current.
 */
export function readFollower({name, lag, active, current}: PeerInfo | SourceState): Follower {
  const silence = integerOrZero(active)
  const isOutdated = current === false
  // 1e17 nanoseconds are about 3 years; the maximum duration of Go is about 292 years.
  const isUnheard = silence < 0 || silence > 1e17 || (isOutdated && silence === 0)
  return {
    name,
    lag: integerOrZero(lag),
    silence: isUnheard ? Infinity : Number(silence) / 1e6,
    isOutdated,
  }
}

/**
 * Compares followers with limits. `lagged` and `inactive` in the result count those that have
 * reached the limit for lag and for silence.
 *
 * @param noun for the texts, such as `replica`
 */
export function checkFollowers(
  noun: string,
  followers: Follower[],
  limits: {lag?: Integer; silence?: number},
) {
  const lagged = followers.filter(({lag}) => isOver(lag, limits.lag))
  const inactive = followers.filter(({silence}) => isOver(silence, limits.silence))

  // An outdated follower may be behind although it has reached no limit.
  const canReportOk = !followers.some(({isOutdated}) => isOutdated)
  const describe = (
    failing: Follower[],
    badState: string,
    goodState: string,
    show: (follower: Follower) => string,
  ): CheckStatus[] => {
    if (failing.length > 0) {
      return [
        criticalUnless(
          false,
          `${counted(failing.length, noun)} ${badState}: ${formatNames(failing.map(show))}`,
        ),
      ]
    }
    return canReportOk ? [criticalUnless(true, `${noun}s are ${goodState}`)] : []
  }

  const statuses = [
    ...(limits.lag
      ? describe(lagged, 'behind', 'current', ({name, lag}) => `${name} by ${formatNumber(lag)}`)
      : []),
    ...(limits.silence ? describe(inactive, 'not seen', 'active', showSilence) : []),
  ]
  return {statuses, lagged: lagged.length, inactive: inactive.length}
}

const showSilence = ({name, silence}: Follower) =>
  silence === Infinity ? `${name} ever` : `${name} for ${duration(silence)}`

/** A flag for the number that raises an alert; the Go client accepts -1 for none. */
export const countLimit = (summary: string) => numberLimit(0)({summary, minusOneMeans: 'none'})

const NO_LIMIT_HINT = '-1 for none'

/** A flag for a share of a limit in percent. */
export const percentLimit = (summary: string) =>
  numberFlag(
    'PERCENT',
    `a percentage; give a number from 0 up, or ${NO_LIMIT_HINT}`,
    parsePercentLimit,
  )({summary: `${summary} (${NO_LIMIT_HINT})`})

function parsePercentLimit(text: string): number | undefined {
  if (text === '-1') return 0
  return /^\d+(\.\d+)?%?$/.test(text) ? Number.parseFloat(text) : undefined
}

/**
 * The flags `NAME-warn` and `NAME-critical`.
 *
 * @param when completes `Warn …` and `Critical …`
 */
export const alertFlags = <Name extends string, F>(
  name: Name,
  flag: (summary: string) => F,
  when: string,
) =>
  ({[`${name}-warn`]: flag(`Warn ${when}`), [`${name}-critical`]: flag(`Critical ${when}`)}) as {
    [flag in `${Name}-warn` | `${Name}-critical`]: F
  }

/** A flag for the duration (ms) that raises an alert. Unlike `countLimit`, it has no -1. */
export const durationThreshold = (summary: string) => durationFlag({summary})

type LimitPair = Pick<CheckLimits, 'warn' | 'critical'>

/**
 * Reads the limits of a pair of flags. A default that contradicts the given flag is ignored.
 *
 * @param isLow whether low values raise the alert. It is false if the whole options object is
 *   omitted. With an object that lacks it, they do if the warning is above the critical limit.
 * @throws UsageError when the alert would come before the warning
 */
export function readLimits<W extends string, C extends string>(
  options: {[flag in W | C]?: Integer | undefined},
  warnFlag: W,
  criticalFlag: C,
  {defaults = {}, isLow}: {defaults?: LimitPair; isLow?: boolean} = {isLow: false},
): CheckLimits {
  const given: LimitPair = {warn: options[warnFlag], critical: options[criticalFlag]}
  const isInWrongOrder = ({warn, critical}: LimitPair) =>
    isLow !== undefined && Boolean(warn && critical && (isLow ? warn < critical : warn > critical))

  if (isInWrongOrder(given)) {
    const order = isLow ? 'below' : 'above'
    throw new UsageError(
      `--${warnFlag} is ${order} --${criticalFlag}: the warning would come after the critical alert`,
      undefined,
      'thresholds',
    )
  }

  const {warn = defaults.warn, critical = defaults.critical} = given
  return {...(isInWrongOrder({warn, critical}) ? given : {warn, critical}), isLow}
}

/**
 * Sets the direction of limits that work in both. In the Go client a missing critical limit is
 * below the warning, so that a warning alone is about low values.
 */
export function orientLimits(limits: CheckLimits): CheckLimits {
  const isLow = followsGoClient() && limits.warn && !limits.critical
  return isLow ? {...limits, isLow: true} : limits
}

/** The status of a duration in milliseconds: `connected in 1.20s, more than 500ms`. */
export function judgeDuration(
  text: string,
  milliseconds: number,
  limits: CheckLimits,
): CheckStatus {
  const level = judge(milliseconds, limits) ?? 'ok'
  if (level === 'ok') return {level, text}
  const limit = Number(level === 'critical' ? limits.critical : limits.warn)
  return {level, text: `${text}, ${limits.isLow ? 'less than' : 'more than'} ${duration(limit)}`}
}

/** Measures a duration, given in milliseconds, in seconds. */
export function measureInSeconds(
  name: string,
  milliseconds: number,
  {warn, critical, isLow}: CheckLimits,
  help: string,
): Measure {
  const toSeconds = (limit: Integer | undefined) => (limit ? Number(limit) / 1000 : undefined)
  const value = Number((milliseconds / 1000).toFixed(9))
  return {name, value, unit: 's', warn: toSeconds(warn), critical: toSeconds(critical), isLow, help}
}
