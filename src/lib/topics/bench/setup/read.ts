// Prepares the benchmarks that read an existing stream, once before the clients start. The `facts`
// of a set-up go to the clients. OWN_CONSUMER is the default of --consumer, and stands for a
// consumer that the benchmark creates and deletes.

import {CliError, NotFoundError} from '#core/base/errors.ts'
import {didYouMean} from '#core/base/flag-words.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {toRequirement} from '#core/base/server-versions.ts'
import {shellLine} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {
  type ConsumerConfig,
  consumerInfo,
  consumerNames,
  isPush,
} from '#core/jetstream/api/consumers.ts'
import {checkFeatures} from '#core/jetstream/api/requirements.ts'
import {type StreamInfo, streamInfo, streamSettings} from '#core/jetstream/api/streams.ts'
import {USE_OWN_STREAM} from '#core/jetstream/hints/failure.ts'
import {readDirectMessage} from '#core/jetstream/read/direct-message.ts'
import {parseExactTime} from '#core/jetstream/read/position.ts'
import {SILENT} from '#core/output/reporter.ts'
import {headerBlock} from '#core/wire/internals.ts'
import {clock} from '../measure/clock.ts'
import {OWN_CONSUMER, type SettingsWith} from '../plan/plan.ts'
import type {GetFacts} from '../workload/get.ts'
import type {SetupContext, WorkloadSetup} from '../workload/workload.ts'
import type {DryRunContext} from './check-context.ts'
import {createConsumerConfig, setUpOwnConsumer} from './own-consumer.ts'
import {missingStreamError} from './publish.ts'
import {purgeAndReport} from './purge.ts'

/**
 * Finds the stream, checks that the server supports the filters, and purges it with --purge.
 *
 * @returns the stream before the purge
 * @throws NotFoundError
 */
async function findAndPurgeStream(context: SetupContext<'stream'>): Promise<StreamInfo> {
  const {plan, api} = context
  const {name, purge} = plan.stream
  const found = await ifFound(streamInfo(api, name))
  if (!found) throw missingStreamError(api, name, suggestFilling(name))

  if ((plan.consumer?.filter?.length ?? 0) > 1) {
    await checkFeatures(api, [toRequirement('several filters', 'severalFilters')])
  }
  if (purge) await purgeAndReport(context, found)
  return found
}

const suggestFilling = (name: string) =>
  `select another one with --stream, or create and fill it: ${shellLine`nats bench js pub async SUBJECT --create --stream ${name}`}`

/** For a dry run: whether the stream exists, and the consumer exists or can be created. */
export async function checkReading({api, dryRun, info, ...context}: DryRunContext): Promise<void> {
  const plan = context.plan as SettingsWith<'stream' | 'consumer'>
  const {name} = plan.stream
  if (!info) throw missingStreamError(api, name, suggestFilling(name))
  const usesDurableConsumer = context.plan.consumer?.name !== undefined
  if (!usesDurableConsumer) return

  if (plan.consumer.name === OWN_CONSUMER) {
    // A benchmark lowers max_ack_pending to what the server allows.
    const config = {...createConsumerConfig(plan), name: OWN_CONSUMER, max_ack_pending: undefined}
    // The benchmark replaces a consumer that an earlier one has left.
    await dryRun.simulateDeleteConsumer(name, OWN_CONSUMER)
    await dryRun.simulateSaveConsumer(name, config)
  } else {
    await findConsumer({plan, api, reporter: SILENT})
  }
}

/** `js ordered`: finds the stream. The clients create their consumers themselves. */
export async function setUpReading(context: SetupContext<'stream'>): Promise<WorkloadSetup> {
  const {config, cluster} = await findAndPurgeStream(context)
  const {name, retention = 'limits'} = config
  if (retention !== 'limits') {
    context.reporter.inform(
      `Stream ${name} has the retention policy ${retention}: messages are fetched one by one, without a consumer`,
    )
  }

  return {facts: {retention}, stream: config, leader: cluster?.leader}
}

/** `js get sync`: finds the stream, and which sequences the clients can get. */
export async function setUpGetting(context: SetupContext<'stream'>): Promise<WorkloadSetup> {
  const info = await findAndPurgeStream(context)
  return toGetSetup(info, collectGetFacts(info))
}

const toGetSetup = (
  {config, cluster}: StreamInfo,
  facts: GetFacts,
  filter?: string,
): WorkloadSetup => ({
  facts,
  stream: config,
  leader: cluster?.leader,
  available: facts.messages,
  where: `${filter ? `on ${filter} ` : ''}in stream ${config.name}`,
})

function collectGetFacts({config, state}: StreamInfo): GetFacts {
  const first = Number(state.first_seq)
  const last = Number(state.last_seq)
  const messages = Number(state.messages)
  return {
    first,
    last,
    messages,
    direct: config.allow_direct === true,
    gaps: last - first + 1 !== messages,
  }
}

/**
 * `js get batch`.
 *
 * @throws CliError if the server is too old, or the stream does not allow direct gets
 */
export async function setUpBatchGetting(context: SetupContext<'stream'>): Promise<WorkloadSetup> {
  const {plan, api} = context
  await checkFeatures(api, [toRequirement('a batched direct get', 'batchedGet')])
  const info = await findAndPurgeStream(context)
  const {name} = info.config
  const facts = collectGetFacts(info)
  if (!facts.direct) {
    throw new CliError(`stream ${name} does not allow direct gets`, {hint: USE_OWN_STREAM})
  }

  const [filter = '>'] = plan.consumer?.filter ?? []
  if (filter !== '>') {
    // The facts must cover only the filter. Its first message reports how many follow.
    const answer = await api.requestRaw(`DIRECT.GET.${name}`, {
      seq: facts.first,
      next_by_subj: filter,
      batch: 1,
    })

    // Only the headers are needed. The result is undefined if no message has the subject.
    const firstMatch = readDirectMessage({
      headers: Buffer.from(headerBlock(answer) ?? []),
      body: Buffer.alloc(0),
    })
    facts.messages = firstMatch ? 1 + firstMatch.delivered.pending : 0
    if (firstMatch) facts.first = Number(firstMatch.delivered.sequence)
  }

  return toGetSetup(info, facts, filter)
}

/**
 * `js consume` and `js fetch`: prepares the durable consumer that all clients share. Only the
 * default one is created; any other consumer must exist.
 *
 * @throws NotFoundError; CliError for a push consumer
 */
export async function setUpConsumer(
  context: SetupContext<'stream' | 'consumer'>,
): Promise<WorkloadSetup> {
  const found = await findAndPurgeStream(context)
  const {config: stream, cluster} = found
  const {api, plan} = context
  const serverOffset = await measureLeaderClockOffset(api, stream.name)
  const consumerSetup =
    plan.consumer.name === OWN_CONSUMER
      ? await setUpOwnConsumer(context, found)
      : {facts: {consumer: await findConsumer(context)}}

  const readBacklog = async () => {
    // Without acknowledgements, the server does not know what slow workers still have to do.
    if (plan.sleep && consumerSetup.facts.consumer!.ack_policy === 'none') return undefined
    const info = await ifSuccessful(
      consumerInfo(api, stream.name, consumerSetup.facts.consumer!.name!),
    )
    return info && Number(info.num_pending ?? 0) + Number(info.num_ack_pending ?? 0)
  }
  const facts = {...consumerSetup.facts, serverOffset}
  return {...consumerSetup, facts, readBacklog, stream, leader: cluster?.leader}
}

/**
 * Measures by how many milliseconds the clock of the stream's leader is ahead of `clock()`. As in
 * NTP, the quickest of some round trips counts. The error is at most half of that round trip.
 *
 * @returns undefined if the server does not report its time
 */
async function measureLeaderClockOffset(api: JetStreamApi, stream: string) {
  let best = {roundTrip: Infinity, offset: 0}
  for (let round = 0; round < 3; round++) {
    const sent = clock()
    const {ts: timestamp = ''} = await streamSettings(api, stream)
    const roundTrip = clock() - sent
    // In milliseconds, with the microseconds as a fraction.
    const serverTime = parseExactTime(timestamp)
    if (serverTime === undefined) return undefined
    if (roundTrip < best.roundTrip) best = {roundTrip, offset: serverTime - sent - roundTrip / 2}
  }
  return best.offset
}

async function findConsumer({
  plan,
  api,
  reporter,
}: Omit<SetupContext<'stream' | 'consumer'>, 'announcement'>): Promise<ConsumerConfig> {
  const stream = plan.stream.name
  const name = plan.consumer.name!
  const {acks} = plan.consumer
  const found = await ifFound(consumerInfo(api, stream, name))
  if (!found) {
    throw new NotFoundError(
      `consumer ${name} does not exist in stream ${stream}`,
      'omit --consumer to create one automatically',
      async () => didYouMean(name, await consumerNames(api, stream)),
    )
  }

  const {config} = found
  if (isPush(config)) {
    throw new CliError(
      `consumer ${name} is a push consumer (it delivers to ${config.deliver_subject}); a pull consumer is needed`,
    )
  }

  if (config.ack_policy !== acks) {
    reporter.inform(
      `Consumer ${name} has ack policy ${config.ack_policy}, not ${acks} (--acks); unacknowledged messages are redelivered`,
    )
  }

  return {...config, name}
}
