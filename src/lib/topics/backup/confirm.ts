// A server confirms a restore before its peers have the messages, and before the cluster has
// recorded the consumers. So this file takes samples of each restored stream, until
// judge-restore.ts reaches a verdict, or the cluster stops making progress.

import {mapConcurrently} from '#core/base/concurrent.ts'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {minInteger} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {delay, untilAborted} from '#core/base/timer.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {seemsSingle} from '#core/jetstream/api/clustered.ts'
import {type ConsumerConfig, consumerNames} from '#core/jetstream/api/consumers.ts'
import {infoFromAnyReplica, type StreamInfo} from '#core/jetstream/api/streams.ts'
import {shortList} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {withStatusLine} from '#core/output/status-line.ts'
import type {BackupDescription} from './folder.ts'
import {
  isReplicated,
  judgeRestore,
  lacksQuorum,
  listUnlisted,
  type Restored,
  type Sample,
  type Verdict,
} from './judge-restore.ts'

const POLL_MS = 250
/** The wait ends after this time without progress. */
const GIVE_UP_MS = 30_000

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
    const state = {
      ...backup.state,
      last_seq: minInteger(backup.state.last_seq, info.state.last_seq),
    }
    this.backup = {...backup, state}
    this.consumers = consumers
    this.verdict = judgeRestore(this, [])
  }

  async update(api: JetStreamApi): Promise<void> {
    const {name, samples} = this
    // A failed request counts as no consumers or no answer, and does not end the wait.
    const [consumers, stream] = await Promise.all([
      listUnlisted(this, samples).length > 0
        ? ifSuccessful(
            api.optional((api) => consumerNames(api, name)),
            [],
          )
        : undefined,
      isReplicated(this, samples)
        ? ifSuccessful(
            api.optional((api) => infoFromAnyReplica(api, name)),
            'no answer' as const,
          )
        : undefined,
    ])
    samples.push({ms: performance.now() - this.restoredAt, consumers, stream})
    this.verdict = judgeRestore(this, samples)
  }
}

/**
 * A cluster makes progress when its lag reaches a new low since its peak. The lag is unknown at
 * first, so it can rise before it falls. A lag that only goes up and down is no progress.
 */
class CatchUpProgress {
  private peak = 0
  private lowSincePeak = 0
  private progressAt = performance.now()

  record(lag: number): void {
    if (lag > this.peak) {
      this.peak = lag
      this.lowSincePeak = lag
    } else if (lag < this.lowSincePeak) {
      this.lowSincePeak = lag
      this.progressAt = performance.now()
    }
  }

  get hasStalled(): boolean {
    return performance.now() - this.progressAt >= GIVE_UP_MS
  }
}

const isOpen = ({verdict}: RestoredStream) => verdict.status === 'open'

/**
 * Waits until a cluster lists the restored consumers and the replicas are current, as long as it
 * makes progress. It warns of what is still missing then.
 *
 * @param result goes into the error, so that --json still prints it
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
    const progress = new CatchUpProgress()
    while (open.length > 0 && !signal.aborted && !progress.hasStalled) {
      const updates = mapConcurrently(open, CONCURRENCY.tasks, (stream) => stream.update(api))
      await untilAborted(updates, signal)
      open = open.filter(isOpen)

      const lacks = open.flatMap(({verdict}) => verdict.lacks)
      progress.record(lacks.reduce((sum, {amount}) => sum + amount, 0))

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
