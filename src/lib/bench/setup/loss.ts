import {type Integer, least, plus} from '../../integers.ts'
import {ifPermitted, type JetStreamApi} from '../../jetstream/api.ts'
import {KV, OBJECT, streamOf} from '../../jetstream/bucket/kind.ts'
import {consumerInfo} from '../../jetstream/consumers.ts'
import type {Forecast, LossPlan} from '../../jetstream/loss/announcement.ts'
import {estimateTemporaryConsumer} from '../../jetstream/loss/consumers.ts'
import {toForecast} from '../../jetstream/loss/forecast.ts'
import {atMost, exactly, isLoss, type Loss, NO_LOSS} from '../../jetstream/loss/loss.ts'
import {estimatePublication} from '../../jetstream/loss/publication.ts'
import {readRoutes} from '../../jetstream/loss/routes.ts'
import {type StreamInfo, streamInfo, streamSubjects} from '../../jetstream/streams.ts'
import {encodeHeaders, parseHeaders} from '../../message/headers.ts'
import {metaSubjects} from '../../object/meta.ts'
import {counted} from '../../output/human.ts'
import {type BenchmarkPlan, kinds} from '../kinds/index.ts'
import {OWN_CONSUMER} from '../plan.ts'
import {findStoringStreams, ifFound, isOwnStream} from './publish.ts'

/** Bytes of the headers that a benchmark adds, such as the ID of a message or batch. */
const OWN_HEADER_BYTES = 128

/**
 * Finds out what benchmarks purge, push out, consume or overwrite. What earlier benchmarks have stored needs no
 * confirmation.
 *
 * @returns also what is purged without one: `5 messages from stream benchstream`
 */
export async function forecastBenchmarks(api: JetStreamApi, plans: BenchmarkPlan[]) {
  const forecasts: Forecast[] = []
  const purged = new Map<string, StreamInfo>()
  for (const plan of plans) {
    const name = findStreamName(plan)
    const info = name === undefined ? undefined : await ifPermitted(ifFound(streamInfo(api, name)))
    if (info && (plan.stream?.purge || plan.bucket?.purge)) purged.set(describeStream(plan), info)
    forecasts.push(...((await ifPermitted(forecastWork(api, plan, info))) ?? []))
  }

  const foreign = [...purged].filter(([, {config}]) => !isOwnStream(config))
  const own = [...purged].filter(([, {config, state}]) => isOwnStream(config) && state.messages > 0)
  const isPurged = ({stream}: Forecast) => foreign.some(([, {config}]) => config.name === stream)
  const plan: LossPlan = {
    effect: 'run the benchmark',
    streams: plans.flatMap((one) => findStreamName(one) ?? []),
    forecasts: [
      ...foreign.map(([, info]) => describe(info, exactly(info.state.messages))),
      ...distinct(forecasts).filter((forecast) => !isPurged(forecast)),
    ],
  }
  if (foreign.length > 0) {
    plan.asks = 'always'
    plan.question = `Purge ${foreign.map(([what]) => what).join(' and ')}, which was not created by a benchmark?`
  }
  return {plan, ownPurges: own.map(([what, {state}]) => `${counted(state.messages, 'message')} from ${what}`)}
}

function findStreamName({kind, stream, bucket}: BenchmarkPlan): string | undefined {
  if (!bucket) return stream?.name
  return streamOf(kind.startsWith('object') ? OBJECT : KV, bucket.name)
}

const describeStream = ({stream, bucket}: BenchmarkPlan): string =>
  bucket ? `bucket ${bucket.name}` : `stream ${stream?.name}`

const describe = ({config: {name}}: StreamInfo, loss: Loss): Forecast =>
  toForecast(`Stream ${name}`, {stream: name, action: 'update'}, loss)

/** The jobs of a sweep have the same effects. */
function distinct(forecasts: Forecast[]): Forecast[] {
  const losses = forecasts.filter(({loss}) => isLoss(loss))
  return [...new Map(losses.map((one) => [[one.title, ...one.descriptions].join(), one])).values()]
}

/** @param info the stream or bucket of the plan, if it exists */
async function forecastWork(api: JetStreamApi, plan: BenchmarkPlan, info: StreamInfo | undefined): Promise<Forecast[]> {
  const {role} = kinds[plan.kind].clients
  if (role === 'publisher' || role === 'requester') return forecastPublishing(api, plan)
  if (!info || isOwnStream(info.config) || info.state.messages === 0) return []
  if (role === 'putter') return [describe(info, await estimateOverwritten(api, plan, info))]
  // Without a name, the benchmark reads as `stream cat` does.
  const consumer = plan.consumer?.name
  if (consumer !== undefined) return [await forecastConsuming(api, plan, info, consumer)]
  return []
}

/** The number of messages of all runs, at most. */
const countMessages = ({messages, warmup, repeat}: BenchmarkPlan): number =>
  messages === undefined || warmup ? Infinity : messages * repeat

async function forecastPublishing(api: JetStreamApi, plan: BenchmarkPlan): Promise<Forecast[]> {
  const hasClientToken = plan.way === 'publish' || plan.way === 'deliver'
  const subject = [plan.subject, hasClientToken && '*', plan.subjects !== undefined && '*'].filter(Boolean).join('.')
  const names = await findStoringStreams(api, subject)
  if (names.length === 0) return []

  const headers = encodeHeaders(parseHeaders(plan.headers))?.length ?? 0
  const size = plan.size + headers + (plan.stream ? OWN_HEADER_BYTES : 0)
  const publication = {subject, messages: countMessages(plan), size}
  const effects = await estimatePublication(await readRoutes(api, names), [publication])
  return effects.filter(({stream}) => !isOwnStream(stream.config)).map(({stream, loss}) => describe(stream, loss))
}

/** Benchmarks name their keys and objects `0`, `1` and so on. */
async function estimateOverwritten(api: JetStreamApi, plan: BenchmarkPlan, info: StreamInfo): Promise<Loss> {
  const {config, state} = info
  const {name: bucket, randomize} = plan.bucket!
  if (config.discard !== 'new' && Number(config.max_bytes) > 0) return atMost(state.messages, 'older messages')

  const count = randomize || (plan.warmup ? Infinity : (plan.messages ?? Infinity))
  const isUsed = (name: string) => /^(0|[1-9]\d*)$/.test(name) && Number(name) < count
  const lastToken = (subject: string) => subject.slice(subject.lastIndexOf('.') + 1)
  if (config.name.startsWith(OBJECT.prefix)) {
    const objects = await streamSubjects(api, config.name, metaSubjects(bucket))
    const {length} = objects.filter(({name}) => isUsed(Buffer.from(lastToken(name), 'base64url').toString()))
    return length > 0
      ? atMost(state.messages, `the messages of ${counted(length, 'object')} that it replaces`)
      : NO_LOSS
  }

  const subjects = await streamSubjects(api, config.name, `$KV.${bucket}.*`)
  const keys = subjects.filter(({name}) => isUsed(lastToken(name)))
  const revisions = keys.reduce<Integer>((sum, {messages}) => plus(sum, messages), 0)
  return atMost(revisions, `revisions of ${counted(keys.length, 'key')} that it overwrites`)
}

async function forecastConsuming(
  api: JetStreamApi,
  plan: BenchmarkPlan,
  info: StreamInfo,
  name: string,
): Promise<Forecast> {
  const {config, state} = info
  const existing = await ifFound(consumerInfo(api, config.name, name))
  const consumed = least(state.messages, Math.min(countMessages(plan), Number.MAX_SAFE_INTEGER))
  if (existing && name !== OWN_CONSUMER) {
    const loss = config.retention === 'limits' ? NO_LOSS : atMost(consumed, 'the messages that it consumes')
    const forecast = describe(info, {...loss, positions: 1})
    const skipped = `the clients of consumer ${name} do not get the messages that the benchmark consumes`
    return {...forecast, descriptions: [...describe(info, loss).descriptions, skipped]}
  }

  // A consumer that an earlier benchmark left is deleted.
  if (existing && config.retention === 'interest')
    return describe(info, atMost(state.messages, 'messages without interest'))
  const isQueue = config.retention === 'workqueue'
  const loss = isQueue ? atMost(consumed, 'the messages that it consumes') : await estimateTemporaryConsumer(api, info)
  return describe(info, loss)
}
