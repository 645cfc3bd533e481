import {lookupService} from 'node:dns/promises'
import type {NatsConnection} from '@nats-io/nats-core'
import {allInOrder} from '#core/base/concurrent.ts'
import {type Integer, perSecond} from '#core/base/integers.ts'
import {delay} from '#core/base/timer.ts'
import {parseNanoseconds} from '#core/base/units.ts'
import {dateTime, formatNumber} from '#core/output/human.ts'
import {renderCsv} from '#core/output/layout/csv.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {type Span, styled} from '#core/output/sanitize.ts'
import {isFault, type ServerInfo, type ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel, integerFields, pickModelFields, textFields} from '#core/system-api/conform.ts'
import {DetailReader} from '#core/system-api/details.ts'
import {requestByIdOrThrow} from '#core/system-api/requests.ts'
import {
  askOne,
  byNameOrId,
  collectAnswers,
  noSuchServer,
  noUsableAnswer,
  type ServerQuestion,
  type Servers,
} from '#core/system-api/servers.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import {describeSilence, MAX_AGE_MS} from './watch.ts'

/** Limits the wait for a response once a reading has succeeded, and for more servers to respond. */
const MAX_WAIT_MS = 2000

// These are models of the parts of VARZ and CONNZ, for `pickModelFields`.
const COUNTERS = integerFields('in_msgs', 'in_bytes', 'out_msgs', 'out_bytes')
const SERVER = {
  ...textFields('server_name', 'server_id', 'version', 'uptime'),
  cpu: 0,
  ...integerFields('mem', 'slow_consumers'),
  ...COUNTERS,
}
const CONNECTION = {
  ...textFields('name', 'ip', 'start', 'last_activity', 'rtt', 'uptime', 'lang', 'version'),
  port: 0,
  ...integerFields('cid', 'pending_bytes', 'subscriptions'),
  ...COUNTERS,
  subscriptions_list: [''],
}
type Connection = typeof CONNECTION

/** The state of a server and its connections. */
export type TopReading = {
  time: string
  server: typeof SERVER
  /** Growth of the counters per second; undefined in the first reading, and after a restart. */
  rates: Record<keyof typeof COUNTERS, number> | undefined
  /** Number of all connections; `connections` may be only the first of them. */
  total: Integer
  connections: Connection[]
  /** Why this is an old reading. */
  problem?: string
}

/** How to find a server by its name or id, and ask it. */
type TopSource = {
  find(wanted: string): Promise<ServerInfo>
  ask(question: ServerQuestion & {server: ServerInfo}, maxWait: number): Promise<ServerResponse>
  /** Starts a check of whether the connection is stuck. */
  checkConnection?(): void
}

/** Asks through the system account. */
export function createSystemSource(
  servers: Servers,
  nc: NatsConnection,
  timeout: number,
): TopSource {
  const tooLargeEntries = new Set<string>()
  return {
    find: (wanted) => findServer(servers, wanted),
    async ask(question, maxWait) {
      const send = (options?: object) =>
        requestByIdOrThrow(nc, question.server, {...question, options}, Math.min(timeout, maxWait))
      // Subscriptions may not fit in one response, so they are fetched in parts after an outline.
      const details = DetailReader.createIfNeeded(nc, question, tooLargeEntries)
      const first = await send((details?.outlineQuestion ?? question).options)
      const answer =
        details && !isFault(first) ? await details.fetchDetails(first, {}, send) : first
      if (isFault(answer)) throw noUsableAnswer([answer])
      return answer
    },
    checkConnection: () => checkLiveness(nc),
  }
}

/** Asks the monitoring ports of --monitor. */
export const createPortSource = (servers: Servers): TopSource => ({
  find: async (wanted) =>
    (await askOne(servers, {kind: 'VARZ', select: byNameOrId(wanted)})).server,
  ask: (question) => askOne(servers, {...question, onePage: true}),
})

/**
 * Returns a function that reads the state of one server repeatedly, also after it restarts. The
 * function takes the options of CONNZ. It throws a CliError if the first request fails. If a later
 * one fails, it returns the last reading with the problem.
 *
 * @param wanted name or id of the server
 * @param findNewName returns the name that the server has after an outage
 */
export function createTopReader(
  source: TopSource,
  wanted: string,
  findNewName: (name: string) => Promise<string>,
) {
  let name = wanted
  // Undefined until the server is found, and again after a failure: a restart changes its id.
  let server: ServerInfo | undefined
  // Undefined until the first reading has succeeded. `respondedAt` is by the monotonic clock.
  let lastSuccess: {reading: TopReading; respondedAt: number} | undefined

  return async (options: object): Promise<TopReading> => {
    try {
      server ??= await source.find(lastSuccess ? await findNewName(name) : name)
      name = server.name

      const maxWait = lastSuccess ? MAX_WAIT_MS : Infinity
      const [varz, connz] = await allInOrder([
        source.ask({kind: 'VARZ', server}, maxWait),
        source.ask({kind: 'CONNZ', server, options}, maxWait),
      ])
      const reading = toReading(varz, connz, lastSuccess?.reading)
      lastSuccess = {reading, respondedAt: performance.now()}
      return reading
    } catch (error) {
      if (!lastSuccess) throw error
      server = undefined
      source.checkConnection?.()
      return toOutdatedReading(lastSuccess.reading, lastSuccess.respondedAt)
    }
  }
}

function toReading(varz: ServerResponse, connz: ServerResponse, previous?: TopReading): TopReading {
  const {time} = varz.server
  const server = pickModelFields(varz.data, SERVER)
  const list = fitToModel(connz.data, {total: 0 as Integer, connections: [{}]})
  return {
    time,
    server,
    rates: previous && computeRates(server, previous, time),
    total: list.total,
    connections: list.connections.map((connection) => pickModelFields(connection, CONNECTION)),
  }
}

/** Repeats the last reading of a silent server; after MAX_AGE_MS, without its connections. */
function toOutdatedReading(reading: TopReading, respondedAt: number): TopReading {
  const connections = performance.now() - respondedAt < MAX_AGE_MS ? reading.connections : []
  return {...reading, connections, rates: undefined, problem: describeSilence(respondedAt)}
}

async function findServer(servers: Servers, wanted: string): Promise<ServerInfo> {
  const {answers} = await collectAnswers(servers, {kind: 'STATSZ', maxSilence: MAX_WAIT_MS})
  const found = answers.find(({server: {name, id}}) => name === wanted || id === wanted)
  if (found) return found.server
  throw noSuchServer(
    {name: wanted},
    answers.map(({server}) => server.name),
  )
}

function computeRates(server: typeof SERVER, last: TopReading, time: string): TopReading['rates'] {
  const elapsed = Date.parse(time) - Date.parse(last.time)
  const names = Object.keys(COUNTERS) as (keyof typeof COUNTERS)[]
  const rates = names.map((name) => [name, perSecond(server[name], last.server[name], elapsed)])
  return rates.every(([, rate]) => rate !== undefined) ? Object.fromEntries(rates) : undefined
}

/** For each value of --sort, the number that connections are ordered by, largest first. */
const ORDERS: {[order: string]: (connection: Connection) => number} = {
  cid: ({cid}) => -Number(cid),
  start: ({start}) => -Date.parse(start),
  subs: ({subscriptions}) => Number(subscriptions),
  pending: ({pending_bytes}) => Number(pending_bytes),
  msgs_to: ({out_msgs}) => Number(out_msgs),
  msgs_from: ({in_msgs}) => Number(in_msgs),
  bytes_to: ({out_bytes}) => Number(out_bytes),
  bytes_from: ({in_bytes}) => Number(in_bytes),
  last: ({last_activity}) => Date.parse(last_activity),
  idle: ({last_activity}) => -Date.parse(last_activity),
  uptime: ({start}) => -Date.parse(start),
  rtt: ({rtt}) => Number(parseNanoseconds(rtt) ?? 0),
}
export const SORT_ORDERS = Object.keys(ORDERS)

/** The first connections by an order, then by id. */
export function firstConnections(
  connections: Connection[],
  order: string,
  limit: number,
): Connection[] {
  const value = ORDERS[order]!
  return connections
    .toSorted((a, b) => value(b) - value(a) || Number(a.cid) - Number(b.cid))
    .slice(0, limit)
}

export type TopView = {
  sort: string
  /** Whether to list the subscriptions of each connection. */
  subs: boolean
  /** Whether to show exact numbers instead of `94.1K`. */
  raw: boolean
  /** Returns the name of a host by its address. */
  host: (ip: string) => string
}

const HEAD = [
  'HOST',
  'CID',
  'NAME',
  'SUBS',
  'PENDING',
  'MSGS_TO',
  'MSGS_FROM',
  'BYTES_TO',
  'BYTES_FROM',
  'LANG',
  'VERSION',
  'UPTIME',
  'LAST_ACTIVITY',
]
const DROPPED_FIRST = [
  'LAST_ACTIVITY',
  'VERSION',
  'LANG',
  'PENDING',
  'UPTIME',
  'SUBS',
  'BYTES_FROM',
  'BYTES_TO',
]

/** The server, followed by its connections. */
export function renderTop(
  {server, rates, total, connections, problem}: TopReading,
  view: TopView,
): Span {
  const {count, size} = view.raw
    ? {count: String, size: String}
    : {count: abbreviateCount, size: abbreviateSize}
  const traffic = (msgs: Integer, bytes: Integer, rate?: {msgs: number; bytes: number}) =>
    `Msgs: ${count(msgs)}  Bytes: ${size(bytes)}  ` +
    `Msgs/Sec: ${rate?.msgs.toFixed(1) ?? '-'}  Bytes/Sec: ${rate ? size(Math.round(rate.bytes)) : '-'}`
  const rows = toRows(connections, view, count, size)
  const options = {
    shorten: ['SUBSCRIPTIONS', 'NAME', 'HOST'],
    drop: DROPPED_FIRST,
  }

  return styled`NATS server version ${server.version} (uptime: ${server.uptime})${problem ? `, ${problem}` : ''}
Server: ${server.server_name}
  ID:   ${server.server_id}
  Load: CPU: ${server.cpu.toFixed(1).padStart(4)}%  Memory: ${size(server.mem)}  Slow Consumers: ${String(server.slow_consumers)}
  In:   ${traffic(server.in_msgs, server.in_bytes, rates && {msgs: rates.in_msgs, bytes: rates.in_bytes})}
  Out:  ${traffic(server.out_msgs, server.out_bytes, rates && {msgs: rates.out_msgs, bytes: rates.out_bytes})}

Connections Polled: ${connections.length}${total > connections.length ? ` of ${formatNumber(total)}` : ''}, by ${view.sort}
${renderTable('', getColumns(view), rows, {...options, plain: true})}`
}

/** The connections only, with exact numbers. */
export const renderDelimited = (
  {connections}: TopReading,
  view: TopView,
  delimiter: string,
): string => renderCsv(getColumns(view), toRows(connections, view, String, String), delimiter)

const getColumns = ({subs}: TopView) => (subs ? [...HEAD, 'SUBSCRIPTIONS'] : HEAD)

type Format = (value: Integer) => string

const toRows = (
  connections: Connection[],
  {subs, host}: TopView,
  count: Format,
  size: Format,
): string[][] =>
  connections.map((row) => [
    `${host(row.ip)}:${row.port}`,
    String(row.cid),
    row.name,
    count(row.subscriptions),
    size(row.pending_bytes),
    count(row.out_msgs),
    count(row.in_msgs),
    size(row.out_bytes),
    size(row.in_bytes),
    row.lang,
    row.version,
    row.uptime,
    row.last_activity && dateTime(new Date(row.last_activity)),
    ...(subs ? [row.subscriptions_list.join(', ')] : []),
  ])

/** Returns a format that gives `94.1K` or `941`. `units` has a letter for each power of `base`. */
const abbreviateWith = (base: number, units: string) => (value: Integer) => {
  const power = Math.min(
    units.length,
    Math.floor(Math.log(Math.max(1, Number(value))) / Math.log(base)),
  )
  return power === 0
    ? String(value)
    : `${(Number(value) / base ** power).toFixed(1)}${units[power - 1]}`
}
const abbreviateCount = abbreviateWith(1000, 'KMBT')
const abbreviateSize = abbreviateWith(1024, 'KMGT')

/** Do not delay the table for slow lookups: their names appear in a later round. */
const LOOKUP_WAIT_MS = 1000

/** Resolves addresses to host names. */
export class HostNames {
  private readonly names = new Map<string, string>()
  private readonly lookups = new Map<string, Promise<void>>()

  /** Looks up unknown addresses. */
  async find(hosts: {ip: string; port: number}[]): Promise<void> {
    for (const {ip, port} of hosts) {
      if (this.lookups.has(ip)) continue
      const lookup = lookupService(ip, port).then(
        ({hostname}) => void this.names.set(ip, hostname),
        () => {},
      )
      this.lookups.set(ip, lookup)
    }

    const done = new AbortController()
    await Promise.race([
      Promise.all(this.lookups.values()),
      delay(LOOKUP_WAIT_MS, done.signal).catch(() => {}),
    ])
    done.abort()
  }

  /** The host name of an address, or the address itself while none is known. */
  readonly of = (ip: string): string => this.names.get(ip) ?? ip
}
