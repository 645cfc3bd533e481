import {CliError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {pickConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {evacuateConsumer} from '#core/jetstream/api/destructive/requests.ts'
import {consumerArgs, pickFromAllFlag, pickOptions} from '#core/jetstream/api/pick.ts'
import {requireBehaviour} from '#core/jetstream/api/requirements.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import {
  type Evacuated,
  explainNoReplacement,
  finishEvacuation,
} from '#core/jetstream/cluster/move/evacuate.ts'
import {moveFlags, peerArg} from '#core/jetstream/cluster/move/flags.ts'
import {isLeaving, listServers, pickPeer} from '#core/jetstream/cluster/move/peers.ts'
import {consumerGroup} from '#core/jetstream/cluster/step-down.ts'
import {forecastMove} from '#core/jetstream/loss/replicas.ts'

export default class ConsumerClusterEvacuate extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Move a consumer off a server, without losing its position'
  static override description =
    'The consumer moves to another server of its stream, so it must have fewer replicas than the stream; otherwise use `nats stream cluster evacuate`. Waits until the move has ended. Needs nats-server 2.15.'
  static override examples = examples('ORDERS DISPATCH east-2 --force')
  static override args = {...consumerArgs, peer: peerArg}
  static override flags = {all: pickFromAllFlag, ...moveFlags}

  async run(): Promise<{stream: string; consumer: string} & Evacuated> {
    const {args, flags} = await this.parse(ConsumerClusterEvacuate)
    const api = await this.jetstream()
    await requireBehaviour(api, 'evacuating a consumer', 'moveControl')

    const {stream, consumer, info} = await pickConsumerInfo(api, args, pickOptions(flags))
    const group = consumerGroup(api, stream, consumer)
    const peer = await pickPeer(group.title, info.cluster, args.peer)
    const evacuation = {stream, consumer, peer, evacuated: false}
    const isAlreadyLeaving = isLeaving(info.cluster, peer)

    const hint = `a consumer can only move to a running server that hosts its stream; to move the stream too: ${shellLine`nats stream cluster evacuate ${stream} ${peer}`}`
    const consumerServers = listServers(info.cluster)
    // Undefined without the permission, or with --minimal-requests. The server then decides.
    const parentStream = await api.safetyCheck((api) => streamInfo(api, stream))
    const streamServers = listServers(parentStream?.cluster)
    const hasNoFreeServer =
      streamServers.length > 0 && streamServers.every((name) => consumerServers.includes(name))
    if (!isAlreadyLeaving && hasNoFreeServer) {
      const text = `${group.title} already has a replica on every server that hosts the stream`
      throw new CliError(text, {hint})
    }

    const effect = `evacuate "${peer}" from Consumer ${stream} > ${consumer}`
    const forecasts = [await forecastMove(api, stream, parentStream)]
    const announcement = await this.changes.confirmLoss(
      {effect, forecasts, result: evacuation},
      flags,
    )

    if (isAlreadyLeaving) {
      this.notice(`Consumer ${stream} > ${consumer} is already leaving "${peer}"`)
    } else {
      await explainNoReplacement(evacuateConsumer(api, evacuation, announcement), hint)
      this.notice(`Requested evacuation of peer "${peer}"`)
    }
    if (flags.wait === 0) return evacuation

    const replicas = info.config.num_replicas
    const result = await finishEvacuation(group, evacuation, {
      timeout: flags.wait,
      signal: this.interrupt,
      replicas,
    })
    this.log(`Consumer peers are now: ${result.peers.join(', ')}`)
    return result
  }
}
