// A server confirms a restore before its peers have the messages, and before the cluster has
// recorded the consumers.

import {mapConcurrently} from '#core/base/concurrent.ts'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {least, minus} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {delay, untilAborted} from '#core/base/timer.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {PeerInfo} from '#core/jetstream/api/cluster.ts'
import {type ConsumerConfig, consumerNames} from '#core/jetstream/api/consumers.ts'
import {type StreamInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import {seemsSingle} from '#core/jetstream/change/single-server.ts'
import {isTime, number, shortList} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {withStatusLine} from '#core/output/status-line.ts'
import type {BackupDescription} from './folder.ts'
import {isReplacedByPeers} from './plan/existing.ts'

const POLL_MS = 250
/** The wait ends after this time without progress. */
const GIVE_UP_MS = 30_000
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
const EPHEMERAL_NS = 5e9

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

type Verdict = {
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

  const lastLed = samples.findLast((sample) => getLeader(sample))
  lacks.push(...listLags(backup, last, lastLed))
  const firstCurrent = samples[samples.findLastIndex((one) => listLags(backup, one).length > 0) + 1]
  const trustedSince = Math.max(firstCurrent?.ms ?? Infinity, CATCH_UP_RETRY_MS)
  const isConfirmed = lacks.length === 0 && last.ms - trustedSince >= CURRENT_MS
  return {
    status: isConfirmed ? 'confirmed' : 'open',
    lacks,
    offline: lastLed ? listOffline(lastLed) : [],
  }
}

/** The consumers that no sample has, and that cannot have expired. */
function listUnlisted({consumers}: Restored, samples: Sample[]): ConsumerConfig[] {
  return consumers.filter(({name, durable_name: durable, inactive_threshold: threshold}) => {
    const lifetimeMs = (Number(threshold) || (durable ? Infinity : EPHEMERAL_NS)) / 1e6
    return samples.every(
      ({ms, consumers: listed}) => listed && !listed.includes(name!) && ms <= lifetimeMs,
    )
  })
}

/** False also if the replicas cannot be seen. */
const isReplicated = ({backup}: Restored, samples: Sample[]): boolean =>
  (backup.config.num_replicas ?? 1) > 1 &&
  samples.every(({stream}) => stream === 'no answer' || (stream?.config.num_replicas ?? 1) > 1)

const getInfo = (sample?: Sample) => (sample?.stream === 'no answer' ? undefined : sample?.stream)
const getLeader = (sample?: Sample) => getInfo(sample)?.cluster?.leader

function isReplaced(backup: BackupDescription, sample: Sample): boolean {
  const info = getInfo(sample)
  // Without a time in the backup, its messages look like newer ones.
  if (!info || (info.state.messages > 0 && !isTime(backup.state.last_ts))) return false
  // A healthy stream has no consumers at first either.
  return isReplacedByPeers(info, {backup, consumers: []})
}

/** @param lastLed the last sample with a leader */
function listLags(backup: BackupDescription, sample: Sample, lastLed?: Sample): Lack[] {
  const info = getInfo(sample)
  if (!info?.cluster?.leader) {
    const leader = getLeader(lastLed)
    const former = leader ? ` (start ${leader}, which may have the only copy)` : ''
    // As if no replica had anything.
    const amount = Number(backup.state.last_seq) * backup.config.num_replicas! + 1
    return [{text: `no leader answers${former}`, amount}]
  }

  // Beside publishers, a replica may never be current, although it has the restored messages.
  const published = minus(info.state.last_seq, backup.state.last_seq)
  const isBehind = (peer: PeerInfo) =>
    isSilent(peer) || (peer.lag ? peer.lag > published : !peer.current)
  const offline = listOffline(sample)
  return (info.cluster.replicas ?? [])
    .filter((peer) => !offline.includes(peer.name) && isBehind(peer))
    .map(({name, lag = 0}) => ({
      text: `the replica on ${name} ${lag > 0 ? `has a lag of ${number(lag)}` : 'is not current'}`,
      amount: Number(lag) + 1,
    }))
}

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

/** Takes samples of a restored stream until the cluster has it. */
export class RestoredStream {
  readonly name: string
  readonly backup: BackupDescription
  readonly consumers: ConsumerConfig[]
  verdict: Verdict
  private readonly restoredAt = performance.now()
  readonly samples: Sample[] = []

  /** @param info the answer to the restore, which has just arrived */
  constructor({backup, consumers}: Restored, info: StreamInfo) {
    this.name = backup.config.name
    // A damaged archive ends earlier than its description.
    const state = {...backup.state, last_seq: least(backup.state.last_seq, info.state.last_seq)}
    this.backup = {...backup, state}
    this.consumers = consumers
    this.verdict = judgeRestore(this, [])
  }

  async update(api: JetStreamApi): Promise<void> {
    const {name, samples} = this
    const [consumers, stream] = await Promise.all([
      listUnlisted(this, samples).length > 0
        ? api.optional((api) => consumerNames(api, name)).catch(() => [])
        : undefined,
      isReplicated(this, samples)
        ? api.optional((api) => streamInfo(api, name)).catch(() => 'no answer' as const)
        : undefined,
    ])
    samples.push({ms: performance.now() - this.restoredAt, consumers, stream})
    this.verdict = judgeRestore(this, samples)
  }
}

const isOpen = ({verdict}: RestoredStream) => verdict.status === 'open'

/**
 * Waits until a cluster lists the restored consumers and the replicas are current, as long as it
 * makes progress. It warns of what is still missing then.
 *
 * @param result is still printed with --json
 * @returns the backups whose streams the cluster has replaced with empty ones
 * @throws CliError with the exit code of a signal that ends the wait
 */
export async function waitForCluster(
  api: JetStreamApi,
  restored: RestoredStream[],
  {signal, reporter}: {signal: AbortSignal; reporter: Reporter},
  result: object,
): Promise<BackupDescription[]> {
  if (seemsSingle(api)) return []

  let open = restored.filter(isOpen)
  await withStatusLine(async (show) => {
    // The lag is unknown at first, so it can rise before it falls.
    let [highest, lowest, progressAt] = [0, 0, performance.now()]
    while (open.length > 0 && !signal.aborted && performance.now() - progressAt < GIVE_UP_MS) {
      const updates = mapConcurrently(open, CONCURRENCY.tasks, (stream) => stream.update(api))
      await untilAborted(updates, signal)
      open = open.filter(isOpen)

      const amount = open
        .flatMap(({verdict}) => verdict.lacks)
        .reduce((sum, {amount}) => sum + amount, 0)
      if (amount < lowest) progressAt = performance.now()
      lowest = amount > highest ? amount : Math.min(lowest, amount)
      highest = Math.max(highest, amount)

      const first = open.find(({verdict}) => verdict.lacks.length > 0)
      show(
        `Waiting for the cluster${first ? `: ${first.name}: ${first.verdict.lacks[0]!.text}` : ''}`,
      )
      if (open.length > 0) await untilAborted(delay(POLL_MS), signal)
    }
  })

  for (const stream of restored) {
    const {lacks, offline} = stream.verdict
    const texts = lacks.map(({text}) => text)
    texts.push(...offline.map((name) => `the replica on ${name} is offline`))
    if (texts.length > 0) {
      reporter.warn(
        `Stream ${stream.name} is restored, but ${texts.join(', and ')}; keep the backup`,
      )
    }
  }
  if (open.length > 0 && signal.aborted) {
    const message = 'interrupted after the restore, before the cluster had confirmed it'
    throw new CliError(message, {exitCode: signal.reason.exitCode, result})
  }
  return restored.filter(({verdict}) => verdict.status === 'replaced').map(({backup}) => backup)
}

/** @throws CliError (9) for streams that could not be used at the end of `waitForCluster` */
export function checkQuorum(restored: RestoredStream[], result: object): void {
  const names = restored.filter((one) => lacksQuorum(one, one.samples)).map(({name}) => name)
  if (names.length === 0) return
  throw new CliError(`no leader or no quorum after the restore: ${shortList(names).join(', ')}`, {
    exitCode: ExitCode.Partial,
    hint: 'keep the backup, start the servers that are down, and check the messages with `nats stream report`',
    result,
  })
}
