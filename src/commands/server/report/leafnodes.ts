import {examples, textOrNoneFlag} from '#core/flags/flags.ts'
import {bytes, nanoDuration} from '#core/output/human.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel, integerFields, pickModelFields, textFields} from '#core/system-api/conform.ts'
import {
  address,
  type Columns,
  ReportCommand,
  reportArgs,
  reportFlags,
  rowReport,
  sortFlag,
  TRAFFIC_SORTS,
  toNanoseconds,
} from '#topics/server/report.ts'

const LEAF = {
  ...textFields('name', 'account', 'ip', 'rtt', 'compression'),
  ...integerFields('in_msgs', 'out_msgs', 'in_bytes', 'out_bytes', 'subscriptions'),
  port: 0,
  is_spoke: false,
}

const toRows = ({server, data}: ServerResponse) =>
  fitToModel(data.leafs, [{}]).map((leaf) => {
    const {ip, port, rtt, is_spoke: spoke, ...others} = pickModelFields(leaf, LEAF)
    return {
      server: server.name,
      ...others,
      address: address(ip, port),
      rtt: toNanoseconds(rtt),
      spoke,
    }
  })
type Row = ReturnType<typeof toRows>[number]

const COLUMNS: Columns<Row> = {
  server: 'Server',
  name: 'Name',
  account: 'Account',
  address: 'Address',
  rtt: ['RTT', nanoDuration],
  in_msgs: 'Msgs In',
  out_msgs: 'Msgs Out',
  in_bytes: ['Bytes In', bytes],
  out_bytes: ['Bytes Out', bytes],
  subscriptions: 'Subs',
  compression: 'Compressed',
  spoke: 'Spoke',
}

const SORTS = {
  server: 'server',
  name: 'name',
  account: 'account',
  subs: 'subscriptions',
  ...TRAFFIC_SORTS,
} as const

export default class ServerReportLeafnodes extends ReportCommand {
  readonly impact = 'reads'
  static override summary = 'Report on leaf node connections'
  static override description =
    'The spoke of a connection is the leaf node; the other side is the hub.'
  static override aliases = ['server:report:leaf', 'server:report:leafz']
  static override examples = examples('', '--account APP --csv')
  static override args = reportArgs
  static override commonFlags = ['account', 'sort', 'watch', 'json']
  static override flags = {
    account: textOrNoneFlag('ACCOUNT', 'Only leaf nodes connected to this account'),
    sort: sortFlag(SORTS, 'server'),
    ...reportFlags,
  }

  async run() {
    const {args, flags} = await this.parse(ServerReportLeafnodes)
    const report = rowReport({
      kind: 'LEAFZ',
      title: 'Leafnode Report',
      columns: COLUMNS,
      rowsOf: toRows,
      options: {account: flags.account},
      order: {...flags, by: SORTS[flags.sort], ties: ['server', 'name', 'account', 'address']},
      shorten: ['name', 'account'],
      drop: ['compression', 'spoke', 'subscriptions', 'out_msgs', 'in_msgs', 'rtt', 'address'],
    })
    return this.report(flags, args.limit, report)
  }
}
