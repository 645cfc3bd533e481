import {CliError, ExitCode, UsageError} from '../../../core/base/errors.ts'
import {type Integer, minus, times, toInteger} from '../../../core/base/integers.ts'
import {metadataMap, splitList} from '../../../core/flags/flags.ts'
import type {JetStreamApi} from '../../../core/jetstream/api/api.ts'
import {
  type ConsumerConfig,
  type ConsumerInfo,
  consumerInfo,
} from '../../../core/jetstream/api/consumers.ts'
import type {Announcement} from '../../../core/jetstream/api/destructive/announcement.ts'
import {sendConsumer} from '../../../core/jetstream/api/destructive/requests.ts'
import {checkName} from '../../../core/jetstream/api/name.ts'
import {checkFeatures, ignored} from '../../../core/jetstream/api/requirements.ts'
import {CONSUMER_FIELDS} from '../../../core/jetstream/config/consumer-fields.ts'
import {configNeeds, isZero, sameValue} from '../../../core/jetstream/config/fields.ts'
import {serverMetadata} from '../../../core/jetstream/config/metadata.ts'
import type {ConsumerOptions} from './flags.ts'
import {dropBackoffFlags, dropModeFlags} from './redundant.ts'
import {pauseUntil, startPolicy} from './time.ts'

/** The configuration that the Go client gives a consumer without flags. */
export const newConsumer = (options: ConsumerOptions): ConsumerConfig => ({
  ack_policy: options.target ? 'none' : 'explicit',
  deliver_policy: 'all',
  // There is a delivery before and after each wait.
  max_deliver: options.backoff === 'linear' && !options.target ? backoffSteps(options) + 1 : -1,
  replay_policy: 'instant',
  num_replicas: 0,
})

/**
 * Applies options to a configuration, and keeps everything else.
 *
 * @param base `newConsumer`, an existing configuration or a file
 * @param options with NATS_COMPAT=go, those without effect are removed from it
 * @throws UsageError for contradictions
 */
export function buildConsumer(
  base: ConsumerConfig,
  options: ConsumerOptions,
  now = new Date(),
): ConsumerConfig {
  dropModeFlags(base, options)
  dropBackoffFlags(base, options)
  return applyOptions(base, options, now)
}

/** Like `buildConsumer`, for options that prompts may still complete. */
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
      config[field] = CONVERSIONS[flag]?.(value as never, base, now) ?? value
    }
  }

  applyMode(config, options)
  applyDelivery(config, options, now)
  applyBackoff(config, options)
  applyGroups(config, options)
  return config
}

/** Converts values of flags to values of fields. */
const CONVERSIONS: {[flag: string]: (value: never, base: ConsumerConfig, now: Date) => unknown} = {
  sample: (percent: number) => (percent > 0 ? String(percent) : ''),
  metadata: (values: string[], base) => ({...serverMetadata(base), ...metadataMap(values)}),
  pause: (until: string, _base, now) => pauseUntil(until, now).toISOString(),
}

const PUSH_FIELDS = [
  'deliver_subject',
  'deliver_group',
  'rate_limit_bps',
  'idle_heartbeat',
  'flow_control',
]

function applyMode(config: ConsumerConfig, options: ConsumerOptions): void {
  // A copy can have another mode (push or pull) than its source. The server then refuses the fields
  // of the old mode.
  if (options.pull) for (const field of PUSH_FIELDS) delete config[field]
  if (options.target) delete config.max_waiting
}

function applyDelivery(config: ConsumerConfig, options: ConsumerOptions, now: Date): void {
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

/** In nanoseconds. */
const MINUTE = 60_000_000_000

const backoffSteps = (options: ConsumerOptions) => options['backoff-steps'] ?? 10

function applyBackoff(config: ConsumerConfig, options: ConsumerOptions): void {
  const {
    backoff,
    wait,
    'backoff-min': min = MINUTE,
    'backoff-max': max = times(20, MINUTE),
  } = options

  if (backoff === 'none') {
    // The server set `ack_wait` to the first wait of the backoff.
    if (config.backoff?.length && !wait) delete config.ack_wait
    delete config.backoff
  }

  if (backoff === 'linear') config.backoff = linearBackoff(backoffSteps(options), min, max)
}

/** `steps` waits that grow evenly from `min` to less than `max`, as in the Go client. */
function linearBackoff(steps: number, min: Integer, max: Integer): Integer[] {
  if (steps < 1) throw new UsageError('--backoff-steps: 0 is not a number of steps; give 1 or more')
  const [low, high] = min <= max ? [min, max] : [max, min]
  const step = BigInt(minus(high, low)) / BigInt(steps)
  return Array.from({length: steps}, (_, i) => toInteger(BigInt(low) + BigInt(i) * step))
}

const GROUP_POLICIES = [
  ['pinned-groups', 'pinned_client'],
  ['overflow-groups', 'overflow'],
  ['prioritized-groups', 'prioritized'],
] as const

function applyGroups(config: ConsumerConfig, options: ConsumerOptions): void {
  const given = GROUP_POLICIES.find(([flag]) => options[flag] !== undefined)
  if (given) {
    config.priority_groups = splitList(`--${given[0]}`, options[given[0]]!)
    config.priority_policy = given[1]
    if (given[1] !== 'pinned_client' && options['pinned-ttl'] === undefined) {
      delete config.priority_timeout
    }
  }
}

/**
 * Creates or updates a consumer.
 *
 * @param action `update` never creates one (server 2.10 or newer)
 * @throws CliError if the server is too old for the configuration
 */
export async function putConsumer(
  api: JetStreamApi,
  stream: string,
  config: ConsumerConfig,
  announcement: Announcement,
  action?: 'create' | 'update',
): Promise<ConsumerInfo> {
  const name = config.name || config.durable_name || randomName()
  checkName('consumer', name)
  const needs = configNeeds(config, CONSUMER_FIELDS)
  await checkFeatures(api, needs)

  const saved = await sendConsumer(api, stream, {...config, name}, announcement, action)
  const info = await pauseUntilAsWanted(api, saved, config, action)
  const findMissing = (one: ConsumerInfo) =>
    ignored(needs, configNeeds(one.config, CONSUMER_FIELDS))
  const missing = findMissing(info)
  if (missing.length === 0) return info

  // The response to the first update of a restored consumer has its old configuration.
  const current = await api.ifPermitted((api) => consumerInfo(api, stream, name))
  if (current && findMissing(current).length === 0) return current

  throw new CliError(
    `consumer ${stream} > ${name} was saved, but the server ignored ${missing.join(', ')}`,
    {
      exitCode: ExitCode.Partial,
      hint: 'the server is too old for this: update it, or omit it',
    },
  )
}

/** Pauses or resumes a consumer that existed, because servers ignore this field in updates. */
async function pauseUntilAsWanted(
  api: JetStreamApi,
  info: ConsumerInfo,
  {pause_until: until}: ConsumerConfig,
  action?: 'create' | 'update',
): Promise<ConsumerInfo> {
  const isComplete = action === 'update' || !isZero(until)
  const [wanted, present] = [until, info.config.pause_until].map((time) =>
    isZero(time) ? undefined : time,
  )
  if (!isComplete || sameValue(wanted, present, 'time')) return info
  await api.request(`CONSUMER.PAUSE.${info.stream_name}.${info.name}`, {pause_until: wanted})
  return consumerInfo(api, info.stream_name, info.name)
}

/** Replaces the name of a consumer, which becomes durable unless `ephemeral` is set. */
export function named(config: ConsumerConfig, name: string, ephemeral = false): ConsumerConfig {
  checkName('consumer', name)
  const {name: _name, durable_name: _durable, ...rest} = config
  return ephemeral ? {name, ...rest} : {name, durable_name: name, ...rest}
}

const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789'

/**
 * A name in the format of the Go client. It is not a secret, and crypto would take 4 ms to load.
 */
const randomName = () =>
  Array.from({length: 8}, () => LETTERS[Math.floor(Math.random() * LETTERS.length)]).join('')
