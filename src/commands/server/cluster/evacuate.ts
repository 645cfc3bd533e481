import {NatsCommand} from '#core/command.ts'
import {Args, examples, repeatable} from '#core/flags/flags.ts'
import {ALL_STREAMS} from '#core/jetstream/api/destructive/announcement.ts'
import {evacuateServer} from '#core/jetstream/api/destructive/requests.ts'
import {requireBehaviourOfVersion} from '#core/jetstream/api/requirements.ts'
import {moveFlags} from '#core/jetstream/cluster/move/flags.ts'
import {counted} from '#core/output/human.ts'
import {readNamedDomain, selectDomain} from '#core/system-api/domain.ts'
import {isMetaLeader, pickMember, toMetaGroup} from '#core/system-api/meta.ts'
import {collectAnswers} from '#core/system-api/servers.ts'
import {readPlacement} from '#topics/server/evacuation/placement.ts'
import {findStreamsOn, predictOutcome, sortOutcomes} from '#topics/server/evacuation/plan.ts'
import {
  checkInterestMoves,
  describeProblems,
  type Evacuation,
  forecastEvacuation,
  renderEvacuationPlan,
  renderOutcomes,
  toIncompleteError,
} from '#topics/server/evacuation/report.ts'
import {waitForEvacuation} from '#topics/server/evacuation/wait.ts'

/** A server that has died must not delay each round by half of the timeout. */
const MAX_SILENCE_MS = 1000

export default class ServerClusterEvacuate extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Move all streams and consumers off a server'
  static override description =
    'Each replica is copied to another server before it is removed. Shows the plan, waits until the moves have ended, and lists the streams that stayed or have too few replicas; the exit code is then 9. It is refused if the move of an interest stream would probably delete unread messages. An evacuation cannot be cancelled. The server stays in the cluster and can get new streams until `nats server cluster peer-remove` removes it. Needs nats-server 2.15.'
  static override examples = examples('n4 --dry-run', 'n4 --force --wait 1h')
  static override args = {
    server: Args.string({
      description: 'Name or peer id of the server; prompts in a terminal if omitted',
    }),
  }
  static override flags = {
    ...moveFlags,
    'allow-delete': repeatable(
      'STREAM',
      'Move this interest stream even if that probably deletes unread messages',
    ),
  }

  async run(): Promise<Evacuation> {
    const {args, flags} = await this.parse(ServerClusterEvacuate)
    const namedDomain = readNamedDomain(await this.settings())
    const allServers = await this.servers()
    const api = await this.jetstream()
    const servers = await selectDomain(allServers, api, namedDomain)

    const {answers} = await collectAnswers(servers, {kind: 'JSZ'})
    const leader = answers.find(isMetaLeader) ?? answers[0]
    if (leader) requireBehaviourOfVersion(leader.server.ver, 'evacuating a server', 'moveControl')
    const group = toMetaGroup(answers)
    const member = await pickMember(group, args.server)
    const {name: server, peer} = member

    const leaderDomain = leader?.server.domain ?? ''
    const before = await readPlacement(servers, {domain: leaderDomain})
    const running = before.hosts.some(({name}) => name === server)
    const streamsOnServer = findStreamsOn(before, server).map(([, placed]) => placed)
    const predictions = sortOutcomes(
      streamsOnServer.map((placed) => predictOutcome(placed, before.hosts, server)),
    )
    const plan: Evacuation = {server, peer, running, evacuated: false, streams: predictions}

    const showsPlan = flags['dry-run'] || !flags.force
    if (showsPlan && predictions.length > 0) this.changes.show(renderEvacuationPlan(plan), flags)
    const effect = `evacuate server ${server} with ${counted(predictions.length, 'stream')}`
    const version = leader?.server.ver ?? ''
    checkInterestMoves(server, streamsOnServer, version, flags['allow-delete'])
    const lossForecasts = forecastEvacuation(plan, streamsOnServer, version)
    // A dry run ends here.
    const announcement = await this.changes.confirmLoss(
      {effect, streams: [ALL_STREAMS], forecasts: lossForecasts, result: plan},
      flags,
    )

    await evacuateServer(api, member, announcement)
    this.notice(`Requested evacuation of server ${server}`)
    if (flags.wait === 0) return {...plan, streams: []}

    const read = () => readPlacement(servers, {domain: leaderDomain, maxSilence: MAX_SILENCE_MS})
    const outcomes = await waitForEvacuation(read, {
      server,
      before,
      timeout: flags.wait,
      signal: this.interrupt,
    })
    const evacuated = running && outcomes.every(({outcome}) => outcome === 'moved')
    const result = {...plan, evacuated, streams: outcomes}

    if (outcomes.length > 0) this.log(renderOutcomes(result))
    for (const problem of describeProblems(result)) this.log(problem)
    if (!evacuated) throw toIncompleteError(result)

    this.log(`Evacuated server ${server}: ${counted(outcomes.length, 'stream')} moved`)
    return result
  }
}
