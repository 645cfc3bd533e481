import {duration} from '#core/output/human.ts'
import {type Row, renderRecord} from '#core/output/layout/record.ts'
import {
  type Connection,
  entersUntracedAccount,
  type Hop,
  KINDS,
  type Kind,
  type Step,
  type toRoute,
} from './trace.ts'

type Route = ReturnType<typeof toRoute>

const FAILED = '--X'

/** Formats a route as a tree: the steps of a server, and below them those of the next one. */
export function renderRoute({subject, delivered, egress, hops}: Route, timestamps = false): string {
  const lines = renderNext(hops[0]!.hop, hops, timestamps)
  const counts = Object.entries(egress).map(([kind, count]): Row => [KINDS[kind as Kind][0], count])
  return [
    `Tracing message route to subject ${subject}${delivered ? ' with delivery to the final destination' : ''}\n`,
    ...lines,
    '\nLegend: Client: --C Router: --> Gateway: ==> Leafnode: ~~> JetStream: --J Error: --X\n',
    ...(counts.length > 0 ? [renderRecord('Egress Count:', [{rows: counts}])] : []),
  ].join('\n')
}

/** @param cluster that of the previous server; a cluster is only shown where it changes */
function renderHop(hop: Hop, hops: Hop[], timestamps: boolean, cluster = ''): string[] {
  const {server, from, error, steps} = hop
  const stamp = (time: string) => (timestamps ? `[${duration(between(hops[0]!.time, time))}] ` : '')
  const where = server.cluster === cluster ? '' : ` cluster:${quote(server.cluster)}`
  const head = `${stamp(hop.time)}${formatConnection(from)}${where} server:${quote(server.name)} version:${quote(server.version)}`
  const goesOn = steps.some(
    (step) =>
      step.type === 'egress' || step.type === 'jetstream' || entersUntracedAccount(step, hop),
  )
  const failure = error || (goesOn ? undefined : 'No active interest')

  return [
    head,
    ...steps.flatMap((step) => {
      const [first = '', ...more] = renderStep(step, hop)
      const next =
        step.type === 'egress' && step.hop && !step.error
          ? renderNext(step.hop, hops, timestamps, server.cluster)
          : []
      return [stamp(step.time) + first, ...more, ...next.map((line) => `    ${line}`)]
    }),
    ...(failure ? [`${FAILED} ${failure}`] : []),
  ]
}

function renderNext(next: string, hops: Hop[], timestamps: boolean, cluster = ''): string[] {
  const received = hops.filter(({hop}) => hop === next)
  if (received.length === 0) return [`${FAILED} This server did not answer`]
  return received.flatMap((hop) => renderHop(hop, hops, timestamps, cluster))
}

function renderStep(step: Step, hop: Hop): string[] {
  const {error} = step
  const end = error ? `: ${error}` : ''
  if (step.type === 'mapping') return [`    Mapping subject:${quote(step.to)}${end}`]

  if (step.type === 'egress') {
    const queue = step.queue ? ` queue:${quote(step.queue)}` : ''
    const subject = step.subject ? ` subject:${quote(step.subject)}` : ''
    return [
      `${error ? FAILED : KINDS[step.kind][2]} ${formatConnection(step)}${subject}${queue}${end}`,
    ]
  }

  if (step.type === 'jetstream') {
    const stream = `stream:${quote(step.stream)}`
    if (step.stored) {
      return [`--J JetStream action:"stored" ${stream} subject:${quote(step.subject)}`]
    }
    return [`${FAILED} JetStream ${stream}${end || ': not stored, as no consumer is interested'}`]
  }

  const {account, to} = step
  const isExport = step.type === 'stream export'
  const line = `    ${isExport ? 'Stream Export' : 'Service Import'} account:${quote(account)} subject:${quote(to)}${end}`
  if (!entersUntracedAccount(step, hop)) return [line]

  const why = isExport
    ? 'its import has no allow_trace'
    : 'it has no subscribers, or the export has no allow_trace'
  return [line, `${FAILED} Not traced in account ${account}: ${why}`]
}

function formatConnection({kind, name, id}: Connection): string {
  const [title, label] = KINDS[kind]
  return `${title}${name ? ` ${quote(name)}` : ''} ${label}:${id}`
}

const quote = (text: string) => JSON.stringify(text)

/**
 * The difference of RFC 3339 times in milliseconds, to the nanosecond, which Date does not support.
 */
function between(start: string, end: string): number {
  const rest = (time: string) => Number(/\.\d{3}(\d+)/.exec(time)?.[1]?.padEnd(6, '0') ?? 0) / 1e6
  return Date.parse(end) - Date.parse(start) + rest(end) - rest(start) || 0
}
