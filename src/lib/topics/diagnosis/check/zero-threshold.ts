import type {DeclaredFlag} from '#core/flags/facts.ts'
import type {MonitoringCheck} from './run.ts'

/** A flag of a check, or a property in its configuration file. */
export type GivenOption = {name: string; text?: string; value: unknown}

const THRESHOLD = /-(warn|critical|crit)$|^(peer-)?expect$|^max-sources$/

const DRAINED =
  'to require a drained consumer, use --unprocessed-critical 1 --outstanding-ack-critical 1'
const NOT_EMPTY =
  'a threshold of 1 alerts at one message or none; to require a message, use `nats server check message`'
const REPLICAS = 'give the number of servers'

/** Advice for the thresholds to which the general one does not apply. */
const ADVICE: {[name: string]: string} = {
  'unprocessed-critical': DRAINED,
  'outstanding-ack-critical': DRAINED,
  'msgs-warn': NOT_EMPTY,
  'msgs-critical': NOT_EMPTY,
  'max-sources': 'the lowest limit is 1',
  'peer-expect': REPLICAS,
  expect: REPLICAS,
}

/**
 * The warning for a threshold of 0, which reads like "none allowed" but turns the check off.
 *
 * @param isWaiting whether the check is repeated until it is OK
 */
export function describeZeroThreshold(
  check: MonitoringCheck,
  {name, text, value}: GivenOption,
  isWaiting: boolean,
): string | undefined {
  // -1 is read as 0, and says that no threshold is wanted.
  if (value !== 0 || text === '-1' || !THRESHOLD.test(name)) return undefined

  // 0 is the usual way to do without a threshold that is required or has a default.
  const flag = check.flags[name] as DeclaredFlag & {defaultHelp?: unknown}
  if (!isWaiting && (flag.required || flag.defaultHelp)) return undefined

  const effect = isWaiting ? ', so --wait does not wait for it' : ''
  const general =
    flag.quantity === 'duration'
      ? 'give a duration above 0'
      : `to alert at 1 or more, use --${name} 1`
  return `--${name} 0 turns this threshold off${effect}; ${ADVICE[name] ?? general}`
}
