import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {evacuateStream} from '#core/jetstream/api/destructive/requests.ts'
import {pickFromAllFlag, pickStream, streamArg} from '#core/jetstream/api/pick.ts'
import {requireBehaviour} from '#core/jetstream/api/requirements.ts'
import {type StreamInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import {
  type Evacuated,
  explainNoReplacement,
  finishEvacuation,
} from '#core/jetstream/cluster/move/evacuate.ts'
import {moveFlags, peerArg} from '#core/jetstream/cluster/move/flags.ts'
import {isLeaving, listServers, pickPeer} from '#core/jetstream/cluster/move/peers.ts'
import {streamGroup} from '#core/jetstream/cluster/step-down.ts'
import {checkInterestMove} from '#core/jetstream/loss/interest-move.ts'
import {forecastMove} from '#core/jetstream/loss/replicas.ts'

export default class StreamClusterEvacuate extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Move a stream and its consumers off a server'
  static override description =
    'The replica is copied to another server before it is removed, so a stream with one replica keeps its messages. Work queues can lose those that consumers gave up on, and interest streams also unread ones; a warning or refusal says so. Waits until the move has ended. An evacuation cannot be cancelled. Needs nats-server 2.15.'
  static override examples = examples('ORDERS east-2 --force')
  static override args = {stream: streamArg, peer: peerArg}
  static override flags = {all: pickFromAllFlag, ...moveFlags}

  async run(): Promise<{stream: string} & Evacuated> {
    const {args, flags} = await this.parse(StreamClusterEvacuate)
    const api = await this.jetstream()
    await requireBehaviour(api, 'evacuating a stream', 'moveControl')

    const picked = await pickStream(api, args.stream, {all: flags.all, select: !flags.force})
    const info = await streamInfo(api, picked)
    const {name: stream, num_replicas: replicas} = info.config
    const group = streamGroup(api, stream)
    const peer = await pickPeer(group.title, info.cluster, args.peer)
    const evacuation = {stream, peer, evacuated: false}
    const isAlreadyLeaving = isLeaving(info.cluster, peer)
    const move = {kind: 'evacuate', server: peer} as const
    // Throws instead of warning if an interest stream would almost certainly lose messages.
    const warnings = isAlreadyLeaving ? [] : checkInterestMove(`Stream ${stream}`, info, move)
    for (const warning of warnings) this.warn(warning)

    const replacement = describeReplacement(info)
    this.notice(`This needs ${replacement}`)
    const forecasts = [await forecastMove(api, stream, info)]
    // A dry run ends here, with `result` as its JSON output.
    const announcement = await this.changes.confirmLoss(
      {effect: `evacuate "${peer}" from Stream ${stream}`, forecasts, result: evacuation},
      flags,
    )

    if (isAlreadyLeaving) {
      this.notice(`Stream ${stream} is already leaving "${peer}"`)
    } else {
      await explainNoReplacement(
        evacuateStream(api, stream, peer, announcement),
        `nothing changed; it needs ${replacement}. Add one, or change --replicas or the placement with ${shellLine`nats stream edit ${stream}`}`,
      )
      this.notice(`Requested evacuation of peer "${peer}"`)
    }
    if (flags.wait === 0) return evacuation

    const result = await finishEvacuation(group, evacuation, {
      timeout: flags.wait,
      signal: this.interrupt,
      replicas,
    })
    this.log(`Stream peers are now: ${result.peers.join(', ')}`)
    return result
  }
}

/** Users of an account cannot list servers, so it is not known whether there is such a server. */
function describeReplacement({config, cluster}: StreamInfo): string {
  const tags = config.placement?.tags ?? []
  const tagged = tags.length > 0 ? ` with the tags ${tags.join(', ')}` : ''
  const others = listServers(cluster).join(', ')
  return `a running server in cluster ${cluster?.name}${tagged} that has enough storage, other than ${others}`
}
