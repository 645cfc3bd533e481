import {CliError, MissingArgument, NotFoundError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, confirmation, examples, forceOverrideFlag, yes} from '#core/flags/flags.ts'
import type {LossPlan, LossRecord} from '#core/jetstream/api/destructive/announcement.ts'
import {removeReplica} from '#core/jetstream/api/destructive/requests.ts'
import {offerAll, pickOptions, pickStream, streamArg} from '#core/jetstream/api/pick.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import {listPeers} from '#core/jetstream/cluster/cluster-info.ts'
import {explainNoReplacement} from '#core/jetstream/cluster/move/evacuate.ts'
import {forecastRemovedReplica} from '#core/jetstream/loss/replicas.ts'
import {counted} from '#core/output/human.ts'
import {pickName} from '#core/output/prompt/ask.ts'
import {shouldAsk} from '#core/output/prompt/questions.ts'

type Removed = Partial<LossRecord> & {
  stream: string
  peer: string
  removed: boolean
  dry_run?: boolean
}

export default class StreamClusterPeerRemove extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Move a stream replica off a server'
  static override description =
    'The cluster moves the replica to another server if one is available. Asks for confirmation only in a terminal. The only copy of a stream is not moved but lost, so removing it needs --force. With nats-server 2.15, prefer `nats stream cluster evacuate`, which copies the replica before it removes it.'
  static override aliases = ['stream:cluster:pr']
  static override examples = examples('ORDERS east-2 --force')
  static override args = {
    stream: streamArg,
    peer: Args.string({description: 'Server that holds the replica'}),
  }
  static override flags = {
    all: offerAll,
    ...confirmation,
    force: forceOverrideFlag('Skip the confirmation, and remove even the only copy'),
    yes,
  }

  async run() {
    const {args, flags} = await this.parse(StreamClusterPeerRemove)
    const confirming = {...flags, force: flags.force || flags.yes}
    const api = await this.jetstream()
    const stream = await pickStream(api, args.stream, pickOptions(confirming))
    const peer = args.peer ?? (await this.pickPeer(stream))
    const result: Removed = {stream, peer, removed: true}
    if (flags['dry-run'] && !(await this.peers(stream)).includes(peer)) {
      throw new NotFoundError(`stream "${stream}" has no replica on ${peer}`)
    }

    const forecast = await forecastRemovedReplica(api, stream, peer)
    if (forecast.isOnlyCopy && !flags.force && !flags['dry-run']) {
      const loss =
        forecast.loss.messages > 0 ? `, with ${counted(forecast.loss.messages, 'message')}` : ''
      throw new CliError(
        this.changes.withTarget(`${peer} has the only copy of Stream ${stream}${loss}`),
        {
          hint: `to keep the messages, run ${shellLine`nats stream cluster evacuate ${stream} ${peer}`} (nats-server 2.15), or first add replicas if the account allows them: ${shellLine`nats stream edit ${stream} --replicas 3`}; --force deletes the messages`,
        },
      )
    }

    const plan: LossPlan = {
      effect: `remove peer "${peer}" from Stream ${stream}`,
      question: `Really remove peer ${peer} from Stream ${stream}?`,
      forecasts: [forecast],
      asks: 'optional',
      result,
    }

    const announcement = await this.changes.announceLoss(plan, confirming)

    this.notice(`Removing peer "${peer}"`)
    await explainNoReplacement(
      removeReplica(api, stream, peer, announcement),
      'no other server can take the replica; add one. With nats-server 2.15, nats stream cluster evacuate removes a replica only after it is copied',
    )

    this.changes.reportDeletion(`Requested removal of peer "${peer}"`)
    return result
  }

  private async pickPeer(stream: string): Promise<string> {
    if (!shouldAsk('required')) {
      throw new MissingArgument(
        'missing argument PEER',
        'pass the name of the server that holds the replica',
      )
    }
    return pickName('Select a Peer', await this.peers(stream))
  }

  private async peers(stream: string): Promise<string[]> {
    const {cluster} = await streamInfo(await this.jetstream(), stream)
    const peers = listPeers(cluster)
    if (!cluster?.name || !cluster.leader) throw new CliError(`stream "${stream}" is not clustered`)
    return [cluster.leader, ...peers.map(({name}) => name)]
  }
}
