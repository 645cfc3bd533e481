import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {firstVersion} from '#core/base/server-versions.ts'
import {NatsCommand} from '#core/command.ts'
import {confirmationFlags, examples, numberFlag} from '#core/flags/flags.ts'
import {ALL_STREAMS} from '#core/jetstream/api/destructive/announcement.ts'
import {NO_LOSS} from '#core/jetstream/api/destructive/loss.ts'
import {askText} from '#core/output/prompt/ask.ts'
import {inDomain, readNamedDomain} from '#core/system-api/domain.ts'
import {
  canBeRescued,
  describeRisks,
  findWorkingLeader,
  type MetaView,
  readSettledViews,
  renderViews,
  waitForLeader,
} from '#topics/server/rescue.ts'
import {type RescueResponse, requestRescue} from '#topics/server/rescue-request.ts'

type Rescue = {
  /** The running servers, before the rescue. */
  servers: MetaView[]
  /** Whether the cluster had no leader. */
  needed: boolean
  /** The requested quorum. */
  quorum?: number
  responses?: RescueResponse[]
  leader?: string
  dry_run?: boolean
}

const parseQuorum = (text: string) => (/^[1-9]\d{0,5}$/.test(text) ? Number(text) : undefined)
const quorumFlag = numberFlag('COUNT', 'a number of servers from 1 up', parseQuorum)

export default class ServerClusterRescue extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Lower the quorum of a cluster that has lost most servers'
  static override description =
    'Lets the remaining servers elect a meta leader, so that `nats server cluster peer-remove` can remove the lost ones. The lower quorum lasts for at most 5 minutes. Use it only if the missing servers are gone for good: changes that only they know are lost, and if they are still running, the cluster splits. Does nothing if there is a leader. Needs nats-server 2.15.'
  static override examples = examples('--dry-run', '--quorum 2 --force')
  static override flags = {
    quorum: quorumFlag({
      summary: 'Servers needed to elect a leader, usually all running ones; prompts if omitted',
    }),
    ...confirmationFlags,
  }

  async run(): Promise<Rescue> {
    const {flags} = await this.parse(ServerClusterRescue)
    const domain = readNamedDomain(await this.settings())
    const allServers = await this.servers()
    const servers = domain === undefined ? allServers : inDomain(allServers, domain)

    // A view is what one running server reports about the meta group, which manages JetStream.
    const views = await readSettledViews(servers)
    for (const {server, version} of views.filter((view) => !canBeRescued(view))) {
      this.warn(
        `${server} (${version}) is skipped: it needs nats-server ${firstVersion('moveControl')}`,
      )
    }

    const workingLeader = findWorkingLeader(views)
    if (workingLeader !== undefined) {
      this.log(renderViews(views))
      this.log('Cluster is healthy with a leader, no rescue needed')
      return {servers: views, needed: false, leader: workingLeader}
    }

    this.changes.show(renderViews(views), flags)
    const rescuable = views.filter(canBeRescued)
    const quorum = await chooseQuorum(rescuable, flags)
    const plan = {servers: views, needed: true, quorum}
    const descriptions = describeRisks(views, quorum)
    const announcement = await this.changes.confirmLoss(
      {
        effect: `lower the quorum of the JetStream cluster to ${quorum}`,
        forecasts: [{title: 'Rescue', stream: ALL_STREAMS, loss: NO_LOSS, descriptions}],
        result: plan,
      },
      flags,
    )

    const names = rescuable.map(({server}) => server)
    const responses = await requestRescue(await this.jetstream(), {names, quorum}, announcement)
    this.report(responses)
    const result = {...plan, responses}
    if (responses.every(({error}) => error)) {
      throw new CliError('no server confirmed the lower quorum', {result})
    }

    const leader = await waitForLeader(servers)
    if (leader === undefined) {
      throw new CliError('the JetStream cluster has no leader yet', {
        exitCode: ExitCode.Timeout,
        hint: 'the lower quorum lasts for 5 minutes; see nats server report jetstream',
        result,
      })
    }

    this.log(`New leader elected "${leader}"`)
    this.notice('Within 5 minutes, remove each lost server: nats server cluster peer-remove NAME')
    return {...result, leader}
  }

  private report(responses: RescueResponse[]): void {
    for (const {server, prev_quorum, new_quorum, error} of responses) {
      const title = `Server "${server}"`
      if (error) this.warn(`${title}: ${error}`)
      else this.log(`${title} now requires ${new_quorum} quorum size (was ${prev_quorum})`)
    }
  }
}

/** A rescue cannot raise the quorum, and the running servers must be able to reach it. */
async function chooseQuorum(
  views: MetaView[],
  flags: {quorum?: number; 'dry-run'?: boolean},
): Promise<number> {
  const largest = Math.min(views.length, ...views.map(({quorum}) => quorum))
  const rangeHint = `give a number from 1 to ${largest}`
  if (flags.quorum !== undefined) {
    if (flags.quorum <= largest) return flags.quorum
    throw new UsageError(
      `--quorum: ${flags.quorum} exceeds the number of running servers or the current quorum`,
      rangeHint,
    )
  }
  if (flags['dry-run']) return largest

  const check = (text: string) =>
    (parseQuorum(text) ?? Infinity) <= largest ? undefined : rangeHint
  return Number(await askText('New quorum size', `--quorum ${largest}`, String(largest), check))
}
