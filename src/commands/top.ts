import {CliError, ExitCode} from '#core/base/errors.ts'
import {delay} from '#core/base/timer.ts'
import {NatsCommand} from '#core/command.ts'
import {
  Args,
  countFlag,
  examples,
  Flags,
  numberFlag,
  numberLimit,
  textFlag,
  withDefaultsInHelp,
} from '#core/flags/flags.ts'
import {writePrivateReport} from '#core/os/output-file.ts'
import {showLive} from '#core/output/live/live-screen.ts'
import {monitor, parseSeconds} from '#core/system-api/flags.ts'
import {findOnlyServerName, nameAfterOutage} from '#core/system-api/servers.ts'
import {
  createPortSource,
  createSystemSource,
  createTopReader,
  firstConnections,
  HostNames,
  renderDelimited,
  renderTop,
  SORT_ORDERS,
  type TopReading,
} from '#topics/server/top.ts'

/**
 * At least this many connections are requested, which is the default page size of servers. They are
 * sorted again here and then cut to --conns, so that connections with equal values stay in place.
 */
const MIN_REQUESTED = 1024

const seconds = numberFlag(
  'SECONDS',
  'a time; give seconds or a duration, for example 2 or 500ms',
  parseSeconds,
)

export default class Top extends NatsCommand {
  readonly impact = 'reads'
  static override summary = "Monitor a server's connections"
  static override description =
    'Keys: o and O change the order, s shows subscriptions, d host names, b exact numbers, and q quits. With --json, --output or --delimiter the result is printed once, by default after two samples, needed for rates.'
  static override examples = examples(
    'n1 --sort bytes_to',
    'n1 --json',
    '--monitor http://localhost:8222',
    'n1 --output - --delimiter ,',
  )
  static override args = {
    name: Args.string({description: 'Name or id of the server (default: the only one)'}),
  }
  static override commonFlags = ['sort', 'conns', 'interval', 'subs']
  static override flags = {
    conns: countFlag({char: 'n', default: 1024, summary: 'Maximum number of connections'}),
    ...withDefaultsInHelp(
      {interval: seconds({char: 'd', summary: 'Time between updates'})},
      {interval: '1'},
    ),
    sort: Flags.string({options: SORT_ORDERS, default: 'cid', summary: 'Order of the connections'}),
    lookup: Flags.boolean({summary: 'Show host names instead of addresses'}),
    subs: Flags.boolean({summary: 'Show the subscriptions of each connection'}),
    raw: Flags.boolean({char: 'b', summary: 'Show exact numbers'}),
    'max-refresh': {
      ...numberLimit(0)({summary: 'Stop after this many updates', minusOneMeans: 'no limit'}),
      char: 'r' as const,
    },
    output: Flags.string({
      char: 'o',
      helpValue: 'FILE',
      summary: 'Write the result to a file, or - for stdout',
    }),
    delimiter: textFlag('TEXT', 'Write only the connections, with this column delimiter'),
    monitor,
  }

  /** `rates` are per second, and absent with `--max-refresh 1`. */
  async run() {
    const {args, flags} = await this.parse(Top)
    const {conns, interval = 1000, output, delimiter} = flags
    // 0 means no limit for the live screen, and two samples for a result that is printed once.
    const maxUpdates = Number(flags['max-refresh'] ?? 0)
    const hosts = new HostNames()
    const {sort, subs, lookup, raw} = flags
    const view = {sort, subs, lookup, raw, host: hosts.of}

    const {timeout} = await this.settings()
    const servers = await this.servers(flags)
    const name = args.name ?? (await findOnlyServerName(servers))

    const source = flags.monitor
      ? createPortSource(servers)
      : createSystemSource(servers, await this.connect(), timeout.value)
    const read = createTopReader(source, name, (old) => nameAfterOutage(servers, old, args.name))
    const next = async () => {
      const options = {
        subscriptions: view.subs,
        sort: view.sort,
        limit: Math.max(conns, MIN_REQUESTED),
      }
      const reading = await read(options)
      if (view.lookup) await hosts.find(reading.connections)
      return reading
    }

    const shown = (reading: TopReading) => ({
      ...reading,
      connections: firstConnections(reading.connections, view.sort, conns),
    })

    if (!this.jsonOutput && output === undefined && delimiter === undefined) {
      const press = (key: string) => changeView(view, key)
      const options = {
        interval,
        interrupt: this.interrupt,
        press,
        keys: () => KEYS,
        count: maxUpdates || Infinity,
      }
      return showLive(next, (reading) => renderTop(shown(reading), view), options)
    }

    // Rates need an earlier sample. These are all samples except the last, which is printed.
    for (let update = 1; update < (maxUpdates || 2); update++) {
      await next()
      await delay(interval)
    }

    const result = shown(await next())
    if (result.problem) {
      throw new CliError(`${name}: ${result.problem}`, {exitCode: ExitCode.Timeout})
    }

    const text =
      delimiter === undefined
        ? renderTop(result, view)
        : renderDelimited(result, view, delimiter).trimEnd()

    if (output === undefined || output === '-') this.log(text)
    else writePrivateReport(output, `${text}\n`, this.reporter)

    return result
  }
}

const KEYS = ['o, O: order', 's: subscriptions', 'd: host names', 'b: exact numbers', 'q: quit']

/** Applies a pressed key to the view. `o` selects the next sort order, `O` the previous one. */
function changeView(
  view: {sort: string; subs: boolean; lookup: boolean; raw: boolean},
  key: string,
): void {
  const step = {o: 1, O: -1}[key]
  if (step) {
    view.sort = SORT_ORDERS.at((SORT_ORDERS.indexOf(view.sort) + step) % SORT_ORDERS.length)!
  }
  if (key === 's') view.subs = !view.subs
  if (key === 'd') view.lookup = !view.lookup
  if (key === 'b') view.raw = !view.raw
}
