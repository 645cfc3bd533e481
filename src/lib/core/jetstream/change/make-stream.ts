import {CliError, ExitCode, UsageError} from '../../base/errors.ts'
import {type Integer, least} from '../../base/integers.ts'
import type {Json} from '../../base/json.ts'
import {firstVersion} from '../../base/server-versions.ts'
import {parseNanoseconds} from '../../base/units.ts'
import {findTier} from '../api/account-limits.ts'
import {ApiError, hasErrorCode, ifFound, type JetStreamApi, withErrorPrefix} from '../api/api.ts'
import type {Announcement} from '../api/destructive/announcement.ts'
import {deleteStream, sendNewStream, sendStreamUpdate} from '../api/destructive/requests.ts'
import {ErrorCode} from '../api/error-codes.ts'
import {checkName} from '../api/name.ts'
import {accountInfo, checkFeatures, ignored} from '../api/requirements.ts'
import {readStreamInfo, type StreamConfig, type StreamInfo, streamInfo} from '../api/streams.ts'
import {configNeeds, differences, type Fields} from '../config/fields.ts'
import {withoutServerMetadata} from '../config/metadata.ts'
import {defaultWindow, deriveStream, STREAM_FIELDS} from '../config/stream-fields.ts'
import {chooseMaxBytes, DEFAULT_MAX_BYTES} from './default-size.ts'
import {checkReplicaChange} from './single-server.ts'

const TOO_OLD = 'the server is too old for this: update it, or omit it'

/** The longest duplicate window that the server accepts, according to its error. */
function longestWindow({description}: ApiError): Integer | undefined {
  const [, limit] = /^duplicates window .* server limit of (\S+)$/.exec(description) ?? []
  return limit === undefined ? undefined : parseNanoseconds(limit)
}

type CreateOptions = {
  chooseLimit?: boolean
  requestWindow?: boolean
  fields?: Fields
  warn?: (text: string) => void
}

/**
 * Adds a limit in bytes if the account requires one.
 *
 * @param warn called if that leaves little for other streams
 */
export async function addRequiredLimit(
  api: JetStreamApi,
  config: StreamConfig,
  warn?: (text: string) => void,
): Promise<StreamConfig> {
  const account = await api.ifPermitted(accountInfo)
  const isRequired = account && findTier(account, config).limits?.max_bytes_required
  if (!isRequired || Number(config.max_bytes ?? 0) > 0) return config

  // What the stream has reserved must not lower its own limit when the command is repeated.
  const existing = await api.ifPermitted((api) => ifFound(streamInfo(api, config.name)))
  const own = least(existing?.config.max_bytes ?? 0, DEFAULT_MAX_BYTES)
  if (own > 0) return {...config, max_bytes: own}

  const {size, warning} = await chooseMaxBytes(api, account, config)
  if (warning && !existing) warn?.(warning)
  return {...config, max_bytes: size}
}

/**
 * Creates a stream. An existing one with the same configuration is left unchanged.
 *
 * @param options.chooseLimit add a limit in bytes if the account requires one
 * @param options.requestWindow request a duplicate window for a stream with sources, for which the
 *   default of the server is none: two minutes, or the maximum of the server
 * @param options.fields name the flags in errors
 * @throws CliError if the server is too old for the configuration; ApiError (8) if the name is in
 *   use
 */
export async function createStream(
  api: JetStreamApi,
  config: StreamConfig,
  announcement: Announcement,
  {chooseLimit = false, requestWindow = false, fields = STREAM_FIELDS, warn}: CreateOptions = {},
): Promise<StreamInfo> {
  checkName('stream', config.name)
  const needs = configNeeds(config, fields)
  await checkFeatures(api, needs)
  const usual = defaultWindow(config)

  const needsWindow =
    requestWindow &&
    config.sources?.length &&
    config.subjects?.length &&
    (config.duplicate_window === undefined || config.duplicate_window === usual)

  const create = (whole: StreamConfig): Promise<Json> =>
    sendNewStream(api, whole, announcement).catch(async (error) => {
      if (!(error instanceof ApiError)) throw error
      // Server 2.9 takes even the same sources for another configuration.
      if (config.sources?.length && error.errCode === ErrorCode.StreamNameExist) {
        const acceptsAnyWindow = requestWindow || config.duplicate_window === undefined
        return findSameStream(api, whole, error, acceptsAnyWindow)
      }

      const window = needsWindow ? longestWindow(error) : undefined
      if (window !== undefined && window !== whole.duplicate_window) {
        return create({...whole, duplicate_window: window})
      }
      if (
        chooseLimit &&
        error.errCode === ErrorCode.StreamMaxBytesRequired &&
        Number(whole.max_bytes ?? 0) <= 0
      ) {
        const {max_bytes: size = -1} = await addRequiredLimit(api, whole, warn)
        return create({...whole, max_bytes: size > 0 ? size : DEFAULT_MAX_BYTES})
      }

      throw error
    })

  const creating = create(needsWindow ? {...config, duplicate_window: usual} : config)
  const created = await withErrorPrefix('could not create Stream', creating)
  const info = readStreamInfo(created)
  const missing = ignored(needs, configNeeds(info.config, fields))
  if (missing.length === 0) return info

  if (created.did_create) await deleteStream(api, config.name, announcement)
  throw new CliError(`could not create Stream: the server ignored ${missing.join(', ')}`, {
    hint: TOO_OLD,
  })
}

/**
 * Returns the existing stream if it has this configuration.
 *
 * @param acceptsAnyWindow clients and server versions have different default duplicate windows
 * @throws the given error
 */
async function findSameStream(
  api: JetStreamApi,
  config: StreamConfig,
  error: ApiError,
  acceptsAnyWindow: boolean,
): Promise<Json> {
  const info = await api.ifPermitted((api) => streamInfo(api, config.name))
  if (!info) throw error

  const found = differences(
    withoutServerMetadata(info.config),
    deriveStream(config, info.config),
    STREAM_FIELDS,
  )
  if (found.some(({field}) => field !== 'duplicate_window' || !acceptsAnyWindow)) throw error
  return info
}

/** @throws UsageError if an update raises the first sequence */
export function checkFirstSequence(before: StreamConfig, config: StreamConfig): void {
  if ((config.first_seq ?? 0) > (before.first_seq ?? 1)) {
    throw new UsageError(
      `the first sequence of ${config.name} cannot be raised: the server would delete the messages below it at its next start`,
      `keep the first sequence, or check \`nats stream state ${config.name}\` and delete them now: nats stream purge ${config.name} --seq ${config.first_seq}`,
    )
  }
}

/**
 * Updates a stream.
 *
 * @throws UsageError for a higher first sequence; as createStream; ApiError (3) if it does not
 *   exist
 */
export async function updateStream(
  api: JetStreamApi,
  before: StreamConfig,
  config: StreamConfig,
  announcement: Announcement,
  fields: Fields = STREAM_FIELDS,
): Promise<StreamInfo> {
  checkFirstSequence(before, config)
  const needs = configNeeds(config, fields, before)
  await checkFeatures(api, needs)
  const request = checkReplicaChange(api, before, config, announcement)
    .then(() => sendStreamUpdate(api, withoutServerMetadata(config), announcement))
    .catch((error) => {
      if (hasErrorCode(error, ErrorCode.StreamMirrorNotUpdatable) && !config.mirror) {
        error.hint = `a mirror can only stop mirroring on nats-server ${firstVersion('promotesMirror')} or newer; update the server`
      }
      throw error
    })
  const info = readStreamInfo(
    await withErrorPrefix(`could not edit Stream ${config.name}`, request),
  )
  const missing = ignored(needs, configNeeds(info.config, fields))
  if (missing.length === 0) return info

  throw new CliError(
    `Stream ${config.name} was edited, but the server ignored ${missing.join(', ')}`,
    {
      exitCode: ExitCode.Partial,
      hint: TOO_OLD,
    },
  )
}
