// Forecasts what the work of a benchmark deletes in streams that are not meant for benchmarks. A
// `Loss` counts the deleted messages, and a `Forecast` adds the stream and the text of the warning.

import {type Integer, minInteger, plus} from '#core/base/integers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {consumerInfo} from '#core/jetstream/api/consumers.ts'
import {type Forecast, toForecast} from '#core/jetstream/api/destructive/announcement.ts'
import {type Loss, lossOfAtMost, NO_LOSS} from '#core/jetstream/api/destructive/loss.ts'
import type {LeaderInfo} from '#core/jetstream/api/streams.ts'
import {OBJECT} from '#core/jetstream/bucket/kind.ts'
import {estimateTemporaryConsumer} from '#core/jetstream/loss/consumers.ts'
import {estimatePublication} from '#core/jetstream/loss/publication.ts'
import type {Routes} from '#core/jetstream/loss/routes.ts'
import {listSubjects} from '#core/jetstream/read/subjects.ts'
import {encodeHeaders, parseHeaders} from '#core/message/headers.ts'
import {counted} from '#core/output/human.ts'
import {metaSubjectFilter} from '#topics/object/meta.ts'
import type {BenchmarkPlan} from '../../kinds/index.ts'
import {OWN_CONSUMER} from '../../plan/plan.ts'
import {isOwnStream} from '../../setup/own-stream.ts'

/** Bytes of the headers that a benchmark adds, such as the ID of a message or batch. */
const OWN_HEADER_BYTES = 128

const forecastLoss = ({config: {name}}: LeaderInfo, loss: Loss): Forecast =>
  toForecast(`Stream ${name}`, {stream: name, action: 'update'}, loss)

/** The number of messages of all runs, at most. A warm-up is limited only by time. */
const countMaxMessages = ({messages, warmup, repeat}: BenchmarkPlan): number =>
  messages === undefined || warmup ? Infinity : messages * repeat

/**
 * What new messages push out of the streams that store them.
 *
 * @param routes knows which streams store the subject, and which copy it from there
 */
export async function forecastPublishing(
  routes: Routes,
  plan: BenchmarkPlan,
  subject: string,
): Promise<Forecast[]> {
  const headers = encodeHeaders(parseHeaders(plan.headers))?.length ?? 0
  const size = plan.size + headers + (plan.stream ? OWN_HEADER_BYTES : 0)
  const publication = {subject, messages: countMaxMessages(plan), size}
  const effects = await estimatePublication(routes, [publication])
  return effects
    .filter(({stream}) => !isOwnStream(stream.config))
    .map(({stream, loss}) => forecastLoss(stream, loss))
}

/** What `kv put` and `object put` overwrite. */
export async function forecastPutting(
  api: JetStreamApi,
  plan: BenchmarkPlan,
  info: LeaderInfo,
): Promise<Forecast> {
  return forecastLoss(info, await estimateOverwritten(api, plan, info))
}

/** Benchmarks name their keys and objects `0`, `1` and so on. */
async function estimateOverwritten(
  api: JetStreamApi,
  plan: BenchmarkPlan,
  info: LeaderInfo,
): Promise<Loss> {
  const {config, state} = info
  const {name: bucket, randomize: randomKeyCount} = plan.bucket!
  // A bucket that makes room by deleting old messages can lose any of them.
  if (config.discard !== 'new' && Number(config.max_bytes) > 0) {
    return lossOfAtMost(state.messages, 'older messages')
  }

  const nameCount = randomKeyCount || (plan.warmup ? Infinity : (plan.messages ?? Infinity))
  const isOverwritten = (name: string) => /^(0|[1-9]\d*)$/.test(name) && Number(name) < nameCount
  const lastToken = (subject: string) => subject.slice(subject.lastIndexOf('.') + 1)
  if (config.name.startsWith(OBJECT.prefix)) {
    const objects = await listSubjects(api, info, metaSubjectFilter(bucket))
    const {length} = objects.filter(({name}) =>
      isOverwritten(Buffer.from(lastToken(name), 'base64url').toString()),
    )
    return length > 0
      ? lossOfAtMost(
          state.messages,
          `the messages of ${counted(length, 'object')} that it replaces`,
        )
      : NO_LOSS
  }

  const subjects = await listSubjects(api, info, `$KV.${bucket}.*`)
  const keys = subjects.filter(({name}) => isOverwritten(lastToken(name)))
  const revisions = keys.reduce<Integer>((sum, {messages}) => plus(sum, messages), 0)
  return lossOfAtMost(revisions, `revisions of ${counted(keys.length, 'key')} that it overwrites`)
}

/** What reading through a durable consumer deletes, or takes away from other clients. */
export async function forecastConsuming(
  api: JetStreamApi,
  plan: BenchmarkPlan,
  info: LeaderInfo,
  consumerName: string,
): Promise<Forecast> {
  const {config, state} = info
  // The benchmark needs this request anyway, so it is also sent with --minimal-requests.
  const existing = await ifFound(
    consumerInfo(api.with({need: 'ifPermitted'}), config.name, consumerName),
  )
  const consumed = minInteger(
    state.messages,
    Math.min(countMaxMessages(plan), Number.MAX_SAFE_INTEGER),
  )

  if (existing && consumerName !== OWN_CONSUMER) {
    const loss =
      config.retention === 'limits'
        ? NO_LOSS
        : lossOfAtMost(consumed, 'the messages that it consumes')
    // The benchmark advances a consumer of the user, which counts as the loss of one position. The
    // usual description of a lost position does not fit, so `skipped` takes its place.
    const forecast = forecastLoss(info, {...loss, positions: 1})
    const skipped = `the clients of consumer ${consumerName} do not get the messages that the benchmark consumes`
    return {...forecast, descriptions: [...forecastLoss(info, loss).descriptions, skipped]}
  }

  // From here on, the benchmark creates the consumer, after deleting one that was left behind.
  if (existing && config.retention === 'interest') {
    return forecastLoss(info, lossOfAtMost(state.messages, 'messages without interest'))
  }

  const isQueue = config.retention === 'workqueue'
  const loss = isQueue
    ? lossOfAtMost(consumed, 'the messages that it consumes')
    : await estimateTemporaryConsumer(api, info)
  return forecastLoss(info, loss)
}
