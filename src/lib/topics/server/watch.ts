import {CliError} from '#core/base/errors.ts'
import {compareValues, type Integer, perSecond, plus} from '#core/base/integers.ts'
import {NatsCommand} from '#core/command.ts'
import {countFlag, durationFlag, Flags, withDefaultsInHelp} from '#core/flags/flags.ts'
import {bytes, counted, dateTime, formatNumber, goDuration} from '#core/output/human.ts'
import {showLive} from '#core/output/live/live-screen.ts'
import {styled, type Text} from '#core/output/sanitize.ts'
import {isOutputTerminal, rows as windowRows} from '#core/output/terminal.ts'
import type {AnswerFault, ServerResponse} from '#core/system-api/answer.ts'
import {describeFaults, type ServerQuestion, type Servers} from '#core/system-api/servers.ts'
import {type Columns, reportTable, type TableLayout} from './report.ts'

const INTERVAL_MS = 2000
/** Lines of a table besides its rows, including totals and missing servers. */
const FRAME_LINES = 10

/** For each value of --sort: a title, and the number that rows are ordered by, largest first. */
export type WatchOrders<T> = {[key: string]: [title: string, value: (row: T) => Integer]}

export const {interval} = withDefaultsInHelp(
  {interval: durationFlag({summary: 'Time between updates'})},
  {interval: '2s'},
)

export const activityFlags = <T>(orders: WatchOrders<T>, defaultSort: string) => ({
  sort: Flags.string({
    options: Object.keys(orders),
    default: defaultSort,
    summary: 'Order of the rows, largest first',
  }),
  number: countFlag({
    char: 'n',
    default: 0,
    summary: 'Maximum number of rows; 0 for as many as fit the window',
  }),
  interval,
})

/** Base of the commands that update a table until they are interrupted. */
export abstract class WatchCommand<Round extends object> extends NatsCommand<Round> {
  protected watch(
    next: () => Promise<Round>,
    draw: (round: Round) => Text,
    interval = INTERVAL_MS,
  ): Promise<void> {
    return showLive(next, draw, {interval, interrupt: this.interrupt, json: this.jsonOutput})
  }
}

/** Each round of `server watch` has a summary of the responses, and the missing servers. */
export const pollActivity =
  <T, Summary>(poller: Poller<T>, summarize: (samples: ServerSample<T>[]) => Summary) =>
  async (): Promise<{time: string; missing: AnswerFault[]} & Summary> => {
    const {samples, missing} = await poller.next()
    return {time: new Date().toISOString(), ...summarize(samples), missing}
  }

/** Orders rows by the flags from `activityFlags`, and equal ones by name to keep them in place. */
export function largestFirst<T extends {name: string}>(
  rows: T[],
  orders: WatchOrders<T>,
  {sort, number: limit}: {sort: string; number: number},
): T[] {
  const [, value] = orders[sort]!
  const sorted = rows.toSorted(
    (a, b) => compareValues(value(b), value(a)) || (a.name < b.name ? -1 : 1),
  )
  return limit === 0 ? sorted : sorted.slice(0, limit)
}

export type WatchedTraffic = {msgs: Integer; bytes: Integer}
export const NO_TRAFFIC: WatchedTraffic = {msgs: 0, bytes: 0}

/** Traffic per second; undefined without an earlier value, or after a restart of the server. */
export function trafficRate(
  now: WatchedTraffic,
  before: WatchedTraffic | undefined,
  milliseconds: number,
): WatchedTraffic | undefined {
  const msgs = before && perSecond(now.msgs, before.msgs, milliseconds)
  const size = before && perSecond(now.bytes, before.bytes, milliseconds)
  return msgs === undefined || size === undefined
    ? undefined
    : {msgs: Math.round(msgs), bytes: Math.round(size)}
}

/** `902 / 567 KiB`, or `-` if unknown. */
export const showTraffic = (traffic: WatchedTraffic | undefined): string =>
  traffic ? `${formatNumber(traffic.msgs)} / ${bytes(traffic.bytes)}` : '-'

export const total = (values: Integer[]): Integer => values.reduce(plus, 0)
export const totalTraffic = (values: WatchedTraffic[]): WatchedTraffic => ({
  msgs: total(values.map(({msgs}) => msgs)),
  bytes: total(values.map(({bytes}) => bytes)),
})

/** A table with as many rows as fit the window, followed by the missing servers. */
export function renderActivity<R extends {name: string}>(
  what: 'Server' | 'Account',
  [orderTitle]: [title: string, unknown],
  columns: Columns<R>,
  rows: R[],
  {missing, ...layout}: TableLayout<R> & {missing: AnswerFault[]},
): Text {
  const shown = isOutputTerminal() ? rows.slice(0, Math.max(1, windowRows() - FRAME_LINES)) : rows
  const title = `Top ${shown.length} ${what} activity by ${orderTitle} at ${dateTime(new Date())}`
  const table = reportTable(title, columns, shown, {
    ...layout,
    unknown: '-',
    shorten: ['name'],
  }).text()
  return missing.length === 0
    ? table
    : styled`${table}\n${counted(missing.length, 'server')} missing: ${describeFaults(missing)}`
}

/** How long the last response of a server remains valid, in milliseconds. */
export const MAX_AGE_MS = 35_000
/** Stop waiting for slow servers after this time; their responses count in the next round. */
const MAX_SILENCE_MS = 500

/**
 * `no answer for 12s`.
 *
 * @param respondedAt time of the last response, by the monotonic clock
 */
export const describeSilence = (respondedAt: number): string =>
  `no answer for ${goDuration(Math.round((performance.now() - respondedAt) / 1000) * 1000)}`

/** The last two responses of a server. */
export type ServerSample<T> = {
  server: string
  now: T
  before: T | undefined
  /** Milliseconds between the two by the server's clock; 0 after the first response. */
  elapsed: number
}

/** Sends the same request to all servers repeatedly, and tolerates missing servers. */
export class Poller<T> {
  private readonly servers: Servers
  private readonly question: ServerQuestion
  private readonly read: (answer: ServerResponse) => T
  private readonly sampleByName = new Map<
    string,
    ServerSample<T> & {id: string; time: number; respondedAt: number}
  >()
  /** How often a server has answered with a new id, since the first round. */
  private restartCount = 0

  /** @param read extracts the data to keep */
  constructor(servers: Servers, question: ServerQuestion, read: (answer: ServerResponse) => T) {
    this.servers = servers
    this.question = {...question, maxSilence: MAX_SILENCE_MS}
    this.read = read
  }

  /**
   * The samples of the last 35 seconds, and the servers that did not respond now.
   *
   * @throws CliError if no server responds the first time
   */
  async next(): Promise<{samples: ServerSample<T>[]; missing: AnswerFault[]}> {
    const started = performance.now()
    const faults = await this.ask()
    const now = performance.now()
    const samples = [...this.sampleByName.values()]
    const silent = samples
      .filter(({respondedAt}) => respondedAt < started)
      .map(({server, respondedAt}) => ({server, problem: describeSilence(respondedAt)}))
    return {
      samples: samples.filter(({respondedAt}) => now - respondedAt < MAX_AGE_MS),
      missing: [...silent, ...this.selectNeverAnswered(faults, silent.length)],
    }
  }

  /**
   * The faults of servers that have no sample. Servers count each other by id, so a fault without a
   * name can stand for a silent server, or for the earlier id of a restarted one. One such fault is
   * dropped for each of these.
   */
  private selectNeverAnswered(faults: AnswerFault[], silentCount: number): AnswerFault[] {
    const named = faults.filter(
      ({server}) => server !== undefined && !this.sampleByName.has(server),
    )
    const unnamed = faults.filter(({server}) => server === undefined)
    return [...named, ...unnamed.slice(silentCount + this.restartCount)]
  }

  /** Once any server has answered, a request that fails with a CliError returns no faults. */
  private async ask(): Promise<AnswerFault[]> {
    try {
      return (await this.servers.ask(this.question, (answer) => this.recordAnswer(answer))).faults
    } catch (error) {
      if (this.sampleByName.size === 0 || !(error instanceof CliError)) throw error
      return []
    }
  }

  private recordAnswer(answer: ServerResponse): void {
    const {name, id} = answer.server
    const server = name || id
    const time = Date.parse(answer.server.time)
    const last = this.sampleByName.get(server)
    if (last && last.id !== id) this.restartCount++
    const elapsed = last ? time - last.time : 0
    const respondedAt = performance.now()

    this.sampleByName.set(server, {
      id,
      server,
      now: this.read(answer),
      before: last?.now,
      elapsed,
      time,
      respondedAt,
    })
  }
}

/** The period of request counts is divided into this many time slots. */
const SLOT_COUNT = 60

export type ApiRequest = {account: string; request: string}

/** Counts requests by account and subject over a sliding period. */
export class RequestCounts {
  private readonly slotMs: number
  /** The counts of each slot, by its number and then by `ACCOUNT REQUEST`. */
  private readonly countsBySlot = new Map<number, Map<string, number>>()

  /** @param period in milliseconds */
  constructor(period: number) {
    this.slotMs = period / SLOT_COUNT
  }

  add({account, request}: ApiRequest, now = performance.now()): void {
    const slot = Math.floor(now / this.slotMs)
    const counts = this.countsBySlot.getOrInsert(slot, new Map())
    const key = `${account} ${request}`
    counts.set(key, (counts.get(key) ?? 0) + 1)
  }

  /** The most frequent requests first, then by account and request. */
  list(now = performance.now()): (ApiRequest & {requests: number})[] {
    const sums = new Map<string, number>()
    for (const [slot, counts] of this.countsBySlot) {
      if (slot <= Math.floor(now / this.slotMs) - SLOT_COUNT) this.countsBySlot.delete(slot)
      else for (const [key, count] of counts) sums.set(key, (sums.get(key) ?? 0) + count)
    }

    return [...sums]
      .sort(([keyA, countA], [keyB, countB]) => countB - countA || (keyA < keyB ? -1 : 1))
      .map(([key, requests]) => {
        // Only the account may contain spaces.
        const space = key.lastIndexOf(' ')
        return {account: key.slice(0, space), request: key.slice(space + 1), requests}
      })
  }
}

/**
 * The name under which a request such as `$JS.API.CONSUMER.INFO.ORDERS.DISPATCH` is counted.
 *
 * @param consumers whether to count each consumer separately, instead of as `*`
 * @param compact whether to omit `$JS.API.`
 */
export function nameApiRequest(
  subject: string,
  {consumers, compact}: {consumers: boolean; compact: boolean},
): string {
  const [, prefix = '', request = ''] = /^(\$JS\.API\.)?(.*)$/s.exec(subject)!
  // DURABLE.CREATE and others have two tokens before the stream.
  const stream = /^CONSUMER\.(?:(?:DURABLE|MSG|LEADER)\.)?[^.]+\.[^.]+(?=\.)/.exec(request)?.[0]
  return (compact ? '' : prefix) + (!consumers && stream ? `${stream}.*` : request)
}
