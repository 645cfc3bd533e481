import {CliError, ExitCode} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {Forecast} from '#core/jetstream/api/destructive/announcement.ts'
import {cancelMove} from '#core/jetstream/api/destructive/requests.ts'
import {pickFromAllFlag, pickOptions, pickStream, streamArg} from '#core/jetstream/api/pick.ts'
import {requireBehaviour} from '#core/jetstream/api/requirements.ts'
import {
  infoFromAnyReplica,
  type StreamConfig,
  type StreamInfo,
} from '#core/jetstream/api/streams.ts'
import {describeMove} from '#core/jetstream/cluster/cluster-info.ts'
import {moveFlags} from '#core/jetstream/cluster/move/flags.ts'
import {waitForMove} from '#core/jetstream/cluster/move/wait.ts'
import {streamGroup} from '#core/jetstream/cluster/step-down.ts'
import {forecastLoss} from '#core/jetstream/loss/forecast.ts'

type Cancelled = {
  stream: string
  /** The servers afterwards. Missing if the command did not wait for them. */
  peers?: string[]
  cancelled: boolean
  dry_run?: boolean
}

export default class StreamClusterCancelMove extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Cancel the move of a stream'
  static override description =
    'Undoes a change of the cluster, tags, replicas or retention that has not ended yet, and waits until the stream is back on its servers. An evacuation cannot be cancelled. With --force, this also works for a stream that does not respond. Needs nats-server 2.15.'
  static override examples = examples('ORDERS --force')
  static override args = {stream: streamArg}
  static override flags = {all: pickFromAllFlag, ...moveFlags}

  async run(): Promise<Cancelled> {
    const {args, flags} = await this.parse(StreamClusterCancelMove)
    const api = await this.jetstream()
    await requireBehaviour(api, 'cancelling a move', 'moveControl')

    const stream = await pickStream(api, args.stream, pickOptions(flags))
    const info = await infoFromAnyReplica(api, stream).catch((error) => {
      // A stuck move can leave a stream without a leader.
      if (!flags.force || flags['dry-run'] || error.exitCode === ExitCode.NotFound) throw error
      this.inform(`Stream ${stream}: not checked which move this cancels: ${error.message}`)
      return undefined
    })
    if (info) {
      checkCancellable(info, flags.force && !flags['dry-run'])
      if (info.cluster?.desired) this.notice(`Stream ${stream} is ${describeMove(info.cluster)}`)
    }

    const result = {stream, cancelled: true}
    const forecasts = info ? await forecastRetention(api, info) : []
    const announcement = await this.changes.confirmLoss(
      {effect: `cancel the move of Stream ${stream}`, streams: [stream], forecasts, result},
      flags,
    )

    await cancelMove(api, stream, announcement)
    this.notice(`Requested cancellation of the move of Stream ${stream}`)
    this.log(`Canceled move of "${stream}"`)
    if (flags.wait === 0) return result

    const peers = await waitForMove(streamGroup(api, stream), {
      timeout: flags.wait,
      signal: this.interrupt,
      result,
    })
    this.log(`Stream peers are now: ${peers.join(', ')}`)
    return {...result, peers}
  }
}

/** @param isForced whether the server decides if there is a move: the stream may not know of it yet */
function checkCancellable({config, cluster}: StreamInfo, isForced: boolean): void {
  if (!cluster?.name) throw new CliError(`stream is not clustered: ${config.name}`)
  if (!cluster.desired && !isForced) throw new CliError(`stream is not busy moving: ${config.name}`)
  if (cluster.desired && !cluster.desired.origin) {
    throw new CliError(`stream "${config.name}" is being evacuated, which cannot be cancelled`, {
      hint: 'start the servers that are down, so that the evacuation can finish; then evacuate the new server if necessary',
    })
  }
}

/** Returning to the previous retention policy can delete messages. */
async function forecastRetention(api: JetStreamApi, info: StreamInfo): Promise<Forecast[]> {
  const before = info.config
  const retention = info.cluster?.desired?.origin?.retention
  if (!retention || retention === before.retention) return []

  const after = {...before, retention} as StreamConfig
  const operation = {kind: 'stream', stream: before.name, action: 'update', before, after} as const
  return [await forecastLoss(api, `Stream ${before.name}`, operation)]
}
