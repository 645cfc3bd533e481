// What a new stream gets without a flag, where that depends on the server. Drafts have no `api`.

import type {Integer} from '#core/base/integers.ts'
import {DEFAULT_MAX_BYTES} from '#core/jetstream/api/account-limits.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {jetstreamHas} from '#core/jetstream/api/requirements.ts'
import {AccountDefaults} from '#core/jetstream/change/complete.ts'
import {defaultDuplicateWindow} from '#core/jetstream/config/stream-fields.ts'
import type {StreamOptions} from './flags.ts'

/** The answer for --max-bytes: no limit, unless the account requires one. */
export async function proposeSize(
  api: JetStreamApi | undefined,
  {storage, replicas}: StreamOptions,
): Promise<string> {
  // The size that the account needs depends only on the storage and the replicas, so a
  // configuration with just these is enough. `open` names the field that `choose` may set.
  const config = {
    name: '',
    storage: storage?.startsWith('m') ? 'memory' : 'file',
    num_replicas: replicas,
  }
  const defaults = api && new AccountDefaults(api.asOptional)
  const {max_bytes: size = -1} = (await defaults?.choose({config, open: ['max_bytes']})) ?? {}
  // '256MB' is DEFAULT_MAX_BYTES as a user would type it.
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
  return defaultDuplicateWindow({max_age: age})
}
