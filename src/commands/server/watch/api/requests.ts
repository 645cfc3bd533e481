import type {Msg} from '@nats-io/nats-core'
import {UsageError} from '#core/base/errors.ts'
import {tryJson} from '#core/base/json.ts'
import {
  countFlag,
  durationFlag,
  examples,
  Flags,
  textOrNoneFlag,
  withDefaultsInHelp,
} from '#core/flags/flags.ts'
import {dateTime, formatNumber, goDuration} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {resolveAccountId} from '#core/system-api/account-id.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {interval, nameApiRequest, RequestCounts, WatchCommand} from '#topics/server/watch.ts'

/** In the system account, JetStream receives the requests of all accounts on these subjects. */
const API_SUBJECTS = '$JS.API.>'
/** The header with the client of a request. */
const CLIENT_HEADER = 'Nats-Request-Info'

type Round = {time: string; requests: ReturnType<RequestCounts['list']>}

export default class ServerWatchApiRequests extends WatchCommand<Round> {
  readonly impact = 'reads'
  static override summary = 'Watch JetStream API requests'
  static override aliases = ['server:watch:api:req']
  static override examples = examples('--account APP', '--no-record-consumer --rate 10s')
  static override flags = {
    account: textOrNoneFlag('NAME', 'Only requests of this account'),
    top: countFlag({char: 'n', default: 10, summary: 'Maximum number of rows; 0 for all'}),
    ...withDefaultsInHelp(
      {rate: durationFlag({summary: 'Time window in which to count requests'})},
      {rate: '1m'},
    ),
    'record-consumer': Flags.boolean({
      allowNo: true,
      default: true,
      summary: 'Count requests for each consumer separately, not by stream',
    }),
    compact: Flags.boolean({
      allowNo: true,
      default: true,
      summary: 'Omit the common prefix $JS.API',
    }),
    reverse: Flags.boolean({char: 'R', summary: 'Show the least frequent requests first'}),
    interval,
  }

  /** One line per refresh. */
  async run() {
    const {flags} = await this.parse(ServerWatchApiRequests)
    const {account, top, rate: windowMs = 60_000, reverse} = flags
    if (windowMs === 0) throw new UsageError('--rate must be greater than 0')

    // The request is sent so that the command fails outside the system account.
    const servers = await this.servers()
    await servers.ask({kind: 'STATSZ', expect: 1}, () => {})
    const wantedAccountId = account && (await resolveAccountId(servers, account))

    const counts = new RequestCounts(windowMs)
    const naming = {consumers: flags['record-consumer'], compact: flags.compact}
    const nc = await this.connect()
    let failure: Error | undefined

    nc.subscribe(API_SUBJECTS, {
      callback: (error, message) => {
        if (error) {
          failure = error
          return
        }
        const owner = readAccount(message)
        if (wantedAccountId && owner !== wantedAccountId) return
        counts.add({account: owner, request: nameApiRequest(message.subject, naming)})
      },
    })
    await nc.flush()

    const next = async (): Promise<Round> => {
      if (failure) throw failure
      const all = counts.list()
      const sorted = reverse ? all.reverse() : all
      return {time: new Date().toISOString(), requests: top === 0 ? sorted : sorted.slice(0, top)}
    }

    const draw = ({requests}: Round) => {
      if (requests.length === 0) return 'Waiting for requests...'
      const title = `Top ${requests.length} JetStream API requests in ${goDuration(windowMs)} at ${dateTime(new Date())}`
      const rows = requests.map((row) => [row.account, row.request, formatNumber(row.requests)])
      return renderTable(title, ['Account', 'Request', 'Requests'], rows, {
        shorten: ['Request', 'Account'],
      })
    }

    await this.watch(next, draw, flags.interval)
  }
}

/** The account of a request, or '' if unknown. */
const readAccount = ({headers}: Msg): string =>
  fitToModel(tryJson(headers?.get(CLIENT_HEADER) ?? ''), {acc: ''}).acc
