import {type Integer, minInteger, plus} from '#core/base/integers.ts'
import {ifFound, type JetStreamApi} from '#core/jetstream/api/api.ts'
import {consumerInfo} from '#core/jetstream/api/consumers.ts'
import {type Forecast, toForecast} from '#core/jetstream/api/destructive/announcement.ts'
import {type Loss, lossOfAtMost, NO_LOSS} from '#core/jetstream/api/destructive/loss.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {OBJECT} from '#core/jetstream/bucket/kind.ts'
import {estimateTemporaryConsumer} from '#core/jetstream/loss/consumers.ts'
import {estimatePublication} from '#core/jetstream/loss/publication.ts'
import type {Routes} from '#core/jetstream/loss/routes.ts'
import {listSubjects} from '#core/jetstream/read/subjects.ts'
import {encodeHeaders, parseHeaders} from '#core/message/headers.ts'
import {counted} from '#core/output/human.ts'
import {metaSubjects} from '#topics/object/meta.ts'
import type {BenchmarkPlan} from '../../kinds/index.ts'
import {OWN_CONSUMER} from '../../plan/plan.ts'
import {isOwnStream} from '../../setup/own-stream.ts'

/** Bytes of the headers that a benchmark adds, such as the ID of a message or batch. */
const OWN_HEADER_BYTES = 128

const describe = ({config: {name}}: StreamInfo, loss: Loss): Forecast =>
  toForecast(`Stream ${name}`, {stream: name, action: 'update'}, loss)

/** The number of messages of all runs, at most. */
const countMessages = ({messages, warmup, repeat}: BenchmarkPlan): number =>
  messages === undefined || warmup ? Infinity : messages * repeat

export async function forecastPublishing(
  routes: Routes,
  plan: BenchmarkPlan,
  subject: string,
): Promise<Forecast[]> {
  const headers = encodeHeaders(parseHeaders(plan.headers))?.length ?? 0
  const size = plan.size + headers + (plan.stream ? OWN_HEADER_BYTES : 0)
  const publication = {subject, messages: countMessages(plan), size}
  const effects = await estimatePublication(routes, [publication])
  return effects
    .filter(({stream}) => !isOwnStream(stream.config))
    .map(({stream, loss}) => describe(stream, loss))
}

export async function forecastPutting(
  api: JetStreamApi,
  plan: BenchmarkPlan,
  info: StreamInfo,
): Promise<Forecast> {
  return describe(info, await estimateOverwritten(api, plan, info))
}

/** Benchmarks name their keys and objects `0`, `1` and so on. */
async function estimateOverwritten(
  api: JetStreamApi,
  plan: BenchmarkPlan,
  info: StreamInfo,
): Promise<Loss> {
  const {config, state} = info
  const {name: bucket, randomize} = plan.bucket!
  if (config.discard !== 'new' && Number(config.max_bytes) > 0) {
    return lossOfAtMost(state.messages, 'older messages')
  }

  const count = randomize || (plan.warmup ? Infinity : (plan.messages ?? Infinity))
  const isUsed = (name: string) => /^(0|[1-9]\d*)$/.test(name) && Number(name) < count
  const lastToken = (subject: string) => subject.slice(subject.lastIndexOf('.') + 1)
  if (config.name.startsWith(OBJECT.prefix)) {
    const objects = await listSubjects(api, info, metaSubjects(bucket))
    const {length} = objects.filter(({name}) =>
      isUsed(Buffer.from(lastToken(name), 'base64url').toString()),
    )
    return length > 0
      ? lossOfAtMost(
          state.messages,
          `the messages of ${counted(length, 'object')} that it replaces`,
        )
      : NO_LOSS
  }

  const subjects = await listSubjects(api, info, `$KV.${bucket}.*`)
  const keys = subjects.filter(({name}) => isUsed(lastToken(name)))
  const revisions = keys.reduce<Integer>((sum, {messages}) => plus(sum, messages), 0)
  return lossOfAtMost(revisions, `revisions of ${counted(keys.length, 'key')} that it overwrites`)
}

export async function forecastConsuming(
  api: JetStreamApi,
  plan: BenchmarkPlan,
  info: StreamInfo,
  name: string,
): Promise<Forecast> {
  const {config, state} = info
  // The benchmark sends this request anyway.
  const existing = await ifFound(consumerInfo(api.with({need: 'ifPermitted'}), config.name, name))
  const consumed = minInteger(
    state.messages,
    Math.min(countMessages(plan), Number.MAX_SAFE_INTEGER),
  )

  if (existing && name !== OWN_CONSUMER) {
    const loss =
      config.retention === 'limits'
        ? NO_LOSS
        : lossOfAtMost(consumed, 'the messages that it consumes')
    const forecast = describe(info, {...loss, positions: 1})
    const skipped = `the clients of consumer ${name} do not get the messages that the benchmark consumes`
    return {...forecast, descriptions: [...describe(info, loss).descriptions, skipped]}
  }

  // A consumer that an earlier benchmark left is deleted.
  if (existing && config.retention === 'interest') {
    return describe(info, lossOfAtMost(state.messages, 'messages without interest'))
  }

  const isQueue = config.retention === 'workqueue'
  const loss = isQueue
    ? lossOfAtMost(consumed, 'the messages that it consumes')
    : await estimateTemporaryConsumer(api, info)
  return describe(info, loss)
}
