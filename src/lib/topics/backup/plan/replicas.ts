// The server that receives a replicated stream gives it another time of creation than its peers do,
// so its identity changes with its leader. Raising the replicas after the restore avoids that.

import {shellLine} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {jetstreamHas} from '#core/jetstream/api/requirements.ts'
import type {ListedStream, StreamConfig} from '#core/jetstream/api/streams.ts'
import {shortList} from '#core/output/human.ts'
import type {BackupDescription} from '../folder.ts'
import {copiesFrom} from '../order.ts'
import type {RestorePlan} from './plan.ts'

/** The streams of backups that may be restored next, and those of the account. */
export type OtherStreams = {saved: BackupDescription[]; existing?: ListedStream[]}

export type RestoreLine = {
  /** The command line, without `nats`, that restores these streams with the user's flags. */
  repeat(plans: RestorePlan[], replicas?: number): string[]
  /** The flags that reach the same servers. */
  connection: string[]
}

/**
 * Advises to restore the origins of sources with one replica, and to raise their replicas before
 * the other streams are restored. The advice for after the restore first deletes the origins and
 * the streams with sources. If an existing stream copies from an origin, it only names the risk.
 *
 * @returns the warnings for before and after the restore; undefined if no origin is at risk
 */
export async function adviseOneReplica(
  api: JetStreamApi,
  plans: RestorePlan[],
  {saved, existing = []}: OtherStreams,
  {repeat, connection}: RestoreLine,
): Promise<{before: string; after: string} | undefined> {
  const listSourcedBy = (configs: StreamConfig[]) => {
    const withSources = configs.filter(({sources}) => sources?.length)
    return plans.filter(({backup}) => withSources.some((copy) => copiesFrom(copy, backup.config)))
  }
  const existingConfigs = existing.map(({config}) => config)
  const origins = listSourcedBy([...saved.map(({config}) => config), ...existingConfigs])
  const replicatedOrigins = origins.filter(({backup}) => (backup.config.num_replicas ?? 1) > 1)
  const replicatedConfigs = replicatedOrigins.map(({backup}) => backup.config)
  if (replicatedConfigs.length === 0) return undefined
  if (!(await jetstreamHas(api, 'detectsRecreatedSource'))) return undefined

  const originSteps = [repeat(origins, 1), ...replicatedOrigins.flatMap(listEdits)]
  // A stream can stop copying when it gets more replicas, until its next leader.
  for (const {name} of replicatedConfigs.filter(({mirror, sources}) => mirror || sources)) {
    originSteps.push(['stream', 'cluster', 'step-down', name, '--force'])
  }

  const nonOrigins = plans.filter((plan) => !origins.includes(plan))
  const nonOriginsWithSources = nonOrigins.filter(({sources}) => sources.length > 0)
  const removals = [...origins, ...nonOriginsWithSources].map(({backup}) => [
    'stream',
    'rm',
    backup.config.name,
  ])
  const renderScript = (firstSteps: string[][], restoredLast: RestorePlan[]) =>
    [...firstSteps, ...originSteps, ...(restoredLast.length > 0 ? [repeat(restoredLast)] : [])]
      .map((words) => `\n  ${shellLine`nats ${[...words, ...connection]}`}`)
      .join('')

  const names = shortList(replicatedConfigs.map(({name}) => name)).join(', ')
  const risk = `after a restore with several replicas, the messages of ${names} may be copied a second time at the next change of a leader`
  const intro = `${risk}. To avoid that,`
  const interestNote = replicatedOrigins.some(losesInMove)
    ? '\nWait until each edit has ended; see "Move an interest stream" in `nats help servers`'
    : ''
  const before = `${intro} restore with --replicas 1, and then raise the replicas:${renderScript([], nonOrigins)}${interestNote}`
  // Existing streams would copy everything once more after a second restore.
  if (listSourcedBy(existingConfigs).length > 0) return {before, after: risk}

  const after = `${intro} repeat the restore before applications start:${renderScript(removals.reverse(), nonOriginsWithSources)}${interestNote}`
  return {before, after}
}

/** New replicas of an interest stream can miss the messages that arrive while they start. */
const losesInMove = ({backup, consumers}: RestorePlan): boolean =>
  backup.config.retention === 'interest' && consumers.length > 0

function listEdits(plan: RestorePlan): string[][] {
  const {name, num_replicas: count} = plan.backup.config
  const edit = (...flags: string[]) => ['stream', 'edit', name, ...flags, '--force']
  const raise = edit('--replicas', String(count))
  if (!losesInMove(plan)) return [raise]
  return [edit('--retention', 'limits'), raise, edit('--retention', 'interest')]
}
