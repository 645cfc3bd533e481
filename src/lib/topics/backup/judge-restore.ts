// A restore is confirmed when the cluster lists the consumers of the stream. A replicated stream
// must also have had a leader and no lagging replica for the last `CURRENT_MS`. Offline replicas do
// not count, and neither does the first `CATCH_UP_RETRY_MS` after the restore.

import {minus} from '#core/base/integers.ts'
import type {PeerInfo} from '#core/jetstream/api/cluster.ts'
import type {ConsumerConfig} from '#core/jetstream/api/consumers.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {formatNumber, isTime, shortList} from '#core/output/human.ts'
import type {BackupDescription} from './folder.ts'
import {isReplacedByPeers} from './plan/existing.ts'

/** Directly after a restore, 2.15 can call empty replicas current. */
const CURRENT_MS = 1000
/**
 * The leader can miss the first request of a replica for the messages. The replica counts as current
 * until it asks again, after this time.
 */
const CATCH_UP_RETRY_MS = 5000
/** A replica whose disk was full stays current, but misses the heartbeat of each second. */
const SILENT_MS = 2000
/** Servers take minutes to call a killed peer offline. */
const OFFLINE_MS = 5000
/** The inactive threshold of a consumer without a durable name, in nanoseconds. */
const EPHEMERAL_LIFETIME_NS = 5e9

export type Restored = {backup: BackupDescription; consumers: ConsumerConfig[]}

export type Sample = {
  /** The time since the server has confirmed the restore. */
  ms: number
  /** Undefined if they were not requested, or the user may not list them. */
  consumers?: string[]
  /** Undefined likewise. */
  stream?: StreamInfo | 'no answer'
}

/** What a cluster still lacks of one stream. `amount` falls with progress. */
type Lack = {text: string; amount: number}

export type Verdict = {
  /** `open` is not decided yet. `replaced` means that the peers chose their own, empty stream. */
  status: 'confirmed' | 'open' | 'replaced'
  lacks: Lack[]
  /** The servers of replicas that are not waited for. */
  offline: string[]
}

/** Decides from the samples so far what the cluster still lacks. */
export function judgeRestore(restored: Restored, samples: Sample[]): Verdict {
  const {backup} = restored
  const unlisted = listUnlisted(restored, samples)
  const names = shortList(unlisted.map(({name}) => name!)).join(', ')
  const amount = unlisted.length
  const lacks = amount > 0 ? [{text: `its consumers are not listed yet: ${names}`, amount}] : []
  if (!isReplicated(restored, samples)) {
    return {status: amount > 0 ? 'open' : 'confirmed', lacks, offline: []}
  }

  const last = samples.at(-1)
  if (!last) return {status: 'open', lacks, offline: []}
  if (isReplaced(backup, last)) return {status: 'replaced', lacks: [], offline: []}

  const lastWithLeader = samples.findLast((sample) => getLeader(sample))
  lacks.push(...listLags(backup, last, lastWithLeader))
  // The first sample after the last one with a lag; undefined while the stream lags.
  const firstCurrent = samples[samples.findLastIndex((one) => listLags(backup, one).length > 0) + 1]
  const trustedSince = Math.max(firstCurrent?.ms ?? Infinity, CATCH_UP_RETRY_MS)
  const isConfirmed = lacks.length === 0 && last.ms - trustedSince >= CURRENT_MS
  return {
    status: isConfirmed ? 'confirmed' : 'open',
    lacks,
    offline: lastWithLeader ? listOffline(lastWithLeader) : [],
  }
}

/**
 * The consumers that no sample has, and that cannot have expired. Before the first sample, these
 * are all of them. After a sample without a list there are none, because they cannot be checked.
 */
export function listUnlisted({consumers}: Restored, samples: Sample[]): ConsumerConfig[] {
  return consumers.filter(({name, durable_name: durable, inactive_threshold: threshold}) => {
    const lifetimeMs = (Number(threshold) || (durable ? Infinity : EPHEMERAL_LIFETIME_NS)) / 1e6
    return samples.every(
      ({ms, consumers: listed}) => listed && !listed.includes(name!) && ms <= lifetimeMs,
    )
  })
}

/** False also if the replicas cannot be seen. */
export const isReplicated = ({backup}: Restored, samples: Sample[]): boolean =>
  (backup.config.num_replicas ?? 1) > 1 &&
  samples.every(({stream}) => stream === 'no answer' || (stream?.config.num_replicas ?? 1) > 1)

const getInfo = (sample?: Sample) => (sample?.stream === 'no answer' ? undefined : sample?.stream)
const getLeader = (sample?: Sample) => getInfo(sample)?.cluster?.leader

function isReplaced(backup: BackupDescription, sample: Sample): boolean {
  const info = getInfo(sample)
  // Without a time in the backup, its messages look like newer ones.
  if (!info || (info.state.messages > 0 && !isTime(backup.state.last_ts))) return false
  // No consumers are expected here, because a healthy stream has none at first either.
  return isReplacedByPeers(info, {backup, consumers: []})
}

function listLags(backup: BackupDescription, sample: Sample, lastWithLeader?: Sample): Lack[] {
  const info = getInfo(sample)
  if (!info?.cluster?.leader) {
    const leader = getLeader(lastWithLeader)
    const former = leader ? ` (start ${leader}, which may have the only copy)` : ''
    // As if no replica had anything.
    const amount = Number(backup.state.last_seq) * backup.config.num_replicas! + 1
    return [{text: `no leader answers${former}`, amount}]
  }

  // Beside publishers, a replica may never be current, although it has the restored messages.
  const publishedSinceRestore = minus(info.state.last_seq, backup.state.last_seq)
  const isBehind = (peer: PeerInfo) =>
    isSilent(peer) || (peer.lag ? peer.lag > publishedSinceRestore : !peer.current)
  const offline = listOffline(sample)
  return (info.cluster.replicas ?? [])
    .filter((peer) => !offline.includes(peer.name) && isBehind(peer))
    .map(({name, lag = 0}) => ({
      text: `the replica on ${name} ${lag > 0 ? `has a lag of ${formatNumber(lag)}` : 'is not current'}`,
      amount: Number(lag) + 1,
    }))
}

/** `active` is the time since the peer was last heard from, in nanoseconds. */
const isSilent = ({active}: PeerInfo): boolean => Number(active) / 1e6 > SILENT_MS

function listOffline(sample: Sample): string[] {
  const isOffline = ({offline, current, active}: PeerInfo) => {
    // `active` is 0 if the peer has never answered.
    if (!active) return offline || (!current && sample.ms > OFFLINE_MS)
    return offline || Number(active) / 1e6 > OFFLINE_MS
  }
  return (getInfo(sample)?.cluster?.replicas ?? []).filter(isOffline).map(({name}) => name)
}

/** Whether the last sample shows a replicated stream without a leader, or without a majority. */
export function lacksQuorum(restored: Restored, samples: Sample[]): boolean {
  const last = samples.at(-1)
  if (!last || !isReplicated(restored, samples)) return false
  const size = 1 + (getInfo(last)?.cluster?.replicas?.length ?? 0)
  return !getLeader(last) || listOffline(last).length >= size / 2
}
