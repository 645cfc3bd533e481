// What a new stream gets without a flag, where that depends on the server. Drafts have no `api`.
import type {Integer} from '../../../core/base/integers.ts'
import {findTier} from '../../../core/jetstream/api/account-limits.ts'
import type {JetStreamApi} from '../../../core/jetstream/api/api.ts'
import {accountInfo, jetstreamHas} from '../../../core/jetstream/api/requirements.ts'
import {chooseMaxBytes, DEFAULT_MAX_BYTES} from '../../../core/jetstream/change/default-size.ts'
import {defaultWindow} from '../../../core/jetstream/config/stream-fields.ts'
import type {StreamOptions} from './flags.ts'

/** The answer for --max-bytes: no limit, unless the account requires one. */
export async function proposeSize(
  api: JetStreamApi | undefined,
  {storage, replicas}: StreamOptions,
): Promise<string> {
  const account = api && (await api.optional(accountInfo))
  const placed = {storage: storage?.startsWith('m') ? 'memory' : 'file', num_replicas: replicas}
  if (!account || !findTier(account, placed).limits?.max_bytes_required) return '-1'

  const {size} = await chooseMaxBytes(api, account, placed)
  return size === DEFAULT_MAX_BYTES ? '256MB' : String(size)
}

/** The duplicate window. Since 2.11, a stream that has only sources gets none. */
export async function proposeWindow(
  api: JetStreamApi | undefined,
  {source, subjects, 'max-age': age}: StreamOptions,
): Promise<Integer> {
  const hasOnlySources = source && !subjects
  if (hasOnlySources && (!api || (await jetstreamHas(api, 'sourcesWithoutDuplicateWindow')))) {
    return 0
  }
  return defaultWindow({max_age: age})
}
