import {CliError, ExitCode} from '../../base/errors.ts'
import type {Integer} from '../../base/integers.ts'
import {ApiError, type JetStreamApi} from '../api/api.ts'
import type {Announcement} from '../api/destructive/announcement.ts'
import {ErrorCode} from '../api/error-codes.ts'
import {type StreamConfig, type StreamInfo, streamInfo} from '../api/streams.ts'
import {BUCKET_FIELDS} from '../bucket/fields.ts'
import type {BucketOptions} from '../bucket/flags.ts'
import {type BucketKind, bucketInfo, toBucketName} from '../bucket/kind.ts'
import {type Conversions, changesByFlags, checkConfig, differences} from '../config/fields.ts'
import {withoutServerMetadata} from '../config/metadata.ts'
import {changeStream, checkTransforms} from '../config/stream-fields.ts'
import {createStream, updateStream} from './make-stream.ts'

const CONVERSIONS: Conversions = {
  max_bytes: (size: Integer) => size || -1,
  max_msg_size: (size: Integer) => size || -1,
  num_replicas: (count: number) => count || 1,
  compression: (isOn: boolean) => (isOn ? 's2' : 'none'),
  // Servers cannot disable it again.
  allow_msg_ttl: (markerTtl: Integer, config: StreamConfig) =>
    markerTtl > 0 || config.allow_msg_ttl === true,
}

/** Changes the settings that are given as flags of a bucket, and no others. */
export function applyBucketOptions(
  before: StreamConfig,
  options: BucketOptions,
  conversions: Conversions = {},
) {
  const changes = changesByFlags(before, options, BUCKET_FIELDS, {...CONVERSIONS, ...conversions})
  const config = changeStream(before, changes)
  checkTransforms(config, before)
  return config
}

const CLIENT_SPECIFIC = ['deny_delete', 'allow_direct', 'duplicate_window']

/**
 * Creates a bucket. An existing one with the same configuration is left unchanged, whichever client
 * created it.
 *
 * @throws CliError (8) that names the differences if the bucket exists with other settings; as
 *   createStream
 */
export async function createBucket(
  api: JetStreamApi,
  kind: BucketKind,
  config: StreamConfig,
  announcement: Announcement,
): Promise<StreamInfo> {
  checkConfig(config, BUCKET_FIELDS)
  try {
    return await withCluster(
      api,
      await createStream(api, config, announcement, {requestWindow: true, fields: BUCKET_FIELDS}),
    )
  } catch (error) {
    if (!(error instanceof ApiError) || error.errCode !== ErrorCode.StreamNameExist) throw error
  }

  const bucket = toBucketName(kind, config.name)!
  const info = await bucketInfo(api, kind, bucket)
  const differing = differences(withoutServerMetadata(info.config), config, BUCKET_FIELDS).filter(
    ({field}) => !CLIENT_SPECIFIC.includes(field),
  )
  if (differing.length === 0) return info

  const formatFlag = (field: string) =>
    BUCKET_FIELDS[field]?.flag ? `--${BUCKET_FIELDS[field].flag}` : field
  const names = new Set(differing.map(({field}) => formatFlag(field)))
  throw new CliError(
    `bucket ${bucket} already exists, with other settings: ${[...names].join(', ')}`,
    {
      exitCode: ExitCode.Conflict,
      hint: `bucket name already in use; see its settings: nats ${kind.topic} info ${bucket}; change them: nats ${kind.topic} edit ${bucket}`,
      result: {bucket, differences: differing},
    },
  )
}

/**
 * Updates a bucket, unless nothing differs.
 *
 * @throws as updateStream
 */
export async function updateBucket(
  api: JetStreamApi,
  before: StreamInfo,
  config: StreamConfig,
  announcement: Announcement,
): Promise<StreamInfo> {
  checkConfig(config, BUCKET_FIELDS, before.config)
  if (differences(before.config, config, BUCKET_FIELDS).length === 0) return before
  return withCluster(
    api,
    await updateStream(api, before.config, config, announcement, BUCKET_FIELDS),
  )
}

/** Adds the name of the server, which servers without a cluster omit after a change. */
const withCluster = async (api: JetStreamApi, changed: StreamInfo): Promise<StreamInfo> =>
  changed.cluster ? changed : streamInfo(api, changed.config.name).catch(() => changed)
