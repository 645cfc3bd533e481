import type {Integer} from '#core/base/integers.ts'
import {toStreamSummary} from '#core/jetstream/api/stream-state.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {writeMessages} from '#core/jetstream/read/output.ts'
import type {Start} from '#core/jetstream/read/position.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import type {ReadContext} from '#core/jetstream/read/slice.ts'
import type {OutputStream} from '#core/output/pipe/stream.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {type Entry, entryFromFrame} from './entry.ts'
import {keyFilter} from './key-filter.ts'
import {withBucketErrors} from './scan.ts'

const WATCH_STARTS = {
  newest: {lastPerSubject: true},
  history: {sequence: 1},
  updates: {new: true},
} satisfies Record<string, Start>

type WatchOptions = ReadContext & {
  keys: string[]
  /** Begin with the newest value of each key, all revisions, new changes only, or a revision. */
  from: 'newest' | 'history' | 'updates' | Integer
}

/**
 * Writes existing values to `output` with `show`, and then every change until interrupted. Nothing
 * is lost or repeated if the connection is lost.
 *
 * @throws as readSlice; NotFoundError (3) if the bucket is deleted
 */
export async function watchKeys(
  bucket: Bucket,
  output: OutputStream,
  show: (entry: Entry) => void,
  options: WatchOptions,
): Promise<void> {
  const {from, keys, reporter} = options
  const {api, stream, leaderInfo} = bucket

  const {subjects, wanted} = keyFilter(bucket, keys)
  const message: Receiver['message'] = (frame, delivered) => {
    const entry = entryFromFrame(bucket, frame, delivered)
    if (entry && wanted?.(entry.key) !== false) show(entry)
  }

  const state = leaderInfo && toStreamSummary(leaderInfo)
  const start = typeof from === 'string' ? WATCH_STARTS[from] : {sequence: from}
  const startsAtRevision = typeof from !== 'string' && from > 0
  if (state && startsAtRevision && from < state.firstSequence) {
    reporter.inform(
      `Revision ${from} is no longer stored: the oldest revision is ${state.firstSequence}`,
    )
  }

  const read = (receiver: Receiver) =>
    withBucketErrors(bucket, readSlice(api, {stream, subjects, start, state}, receiver, options))
  // With `follow`, the watch also ends if the reader of stdout exits while nothing is written.
  await writeMessages(output, message, read, {follow: true})
}
