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

type RestoreLine = {
  /** The words that repeat the restore for some streams. */
  repeat(plans: RestorePlan[], replicas?: number): string[]
  /** The flags that reach the same servers. */
  connection: string[]
}

/** @returns the warnings for before and after the restore, if it has a replicated origin */
export async function adviseOneReplica(
  api: JetStreamApi,
  plans: RestorePlan[],
  {saved, existing = []}: OtherStreams,
  {repeat, connection}: RestoreLine,
): Promise<{before: string; after: string} | undefined> {
  const listSourcedBy = (configs: StreamConfig[]) => {
    const copies = configs.filter(({sources}) => sources?.length)
    return plans.filter(({backup}) => copies.some((copy) => copiesFrom(copy, backup.config)))
  }
  const live = existing.map(({config}) => config)
  const origins = listSourcedBy([...saved.map(({config}) => config), ...live])
  const replicated = origins
    .map(({backup}) => backup.config)
    .filter(({num_replicas: count = 1}) => count > 1)
  if (replicated.length === 0) return undefined
  if (!(await jetstreamHas(api, 'detectsRecreatedSource'))) return undefined

  const steps = [repeat(origins, 1)]
  for (const {name, num_replicas: count} of replicated) {
    steps.push(['stream', 'edit', name, '--replicas', String(count), '--force'])
  }
  // A stream can stop copying when it gets more replicas, until its next leader.
  for (const {name} of replicated.filter(({mirror, sources}) => mirror || sources)) {
    steps.push(['stream', 'cluster', 'step-down', name, '--force'])
  }

  const rest = plans.filter((plan) => !origins.includes(plan))
  const copies = rest.filter(({sources}) => sources.length > 0)
  const removals = [...origins, ...copies].map(({backup}) => ['stream', 'rm', backup.config.name])
  const render = (first: string[][], last: RestorePlan[]) =>
    [...first, ...steps, ...(last.length > 0 ? [repeat(last)] : [])]
      .map((words) => `\n  ${shellLine`nats ${[...words, ...connection]}`}`)
      .join('')

  const names = shortList(replicated.map(({name}) => name)).join(', ')
  const risk = `after a restore with several replicas, the messages of ${names} may be copied a second time at the next change of a leader`
  const start = `${risk}. To avoid that,`
  const before = `${start} restore with --replicas 1, and then raise the replicas:${render([], rest)}`
  // Existing streams would copy everything once more after a second restore.
  if (listSourcedBy(live).length > 0) return {before, after: risk}

  const after = `${start} repeat the restore before applications start:${render(removals.reverse(), copies)}`
  return {before, after}
}
