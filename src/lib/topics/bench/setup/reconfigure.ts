import {CliError, ExitCode} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {poll} from '#core/base/retry.ts'
import {shellLine} from '#core/base/text.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {listConsumers} from '#core/jetstream/api/consumers.ts'
import {deleteStream} from '#core/jetstream/api/destructive/requests.ts'
import {
  infoFromAnyReplica,
  type StreamConfig,
  type StreamInfo,
} from '#core/jetstream/api/streams.ts'
import {keepSizeAndReplicas} from '#core/jetstream/change/complete.ts'
import {createStream, updateStream} from '#core/jetstream/change/send.ts'
import type {OpenField, WantedStream} from '#core/jetstream/change/wanted.ts'
import {listFollowers} from '#core/jetstream/cluster/cluster-info.ts'
import {describeUnfinished} from '#core/jetstream/cluster/move/wait.ts'
import {sameValue} from '#core/jetstream/config/fields.ts'
import {withoutServerMetadata} from '#core/jetstream/config/metadata.ts'
import {bytes, counted} from '#core/output/human.ts'
import {type BenchmarkSettings, GIB, OWN_CONSUMER} from '../plan/plan.ts'
import type {SetupContext} from '../workload/workload.ts'
import {findUnchangeableSetting, isCreatedByBenchmark} from './own-stream.ts'

/**
 * Marks the default size and replicas as open: they may be changed to fit the limits of the
 * account. The plan does not say whether a value was typed, so a typed default is open too.
 */
export function withOpenFields(
  config: StreamConfig,
  {stream, bucket}: BenchmarkSettings,
): WantedStream {
  const {maxBytes, replicas} = bucket ?? stream!
  const open: OpenField[] = []
  if (maxBytes === GIB) open.push('max_bytes')
  if ((replicas ?? 1) === 1) open.push('num_replicas')
  return {config, open}
}

/**
 * Gives the stream of an earlier benchmark another configuration. If the server cannot update it,
 * it is deleted and created again. Deletions are reported first, also with --json.
 *
 * @param title such as `bucket benchbucket`
 * @throws CliError (Conflict) if that would delete a stream or durable consumer of the user
 */
export async function reconfigure(
  found: StreamInfo,
  wanted: StreamConfig,
  title: string,
  context: SetupContext,
): Promise<StreamInfo> {
  const {plan, api, announcement, reporter} = context
  const {config, state} = found
  const unchangeableSetting = findUnchangeableSetting(plan, config)
  if (unchangeableSetting === undefined) {
    for (const limit of listLoweredLimits(found, wanted)) {
      reporter.inform(`Deleting the oldest messages of ${title} that exceed ${limit}`)
    }

    const update = (after: StreamConfig) => updateStream(api, config, {config: after}, announcement)
    const updated = await update(wanted).catch(async (error) => {
      // An earlier run may have chosen another size or number of replicas, because the account does
      // not allow the defaults. Then try again with the values that the stream has.
      const withExistingLimits = await keepSizeAndReplicas(
        api.asOptional,
        withOpenFields(wanted, plan),
        config,
      )
      if (!(error instanceof ApiError) || sameValue(withExistingLimits, wanted)) throw error
      return update(withExistingLimits)
    })
    const isScaled = updated.config.num_replicas !== config.num_replicas
    return isScaled ? waitForReplicas(updated, title, context) : updated
  }

  await checkDeletable(found, `${title} must be created again for ${unchangeableSetting}`, context)
  const consumers = state.consumer_count ? ` and ${counted(state.consumer_count, 'consumer')}` : ''
  reporter.inform(
    `Deleting ${title} from an earlier benchmark (${counted(state.messages, 'message')}${consumers}) to recreate it with ${unchangeableSetting}`,
  )
  await deleteStream(api, config.name, announcement)
  return createAndWait(withOpenFields(withoutServerMetadata(wanted), plan), title, context)
}

/** Creates a stream, and waits until its replicas are current. */
export async function createAndWait(
  wanted: WantedStream,
  title: string,
  context: SetupContext,
): Promise<StreamInfo> {
  const {info} = await createStream(context.api, wanted, context.announcement)
  return (info.config.num_replicas ?? 1) > 1 ? waitForReplicas(info, title, context) : info
}

const MAX_SCALING_MS = 30_000
/** Without a leader there is no response, so the next request must not wait long. */
const RESPONSE_MS = 500

/**
 * Waits for a leader and current replicas. Otherwise the benchmark would measure the election and
 * the copying of old messages.
 *
 * @returns the stream with its present leader
 */
async function waitForReplicas(
  info: StreamInfo,
  title: string,
  {api, reporter}: SetupContext,
): Promise<StreamInfo> {
  const {name, num_replicas: replicas = 1} = info.config
  const read = async () => (await ifSuccessful(infoFromAnyReplica(api, name, RESPONSE_MS)))?.cluster
  const isReady = (cluster: StreamInfo['cluster']) => {
    const peers = listFollowers(cluster)
    const areCurrent = peers.length === replicas - 1 && peers.every(({current}) => current)
    const hasLeaderAndNoMove = describeUnfinished(cluster) === undefined
    return areCurrent && hasLeaderAndNoMove
  }

  const cluster = await poll(read, {timeout: MAX_SCALING_MS, interval: 100, until: isReady})
  if (!isReady(cluster)) {
    reporter.inform(`The replicas of ${title} are not ready yet, which affects the result`)
  }
  return {...info, cluster}
}

/** Describes the new limits that can make the server delete messages. */
function listLoweredLimits({config, state}: StreamInfo, wanted: StreamConfig): string[] {
  const maxBytes = Number(wanted.max_bytes ?? -1)
  const history = Number(wanted.max_msgs_per_subject ?? -1)
  const isShorter = history > 0 && history < Number(config.max_msgs_per_subject)
  return [
    ...(maxBytes > 0 && state.bytes > maxBytes ? [`the new maximum of ${bytes(maxBytes)}`] : []),
    ...(isShorter && state.messages > 0 ? [`the new history of ${history}`] : []),
  ]
}

/** @throws CliError unless benchmarks created the stream and all its durable consumers */
async function checkDeletable(
  {config, state}: StreamInfo,
  whyDeleted: string,
  {plan, api}: SetupContext,
): Promise<void> {
  const refuse = (reason: string) =>
    new CliError(`${whyDeleted}, but ${reason}`, {
      exitCode: ExitCode.Conflict,
      hint: `use another name with ${plan.bucket ? '--bucket' : '--stream'}, or see whether it is still needed: ${shellLine`nats stream info ${config.name}`}`,
    })
  if (!isCreatedByBenchmark(config)) throw refuse('no benchmark created it')
  if (!state.consumer_count) return

  const foreign = (await listConsumers(api, config.name)).items
    .flatMap((consumer) => consumer.config.durable_name ?? [])
    .filter((name) => !name.startsWith(OWN_CONSUMER))
  if (foreign.length > 0) {
    throw refuse(`it has consumers that no benchmark created: ${foreign.join(', ')}`)
  }
}
