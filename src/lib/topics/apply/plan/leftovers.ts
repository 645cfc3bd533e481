import {forEachConcurrently} from '#core/base/concurrent.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {streamInfo, streamNames} from '#core/jetstream/api/streams.ts'
import {estimateLoss} from '#core/jetstream/loss/estimate.ts'
import {serverClock} from '#core/output/human.ts'
import {isTemporaryStream, TEMPORARY} from '../config/temporary.ts'
import type {Wanted} from '../read/read.ts'
import type {Change} from './change.ts'

/** A younger stream may still be in use. */
const MIN_AGE_MS = 60_000

/** Finds the temporary streams of runs that were killed, to delete them. */
export async function findLeftovers(api: JetStreamApi, wanted: Wanted): Promise<Change[]> {
  const names = (await api.optional((api) => streamNames(api))) ?? []
  const found: Change[] = []
  await forEachConcurrently(
    names.filter((name) => name.startsWith(TEMPORARY) && !wanted.has(name)),
    CONCURRENCY.requests,
    async (stream) => {
      const info = await api.optional((api) => ifFound(streamInfo(api, stream)))
      if (!info || !isTemporaryStream(info.config)) return

      const age = serverClock(info) - Date.parse(info.created ?? '')
      if (age < MIN_AGE_MS) return

      const removal = {kind: 'stream', stream, action: 'delete', before: info.config} as const
      found.push({
        ...removal,
        ...(await estimateLoss(api, removal, info)),
        differences: [],
        fixed: [],
      })
    },
  )
  return found
}
