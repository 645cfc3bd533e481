import {NO_LOSS} from '#core/jetstream/api/destructive/loss.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {adviseOnFewerReplicas} from '#core/jetstream/change/fewer-replicas.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {configure} from '../config/configure.ts'
import {formatAssetTitle} from '../config/defaults.ts'
import type {Wanted} from '../read/read.ts'
import type {Change} from './change.ts'
import {compareAsset} from './compare.ts'

/**
 * A stream without a leader stops no other change. It gets none itself, because only a leader knows
 * what a change deletes. Its consumers and keys cannot be read.
 *
 * @param leaderless the settings that a replica has reported, if one runs
 */
export function planLeaderless(
  files: Wanted,
  leaderless: Map<string, StreamConfig | undefined>,
  version: string,
  reporter: Reporter,
): Change[] {
  return [...leaderless].flatMap(([stream, reported]): Change[] => {
    const {config: given = {}, consumers, keys} = files.get(stream)!
    const after = configure({stream}, reported, given) as StreamConfig
    const before = reported ?? after
    const {differences = []} = compareAsset({stream}, before, after, version) ?? {}
    const hasContents = consumers.size > 0 || Boolean(keys?.size)
    if (reported && differences.length === 0 && !hasContents) {
      reporter.warn(`${formatAssetTitle({stream})} has no leader, and is left as it is`)
      return []
    }

    const problem = [
      reported
        ? `it has no leader${hasContents ? ', so its consumers and keys were not compared' : ''}`
        : 'it does not answer, so it was not compared; start its servers',
      adviseOnFewerReplicas(before, after.num_replicas),
    ]
    const update = {kind: 'stream', stream, action: 'update', before, after} as const
    return [
      {...update, ...NO_LOSS, differences, fixed: [], problem: problem.filter(Boolean).join('; ')},
    ]
  })
}
