import {CliError} from '#core/base/errors.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {bucketInfo, OBJECT} from '#core/jetstream/bucket/kind.ts'
import {tryDryRunRequest} from '#core/jetstream/change/refusals/dry-run.ts'
import {checkWritable, findFreeBytes} from '#core/jetstream/change/refusals/writes.ts'
import {bytes} from '#core/output/human.ts'
import type {SyncAction} from './sync.ts'

/** The least that a bucket stores for an object besides its content: metadata and subjects. */
const MIN_OVERHEAD = 250

/** For the dry run of an upload: the errors of the actions that the bucket would refuse. */
export async function predictBucketRefusals(
  api: JetStreamApi,
  bucket: string,
  actions: SyncAction[],
): Promise<Map<SyncAction, unknown>> {
  const refused = new Map<SyncAction, unknown>()
  const info = await tryDryRunRequest(
    `the settings of bucket ${bucket}`,
    bucketInfo(api, OBJECT, bucket),
    api.reporter,
  )
  if (!info) return refused

  let free = await findFreeBytes(api, info)
  for (const action of actions) {
    if ('problem' in action) continue

    const needed = action.action === 'put' ? action.size + MIN_OVERHEAD : 0
    try {
      checkWritable(info.config, {isRollup: true})
      if (needed > Math.max(free, 0)) {
        throw new CliError(`the bucket has room for only ${bytes(Math.max(Math.floor(free), 0))}`)
      }

      // The old chunks are removed when the new ones are stored.
      free += ('before' in action ? Number(action.before?.meta.size ?? 0) : 0) - needed
    } catch (error) {
      refused.set(action, error)
    }
  }
  return refused
}
