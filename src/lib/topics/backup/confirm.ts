// A server confirms a restore before its peers have the messages, and before the cluster has
// recorded the consumers.

import {mapConcurrently} from '../../core/base/concurrent.ts'
import {CliError} from '../../core/base/errors.ts'
import {minus} from '../../core/base/integers.ts'
import {CONCURRENCY} from '../../core/base/limits.ts'
import {delay, untilAborted} from '../../core/base/timer.ts'
import type {JetStreamApi} from '../../core/jetstream/api/api.ts'
import type {PeerInfo} from '../../core/jetstream/api/cluster.ts'
import {type ConsumerConfig, consumerNames} from '../../core/jetstream/api/consumers.ts'
import {type StreamInfo, streamInfo} from '../../core/jetstream/api/streams.ts'
import {seemsSingle} from '../../core/jetstream/change/single-server.ts'
import {number, shortList} from '../../core/output/human.ts'
import type {Reporter} from '../../core/output/reporter.ts'
import {withStatusLine} from '../../core/output/status-line.ts'
import type {BackupDescription} from './folder.ts'
import type {RestorePlan} from './plan/plan.ts'

const POLL_MS = 250
/** Directly after a restore, 2.15 can call empty replicas current. */
const CURRENT_MS = 1000
/**
 * The leader can miss the first request of a replica for the messages. The replica counts as current
 * until it asks again, after this time.
 */
const CATCH_UP_RETRY_MS = 5000
/** The wait ends after this time without progress. */
const GIVE_UP_MS = 30_000
/** A replica that has not answered for this long counts as offline. */
const SILENT_MS = 5000
/** The inactive threshold of a consumer without a durable name, in nanoseconds. */
const EPHEMERAL_NS = 5e9

/** What a cluster still lacks of one stream. `amount` falls with progress. */
type Lack = {text: string; amount: number}

/** Follows a restored stream until the cluster has it. */
export class RestoredStream {
  readonly name: string
  lacks: Lack[] = []
  offline: string[] = []
  private readonly backup: BackupDescription
  private leader: string | undefined
  private readonly restoredAt = performance.now()
  private unlisted: ConsumerConfig[]
  private currentSince: number | undefined
  private isReplicated: boolean

  /** To be created when the server has confirmed the restore. */
  constructor({backup, consumers}: Pick<RestorePlan, 'backup' | 'consumers'>) {
    const {name, num_replicas: replicas = 1} = backup.config
    this.name = name
    this.backup = backup
    this.unlisted = consumers
    this.isReplicated = replicas > 1
  }

  get isConfirmed(): boolean {
    const trustedSince = Math.max(
      this.currentSince ?? Infinity,
      this.restoredAt + CATCH_UP_RETRY_MS,
    )
    const isCurrent = performance.now() - trustedSince >= CURRENT_MS
    return (
      this.lacks.length === 0 && this.unlisted.length === 0 && (!this.isReplicated || isCurrent)
    )
  }

  async update(api: JetStreamApi): Promise<void> {
    const [consumers, replicas] = await Promise.all([this.findConsumers(api), this.findLag(api)])
    this.currentSince = replicas.length > 0 ? undefined : (this.currentSince ?? performance.now())
    this.lacks = [...consumers, ...replicas]
  }

  private async findConsumers(api: JetStreamApi): Promise<Lack[]> {
    if (this.unlisted.length === 0) return []
    const listed = await api
      .optional((api) => consumerNames(api, this.name))
      .catch((): string[] => [])
    const isMissing = (config: ConsumerConfig) =>
      listed !== undefined && !listed.includes(config.name!) && !this.mayHaveExpired(config)
    this.unlisted = this.unlisted.filter(isMissing)

    const names = shortList(this.unlisted.map(({name}) => name!)).join(', ')
    const amount = this.unlisted.length
    return amount > 0 ? [{text: `its consumers are not listed yet: ${names}`, amount}] : []
  }

  private mayHaveExpired({durable_name: durable, inactive_threshold: threshold}: ConsumerConfig) {
    const limit = Number(threshold) || (durable ? Infinity : EPHEMERAL_NS)
    return performance.now() - this.restoredAt > limit / 1e6
  }

  private async findLag(api: JetStreamApi): Promise<Lack[]> {
    if (!this.isReplicated) return []
    // As if no replica had anything.
    const all = Number(this.backup.state.last_seq) * this.backup.config.num_replicas! + 1
    const withoutLeader = () => {
      const former = this.leader ? `; start ${this.leader}, which may have the only copy` : ''
      return [{text: `no leader answers${former}`, amount: all}]
    }

    try {
      const info = await api.optional((api) => streamInfo(api, this.name))
      this.isReplicated = info !== undefined && info.config.num_replicas! > 1
      if (!info || !this.isReplicated) return []
      if (!info.cluster?.leader) return withoutLeader()
      this.leader = info.cluster.leader
      return this.describeReplicas(info)
    } catch {
      return withoutLeader()
    }
  }

  private describeReplicas({cluster, state}: StreamInfo): Lack[] {
    const replicas = cluster?.replicas ?? []
    this.offline = replicas.filter((peer) => this.isOffline(peer)).map(({name}) => name)

    // Beside publishers, a replica may never be current, although it has the restored messages.
    const published = minus(state.last_seq, this.backup.state.last_seq)
    const isBehind = ({name, current, lag = 0}: PeerInfo) =>
      !this.offline.includes(name) && (lag > 0 ? lag > published : !current)
    return replicas.filter(isBehind).map(({name, lag = 0}) => ({
      text: `the replica on ${name} ${lag > 0 ? `has a lag of ${number(lag)}` : 'is not current'}`,
      amount: Number(lag) + 1,
    }))
  }

  /** Servers take minutes to call a killed peer offline. `active` is 0 if it never answered. */
  private isOffline({offline, current, active}: PeerInfo): boolean {
    const silence = active ? Number(active) / 1e6 : performance.now() - this.restoredAt
    return offline || (!current && silence > SILENT_MS)
  }
}

/**
 * Waits until a cluster lists the restored consumers and the replicas are current, as long as it
 * makes progress. It warns of what is still missing then.
 *
 * @param result is still printed with --json
 * @throws CliError with the exit code of a signal that ends the wait
 */
export async function waitForCluster(
  api: JetStreamApi,
  restored: RestoredStream[],
  {signal, reporter}: {signal: AbortSignal; reporter: Reporter},
  result: object,
): Promise<void> {
  if (seemsSingle(api)) return

  let open = restored.filter(({isConfirmed}) => !isConfirmed)
  await withStatusLine(async (show) => {
    // The lag is unknown at first, so it can rise before it falls.
    let [highest, lowest, progressAt] = [0, 0, performance.now()]
    while (open.length > 0 && !signal.aborted && performance.now() - progressAt < GIVE_UP_MS) {
      const updates = mapConcurrently(open, CONCURRENCY.tasks, (stream) => stream.update(api))
      await untilAborted(updates, signal)
      open = open.filter(({isConfirmed}) => !isConfirmed)

      const amount = open.flatMap(({lacks}) => lacks).reduce((sum, {amount}) => sum + amount, 0)
      if (amount < lowest) progressAt = performance.now()
      lowest = amount > highest ? amount : Math.min(lowest, amount)
      highest = Math.max(highest, amount)

      const first = open.find(({lacks}) => lacks.length > 0)
      show(`Waiting for the cluster${first ? `: ${first.name}: ${first.lacks[0]!.text}` : ''}`)
      if (open.length > 0) await untilAborted(delay(POLL_MS), signal)
    }
  })

  for (const stream of restored) {
    const texts = open.includes(stream) ? stream.lacks.map(({text}) => text) : []
    texts.push(...stream.offline.map((name) => `the replica on ${name} is offline`))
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
}
