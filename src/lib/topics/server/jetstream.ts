import type {Integer} from '#core/base/integers.ts'
import {bytes, nanoDuration} from '#core/output/human.ts'
import type {Text} from '#core/output/sanitize.ts'
import type {ServerInfo} from '#core/system-api/answer.ts'
import {fitToModel, integerFields, textFields} from '#core/system-api/conform.ts'
import {type AskForReport, type Columns, rank, reportTable, sum} from './report.ts'

// These are models for `fitToModel`: the fields that are read, with their defaults.
const USAGE = {...integerFields('memory', 'storage'), api: integerFields('total', 'errors')}
const GROUP = textFields('name', 'leader')
const STREAM = {
  cluster: GROUP,
  state: integerFields('messages', 'bytes', 'consumer_count'),
  consumer_detail: [{cluster: GROUP}],
}
const META = {
  ...textFields('name', 'leader', 'peer'),
  cluster_size: 0,
  quorum_needed: 0,
  rescue: false,
  ...integerFields('pending'),
  replicas: [
    {
      ...textFields('name', 'peer'),
      current: false,
      offline: false,
      ...integerFields('active', 'lag'),
    },
  ],
}
const JSZ = {
  ...USAGE,
  ...integerFields('streams', 'consumers', 'messages', 'bytes'),
  disabled: false,
  meta_cluster: META,
  account_details: [{...USAGE, name: '', stream_detail: [STREAM]}],
}

/** JetStream usage on one server, by all accounts or by one. */
export type JetStreamUsage = {
  server: string
  cluster: string
  domain: string
  /** Whether it is the meta leader. */
  leader: boolean
  streams: Integer
  consumers: Integer
  messages: Integer
  bytes: Integer
  memory: Integer
  storage: Integer
  api_total: Integer
  api_errors: Integer
  /** Operations of the meta group that are not applied yet. */
  pending: Integer
  /** Servers that the meta group needs, according to this one; 0 outside a cluster. */
  quorum: number
  /** Whether a rescue has lowered the quorum. */
  rescuing: boolean
}

/** Servers before 2.15 do not report the quorum, which is always the majority there. */
const readQuorum = ({quorum_needed: needed, cluster_size: size}: typeof META): number =>
  needed || (size > 0 ? Math.floor(size / 2) + 1 : 0)

/** The usage of the one account that was requested. It is 0 on a server without that account. */
function sumAccountUsage(accounts: (typeof JSZ)['account_details']) {
  const states = accounts.flatMap(({stream_detail}) => stream_detail.map(({state}) => state))
  const {messages, bytes, consumer_count} = sum(states, ['messages', 'bytes', 'consumer_count'])
  const {memory, storage, api} = accounts[0] ?? USAGE
  return {streams: states.length, consumers: consumer_count, messages, bytes, memory, storage, api}
}

function readUsage(
  {name, cluster, domain}: ServerInfo,
  data: typeof JSZ,
  account: string | undefined,
): JetStreamUsage {
  const meta = data.meta_cluster
  const {streams, consumers, messages, bytes, memory, storage, api} =
    account === undefined ? data : sumAccountUsage(data.account_details)
  return {
    server: name,
    cluster,
    domain,
    leader: meta.leader === name,
    streams,
    consumers,
    messages,
    bytes,
    memory,
    storage,
    api_total: api.total,
    api_errors: api.errors,
    pending: meta.pending,
    quorum: readQuorum(meta),
    rescuing: meta.rescue,
  }
}

/**
 * The state of a meta group. There are several with leaf nodes that have their own JetStream
 * domain.
 */
export type MetaState = {
  /** The leader's cluster; '' without a leader. */
  cluster: string
  leader: string
  /** Number of servers. */
  size: number
  /** Number of servers that are needed. */
  quorum: number
  /** As the leader reports them. */
  peers: MetaServer[]
  /** Number of servers that have responded. */
  answered: number
}

type MetaServer = {
  name: string
  id: string
  leader: boolean
  current: boolean
  online: boolean
  /** Nanoseconds since the leader heard from it. */
  active: Integer
  /** Operations that it has not applied yet. */
  lag: Integer
}

/** The meta group according to one server; only the leader knows its cluster and peers. */
function readMetaState(meta: typeof META, server: string): MetaState {
  const {cluster_size: size, leader} = meta
  const replicas = meta.replicas.map(({name, peer: id, current, offline, active, lag}) => ({
    name,
    id,
    leader: false,
    current,
    online: !offline,
    active,
    lag,
  }))

  const self = {
    name: server,
    id: meta.peer,
    leader: true,
    current: true,
    online: true,
    active: 0,
    lag: 0,
  }

  const peers = [self, ...replicas].sort((a, b) => (a.name < b.name ? -1 : 1))
  const isLeader = leader === server
  const quorum = readQuorum(meta)
  return {
    cluster: isLeader ? meta.name : '',
    leader,
    size,
    quorum,
    peers: isLeader ? peers : [],
    answered: 1,
  }
}

/** Number of streams and consumers that a server leads. */
type LeaderCount = {server: string; cluster: string; streams: number; consumers: number}

/** Adds the streams and consumers in one response that its server leads. */
function addLeaders(countsById: Map<string, LeaderCount>, server: ServerInfo, data: typeof JSZ) {
  const {id, name, cluster} = server
  const streams = data.account_details.flatMap(({stream_detail}) => stream_detail)
  // A server outside a cluster has no groups, and leads all its streams.
  const isLed = (group: {cluster: typeof GROUP}) =>
    group.cluster.name === '' || group.cluster.leader === name

  const count = countsById.getOrInsert(id, {server: name, cluster, streams: 0, consumers: 0})
  count.streams += streams.filter(isLed).length
  count.consumers += streams.flatMap(({consumer_detail}) => consumer_detail).filter(isLed).length
}

/** Counts a server for its meta group. The leader's view of the group replaces any earlier one. */
function addToMetaGroup(groups: Map<string, MetaState>, server: ServerInfo, meta: typeof META) {
  // Groups without a leader are told apart by their domain.
  const key = meta.leader ? `leader ${meta.leader}` : `domain ${server.domain}`
  const earlier = groups.get(key)
  const isLeader = meta.leader === server.name
  const state = earlier && !isLeader ? earlier : readMetaState(meta, server.name)
  groups.set(key, {...state, answered: (earlier?.answered ?? 0) + 1})
}

/**
 * Asks servers for their usage, their meta groups, and the streams and consumers that they lead.
 *
 * @param options the options of the JSZ request
 */
export async function askJetStream(
  ask: AskForReport,
  options: object,
  account: string | undefined,
) {
  const usage: JetStreamUsage[] = []
  const metaGroups = new Map<string, MetaState>()
  const leaderCounts = new Map<string, LeaderCount>()

  await ask('JSZ', options, (answer) => {
    const {server} = answer
    const data = fitToModel(answer.data, JSZ)
    addLeaders(leaderCounts, server, data)

    // A server with many accounts sends several pages, which repeat its usage and its meta group.
    const isLaterPage = usage.some(
      (row) => row.server === server.name && row.cluster === server.cluster,
    )
    if (data.disabled || isLaterPage) return

    usage.push(readUsage(server, data, account))
    if (data.meta_cluster.cluster_size !== 0) addToMetaGroup(metaGroups, server, data.meta_cluster)
  })

  const groups = [...metaGroups.values()].sort((a, b) => (a.leader < b.leader ? -1 : 1))
  return {usage, groups, leaders: [...leaderCounts.values()]}
}

/**
 * The usage of some servers, with the totals of all.
 *
 * @param compact whether to omit the domain that all host names share
 */
export function usageTable(
  all: JetStreamUsage[],
  rows: JetStreamUsage[],
  {account, compact}: {account?: string; compact: boolean},
) {
  const names = all.map(({server}) => server)
  const shortNames = compact ? withoutCommonDomain(names) : names
  const labelByServer = new Map(
    all.map(({server, leader}, i) => [server, `${shortNames[i]}${leader ? '*' : ''}`]),
  )

  const columns: Columns<JetStreamUsage> = {
    server: ['Server', (name: string) => labelByServer.get(name) ?? name],
    cluster: 'Cluster',
    domain: 'Domain',
    streams: 'Streams',
    consumers: 'Consumers',
    messages: 'Messages',
    bytes: ['Bytes', bytes],
    memory: ['Memory', bytes],
    storage: ['File', bytes],
    api_total: 'API Req',
    pending: 'Pending',
    quorum: 'Quorum Sz',
    rescuing: 'Rescuing',
    // It appears with the first error, and must not move the columns of the Go client.
    api_errors: 'API Err',
  }

  const isRescuing = all.some(({rescuing}) => rescuing)
  return reportTable(
    `JetStream Summary${account === undefined ? '' : ` for Account ${account}`}`,
    columns,
    rows,
    {
      totals: sum(all, [
        ...(['streams', 'consumers', 'messages', 'bytes', 'memory', 'storage'] as const),
        ...(['api_total', 'api_errors', 'pending'] as const),
      ]),
      hidden: (['domain', 'api_errors'] as const).filter((field) =>
        all.every((server) => !server[field]),
      ),
      shorten: ['server', 'cluster'],
      drop: [
        ...(isRescuing ? [] : (['rescuing', 'quorum'] as const)),
        ...(['memory', 'api_errors', 'pending', 'cluster', 'bytes', 'api_total'] as const),
      ],
    },
  )
}

/** `n1.example.net` and `n2.example.net` become `n1` and `n2`. */
function withoutCommonDomain(names: string[]): string[] {
  const parts = names.map((name) => name.split('.'))
  const [first = []] = parts
  let common = 0
  const isShared = (i: number) =>
    parts.every((labels) => labels.length > i + 1 && labels.at(-1 - i) === first.at(-1 - i))
  while (first.length > common && isShared(common)) common++
  return parts.map((labels) => labels.slice(0, labels.length - common).join('.'))
}

export const renderMeta = ({cluster, peers}: MetaState): Text =>
  reportTable(
    `RAFT Meta Group Information - Lead cluster: ${cluster}`,
    {
      name: 'Connection Name',
      id: 'ID',
      leader: ['Leader', (isLeader: boolean) => (isLeader ? 'yes' : '')],
      current: 'Current',
      online: 'Online',
      active: ['Active', nanoDuration],
      lag: 'Lag',
    },
    peers,
    {shorten: ['name'], drop: ['id', 'active']},
  ).text()

/** The number of leaders on each server, with ten stars distributed among them. */
export function renderLeaders(leaders: LeaderCount[], of: 'streams' | 'consumers'): Text {
  const total = leaders.reduce((sum, leader) => sum + leader[of], 0)
  const stars = (count: number) => '*'.repeat(total > 0 ? Math.round((10 * count) / total) : 0)
  const rows = leaders.map(({server, cluster, [of]: count}) => ({
    server,
    cluster,
    count,
    share: stars(count),
  }))

  return reportTable(
    'RAFT Leader Report',
    {
      server: 'Server',
      cluster: 'Cluster',
      count: of === 'streams' ? 'Stream Leaders' : 'Consumer Leaders',
      share: 'Distribution',
    },
    rank(rows, {by: 'count', ties: ['server']}),
    {shorten: ['server'], drop: ['share', 'cluster']},
  ).text()
}

/**
 * A warning for a group that lacks servers or a leader.
 *
 * @param hasUnchecked whether some servers were not asked, and so may be running
 */
export function quorumWarning(
  {leader, size, answered, quorum}: MetaState,
  hasUnchecked = false,
): string[] {
  if (hasUnchecked) return leader ? [] : ['the JetStream meta group has no leader']
  if (leader && answered >= size) return []
  const state = leader ? '' : 'has no leader, and '
  return [
    `the JetStream meta group ${state}needs ${quorum} of its ${size} servers to work: ${answered} answered`,
  ]
}
