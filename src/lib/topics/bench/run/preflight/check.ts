import {CliError, ExitCode} from '#core/base/errors.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {type StreamInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import {AccountDefaults} from '#core/jetstream/change/complete.ts'
import {DryRun, tryDryRunRequest} from '#core/jetstream/change/refusals/dry-run.ts'
import {checkDeletable} from '#core/jetstream/loss/remove.ts'
import {counted} from '#core/output/human.ts'
import {type BenchmarkPlan, kinds} from '../../kinds/index.ts'
import {checkBenchBucket} from '../../setup/buckets.ts'
import type {DryRunContext} from '../../setup/check-context.ts'
import {checkPublishing} from '../../setup/publish.ts'
import {checkSubscribable} from '../../setup/pubsub.ts'
import {checkReading} from '../../setup/read.ts'
import {findStreamName} from './loss.ts'

/**
 * For a dry run: finds out whether benchmarks could start. Only the first one on a stream is
 * checked, because it may create or change the stream.
 *
 * @throws what the benchmark would throw
 */
export async function checkBenchmarks(api: JetStreamApi, plans: BenchmarkPlan[]): Promise<void> {
  const seen = new Set<string>()
  const defaults = new AccountDefaults(api.asOptional)
  let dryRun: DryRun | undefined
  for (const plan of plans) {
    const name = findStreamName(plan)
    if (name === undefined || seen.has(name)) continue

    seen.add(name)
    // Begun only for the first stream, because other benchmarks must work without JetStream.
    dryRun ??= await DryRun.begin(api)
    // `info` is undefined if the stream does not exist, and `found` if it could not be looked up.
    const read = ifFound(streamInfo(api, name)).then((info) => ({info}))
    const found = await tryDryRunRequest(`Stream ${name}`, read, api.reporter)
    if (found) await checkBenchmark({api, dryRun, defaults, plan, info: found.info})
  }
}

async function checkBenchmark(check: DryRunContext & {plan: BenchmarkPlan}): Promise<void> {
  const {plan, info} = check
  const {clients, subscribers} = kinds[plan.kind]
  if (info && subscribers) checkSubscribable(info)
  if (plan.bucket) await checkBenchBucket(check, clients.role === 'putter')
  else if (clients.role === 'publisher') await checkPublishing(check)
  else await checkReading(check)
  if (!info) return

  const isPurged = plan.stream?.purge || plan.bucket?.purge
  if (isPurged) checkDeletable([info.config], 'deny_purge')
  if (clients.role === 'publisher' || clients.role === 'putter') {
    checkAcceptsMessages(plan, info, isPurged)
  }
}

/** @throws CliError (Partial) if the stream would refuse messages */
function checkAcceptsMessages(
  plan: BenchmarkPlan,
  {config, state}: StreamInfo,
  isPurged = false,
): void {
  const fail = (reason: string) =>
    new CliError(`messages would fail: ${reason}`, {exitCode: ExitCode.Partial})
  if (config.sealed) throw fail(`stream ${config.name} is sealed`)

  // In work queues and interest streams, consumers make room. In a bucket, the number of puts is
  // not the number of stored messages.
  const refusesWhenFull = config.discard === 'new' && (config.retention ?? 'limits') === 'limits'
  const room = Number(config.max_msgs) - (isPurged ? 0 : Number(state.messages))
  if (
    refusesWhenFull &&
    !plan.bucket &&
    Number(config.max_msgs) > 0 &&
    (plan.messages ?? 0) > room
  ) {
    throw fail(`stream ${config.name} has room for only ${counted(Math.max(room, 0), 'message')}`)
  }
}
