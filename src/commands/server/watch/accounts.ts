import {type Integer, maxInteger} from '#core/base/integers.ts'
import {examples} from '#core/flags/flags.ts'
import type {AnswerFault, ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel, integerFields, pickModelFields, textFields} from '#core/system-api/conform.ts'
import type {Columns} from '#topics/server/report.ts'
import {
  activityFlags,
  largestFirst,
  NO_TRAFFIC,
  Poller,
  pollActivity,
  renderActivity,
  type ServerSample,
  showTraffic,
  total,
  totalTraffic,
  trafficRate,
  WatchCommand,
  type WatchOrders,
} from '#topics/server/watch.ts'

const ACCOUNT = {
  ...textFields('acc', 'name'),
  ...integerFields('conns', 'leafnodes', 'num_subscriptions', 'slow_consumers'),
  sent: NO_TRAFFIC,
  received: NO_TRAFFIC,
}
type Account = typeof ACCOUNT

/** The accounts with connections to a server, by id. */
const readActiveAccounts = ({data}: ServerResponse) => {
  const {account_statz} = fitToModel(data, {account_statz: [ACCOUNT]})
  const used = account_statz.filter(({conns, leafnodes}) => conns > 0 || leafnodes > 0)
  return new Map(used.map((account) => [account.acc, pickModelFields(account, ACCOUNT)]))
}

/** An account's activity on all servers. */
function toRow(id: string, samples: ServerSample<Map<string, Account>>[]) {
  const perServer = samples.flatMap(({now, before, elapsed}) => {
    const account = now.get(id)
    return account ? [{now: account, before: before?.get(id), elapsed}] : []
  })
  const sum = (of: (account: Account) => Integer) => total(perServer.map(({now}) => of(now)))

  const rate = (field: 'sent' | 'received') => {
    const rates = perServer.flatMap(
      ({now, before, elapsed}) => trafficRate(now[field], before?.[field], elapsed) ?? [],
    )
    return rates.length > 0 ? totalTraffic(rates) : undefined
  }

  return {
    name: perServer[0]!.now.name || id,
    id,
    servers: perServer.length,
    conns: sum(({conns}) => conns),
    leafnodes: sum(({leafnodes}) => leafnodes),
    // Each server counts the subscriptions of its whole cluster.
    subscriptions: perServer.map(({now}) => now.num_subscriptions).reduce(maxInteger, 0),
    slow_consumers: sum(({slow_consumers}) => slow_consumers),
    sent: totalTraffic(perServer.map(({now}) => now.sent)),
    received: totalTraffic(perServer.map(({now}) => now.received)),
    sent_per_second: rate('sent'),
    received_per_second: rate('received'),
  }
}

type Row = ReturnType<typeof toRow>
type Round = {time: string; accounts: Row[]; missing: AnswerFault[]}

const ORDERS: WatchOrders<Row> = {
  conns: ['Connections', (row) => row.conns],
  recvb: ['Received Bytes', (row) => row.received.bytes],
  recvm: ['Received Messages', (row) => row.received.msgs],
  sentb: ['Sent Bytes', (row) => row.sent.bytes],
  sentm: ['Sent Messages', (row) => row.sent.msgs],
  slow: ['Slow Consumers', (row) => row.slow_consumers],
  subs: ['Subscriptions', (row) => row.subscriptions],
}

const COLUMNS: Columns<Row> = {
  name: 'Account',
  servers: 'Servers',
  conns: 'Connections',
  leafnodes: 'Leafnodes',
  subscriptions: 'Subscriptions',
  slow_consumers: 'Slow',
  sent: ['Sent', showTraffic],
  received: ['Received', showTraffic],
  sent_per_second: ['Sent / s', showTraffic],
  received_per_second: ['Received / s', showTraffic],
}

export default class ServerWatchAccounts extends WatchCommand<Round> {
  readonly impact = 'reads'
  static override summary = 'Watch account activity'
  static override aliases = ['server:watch:account', 'server:watch:acct']
  static override examples = examples('--sort sentb', '--interval 1m --json')
  static override flags = activityFlags(ORDERS, 'conns')

  /** One line per refresh. Rates are absent in the first one and after a server has restarted. */
  async run() {
    const {flags} = await this.parse(ServerWatchAccounts)
    // Without `include_unused`, a server that has no active accounts would not respond.
    const poller = new Poller(
      await this.servers({}, 'either'),
      {kind: 'STATZ', options: {include_unused: true}},
      readActiveAccounts,
    )

    const next = pollActivity(poller, (samples) => {
      const ids = new Set(samples.flatMap(({now}) => [...now.keys()]))
      const accounts = [...ids].map((id) => toRow(id, samples))
      return {accounts: largestFirst(accounts, ORDERS, flags)}
    })

    const draw = ({accounts, missing}: Round) =>
      renderActivity('Account', ORDERS[flags.sort]!, COLUMNS, accounts, {
        drop: ['slow_consumers', 'leafnodes', 'received', 'sent', 'servers', 'subscriptions'],
        missing,
      })
    await this.watch(next, draw, flags.interval)
  }
}
