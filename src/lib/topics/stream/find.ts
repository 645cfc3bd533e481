// Each flag adds one test to a `Criteria`, which skips flags that are not given, and inverts each
// test for --invert. There are two sets of tests, because the state of an offline stream is
// unknown: such a stream is found only if `byState` has no test.
import {Condition} from '#core/expression/condition.ts'
import {NOW} from '#core/expression/now.ts'
import {loadServerFields} from '#core/expression/server-types.ts'
import {ANY, objectType} from '#core/expression/types.ts'
import {
  countFlag,
  durationFlag,
  Flags,
  type FlagValues,
  numberLimit,
  textFlag,
} from '#core/flags/flags.ts'
import {readPattern} from '#core/flags/pattern.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {Criteria} from '#core/jetstream/api/criteria.ts'
import {isMqttStream} from '#core/jetstream/api/name.ts'
import {evaluateOffline, isOnline} from '#core/jetstream/api/offline.ts'
import {describeMissing} from '#core/jetstream/api/pages.ts'
import {
  type ListedStream,
  listReachableStreams,
  type StreamInfo,
  streamNames,
} from '#core/jetstream/api/streams.ts'
import {listFollowers} from '#core/jetstream/cluster/cluster-info.ts'
import {isTime, serverClock} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'

/** Filter flags of `stream find` and `stream cluster balance`. */
export const findFlags = {
  'server-name': textFlag(
    'PATTERN',
    'Only streams on servers whose name matches this regular expression',
  ),
  cluster: textFlag(
    'PATTERN',
    'Only streams in clusters whose name matches this regular expression',
  ),
  empty: Flags.boolean({summary: 'Only streams without messages'}),
  idle: durationFlag({summary: 'Only streams without new messages for this long'}),
  created: durationFlag({summary: 'Only streams created at least this long ago'}),
  consumers: numberLimit(-1)({
    helpValue: 'THRESHOLD',
    minusOneMeans: 'any number',
    summary: 'Only streams with at most this many consumers (inverted: at least)',
  }),
  subject: textFlag('SUBJECT', 'Only streams that store this subject'),
  replicas: countFlag({
    summary: 'Only streams with at most this many replicas, 0 for any (inverted: at least)',
  }),
  sourced: Flags.boolean({summary: 'Only streams with sources'}),
  mirrored: Flags.boolean({summary: 'Only mirrors'}),
  leader: textFlag('SERVER', 'Only streams whose leader is this server'),
  invert: Flags.boolean({allowNo: true, summary: 'Invert each filter'}),
  expression: textFlag(
    'EXPRESSION',
    'Only streams for which this expression on config, state and info is true, for example: state.messages > 1000',
  ),
}

export type FindStreamOptions = FlagValues<typeof findFlags> & {'api-level'?: number}

/**
 * Lists the streams that match all filters, and describes those that cannot be checked (`missing`).
 *
 * @throws UsageError for an invalid pattern or expression
 */
export async function findStreams(
  api: JetStreamApi,
  options: FindStreamOptions,
  reporter: Reporter,
  isWanted = (_name: string) => true,
) {
  const {criteria, byState} = buildCriteria(options)
  const condition =
    options.expression === undefined ? undefined : compileCondition(options.expression)
  criteria.add(condition, (info, condition) =>
    isOnline(info) ? condition.holds(toScope(info)) : evaluateOffline(condition, info),
  )
  const storingSubject =
    options.subject === undefined ? undefined : new Set(await streamNames(api, options.subject))
  criteria.add(storingSubject, ({config}) => storingSubject?.has(config.name) === true)

  const listing = await listReachableStreams(api)
  // Of the filters, only the subject can be checked for a stream that cannot be reached.
  const mayMatch = (name: string) =>
    !storingSubject || storingSubject.has(name) !== Boolean(options.invert)
  const missing = describeMissing(listing, (name) =>
    mayMatch(name) && isWanted(name) ? name : undefined,
  )

  const items = listing.items
    .filter((info) => (isOnline(info) ? byState.matches(info) : byState.isEmpty))
    .filter((info) => isWanted(info.config.name) && criteria.matches(info))
  // An expression with a misspelt field would just match nothing. So its fields are compared with
  // those of all streams, which can warn or throw.
  for (const info of listing.items.filter(isOnline)) condition?.observer.observe(toScope(info))
  condition?.checkAgainstData('stream', items.length > 0, reporter)
  return {items, missing}
}

function compileCondition(source: string): Condition {
  const fields = loadServerFields('stream')
  const {config = ANY, state = ANY} = fields
  // `true` also allows fields that are not in the list.
  return new Condition(source, objectType({config, state, info: objectType(fields, true)}))
}

const toScope = (info: StreamInfo) => ({
  config: info.config,
  state: info.state,
  info,
  [NOW]: serverClock(info),
})

function buildCriteria(options: FindStreamOptions) {
  const {idle, created, leader, 'api-level': level} = options
  const criteria = new Criteria<ListedStream>(options.invert)
  const byState = new Criteria<StreamInfo>(options.invert)
  const server = readPattern('--server-name', options['server-name'])
  const cluster = readPattern('--cluster', options.cluster)
  criteria.add(server, ({cluster}, pattern) =>
    serverNames(cluster).some((name) => pattern.test(name)),
  )
  criteria.add(
    cluster,
    ({cluster: info}, pattern) => pattern.test(info?.name ?? '') && Boolean(info?.name),
  )
  byState.add(options.empty, ({state}) => state.messages === 0)
  byState.add(
    idle,
    ({state, ts}, time) =>
      !isTime(state.last_ts) || serverClock({ts}) - Date.parse(state.last_ts) > time,
  )
  criteria.add(
    created,
    (info, age) => isTime(info.created) && serverClock(info) - Date.parse(info.created) > age,
  )
  const consumers = Number(options.consumers ?? -1)
  byState.addAtMost(consumers < 0 ? undefined : consumers, ({state}) => state.consumer_count)
  // Keep this after all other tests in `byState`. Those tests find unused streams, but the streams
  // of MQTT are needed even if they are empty.
  const findsUnused = !byState.isEmpty && !options.invert
  byState.add(findsUnused, ({config}) => !isMqttStream(config.name))
  criteria.addAtMost(options.replicas || undefined, ({config}) => config.num_replicas ?? 1)
  criteria.add(options.sourced, ({config}) => (config.sources?.length ?? 0) > 0)
  criteria.add(options.mirrored, ({config}) => Boolean(config.mirror))
  criteria.add(leader, (info) => info.cluster?.leader === leader)
  criteria.add(
    level,
    ({config}, least) => Number(config.metadata?.['_nats.req.level'] ?? 0) >= least,
  )
  return {criteria, byState}
}

const serverNames = (cluster: StreamInfo['cluster']): string[] =>
  [cluster?.leader ?? '', ...listFollowers(cluster).map(({name}) => name)].filter(Boolean)

/** The headings of these flags in help. */
export const findHelpGroups = {
  'Selecting by use': ['subject', 'empty', 'idle', 'created', 'consumers'],
  'Selecting by placement': ['server-name', 'cluster', 'leader', 'replicas'],
  'Selecting by other properties': ['sourced', 'mirrored', 'api-level', 'expression', 'invert'],
}
