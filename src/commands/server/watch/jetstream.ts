import {examples} from '#core/flags/flags.ts'
import {age, bytes, span} from '#core/output/human.ts'
import type {Answer, AnswerFault} from '#core/system-api/answer.ts'
import {conform, integers, pick} from '#core/system-api/conform.ts'
import {type Columns, sum} from '#topics/server/report.ts'
import {
  activityFlags,
  largestFirst,
  Poller,
  pollActivity,
  renderActivity,
  WatchCommand,
  type WatchOrders,
} from '#topics/server/watch.ts'

const FIGURES = {
  stats: {...integers('memory', 'storage', 'ha_assets'), api: integers('total', 'errors')},
  meta: {
    leader: '',
    ...integers('pending'),
    snapshot: {last_time: '', ...integers('last_duration')},
  },
}

/** Undefined for a server without JetStream. */
function read({server, data}: Answer) {
  if (!data.jetstream) return undefined

  const {stats, meta} = conform(data.jetstream, FIGURES)
  const {last_time, last_duration} = meta.snapshot
  return {
    leader: meta.leader === server.name,
    ...pick(stats, FIGURES.stats),
    api: pick(stats.api, FIGURES.stats.api),
    pending: meta.pending,
    // Without a snapshot, `last_time` is Go's zero time, in the year 1.
    snapshot: {last_time: last_time > '0002' ? last_time : '', last_duration},
  }
}
type Figures = NonNullable<ReturnType<typeof read>>
type Row = Figures & {name: string}
type Round = {
  time: string
  servers: Row[]
  totals: Omit<Figures, 'leader' | 'snapshot'> & {servers: number}
  missing: AnswerFault[]
}

const ORDERS: WatchOrders<Row> = {
  api: ['API Requests', (row) => row.api.total],
  assets: ['HA Assets', (row) => row.ha_assets],
  file: ['File Storage', (row) => row.storage],
  mem: ['Memory Storage', (row) => row.memory],
}

/** In the table, the figures of the API are columns. */
const withApiColumns = <R extends Pick<Row, 'api'>>({api, ...row}: R) => ({
  ...row,
  api_total: api.total,
  api_errors: api.errors,
})

const COLUMNS: Columns<ReturnType<typeof withApiColumns<Row>>> = {
  name: ['Server', (name: string, {leader}: {leader: boolean}) => `${name}${leader ? '*' : ''}`],
  ha_assets: 'HA Assets',
  memory: ['Memory', bytes],
  storage: ['File', bytes],
  api_total: 'API',
  api_errors: 'API Errors',
  pending: 'Pending',
  snapshot: ['Snapshot Time', describeSnapshot],
}

export default class ServerWatchJetstream extends WatchCommand<Round> {
  readonly impact = 'reads'
  static override summary = 'Watch JetStream activity'
  static override description = 'A * marks the meta leader.'
  static override aliases = ['server:watch:js', 'server:watch:jsz']
  static override examples = examples('--sort file', '--interval 1m --json')
  static override flags = activityFlags(ORDERS, 'assets')

  /** One line per refresh. */
  async run() {
    const {flags} = await this.parse(ServerWatchJetstream)
    const poller = new Poller(await this.servers(), {kind: 'STATSZ'}, read)

    const next = pollActivity(poller, (samples) => {
      const all = samples.flatMap(({server, now}): Row[] => (now ? [{name: server, ...now}] : []))
      const totals = {
        servers: all.length,
        ...sum(all, ['ha_assets', 'memory', 'storage', 'pending']),
        api: sum(
          all.map(({api}) => api),
          ['total', 'errors'],
        ),
      }

      return {servers: largestFirst(all, ORDERS, flags), totals}
    })

    const draw = ({servers, totals, missing}: Round) =>
      renderActivity('Server', ORDERS[flags.sort]!, COLUMNS, servers.map(withApiColumns), {
        totals: {name: `Totals (${totals.servers} Servers)`, ...withApiColumns(totals)},
        drop: ['snapshot', 'pending', 'api_errors'],
        missing,
      })
    await this.watch(next, draw, flags.interval)
  }
}

/** `31.11s ago (110µs)` */
function describeSnapshot({last_time, last_duration}: typeof FIGURES.meta.snapshot): string {
  return last_time && `${age(last_time, Date.now())} ago (${span(last_duration)})`
}
