import type {JetStreamApi} from '../../../core/jetstream/api.ts'
import {KV, OBJECT, toStreamName} from '../../../core/jetstream/bucket/kind.ts'
import {
  type Forecast,
  type LossPlan,
  toForecast,
} from '../../../core/jetstream/loss/announcement.ts'
import {exactly, isLoss, NO_LOSS} from '../../../core/jetstream/loss/loss.ts'
import {describeRefusal} from '../../../core/jetstream/permissions.ts'
import {type StreamInfo, streamInfo} from '../../../core/jetstream/streams.ts'
import {counted} from '../../../core/output/human.ts'
import {type BenchmarkPlan, kinds} from '../kinds/index.ts'
import {findStoringStreams, ifExists, isOwnStream} from './publish.ts'
import {findFixedSetting, isCreatedByBenchmark} from './reconfigure.ts'

/** Most benchmarks do not need this. */
const loadEffects = () => import('./effects.ts')

/**
 * Finds out what benchmarks purge, push out, consume or overwrite. What earlier benchmarks have
 * stored needs no confirmation.
 *
 * @param isDryRun includes the streams of benchmarks that would be purged or created again, which
 *   a run reports itself
 * @returns also what is purged without one: `5 messages from stream benchstream`
 */
export async function forecastBenchmarks(
  api: JetStreamApi,
  plans: BenchmarkPlan[],
  isDryRun = false,
) {
  const forecasts: Forecast[] = []
  const purged = new Map<string, StreamInfo>()
  for (const plan of plans) {
    const name = findStreamName(plan)
    const info =
      name === undefined
        ? undefined
        : await api.ifPermitted((api) => ifExists(streamInfo(api, name)))
    if (info && (plan.stream?.purge || plan.bucket?.purge)) purged.set(describeStream(plan), info)
    if (
      isDryRun &&
      info &&
      isCreatedByBenchmark(info.config) &&
      findFixedSetting(plan, info.config)
    ) {
      forecasts.push(describePurge(info))
    }
    const effects = await api.safetyCheck((api) => forecastWork(api, plan, info))
    forecasts.push(...(effects ?? [describeUnchecked(api, name)]))
  }

  const foreign = [...purged].filter(([, {config}]) => !isOwnStream(config))
  const own = [...purged].filter(([, {config, state}]) => isOwnStream(config) && state.messages > 0)
  if (isDryRun) forecasts.push(...own.map(([, info]) => describePurge(info)))
  const isPurged = ({stream}: Forecast) => foreign.some(([, {config}]) => config.name === stream)
  const plan: LossPlan = {
    effect: 'run the benchmark',
    streams: plans.flatMap((one) => findStreamName(one) ?? []),
    forecasts: [
      ...foreign.map(([, info]) => describePurge(info)),
      ...distinct(forecasts).filter((forecast) => !isPurged(forecast)),
    ],
  }

  if (foreign.length > 0) {
    plan.asks = 'always'
    plan.question = `Purge ${foreign.map(([what]) => what).join(' and ')}, which was not created by a benchmark?`
  }

  return {
    plan,
    ownPurges: own.map(([what, {state}]) => `${counted(state.messages, 'message')} from ${what}`),
  }
}

export function findStreamName({kind, stream, bucket}: BenchmarkPlan): string | undefined {
  if (!bucket) return stream?.name
  return toStreamName(kind.startsWith('object') ? OBJECT : KV, bucket.name)
}

const describeStream = ({stream, bucket}: BenchmarkPlan): string =>
  bucket ? `bucket ${bucket.name}` : `stream ${stream?.name}`

/** The jobs of a sweep have the same effects. */
function distinct(forecasts: Forecast[]): Forecast[] {
  const losses = forecasts.filter(({loss}) => isLoss(loss) || loss.unchecked)
  return [...new Map(losses.map((one) => [[one.title, ...one.descriptions].join(), one])).values()]
}

const describePurge = ({config: {name}, state}: StreamInfo): Forecast =>
  toForecast(`Stream ${name}`, {stream: name, action: 'purge'}, exactly(state.messages))

function describeUnchecked(api: JetStreamApi, stream = ''): Forecast {
  const unchecked = `whether this deletes messages: ${describeRefusal(api, 'look at all streams')}`
  return toForecast('Benchmark', {stream, action: 'update'}, {...NO_LOSS, unchecked})
}

/**
 * @param info the stream or bucket of the plan, if it exists
 * @returns undefined if the streams that store its subject are not known
 */
async function forecastWork(
  api: JetStreamApi,
  plan: BenchmarkPlan,
  info: StreamInfo | undefined,
): Promise<Forecast[] | undefined> {
  const {role} = kinds[plan.kind].clients
  if (role === 'publisher' || role === 'requester') {
    const subject = findPublishedSubjects(plan)
    const names = await findStoringStreams(api, subject)
    if (!names) return api.connection.info?.jetstream || info ? undefined : []
    return names.length > 0
      ? (await loadEffects()).forecastPublishing(api, plan, subject, names)
      : []
  }

  if (!info || isOwnStream(info.config) || info.state.messages === 0) return []
  if (role === 'putter') return [await (await loadEffects()).forecastPutting(api, plan, info)]
  // Without the name of a consumer, the benchmark reads as `stream cat` does.
  const consumer = plan.consumer?.name
  return consumer === undefined
    ? []
    : [await (await loadEffects()).forecastConsuming(api, plan, info, consumer)]
}

function findPublishedSubjects({subject, subjects, way}: BenchmarkPlan): string {
  const hasClientToken = way === 'publish' || way === 'deliver'
  return [subject, hasClientToken && '*', subjects !== undefined && '*'].filter(Boolean).join('.')
}
