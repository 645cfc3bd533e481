import {describeError, Exit, ExitCode} from '#core/base/errors.ts'
import type {Changes} from '#core/changes.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {type LossFlags, reportForecasts} from '#core/jetstream/api/destructive/announcement.ts'
import {deleteStream} from '#core/jetstream/api/destructive/requests.ts'
import {type IgnoreFlags, MissingOnServerError} from '#core/jetstream/api/missing.ts'
import {isFromLeader, streamSettings} from '#core/jetstream/api/streams.ts'
import {
  type BucketKind,
  readBucket,
  toStreamName,
  withBucketNotFound,
} from '#core/jetstream/bucket/kind.ts'
import {forecastCopiers} from '#core/jetstream/loss/copiers.ts'
import {
  describeStreamContent,
  existsOrUnknown,
  inspectForRemoval,
  removeStream,
} from '#core/jetstream/loss/remove.ts'
import type {Reporter} from '#core/output/reporter.ts'

type Options = {
  changes: Changes
  reporter: Reporter
  /** Called only if it is needed and the bucket can be read, because it counts keys or objects. */
  composeQuestion(): Promise<string>
}

/**
 * Deletes a bucket or object store after a question, and returns the JSON output.
 *
 * @throws NotFoundError (3) if there is no such bucket; as removeStream and confirmLoss
 */
export async function deleteBucket(
  api: JetStreamApi,
  kind: BucketKind,
  bucket: string,
  flags: LossFlags,
  {changes, composeQuestion, reporter}: Options,
) {
  const stream = toStreamName(kind, bucket)
  // `shown` is what the user confirms. It is missing if the stream is down, or the user may not
  // read it. The forecasts warn of mirrors and sources that copy from this bucket.
  const [{info: shown, content: contentSuffix, isDown}, copierForecasts] = await Promise.all([
    withBucketNotFound(kind, bucket, inspectForRemoval(api, stream)),
    forecastCopiers(api, [stream]),
  ])
  reportForecasts(copierForecasts, reporter)
  const effect = `delete bucket ${bucket}${contentSuffix}`
  const result = {bucket, deleted: true, messages: shown?.state.messages}
  if (flags['dry-run']) return changes.preview(effect, result, existsOrUnknown(api, stream))

  const isUnreadable = isDown || (shown && !isFromLeader(shown))
  // Without a question of its own, `confirmLoss` asks `Really EFFECT?`, unless --force is given.
  const question = flags.force || isUnreadable ? undefined : await composeQuestion()
  const announcement = await changes.confirmLoss({effect, question, streams: [stream]}, flags)
  // After a question, `removeStream` first checks that the bucket was not replaced or filled
  // meanwhile. With --force, `shown` is still current.
  const removal = flags.force
    ? deleteStream(api, stream, announcement).then(() => shown)
    : removeStream(api, stream, shown, announcement)
  const removed = await withBucketNotFound(kind, bucket, removal)

  changes.logDeletionToStderr(`Deleted bucket ${bucket}${describeStreamContent(removed)}`)
  return {...result, messages: removed?.state.messages}
}

/** How reads and writes fail if their bucket is deleted meanwhile. */
const CODES_AFTER_DELETION: number[] = [
  ExitCode.Failed,
  ExitCode.NotFound,
  ExitCode.Timeout,
  ExitCode.NoResponders,
  ExitCode.Partial,
]

/**
 * With --ignore-not-found, asks the server after a failure whether the bucket still exists.
 *
 * @throws MissingOnServerError if another job has deleted it; otherwise the error of the deletion
 */
export async function withCheckOfBucket<Result>(
  deletion: Promise<Result>,
  kind: BucketKind,
  bucket: string,
  flags: IgnoreFlags,
  openApi: () => Promise<JetStreamApi>,
): Promise<Result> {
  if (!flags['ignore-not-found']) return deletion
  try {
    return await deletion
  } catch (error) {
    // A dry run ends with `Exit`.
    if (error instanceof Exit || error instanceof MissingOnServerError) throw error
    if (!CODES_AFTER_DELETION.includes(describeError(error).exitCode)) throw error

    const answer = await openApi()
      .then((api) => readBucket(api.asOptional, kind, bucket, streamSettings))
      .catch((reason) => reason)
    throw answer instanceof MissingOnServerError ? answer : error
  }
}
