import {ifFound, type JetStreamApi} from '#core/jetstream/api/api.ts'
import {
  type Forecast,
  type LossPlan,
  toForecast,
} from '#core/jetstream/api/destructive/announcement.ts'
import {isLoss, lossOfExactly, NO_LOSS} from '#core/jetstream/api/destructive/loss.ts'
import {describeRefusal} from '#core/jetstream/api/permissions.ts'
import {type StreamInfo, streamInfo, streamNames} from '#core/jetstream/api/streams.ts'
import {KV, OBJECT, toStreamName} from '#core/jetstream/bucket/kind.ts'
import type {Routes} from '#core/jetstream/loss/routes.ts'
import {counted} from '#core/output/human.ts'
import {toWarning} from '#core/output/reporter.ts'
import {type BenchmarkPlan, kinds} from '../../kinds/index.ts'
import {findFixedSetting, isCreatedByBenchmark, isOwnStream} from '../../setup/own-stream.ts'

/** Maximum time to look up streams. It is short, because JetStream may not respond at all. */
const MAX_WAIT_MS = 500

/** The streams that store the subject of a benchmark. What the user may not see is undefined. */
type Storing = {names?: string[]; routes?: Routes}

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
  const streams = plans.flatMap((one) => findStreamName(one) ?? [])
  const forecasts: Forecast[] = []
  const emptied: Forecast[] = []
  const purged = new Map<string, StreamInfo>()
  const writes: ReturnType<typeof listWrites> = []
  for (const plan of plans) {
    const name = findStreamName(plan)
    const info = name ? await api.ifPermitted((api) => ifFound(streamInfo(api, name))) : undefined
    const isPurged = plan.stream?.purge || plan.bucket?.purge
    if (info && (isPurged || (plan.findRate && isCreatedByBenchmark(info.config)))) {
      purged.set(describeStream(plan), info)
    }
    if (info && isCreatedByBenchmark(info.config) && findFixedSetting(plan, info.config)) {
      emptied.push(describePurge(info))
    }

    const storing = await findStoring(api, plan)
    const effects = await api.safetyCheck((api) => forecastWork(api, plan, info, storing))
    forecasts.push(...(effects ?? [describeUnchecked(api, name)]))
    writes.push(...listWrites(plan, plans, storing))
  }

  const foreign = [...purged].filter(([, {config}]) => !isOwnStream(config))
  const own = [...purged].filter(([, {config, state}]) => isOwnStream(config) && state.messages > 0)
  emptied.push(...own.map(([, info]) => describePurge(info)))
  const isPurged = ({stream}: Forecast) => foreign.some(([, {config}]) => config.name === stream)
  const losses = [
    ...foreign.map(([, info]) => describePurge(info)),
    ...distinct(forecasts).filter((forecast) => !isPurged(forecast)),
  ]
  const plan: LossPlan = {
    effect: 'run the benchmark',
    streams,
    forecasts: isDryRun ? [...losses, ...distinct(emptied)] : losses,
  }

  if (foreign.length > 0) {
    plan.asks = 'required'
    plan.question = `Purge ${foreign.map(([what]) => what).join(' and ')}, which was not created by a benchmark?`
  } else if (writes.some(({isForeign}) => isForeign)) {
    plan.asks = 'timed'
  }

  return {
    plan,
    hasForeignLoss: losses.some(({loss}) => isLoss(loss)),
    warnings: writes.map(({warning}) => warning),
    ownPurges: own.map(([what, {state}]) => `${counted(state.messages, 'message')} from ${what}`),
  }
}

async function findStoring(api: JetStreamApi, plan: BenchmarkPlan): Promise<Storing> {
  if (!isPublishing(plan)) return {}
  const subject = findPublishedSubjects(plan)
  const brief = api.with({timeout: Math.min(MAX_WAIT_MS, api.timeout)})
  const names = await brief.safetyCheck((api) => streamNames(api, subject)).catch(() => [])
  if (!names?.length) return {names}

  const {readRoutes} = await import('#core/jetstream/loss/routes.ts')
  return {names, routes: await api.safetyCheck((api) => readRoutes(api, names))}
}

/** Describes the streams that store the messages of a benchmark, although it does not name them. */
function listWrites(plan: BenchmarkPlan, all: BenchmarkPlan[], {names = [], routes}: Storing) {
  // The set-up refuses a subject that only other streams store.
  if (!isPublishing(plan) || (plan.stream && !names.includes(plan.stream.name))) return []

  const subject = findPublishedSubjects(plan)
  const created = all
    .slice(0, all.indexOf(plan))
    .flatMap((one) =>
      one.stream?.create && findPublishedSubjects(one) === subject ? one.stream.name : [],
    )
  const others = [...names, ...created].filter((name) => name !== plan.stream?.name)
  return others.map((name) => {
    const isForeign =
      !created.includes(name) && !isOwnStream(routes?.stream(name)?.config ?? {name})
    const warning = isForeign
      ? toWarning(
          `Stream ${name} stores messages on ${subject}: the benchmark writes test messages into it, which its consumers receive; use another subject to avoid that`,
        )
      : {text: `Stream ${name} stores messages on ${subject}, which affects the result`}
    return {isForeign, warning}
  })
}

const isPublishing = ({kind}: BenchmarkPlan): boolean =>
  ['publisher', 'requester'].includes(kinds[kind].clients.role)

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
  toForecast(`Stream ${name}`, {stream: name, action: 'purge'}, lossOfExactly(state.messages))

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
  {names, routes}: Storing,
): Promise<Forecast[] | undefined> {
  if (routes) {
    return (await loadEffects()).forecastPublishing(routes, plan, findPublishedSubjects(plan))
  }
  if (isPublishing(plan)) {
    const mayBeStored = names ? names.length > 0 : api.connection.info?.jetstream || info
    return mayBeStored ? undefined : []
  }

  const {role} = kinds[plan.kind].clients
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
