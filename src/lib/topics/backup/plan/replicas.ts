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
  const raised = origins.filter(({backup}) => (backup.config.num_replicas ?? 1) > 1)
  const replicated = raised.map(({backup}) => backup.config)
  if (replicated.length === 0) return undefined
  if (!(await jetstreamHas(api, 'detectsRecreatedSource'))) return undefined

  const steps = [repeat(origins, 1), ...raised.flatMap(listEdits)]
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
  const end = raised.some(losesInMove)
    ? '\nWait until each edit has ended; see "Move an interest stream" in `nats help servers`'
    : ''
  const before = `${start} restore with --replicas 1, and then raise the replicas:${render([], rest)}${end}`
  // Existing streams would copy everything once more after a second restore.
  if (listSourcedBy(live).length > 0) return {before, after: risk}

  const after = `${start} repeat the restore before applications start:${render(removals.reverse(), copies)}${end}`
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
