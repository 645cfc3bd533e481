import {CliError, MissingArgument, NotFoundError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, confirmationFlags, examples, forceOverrideFlag, yes} from '#core/flags/flags.ts'
import type {LossPlan, LossRecord} from '#core/jetstream/api/destructive/announcement.ts'
import {removeReplica} from '#core/jetstream/api/destructive/requests.ts'
import {pickFromAllFlag, pickOptions, pickStream, streamArg} from '#core/jetstream/api/pick.ts'
import {infoFromAnyReplica, type StreamInfo} from '#core/jetstream/api/streams.ts'
import {listFollowers} from '#core/jetstream/cluster/cluster-info.ts'
import {explainNoReplacement} from '#core/jetstream/cluster/move/evacuate.ts'
import {listServers} from '#core/jetstream/cluster/move/peers.ts'
import {forecastRemovedReplica, type ReplicaForecast} from '#core/jetstream/loss/replicas.ts'
import {counted} from '#core/output/human.ts'
import {pickName} from '#core/output/prompt/ask.ts'
import {canAsk} from '#core/output/prompt/questions.ts'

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
    'The cluster moves the replica to another server if one is available. Asks for confirmation in a terminal. A script needs --yes if this deletes messages or the position of a consumer. Needs --force unless another server is the leader or has a current replica, because the only complete copy is not moved but lost. That is not checked if you may not read the stream. With nats-server 2.15, prefer `nats stream cluster evacuate`, which copies the replica before it removes it.'
  static override aliases = ['stream:cluster:pr']
  static override examples = examples('ORDERS east-2')
  static override args = {
    stream: streamArg,
    peer: Args.string({description: 'Server that holds the replica'}),
  }
  static override flags = {
    all: pickFromAllFlag,
    ...confirmationFlags,
    force: forceOverrideFlag('Skip the confirmation, and remove even the only copy'),
    yes: {...yes, hidden: false},
  }

  async run() {
    const {args, flags} = await this.parse(StreamClusterPeerRemove)
    // Both --force and --yes skip the question, but only --force removes the only copy.
    const questionFlags = {...flags, force: flags.force || flags.yes}
    const api = await this.jetstream()
    // If the peer is given, `pickStream` need not check that the stream exists. The forecast does
    // that, and waits longer for a stream without a leader.
    const picking = args.peer === undefined ? pickOptions(questionFlags) : {}
    const stream = await pickStream(api, args.stream, picking)
    const peer = args.peer ?? (await this.pickPeer(stream))
    const result: Removed = {stream, peer, removed: true}

    const forecastOrRefuse = async () => {
      const found = await forecastRemovedReplica(api, stream, peer, flags.force)
      if (flags['dry-run']) checkMember(found, peer)
      if (!found.isOnlyCopy || flags.force) return found
      const refusal = this.createOnlyCopyError(found, peer)
      if (!flags['dry-run']) throw refusal
      this.notice(`This needs --force: ${refusal.hint}`)
      return found
    }
    // `recheck` runs after the user has answered, because a replica can fail meanwhile.
    const forecast = {...(await forecastOrRefuse()), recheck: forecastOrRefuse}

    const plan: LossPlan = {
      effect: `remove peer "${peer}" from Stream ${stream}`,
      question: `Really remove peer ${peer} from Stream ${stream}?`,
      forecasts: [forecast],
      asks: 'optional',
      flag: '--yes or --force',
      result,
    }

    // A dry run ends here.
    const announcement = await this.changes.confirmLossIfAny(plan, questionFlags)

    this.notice(`Removing peer "${peer}"`)
    await explainNoReplacement(
      removeReplica(api, stream, peer, announcement),
      `no other server can take the replica; add one. Before nats-server 2.15, the replica may have been removed anyway: check with ${shellLine`nats stream info ${stream}`}`,
    )

    this.changes.logDeletionToStderr(`Requested removal of peer "${peer}"`)
    return result
  }

  private createOnlyCopyError({stream, info, failure}: ReplicaForecast, peer: string): CliError {
    const waitAdvice = `wait until ${shellLine`nats stream info ${stream}`} shows another replica as current`
    if (!info?.cluster?.leader) {
      const text = `${peer} may have the only copy of Stream ${stream}: it ${failure ? 'cannot be reached' : 'has no leader'}`
      return new CliError(this.changes.withTarget(text), {
        exitCode: failure?.exitCode,
        hint: `start the servers that are down (\`nats server doctor\` names them), wait, and try again; --force deletes any messages that only ${peer} has`,
      })
    }

    const {messages} = info.state
    const loss = messages > 0 ? `, with ${counted(messages, 'message')}` : ''
    const isAlone = listFollowers(info.cluster).length === 0
    const copyAdvice = `run ${shellLine`nats stream cluster evacuate ${stream} ${peer}`} (nats-server 2.15), or add replicas with ${shellLine`nats stream edit ${stream} --replicas 3`} and ${waitAdvice}`
    const text = `${peer} has the only ${isAlone ? 'copy' : 'current copy'} of Stream ${stream}${loss}`
    return new CliError(this.changes.withTarget(text), {
      hint: `to keep the messages, ${isAlone ? copyAdvice : waitAdvice}; --force deletes the messages`,
    })
  }

  private async pickPeer(stream: string): Promise<string> {
    if (!canAsk()) {
      throw new MissingArgument(
        'missing argument PEER',
        'pass the name of the server that holds the replica',
      )
    }
    return pickName(
      'Select a Peer',
      listMembers(await infoFromAnyReplica(await this.jetstream(), stream)),
    )
  }
}

function listMembers({config, cluster}: StreamInfo): string[] {
  if (!cluster?.name) throw new CliError(`stream "${config.name}" is not clustered`)
  return listServers(cluster)
}

/** For a dry run. A real run leaves it to the server to refuse an unknown peer. */
function checkMember({stream, info, failure}: ReplicaForecast, peer: string): void {
  // A forecast without `info` has the `failure` of its request.
  if (!info) throw failure
  if (!listMembers(info).includes(peer)) {
    throw new NotFoundError(`stream "${stream}" has no replica on ${peer}`)
  }
}
