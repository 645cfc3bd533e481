// Defaults that nobody asked for must not change a consumer that exists.
import {CliError, ExitCode} from '../../../core/base/errors.ts'
import {quoteForShell} from '../../../core/base/text.ts'
import {parseDuration} from '../../../core/base/units.ts'
import {
  ApiError,
  hasErrorCode,
  ifFound,
  ifOnline,
  type JetStreamApi,
} from '../../../core/jetstream/api/api.ts'
import {
  type ConsumerConfig,
  type ConsumerInfo,
  consumerInfo,
} from '../../../core/jetstream/api/consumers.ts'
import {Announcement} from '../../../core/jetstream/api/destructive/announcement.ts'
import {NO_LOSS} from '../../../core/jetstream/api/destructive/loss.ts'
import {ErrorCode} from '../../../core/jetstream/api/error-codes.ts'
import {isAnsweredByConnected, jetstreamHas} from '../../../core/jetstream/api/requirements.ts'
import {streamInfo} from '../../../core/jetstream/api/streams.ts'
import {CONSUMER_FIELDS} from '../../../core/jetstream/config/consumer-fields.ts'
import {type Difference, differences} from '../../../core/jetstream/config/fields.ts'
import {withoutServerMetadata} from '../../../core/jetstream/config/metadata.ts'
import {mayCauseLoss} from '../../../core/jetstream/loss/forecast.ts'
import {putConsumer} from './build.ts'
import type {ConsumerOptions} from './flags.ts'
import {type Place, proposeMaxPending} from './proposals.ts'

/** If a request lacks these, the server takes them from its limits, or from other fields. */
const CHOSEN_BY_SERVER = [
  'max_ack_pending',
  'max_batch',
  'inactive_threshold',
  'priority_timeout',
  'idle_heartbeat',
  'flow_control',
  'pause_until',
]

/** The default inactive threshold of an ephemeral consumer, in nanoseconds. */
const EPHEMERAL_THRESHOLD = 5e9

/** The default of --pinned-ttl, in nanoseconds. */
const PINNED_TTL = 120e9

/** How far the clocks of client and server may differ, in milliseconds. */
const CLOCK_TOLERANCE = 60_000

const suggestChange = (stream: string, name = ''): string =>
  `change single settings with \`nats consumer edit ${[stream, name].map(quoteForShell).join(' ')}\`, or add --defaults to replace all`

/**
 * Compares a new consumer with the one that has its name. Send the result with `createOnly`.
 *
 * @throws CliError (8) if they differ
 */
export async function refuseChange(
  place: Place,
  wanted: ConsumerConfig,
  options: ConsumerOptions & {'dry-run'?: boolean},
): Promise<ConsumerConfig> {
  const {api, stream} = place
  if (!wanted.name) return wanted

  const canServerCompare = () => jetstreamHas(api, 'consumerActions')
  const existing = await ifFound(consumerInfo(api, stream, wanted.name)).catch(async (error) => {
    if (!api.isDeniedOrNotImported(error) || !(await canServerCompare())) throw error
  })
  if (!existing) return wanted

  const config = keepRelativeTimes(wanted, existing, options)
  const leavesToServer = !options['dry-run'] && (await canServerCompare())
  const mayBeDefault = async (difference: Difference) =>
    leavesToServer ? isLeftToServer(difference) : isServerDefault(place, difference, config)

  const present = {...withoutServerMetadata(existing.config), name: existing.name}
  const fields: string[] = []
  for (const difference of differences(present, config, CONSUMER_FIELDS)) {
    if (!(await mayBeDefault(difference))) fields.push(difference.field)
  }
  if (fields.length === 0) return config

  throw new CliError(
    `consumer ${stream} > ${existing.name} already exists with other settings: ${fields.join(', ')}`,
    {
      exitCode: ExitCode.Conflict,
      hint: suggestChange(stream, existing.name),
    },
  )
}

const isLeftToServer = ({field, new: fresh}: Difference): boolean =>
  fresh === undefined && CHOSEN_BY_SERVER.includes(field)

/** Whether the server chooses the old value again, as far as its users can see its limits. */
export async function isServerDefault(
  place: Place,
  difference: Difference,
  config: ConsumerConfig,
): Promise<boolean> {
  if (!isLeftToServer(difference)) return false

  const {field, old: value} = difference
  if (field === 'priority_timeout') return value === PINNED_TTL
  if (field === 'max_ack_pending') return value === (await proposeMaxPending(place))
  if (field === 'inactive_threshold') {
    const stream = await place.api.ifPermitted((api) => ifOnline(streamInfo(api, place.stream)))
    const limit = stream?.config.consumer_limits?.inactive_threshold
    return value === limit || (!config.durable_name && value === EPHEMERAL_THRESHOLD)
  }
  return field === 'pause_until' || config.ack_policy === 'flow_control'
}

/** Like `putConsumer`, but servers since 2.10 refuse any difference from an existing consumer. */
export function createOnly(
  api: JetStreamApi,
  stream: string,
  config: ConsumerConfig,
  announcement: Announcement,
): Promise<ConsumerInfo> {
  return putConsumer(api, stream, config, announcement, 'create').catch((error) => {
    if (hasErrorCode(error, ErrorCode.ConsumerAlreadyExists)) {
      error.hint = suggestChange(stream, config.name)
    }
    throw error
  })
}

/**
 * Saves the round trip of looking for an existing consumer, where the server is known to refuse a
 * change of it.
 *
 * @returns undefined if nothing was saved
 */
export async function tryToCreate(
  {api, stream}: Place,
  config: ConsumerConfig,
): Promise<ConsumerInfo | undefined> {
  if (mayCauseLoss(config) || !isAnsweredByConnected(api)) return undefined
  if (!(await jetstreamHas(api, 'consumerActions'))) return undefined

  try {
    return await createOnly(api, stream, config, Announcement.withoutLoss([{...NO_LOSS, stream}]))
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return undefined
  }
}

/** `--deliver 1h` and `--pause 1h` mean another time in each run, and yet the same consumer. */
function keepRelativeTimes(
  wanted: ConsumerConfig,
  existing: ConsumerInfo,
  {deliver = '', pause = ''}: ConsumerOptions,
): ConsumerConfig {
  const isSame = (given: string, time = '') => {
    const distance = Math.abs(Date.parse(time) - Date.parse(existing.created ?? ''))
    return Math.abs(distance - Number(parseDuration(given))) < CLOCK_TOLERANCE
  }
  const {opt_start_time, pause_until} = existing.config
  return {
    ...wanted,
    ...(isSame(deliver, opt_start_time) && {opt_start_time}),
    ...(isSame(pause, pause_until) && {pause_until}),
  }
}
