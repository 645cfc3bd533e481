// Each server on the route of a traced message sends a report, called a hop. A trace begins with a
// probe: a copy of the message that is not delivered, and that does not wait long for missing
// reports. If any server reports the probe, the final message follows when it is to be delivered,
// or when other reports were missing.

import {createInbox, type NatsConnection} from '@nats-io/nats-core'
import {CliError, deferredRejection, ExitCode} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import type {Integer} from '#core/base/integers.ts'
import {tryJson} from '#core/base/json.ts'
import {firstVersion, serverHas} from '#core/base/server-versions.ts'
import {encodeHeaders, type HeaderList} from '#core/message/headers.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import {formatWaitedTime} from '#core/output/human.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {encodedHeaders, inboxPrefix} from '#core/wire/internals.ts'
import {ResponseWait} from '#core/wire/wait.ts'

/** A probe waits for the next report this many times as long as the previous ones took together. */
const SILENCE_FACTOR = 10
const MIN_SILENCE_MS = 300

export const canTrace = ({info}: NatsConnection): boolean =>
  serverHas(info?.version ?? '', 'tracing')

/**
 * Publishes a traced message (ADR-41), and returns the reports of the servers on its route in
 * order. Late reports are missing.
 *
 * @throws CliError if the server is too old, because it would deliver the message, or does not
 *   answer in time (6)
 */
export async function traceMessage(
  nc: NatsConnection,
  {subject, headers = [], data}: Outgoing,
  {deliver, timeout}: {deliver: boolean; timeout: number},
): Promise<[Hop, ...Hop[]]> {
  const {version = ''} = nc.info ?? {}
  if (!canTrace(nc)) {
    throw new CliError(`the server, version ${version}, cannot trace messages: nothing was sent`, {
      hint: `tracing needs nats-server ${firstVersion('tracing')} or newer`,
    })
  }

  const inbox = createInbox(inboxPrefix(nc))
  const refused = deferredRejection()
  let latest: TracedMessage | undefined
  const subscription = nc.subscribe(`${inbox}.*`, {
    callback: (error, report) => {
      if (error) return refused.fail(error)
      if (report.subject !== latest?.reportSubject) return
      const hop = readHop(report.string())
      if (hop) latest.add(hop)
    },
  })

  const send = (attempt: 'probe' | 'final'): Promise<Hop[]> => {
    const isProbe = attempt === 'probe'
    const reportSubject = `${inbox}.${isProbe ? 1 : 2}`
    const only: HeaderList = deliver && !isProbe ? [] : [['Nats-Trace-Only', 'true']]
    const block = encodeHeaders([...headers, ['Nats-Trace-Dest', reportSubject], ...only])
    latest = new TracedMessage(nc, reportSubject, {timeout, isProbe})
    nc.publish(subject, data, {headers: encodedHeaders(block)})
    const hops = latest.waitForHops(refused.failed)
    // The trace reports missing permissions.
    ifSuccessful(nc.flush())
    return hops
  }

  try {
    // The probe comes first, because a server behind a gateway may not know our subscription yet,
    // and its first report would be lost.
    let hops = await send('probe')
    if (hops.length > 0 && (deliver || !isComplete(hops))) hops = await send('final')
    const [first, ...others] = hops.sort((a, b) => (a.hop < b.hop ? -1 : 1))
    if (first) return [first, ...others]
  } finally {
    if (!nc.isClosed()) subscription.unsubscribe()
  }

  throw new CliError(
    `no trace received from the server within ${formatWaitedTime(timeout, latest!.started)}`,
    {
      exitCode: ExitCode.Timeout,
      hint: 'raise --timeout to wait longer',
    },
  )
}

type WaitOptions = {timeout: number; isProbe: boolean}

/** Collects the reports about one published message. */
class TracedMessage {
  readonly reportSubject: string
  readonly started = performance.now()
  private readonly nc: NatsConnection
  private readonly options: WaitOptions
  private readonly hops: Hop[] = []
  private readonly ended = Promise.withResolvers<void>()
  private cancelTimer = () => {}

  constructor(nc: NatsConnection, reportSubject: string, options: WaitOptions) {
    this.nc = nc
    this.reportSubject = reportSubject
    this.options = options
  }

  /** Waits until the route is complete, or the time is up. Call it after publishing. */
  async waitForHops(refusal: Promise<never>): Promise<Hop[]> {
    this.endWaitAfter(this.options.timeout)
    await Promise.race([this.ended.promise, refusal]).finally(() => this.cancelTimer())
    return this.hops
  }

  add(hop: Hop): void {
    this.hops.push(hop)
    this.cancelTimer()
    const {timeout, isProbe} = this.options
    const elapsed = performance.now() - this.started
    const silence = isProbe ? Math.max(MIN_SILENCE_MS, SILENCE_FACTOR * elapsed) : timeout
    if (isComplete(this.hops)) this.ended.resolve()
    else this.endWaitAfter(Math.max(1, Math.min(silence, timeout - elapsed)))
  }

  private endWaitAfter(ms: number): void {
    this.cancelTimer = new ResponseWait(this.nc).after(ms, this.ended.resolve)
  }
}

/** Whether there is a report from the first server, and from each that was sent the message. */
function isComplete(hops: Hop[]): boolean {
  const reported = new Set(hops.map(({hop}) => hop))
  const isReported = (step: Step) =>
    step.type !== 'egress' || !step.hop || step.error !== undefined || reported.has(step.hop)
  return reported.has('') && hops.every(({steps}) => steps.every(isReported))
}

/**
 * Kinds of connections in the order of their numbers in the protocol: name, label of their IDs, and
 * arrow.
 */
export const KINDS = {
  client: ['Client', 'cid', '--C'],
  router: ['Router', 'rid', '-->'],
  gateway: ['Gateway', 'gid', '==>'],
  system: ['System', 'id', '--C'],
  leafnode: ['Leafnode', 'lid', '~~>'],
  jetstream: ['JetStream', 'id', '--J'],
  account: ['Account', 'id', '--C'],
} as const
export type Kind = keyof typeof KINDS

export type Connection = {kind: Kind; id: Integer; name?: string}

/**
 * A step of a server, or the error that prevented it. Times are RFC 3339, by the clock of the
 * server.
 */
export type Step = {time: string; error?: string} & (
  | {type: 'mapping'; to: string}
  /** The message goes to another account, which imports the subject. */
  | {type: 'stream export'; account: string; to: string}
  /** The message goes to the account of an imported service. */
  | {type: 'service import'; account: string; from: string; to: string}
  /** `hop` is that of the next server; absent for a client. */
  | ({type: 'egress'; account: string; subject?: string; queue?: string; hop?: string} & Connection)
  /** `stored` is false if no consumer of an interest stream wants the message. */
  | {type: 'jetstream'; stream: string; subject: string; stored: boolean}
)

/** The report of one server about a traced message (ADR-41). */
export type Hop = {
  /**
   * '' for the first server, `1.2` for the second server to which the first of its neighbours sent
   * the message.
   */
  hop: string
  server: {name: string; id: string; cluster: string; version: string}
  time: string
  from: Connection & {account: string; subject: string}
  /** Why the server rejected the message. */
  error?: string
  steps: Step[]
}

const EVENT = {
  type: '',
  ts: '',
  kind: 0,
  cid: 0 as Integer,
  name: '',
  acc: '',
  error: '',
  subj: '',
  from: '',
  to: '',
  sub: '',
  queue: '',
  hop: '',
  stream: '',
  subject: '',
  nointerest: false,
}
const TRACE = {
  server: {name: '', id: '', cluster: '', ver: '', time: ''},
  request: {header: {'Nats-Trace-Hop': ['']}},
  events: [EVENT],
}

function readHop(text: string): Hop | undefined {
  const {server, request, events} = fitToModel(tryJson(text) as typeof TRACE, TRACE)
  const {name, id, cluster, ver} = server
  if (!id) return undefined

  const {ts, acc, subj, error, ...connection} = events.find(({type}) => type === 'in') ?? EVENT
  return {
    hop: request.header['Nats-Trace-Hop'][0] ?? '',
    server: {name, id, cluster, version: ver},
    time: ts || server.time,
    from: {...toConnection(connection), account: acc, subject: subj},
    error: error || undefined,
    steps: events.flatMap((event) => readStep(event, acc) ?? []),
  }
}

/** @param own the account of the publisher */
function readStep(event: typeof EVENT, own: string): Step | undefined {
  const {type, acc: account, from, to, sub, queue, hop, stream, subject, nointerest, error} = event
  const common = {time: event.ts, error: error || undefined}
  if (type === 'sm') return {type: 'mapping', ...common, to}
  if (type === 'se') return {type: 'stream export', ...common, account, to}
  if (type === 'si') return {type: 'service import', ...common, account, from, to}
  if (type === 'js') {
    return {type: 'jetstream', ...common, stream, subject, stored: !nointerest && !error}
  }
  if (type !== 'eg') return undefined

  const details = {subject: sub || undefined, queue: queue || undefined, hop: hop || undefined}
  return {type: 'egress', ...common, ...toConnection(event), account: account || own, ...details}
}

const toConnection = ({
  kind,
  cid,
  name,
}: Pick<typeof EVENT, 'kind' | 'cid' | 'name'>): Connection => ({
  kind: (Object.keys(KINDS) as Kind[])[kind] ?? 'client',
  id: cid,
  name: name || undefined,
})

export function toRoute(subject: string, delivered: boolean, hops: Hop[]) {
  const steps = hops.flatMap((hop) => hop.steps)
  const sent = steps.filter(
    (step) => step.type === 'egress' || (step.type === 'jetstream' && step.stored),
  )
  const good = sent.filter((step) => !step.error)
  const kinds = good.map((step) => (step.type === 'egress' ? step.kind : 'jetstream'))
  const egress: {[kind in Kind]?: number} = {}
  for (const kind of kinds) egress[kind] = (egress[kind] ?? 0) + 1

  return {
    subject,
    /** Whether the message was delivered, and not only traced. */
    delivered,
    /** Number of clients and streams. */
    recipients: good.filter((step) => step.type !== 'egress' || !step.hop).length,
    /** Servers and accounts without a report. */
    untraced: hops.flatMap((hop) => listUntraced(hop, hops)),
    /** Number of sent messages by the kind of recipient. */
    egress,
    hops,
  }
}

const listUntraced = (hop: Hop, hops: Hop[]): string[] =>
  hop.steps.flatMap((step) => {
    if (entersUntracedAccount(step, hop)) return [`account ${step.account}`]
    if (step.type !== 'egress' || !step.hop) return []
    const isTooOld = /does not support message tracing/.test(step.error ?? '')
    const isLost = step.error ? isTooOld : !hops.some(({hop}) => hop === step.hop)
    return isLost ? [`server ${step.name}`] : []
  })

/**
 * Whether another account received the message and did not report it, without `allow_trace` or
 * subscribers. A JetStream step has no account, so it may be the report of that account.
 */
export function entersUntracedAccount(
  step: Step,
  {steps}: Hop,
): step is Extract<Step, {type: 'stream export' | 'service import'}> {
  if (step.type !== 'stream export' && step.type !== 'service import') return false
  return !steps.some(
    (other) =>
      other.type === 'jetstream' || (other.type === 'egress' && other.account === step.account),
  )
}
