import {describeError, ExitCode} from '#core/base/errors.ts'
import type {Json} from '#core/base/json.ts'
import {retry} from '#core/base/retry.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError, hasErrorCode} from '#core/jetstream/api/api-error.ts'
import {consumerInfo} from '#core/jetstream/api/consumers.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {deleteConsumer, deleteStream} from '#core/jetstream/api/destructive/requests.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {type StreamConfig, streamSettings} from '#core/jetstream/api/streams.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {KV, toBucketName} from '#core/jetstream/bucket/kind.ts'
import {withoutLeftoverStarts} from '#core/jetstream/change/leftover-start.ts'
import {createStream, putConsumer, updateStream} from '#core/jetstream/change/send.ts'
import {readSaved} from '#core/jetstream/change/verify.ts'
import type {OpenField} from '#core/jetstream/change/wanted.ts'
import {sameValue} from '#core/jetstream/config/fields.ts'
import {defaultDuplicateWindow, needsDefaultWindow} from '#core/jetstream/config/stream-fields.ts'
import {checkUnchanged, conflict} from '#core/jetstream/loss/check.ts'
import {createValue, putValue} from '#topics/kv/write.ts'
import {getAssetFields, LIMITED_BY_SERVER} from '../config/defaults.ts'
import type {Change, ConsumerChange, KeyChange, StreamChange} from '../plan/change.ts'
import {recreateConsumer, recreateStream} from './recreate.ts'

/** How long to wait until an earlier change of the replicas or the placement has ended. */
const RECONFIGURING_MS = 20_000
/** "stream move already in progress", "stream reconfiguration already in progress" */
const RECONFIGURING: number[] = [
  ErrorCode.StreamMoveInProgress,
  ErrorCode.StreamReconfigureInProgress,
]
export const isReconfiguring = (error: unknown): boolean =>
  error instanceof ApiError && RECONFIGURING.includes(error.errCode)

/**
 * Applies a change, and checks that the server has saved a changed configuration.
 *
 * @param consumerChanges are applied together with their stream if it is created again
 * @throws as checkUnchanged, recreateStream and the requests
 */
export async function perform(
  api: JetStreamApi,
  change: Change,
  consumerChanges: ConsumerChange[],
  announcement: Announcement,
): Promise<void> {
  switch (change.kind) {
    case 'key':
      return saveValue(api, change)
    case 'stream':
      await performOnStream(api, change, consumerChanges, announcement)
      return checkSaved(api, change, () => streamSettings(api, change.stream))
    case 'consumer':
      await performOnConsumer(api, change, announcement)
      return checkSaved(api, change, () => consumerInfo(api, change.stream, change.consumer))
  }
}

/** How servers refuse a consumer while the replicas of its stream are changing. */
const NOT_SCALED_YET: number[] = [
  // A server loses its replica of the stream before that of the consumer, and still answers for it.
  ErrorCode.StreamNotFound,
  ErrorCode.InsufficientResources,
  ErrorCode.ConsumerReplicasExceedsStream,
  ErrorCode.ConsumerReplicasShouldMatchStream,
]

/**
 * Applies the change of a consumer whose stream has just got this number of replicas, and retries
 * while the servers are still changing them.
 */
export async function performAfterScaling(
  api: JetStreamApi,
  change: ConsumerChange,
  replicas: number | undefined,
  {announcement, interrupt}: {announcement: Announcement; interrupt: AbortSignal},
): Promise<void> {
  // Servers can write the new number into a consumer that has a number of its own, at any moment.
  // That looks like a conflict with another client. So each attempt expects the consumer first as
  // it was planned, and then with the new number.
  const mayBeChangedByScaling = (error: unknown) =>
    describeError(error).exitCode === ExitCode.Conflict && Boolean(change.before?.num_replicas)
  const attempt = () =>
    perform(api, change, [], announcement).catch((error) => {
      if (!mayBeChangedByScaling(error) || change.action === 'create') throw error
      const before = {...change.before, num_replicas: replicas}
      return perform(api, {...change, before}, [], announcement)
    })

  await retry(attempt, {
    timeout: RECONFIGURING_MS,
    interval: 250,
    shouldRetry: (error) =>
      !interrupt.aborted &&
      (mayBeChangedByScaling(error) || hasErrorCode(error, ...NOT_SCALED_YET)),
  })
}

async function performOnStream(
  api: JetStreamApi,
  change: StreamChange,
  consumerChanges: ConsumerChange[],
  announcement: Announcement,
) {
  // A change is both the operation and the loss that was announced for it.
  await checkUnchanged(api, change, change)
  switch (change.action) {
    case 'create':
      return addStream(api, change.after, announcement)
    case 'update':
      return updateInSteps(api, change.before, change.after, announcement)
    case 'recreate':
      return recreateStream(api, change, consumerChanges, announcement)
    case 'delete':
      return deleteStream(api, change.stream, announcement)
  }
}

async function performOnConsumer(
  api: JetStreamApi,
  change: ConsumerChange,
  announcement: Announcement,
) {
  const currentStream = await checkUnchanged(api, change, change)
  switch (change.action) {
    case 'create':
    case 'update':
      return putConsumer(
        api,
        change.stream,
        change.after,
        announcement,
        change.action,
        change.before,
      )
    case 'recreate':
      return recreateConsumer(api, currentStream!, change, announcement)
    case 'delete':
      return deleteConsumer(api, change.stream, change.consumer, announcement)
  }
}

/** @throws CliError (8) if a changed field does not have the new value */
async function checkSaved(
  api: JetStreamApi,
  change: StreamChange | ConsumerChange,
  read: () => Promise<{config: Json}>,
): Promise<void> {
  if (!change.after || change.differences.length === 0) return

  const before: Json = {...change.before}
  const sent: Json = {...withoutLeftoverStarts(change.after)}
  // The server chooses these values if none is sent.
  for (const field of Object.keys(LIMITED_BY_SERVER)) if (!sent[field]) delete before[field]
  if (change.kind === 'stream' && change.before) {
    for (const field of listOpenFields(change.after, change.before)) delete sent[field]
  }
  const readConfig = async () => ({config: withoutLeftoverStarts((await read()).config)})
  const {unsaved} = await readSaved(api, {before, sent, fields: getAssetFields(change)}, readConfig)
  if (unsaved.length === 0) return

  const fields = unsaved.join(', ')
  throw conflict(`the server ignored ${fields}, or somebody else changed it at the same time`)
}

/** @throws CliError (8) if another client changed the key meanwhile */
async function saveValue(api: JetStreamApi, {stream, key, value}: KeyChange): Promise<void> {
  const {data, revision: expected} = value
  const bucket = Bucket.assume(api, toBucketName(KV, stream)!)
  const saved =
    expected === undefined
      ? createValue(bucket, key, data, {isOwnCondition: true})
      : putValue(bucket, key, data, {expected, isOwnCondition: true})
  await saved.catch((error) => {
    if (describeError(error).exitCode !== ExitCode.Conflict) throw error
    throw conflict(expected === undefined ? 'it was created meanwhile' : 'it was changed meanwhile')
  })
}

/**
 * The open fields are those whose value this program may change if the server does not allow it.
 * That is the duplicate window, if it has the default value that the plan fills in.
 */
function listOpenFields(config: StreamConfig, before?: StreamConfig): OpenField[] {
  const mayHaveDefault = !before || needsDefaultWindow(config, before)
  return mayHaveDefault && config.duplicate_window === defaultDuplicateWindow(config)
    ? ['duplicate_window']
    : []
}

async function addStream(
  api: JetStreamApi,
  config: StreamConfig,
  announcement: Announcement,
): Promise<void> {
  const {info: created} = await createStream(
    api,
    {config: {...config, sealed: false}, open: listOpenFields(config)},
    announcement,
  )
  // Servers refuse to create a sealed stream.
  if (config.sealed) {
    await updateStream(
      api,
      created.config,
      {config: {...created.config, sealed: true}},
      announcement,
    )
  }
}

/** Servers refuse to change the number of replicas and the placement at once (10123). */
async function updateInSteps(
  api: JetStreamApi,
  before: StreamConfig,
  after: StreamConfig,
  announcement: Announcement,
): Promise<void> {
  const isMoved = !sameValue(before.placement ?? {}, after.placement ?? {})
  const isScaled = before.num_replicas !== after.num_replicas
  let current = before

  if (isMoved && isScaled) {
    current = await updateWhenReady(
      api,
      before,
      {...after, placement: before.placement},
      announcement,
    )
  }

  await updateWhenReady(api, current, after, announcement)
}

/** Updates a stream, once an earlier change of its replicas or placement has ended. */
async function updateWhenReady(
  api: JetStreamApi,
  before: StreamConfig,
  after: StreamConfig,
  announcement: Announcement,
): Promise<StreamConfig> {
  const wanted = {config: after, open: listOpenFields(after, before)}
  const {config} = await retry(() => updateStream(api, before, wanted, announcement), {
    timeout: RECONFIGURING_MS,
    interval: 250,
    shouldRetry: isReconfiguring,
  })
  return config
}
