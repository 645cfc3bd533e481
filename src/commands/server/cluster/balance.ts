import {CliError, UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {durationArg, durationFlag, examples, Flags, force, textFlag} from '#core/flags/flags.ts'
import {counted, goDuration} from '#core/output/human.ts'
import {noSuchServer, requireAllServers} from '#core/system-api/servers.ts'
import {
  type BalancePlan,
  balanceConnections,
  describePlans,
  listClosings,
  readLoadsAndPlan,
} from '#topics/server/balance.ts'

const DEFAULT_DURATION_MS = 120_000

export default class ServerClusterBalance extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Distribute client connections evenly across servers'
  static override description =
    'Closes connections on each server that has over 10 % more than the mean of its cluster, starting with those idle longest. Their clients reconnect to other servers; those that return to the same server are disconnected once more.'
  static override examples = examples('10s --force', '--cluster C1 --idle 1s --force')
  static override args = {
    duration: durationArg({description: 'Time over which connections are closed (default 2m)'}),
  }
  static override flags = {
    'server-name': textFlag('NAME', 'Close only connections of this server'),
    // Do not accept an empty name, which would select all clusters.
    cluster: textFlag('NAME', 'Only servers in this cluster'),
    idle: durationFlag({summary: 'Close only connections that were idle for this time'}),
    account: textFlag('NAME', 'Only connections of this account'),
    subject: textFlag(
      'SUBJECT',
      'Only connections with a subscription to this subject; needs --account',
    ),
    kind: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      default: ['Client'],
      options: ['Client', 'Leafnode'],
      summary: 'Kind of connections (repeatable)',
    }),
    force,
  }

  /** `balanced` is the number of closed connections, `clusters` the result. */
  async run() {
    const {args, flags} = await this.parse(ServerClusterBalance)
    const {account, subject, kind: kinds, idle = 0, cluster, 'server-name': server} = flags
    if (subject && !account) {
      throw new UsageError(
        '--subject needs --account',
        'servers can search only one account at a time',
      )
    }
    const {timeout} = await this.settings()
    const criteria = {cluster, server, account, subject, kinds, idle}
    const balancing = {
      servers: await this.servers(),
      nc: await this.connect(),
      criteria,
      timeout: timeout.value,
    }

    const {plans, faults} = await readLoadsAndPlan(balancing)
    const names = plans.flatMap(({servers}) => servers.map(({server}) => server.name))
    if (names.length === 0) throw new CliError('the servers are not clustered')
    if (server && !names.includes(server)) throw noSuchServer({name: server, cluster}, names)
    for (const line of describePlans(plans)) this.notice(line)
    if (plans.length > 1) {
      this.reporter.warnUnlessJson(
        `Balancing ${plans.length} clusters, pass --cluster to balance one`,
      )
    }
    const count = listClosings(plans).length
    if (count > 0) {
      await this.changes.confirm(`Really close ${counted(count, 'connection')}?`, flags)
    }

    const timeMs = args.duration ?? DEFAULT_DURATION_MS
    if (count > 0) this.notice(`Closing ${counted(count, 'connection')} over ${goDuration(timeMs)}`)
    const finalPlans = count > 0 ? await balanceConnections(balancing, plans, timeMs) : plans

    this.log(`Balanced ${counted(count, 'connection')}`)
    return requireAllServers({balanced: count, clusters: finalPlans.map(toResult)}, faults)
  }
}

const toResult = ({cluster, connections, servers}: BalancePlan) => ({
  cluster,
  connections,
  servers: servers.map(({server, connections}) => ({server: server.name, connections})),
})
