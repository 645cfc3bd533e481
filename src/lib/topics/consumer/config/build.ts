// Turns options (the values of flags, or the answers to prompts) into the configuration of a
// consumer. `buildConsumer` first checks the options, and `applyOptions` only applies them.
// The mode of a consumer is push or pull. --target, the deliver subject, makes it a push consumer.

import {UsageError} from '#core/base/errors.ts'
import {type Integer, minus, toInteger} from '#core/base/integers.ts'
import {parseMilliseconds} from '#core/base/units.ts'
import {metadataMap, splitList} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {readServerTime} from '#core/jetstream/api/clock.ts'
import type {ConsumerConfig} from '#core/jetstream/api/consumers.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import {describeReplacedWait} from '#core/jetstream/change/warnings.ts'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import {PUSH_FIELDS} from '#core/jetstream/config/exclusions.ts'
import {keptMetadata} from '#core/jetstream/config/metadata.ts'
import {nanoDuration} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {type ConsumerOptions, readBackoffRange} from './flags.ts'
import {dropBackoffFlags, dropModeFlags} from './redundant.ts'
import {parseStartAge, pauseUntil, startPolicy} from './time.ts'

/** The stream that gets the consumer. With --validate or --output, there is none. */
export type Place = {api: JetStreamApi; stream: string}

/** The time from which --deliver and --pause count. Only a duration needs the clock of the server. */
export async function readNow(
  place: Place | undefined,
  {deliver = '', pause = ''}: ConsumerOptions,
): Promise<Date> {
  const hasDuration = parseStartAge(deliver) !== undefined || parseMilliseconds(pause)
  return new Date(place && hasDuration ? await readServerTime(place.api, place.stream) : Date.now())
}

/** The configuration that the Go client gives a consumer without flags. */
export function defaultConsumerConfig(options: ConsumerOptions): ConsumerConfig {
  const isPush = Boolean(options.target)
  // The default ack policy of a push consumer causes no redelivery, so it needs no limit.
  const limitsDeliveries = options.backoff === 'linear' && !isPush
  return {
    ack_policy: isPush ? 'none' : 'explicit',
    deliver_policy: 'all',
    // A backoff needs one delivery more than it has waits.
    max_deliver: limitsDeliveries ? countBackoffSteps(options) + 1 : -1,
    replay_policy: 'instant',
    num_replicas: 0,
  }
}

/**
 * Applies options to a configuration, and keeps everything else.
 *
 * @param base `defaultConsumerConfig`, an existing configuration or a file
 * @param options is modified: with NATS_COMPAT=go, options without effect are deleted from it
 * @throws UsageError for contradictions, and for options without effect
 */
export function buildConsumer(
  reporter: Reporter,
  base: ConsumerConfig,
  options: ConsumerOptions,
  now: Date,
): ConsumerConfig {
  dropModeFlags(base, options, reporter)
  warnIfBackoffIsSwapped(options, reporter)
  dropBackoffFlags(base, options, reporter)
  // The backoff of the base stays unless --backoff replaces it.
  const waitWarning = options.backoff ? undefined : describeReplacedWait(base)
  if (waitWarning) reporter.warn(waitWarning)
  return applyOptions(base, options, now)
}

function warnIfBackoffIsSwapped(options: ConsumerOptions, reporter: Reporter): void {
  const {min, max} = readBackoffRange(options)
  const swapWarning = `--backoff-min (${nanoDuration(min)}) is above --backoff-max (${nanoDuration(max)}), so they are swapped, and delays grow towards ${nanoDuration(min)}`
  if (options.backoff === 'linear' && min > max) reporter.warn(swapWarning)
}

/** Like `buildConsumer` without its checks and warnings, so the options may still be incomplete. */
export function applyOptions(
  base: ConsumerConfig,
  options: ConsumerOptions,
  now: Date,
): ConsumerConfig {
  const config = {...base}
  for (const [field, {flag}] of Object.entries(CONSUMER_FIELDS)) {
    if (flag === undefined) continue
    const value = options[flag as keyof ConsumerOptions]
    if (value !== undefined) {
      config[field] = CONVERSIONS_BY_FLAG[flag]?.(value as never, base, now) ?? value
    }
  }

  removeFieldsOfOtherMode(config, options)
  applyFilterAndStart(config, options, now)
  applyBackoff(config, options)
  applyPriorityGroups(config, options)
  return config
}

/** The flags in CONSUMER_FIELDS whose values cannot be copied to their fields as they are. */
const CONVERSIONS_BY_FLAG: {
  [flag: string]: (value: never, base: ConsumerConfig, now: Date) => unknown
} = {
  sample: (percent: number) => (percent > 0 ? String(percent) : ''),
  metadata: (values: string[], base) => ({...keptMetadata(base), ...metadataMap(values)}),
  pause: (until: string, _base, now) => pauseUntil(until, now).toISOString(),
}

function removeFieldsOfOtherMode(config: ConsumerConfig, options: ConsumerOptions): void {
  // `consumer copy` can change the mode, and the server refuses fields of the old one.
  if (options.pull) for (const field of PUSH_FIELDS) delete config[field]
  if (options.target) delete config.max_waiting
}

function applyFilterAndStart(config: ConsumerConfig, options: ConsumerOptions, now: Date): void {
  if (options.filter) {
    const subjects = splitList('--filter', options.filter)
    delete config.filter_subject
    delete config.filter_subjects
    if (subjects.length === 1) config.filter_subject = subjects[0]
    if (subjects.length > 1) config.filter_subjects = subjects
  }

  if (options.deliver === undefined) return
  delete config.opt_start_seq
  delete config.opt_start_time
  Object.assign(config, startPolicy(options.deliver, now))

  // The server requires a filter for this policy.
  if (
    config.deliver_policy === 'last_per_subject' &&
    !config.filter_subject &&
    !config.filter_subjects?.length
  ) {
    config.filter_subject = '>'
  }
}

const DEFAULT_BACKOFF_STEPS = 10

/**
 * The number of waits of a linear backoff: --backoff-steps, or else `defaultSteps`. Servers refuse
 * more waits than deliveries, so the default is reduced to fit a lower `maxDeliver`.
 */
export function countBackoffSteps(
  options: ConsumerOptions,
  maxDeliver: Integer | undefined = options['max-deliver'],
  defaultSteps = DEFAULT_BACKOFF_STEPS,
): number {
  const hasTooFewDeliveries =
    maxDeliver !== undefined && maxDeliver > 0 && maxDeliver < defaultSteps
  const fittingSteps = hasTooFewDeliveries ? Math.max(1, Number(maxDeliver) - 1) : defaultSteps
  return options['backoff-steps'] ?? fittingSteps
}

function applyBackoff(config: ConsumerConfig, options: ConsumerOptions): void {
  const {backoff, wait} = options
  const {min, max} = readBackoffRange(options)

  if (backoff === 'none') {
    // The server set `ack_wait` to the first wait of the backoff.
    if (config.backoff?.length && !wait) delete config.ack_wait
    delete config.backoff
  }

  if (backoff === 'linear') {
    config.backoff = linearBackoff(countBackoffSteps(options, config.max_deliver), min, max)
  }
}

/** `steps` waits that grow evenly from `min` to less than `max`, as in the Go client. */
function linearBackoff(steps: number, min: Integer, max: Integer): Integer[] {
  if (steps < 1) throw new UsageError('--backoff-steps must be at least 1')
  const [low, high] = min <= max ? [min, max] : [max, min]
  const step = BigInt(minus(high, low)) / BigInt(steps)
  return Array.from({length: steps}, (_, i) => toInteger(BigInt(low) + BigInt(i) * step))
}

const GROUP_POLICIES = [
  ['pinned-groups', 'pinned_client'],
  ['overflow-groups', 'overflow'],
  ['prioritized-groups', 'prioritized'],
] as const

function applyPriorityGroups(config: ConsumerConfig, options: ConsumerOptions): void {
  const flagAndPolicy = GROUP_POLICIES.find(([flag]) => options[flag] !== undefined)
  if (!flagAndPolicy) return

  const [flag, policy] = flagAndPolicy
  config.priority_groups = splitList(`--${flag}`, options[flag]!)
  config.priority_policy = policy
  if (policy !== 'pinned_client' && options['pinned-ttl'] === undefined) {
    delete config.priority_timeout
  }
}

/** Replaces the name of a consumer, which becomes durable unless `ephemeral` is set. */
export function withName(config: ConsumerConfig, name: string, ephemeral = false): ConsumerConfig {
  checkName('consumer', name)
  const {name: _name, durable_name: _durable, ...rest} = config
  return ephemeral ? {name, ...rest} : {name, durable_name: name, ...rest}
}
