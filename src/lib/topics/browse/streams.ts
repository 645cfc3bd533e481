import {allInOrder, forEachConcurrently} from '../../core/base/concurrent.ts'
import {CliError, describeError} from '../../core/base/errors.ts'
import {greatest, growth, type Integer, plus} from '../../core/base/integers.ts'
import type {Decoder} from '../../core/codecs/decoder.ts'
import {ifFound, type JetStreamApi} from '../../core/jetstream/api.ts'
import {type ClusterInfo, describeMove} from '../../core/jetstream/cluster-info.ts'
import {consumerProblems} from '../../core/jetstream/consumer-health.ts'
import {
  type ConsumerInfo,
  consumerInfo,
  isPush,
  listReachableConsumers,
} from '../../core/jetstream/consumers.ts'
import {hasOnlyDeadLetters} from '../../core/jetstream/dead-letters.ts'
import {isUnreachable} from '../../core/jetstream/explain.ts'
import {isSystemStream} from '../../core/jetstream/name.ts'
import {unreachable} from '../../core/jetstream/pages.ts'
import {createObserver} from '../../core/jetstream/progress/observe.ts'
import {findProgressProblems} from '../../core/jetstream/progress/problems.ts'
import {
  createSample,
  type Observation,
  type ProgressProblem,
} from '../../core/jetstream/progress/sample.ts'
import {
  type StreamInfo,
  streamInfo,
  streamNames,
  streamSubjects,
} from '../../core/jetstream/streams.ts'
import type {Problem} from '../../core/output/findings.ts'
import {worstFirst} from '../../core/output/findings.ts'
import {number, bytes as size} from '../../core/output/human.ts'
import {sparkline} from '../../core/output/progress.ts'
import {renderConsumerInfo} from '../consumer/info.ts'
import {findProblems, URGENT} from '../diagnosis/lint/rules.ts'
import {createLintSetup} from '../diagnosis/lint/setup.ts'
import {renderStreamInfo} from '../stream/info.ts'
import {letterList} from './dead-letters.ts'
import {
  byProblem,
  completeList,
  type Item,
  type ListSource,
  ListView,
  matches,
  type SortOrders,
  sortBy,
} from './list.ts'
import {MessageView} from './messages.ts'
import {TextView} from './text.ts'
import {
  type BrowsePage,
  createPage,
  formatCommandLine,
  type KeyAction,
  problemCell,
} from './view.ts'

/**
 * How long (ms) information about a stream is reused, so that scrolling only reads the streams that
 * become visible.
 */
const RECENT_MS = 1000
/** How long (ms) to wait for a stream, which may have no leader. */
const MAX_WAIT_MS = 2000
const CONCURRENCY = 32
/**
 * Sorted names are reused for this many times the time that sorting took, so that long lists are
 * rarely read completely.
 */
const RANKING_FACTOR = 20
/** Longer lists are first shown by name, because any other order needs all streams. */
const MAX_RANKED = 1000

/** A stream with its consumers. */
type Known = {
  name: string
  info?: StreamInfo
  consumers: ConsumerInfo[]
  observation?: Observation
  /** Messages per second. */
  rates?: {stored: number | undefined; delivered: number | undefined}
  /** Why there is no information. */
  problem?: string
  isOffline?: boolean
}

type Streams = Pick<ListSource, 'head' | 'layout' | 'empty' | 'actions'> & {
  /** The first one is the default for short lists, `name` for long ones. */
  orders: SortOrders<Known>
  isShown: (stream: string) => boolean
  /** The name to show. */
  label?: (stream: string) => string
  item: (stream: Known) => Omit<Item, 'name'>
  onRead?: (name: string, stream: Known | undefined) => void
}

/**
 * A list of streams, or of the buckets in them. It only reads what is visible, except to order the
 * streams by anything but their name.
 */
export function streamSource(api: JetStreamApi, options: Streams): ListSource {
  const {orders, isShown, label = String, item, onRead, ...source} = options
  const stored = rates()
  const delivered = rates()
  const observe = createObserver(api)
  const read = cacheBriefly(async (name: string) => {
    const stream = await readStream(api, name)
    onRead?.(name, stream)
    if (!stream?.info) return stream

    const count = stream.consumers
      .map((consumer) => consumer.delivered?.consumer_seq ?? 0)
      .reduce(plus, 0)
    return {
      ...stream,
      rates: {stored: stored(name, stream.info.state.last_seq), delivered: delivered(name, count)},
      observation: await observe(createSample(stream.info, stream.consumers)),
    }
  })

  let ranking = {key: '', names: [] as string[], validUntil: 0}

  const readAll = async (names: string[]) => {
    const found = new Map<string, Known>()
    await forEachConcurrently(names, CONCURRENCY, async (name) => {
      const stream = await read(name)
      if (stream) found.set(name, stream)
    })
    return names.flatMap((name) => found.get(name) ?? [])
  }

  const rank = async (names: string[], order: string, key: string) => {
    const started = performance.now()
    if (ranking.key !== key || ranking.validUntil < started) {
      const ranked = sortBy(await readAll(names), orders[order], ({name}) => name).map(
        ({name}) => name,
      )
      const now = performance.now()
      ranking = {key, names: ranked, validUntil: now + RANKING_FACTOR * (now - started)}
    }
    return ranking.names
  }

  return {
    ...source,
    orders: Object.keys(orders),
    async read({first, count, filter, order: wanted}) {
      const names = (await streamNames(api)).filter(
        (name) => isShown(name) && matches(label(name), filter),
      )
      const order = wanted ?? (names.length > MAX_RANKED ? 'name' : Object.keys(orders)[0]!)
      const ordered = orders[order] ? await rank(names, order, `${order} ${filter}`) : names
      const shown = await readAll(ordered.slice(first, first + count))

      return {
        items: shown.map((stream) => ({name: stream.name, ...item(stream)})),
        total: ordered.length,
        order,
      }
    },
  }
}

/** Keeps what `read` returns for a short time. */
function cacheBriefly<T>(read: (name: string) => Promise<T>): (name: string) => Promise<T> {
  const known = new Map<string, {result: Promise<T>; at: number}>()
  return (name) => {
    const last = known.get(name)
    if (last && performance.now() - last.at < RECENT_MS) return last.result
    const result = read(name)
    known.set(name, {result, at: performance.now()})
    return result
  }
}

/** Undefined if the stream was deleted. */
async function readStream(api: JetStreamApi, name: string): Promise<Known | undefined> {
  try {
    const info = await ifFound(streamInfo(api, name, Math.min(api.timeout, MAX_WAIT_MS)))
    if (!info) return undefined
    const hasConsumers = info.state.consumer_count > 0
    const consumers = hasConsumers ? await ifFound(readConsumers(api, name)) : []
    return {name, info, consumers: consumers ?? []}
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return {
      name,
      consumers: [],
      problem: describeError(error).message,
      isOffline: isUnreachable(error),
    }
  }
}

/** Undefined if it fails: consumers can be listed without a leader of their stream. */
async function readInfo(api: JetStreamApi, name: string): Promise<StreamInfo | undefined> {
  try {
    return await streamInfo(api, name, Math.min(api.timeout, MAX_WAIT_MS))
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return undefined
  }
}

/** The consumers of a stream. Those that cannot be reached have only their names. */
async function readConsumers(api: JetStreamApi, stream: string): Promise<ConsumerInfo[]> {
  const listing = await listReachableConsumers(api, stream)
  const silent = unreachable(listing).map(([name]) => ({
    stream_name: stream,
    name,
    config: {},
    created: '',
  }))
  return [...listing.items, ...silent]
}

/**
 * The number of messages that a consumer has not processed: not delivered yet, or not acknowledged
 * yet.
 */
const getLag = ({num_pending = 0, num_ack_pending = 0}: ConsumerInfo): Integer =>
  plus(num_pending, num_ack_pending)

const largestLag = ({consumers}: Known): Integer => consumers.map(getLag).reduce(greatest, 0)

const perSecond = (rate: number | undefined): string =>
  rate === undefined ? '-' : number(Math.round(rate))

/** Computes the rates at which several counters grow, each with its own name. */
function rates(): (name: string, count: Integer) => number | undefined {
  const known = new Map<string, ReturnType<typeof growth>>()
  return (name, count) => {
    const grown = known.get(name) ?? growth()
    known.set(name, grown)
    return grown(count)
  }
}

/** Empty without a cluster. */
export const getLeader = (cluster: ClusterInfo | null | undefined): string =>
  cluster?.name ? (cluster.leader ?? 'none') : ''

/** The text of the column Problem. Without a problem, it shows a move of replicas. */
export const describeState = (
  problem: Problem | undefined,
  cluster: ClusterInfo | null | undefined,
): string => problemCell(problem) || (describeMove(cluster) ?? '')

/** The worst problem of a stream and its consumers: `NEW has 5 unacknowledged messages …`. */
export function findWorstProblem(stream: Known): Problem | undefined {
  const {info, consumers, observation, problem} = stream
  if (!info) return {severity: 'critical', evidence: problem ?? ''}
  const silent = consumers.find(({created}) => !created)
  if (silent) return {severity: 'critical', evidence: `${silent.name} cannot be reached`}
  const [worst] = worstFirst(findProblems(createLintSetup(info, consumers, {observation}), URGENT))
  if (!worst) return undefined
  const {severity, consumer, evidence} = worst
  return {severity, evidence: consumer ? `${consumer} ${evidence}` : evidence}
}

export function streamList(
  api: JetStreamApi,
  decoder: Decoder,
  onRead?: Streams['onRead'],
): BrowsePage {
  const source = streamSource(api, {
    onRead,
    head: [
      'Name',
      'Subjects',
      'Messages',
      'Size',
      'In/s',
      'Out/s',
      'Consumers',
      'Lag',
      'Leader',
      'Problem',
    ],
    layout: {
      main: 'Problem',
      shorten: ['Subjects', 'Name'],
      drop: ['Leader', 'Size', 'Consumers', 'Subjects', 'In/s', 'Out/s'],
      right: ['In/s', 'Out/s'],
    },
    empty: `There are no streams yet. A stream stores messages, so that clients can read them later.

Press a to create one, 2 for key-value buckets, : for any other command, or ? for all keys.`,
    actions: [{key: 'a', line: 'stream add '}],
    orders: {
      problem: (stream) => byProblem(findWorstProblem(stream), largestLag(stream)),
      name: undefined,
      lag: largestLag,
      messages: ({info}) => info?.state.messages ?? 0,
      size: ({info}) => info?.state.bytes ?? 0,
    },
    isShown: (name) => !isSystemStream(name),
    item: (stream) => {
      const {name, info, consumers, rates} = stream
      const problem = findWorstProblem(stream)
      const hasLetters = info && hasOnlyDeadLetters(info.config)
      const open = () =>
        streamPage(api, decoder, name, hasLetters ? letterTab(api, decoder, name) : {})
      if (!info) {
        return {cells: [name, '', '', '', '', '', '', '', '', problemCell(problem)], problem, open}
      }

      const {config, state, cluster} = info
      const cells = [
        name,
        config.subjects?.join(', ') ?? '',
        number(state.messages),
        size(state.bytes),
        perSecond(rates?.stored),
        consumers.length > 0 ? perSecond(rates?.delivered) : '',
        number(state.consumer_count),
        consumers.length > 0 ? number(largestLag(stream)) : '',
        getLeader(cluster),
        describeState(problem, cluster),
      ]
      return {cells, problem, open, actions: streamActions(info)}
    },
  })
  return createPage('Streams', () => new ListView(source))
}

function streamActions({config: {name}, cluster}: StreamInfo): KeyAction[] {
  return [
    {key: 'e', line: formatCommandLine('stream edit --interactive', name)},
    {key: 'd', line: formatCommandLine('stream rm', name)},
    {key: 'x', line: formatCommandLine('stream purge', name)},
    ...newLeader('stream', cluster, name),
  ]
}

/** The command does not ask for confirmation, so the user confirms the command line. */
const newLeader = (
  topic: string,
  cluster: ClusterInfo | null | undefined,
  ...names: string[]
): KeyAction[] =>
  cluster?.name
    ? [{key: 'l', line: `${formatCommandLine(`${topic} cluster step-down`, ...names)} `}]
    : []

const letterTab = (api: JetStreamApi, decoder: Decoder, name: string) => ({
  'Dead Letters': () => new ListView(letterList(api, decoder, name)),
})

const streamPage = (
  api: JetStreamApi,
  decoder: Decoder,
  name: string,
  first: BrowsePage['tabs'],
): BrowsePage => ({
  title: name,
  tabs: {
    ...first,
    Consumers: () => new ListView(consumerList(api, decoder, name)),
    Messages: () => new MessageView(api, decoder, name),
    Subjects: () => new ListView(subjectList(api, decoder, name)),
    Configuration: () => new TextView(async () => renderStreamInfo(await streamInfo(api, name))),
  },
})

/** Number of values in the plot of a lag. */
const PLOTTED = 15

function consumerList(api: JetStreamApi, decoder: Decoder, stream: string): ListSource {
  const delivered = rates()
  const lags = new Map<string, number[]>()
  const observe = createObserver(api)
  let progressProblems: ProgressProblem[] = []
  return completeList<ConsumerInfo>({
    head: [
      'Name',
      'Lag',
      'Lag Over Time',
      'Ack Pending',
      'Redelivered',
      'Out/s',
      'Waiting Pulls',
      'Leader',
      'Problem',
    ],
    layout: {
      main: 'Problem',
      shorten: ['Name'],
      drop: ['Leader', 'Redelivered', 'Out/s', 'Waiting Pulls', 'Lag Over Time', 'Ack Pending'],
    },
    empty: `This stream has no consumers. A consumer delivers its messages, and remembers which ones were processed.

Press a to create one, or tab for the messages.`,
    actions: [{key: 'a', line: `${formatCommandLine('consumer add', stream)} `}],
    orders: {
      problem: (info) => byProblem(problemOfConsumer(info, progressProblems), getLag(info)),
      lag: getLag,
      name: undefined,
      'ack pending': ({num_ack_pending: pending = 0}) => pending,
      redelivered: ({num_redelivered: redelivered = 0}) => redelivered,
    },
    name: ({name}) => name,
    async read() {
      const [info, consumers] = await allInOrder([
        readInfo(api, stream),
        readConsumers(api, stream),
      ])
      progressProblems = info
        ? findProgressProblems(await observe(createSample(info, consumers)))
        : []

      for (const consumer of consumers.filter(({created}) => created)) {
        lags.set(
          consumer.name,
          [...(lags.get(consumer.name) ?? []), Number(getLag(consumer))].slice(-PLOTTED),
        )
      }
      return consumers
    },
    item: (info) => {
      const {name, config, cluster} = info
      const problem = problemOfConsumer(info, progressProblems)
      const cells = [
        name,
        number(getLag(info)),
        sparkline(lags.get(name) ?? []),
        number(info.num_ack_pending ?? 0),
        number(info.num_redelivered ?? 0),
        perSecond(delivered(name, info.delivered?.consumer_seq ?? 0)),
        isPush(config) ? '' : number(info.num_waiting ?? 0),
        getLeader(cluster),
        describeState(problem, cluster),
      ]

      const actions = consumerActions(info)
      return {cells, problem, actions, open: () => consumerPage(api, decoder, info, actions)}
    },
  })
}

function problemOfConsumer(info: ConsumerInfo, ofStream: ProgressProblem[]): Problem | undefined {
  if (!info.created) {
    return {severity: 'critical', evidence: 'cannot be reached: it has no leader, or is too slow'}
  }
  const own = ofStream.filter(({consumer}) => consumer === info.name)
  return worstFirst([...consumerProblems(info), ...own])[0]
}

/**
 * The messages of a consumer are read from its stream, so that showing them does not consume them.
 */
function consumerPage(
  api: JetStreamApi,
  decoder: Decoder,
  {stream_name: stream, name, config}: ConsumerInfo,
  actions: KeyAction[],
): BrowsePage {
  const {filter_subject: one, filter_subjects: several} = config
  const subjects = one ? [one] : (several ?? [])
  const next = async () =>
    plus((await consumerInfo(api, stream, name)).ack_floor?.stream_seq ?? 0, 1)

  return {
    title: name,
    tabs: {
      Information: () =>
        new TextView(
          async () => renderConsumerInfo(await consumerInfo(api, stream, name)),
          actions,
        ),
      'Next Messages': () => new MessageView(api, decoder, stream, {subjects, next}),
    },
  }
}

function consumerActions({stream_name: stream, name, paused, cluster}: ConsumerInfo): KeyAction[] {
  const line = (command: string) => formatCommandLine(`consumer ${command}`, stream, name)
  return [
    paused ? {key: 'u', line: line('resume')} : {key: 'p', line: line('pause')},
    {key: 'e', line: line('edit --interactive')},
    {key: 'd', line: line('rm')},
    ...newLeader('consumer', cluster, stream, name),
  ]
}

const subjectList = (api: JetStreamApi, decoder: Decoder, stream: string): ListSource =>
  completeList({
    head: ['Subject', 'Messages'],
    orders: {name: undefined, messages: ({messages}) => messages},
    name: ({name}) => name,
    read: () => streamSubjects(api, stream),
    item: ({name, messages}) => ({
      cells: [name, number(messages)],
      open: () => createPage(name, () => new MessageView(api, decoder, stream, {subjects: [name]})),
    }),
  })
