import {examples, textOrNoneFlag} from '#core/flags/flags.ts'
import {
  checkFlags,
  formatNode,
  formatPeers,
  ReplicaCheck,
  type ReplicaFigure,
} from '#topics/server/replica-check.ts'
import {consumerReplicas, type Replica} from '#topics/server/replicas.ts'

/**
 * The figures that must be equal on all replicas: stream (S) and consumer (C) sequences. Counters
 * such as `num_pending` are not compared, because they are only exact on the leader.
 */
const COMPARED = {
  delivered_stream_seq: 'Delivered (S)',
  delivered_consumer_seq: 'Delivered (C)',
  ack_floor_stream_seq: 'ACK Floor (S)',
  ack_floor_consumer_seq: 'ACK Floor (C)',
}

/**
 * `3 [1, 5] 60 % | 3`: the last delivered stream sequence, its position in the stream, and the
 * consumer sequence.
 */
function delivered({state}: Replica, figure: ReplicaFigure): string {
  if (!state) return ''
  const {first_seq, last_seq, delivered_stream_seq: last} = state
  const share = last_seq! > 0 ? Math.round((100 * Number(last)) / Number(last_seq)) : 0
  const bounds = `[${first_seq}, ${last_seq}] ${share} %`
  return `${figure('delivered_stream_seq')} ${bounds} | ${figure('delivered_consumer_seq')}`
}

const acknowledged = ({state}: Replica, figure: ReplicaFigure) =>
  state ? `${figure('ack_floor_stream_seq')} | ${figure('ack_floor_consumer_seq')}` : ''

const counters = ({state}: Replica) =>
  state
    ? `(ap:${state.num_ack_pending}, nr:${state.num_redelivered}, nw:${state.num_waiting}, np:${state.num_pending})`
    : ''

export default class ServerConsumerCheck extends ReplicaCheck {
  readonly impact = 'reads'
  static override summary = 'Compare the replicas of consumers'
  static override description =
    'Replicas that differ are an error (exit code 10). After a difference, the servers are asked again for 3 seconds: a replica that keeps up with the traffic is in sync.'
  static override hidden = true
  static override examples = examples('--unsynced', '--stream ORDERS --consumer DISPATCH --csv')
  static override commonFlags = ['stream', 'consumer', 'unsynced', 'health']
  static override flags = {
    stream: textOrNoneFlag('STREAM', 'Only consumers of streams with this name'),
    consumer: textOrNoneFlag('CONSUMER', 'Only consumers with this name'),
    ...checkFlags,
  }

  /** `status` is `IN SYNC` or lists what differs from the leader; `differences` is in percent. */
  async run() {
    const {flags} = await this.parse(ServerConsumerCheck)
    const isWanted = ({stream, consumer}: Replica) =>
      [undefined, stream].includes(flags.stream) && [undefined, consumer].includes(flags.consumer)
    const table = {
      shorten: ['Peers', 'Consumer', 'Stream'],
      drop: [
        'Peers',
        'Account ID',
        'Raft',
        'Stream Cluster Leader',
        'Counters',
        'Leader',
        'Account',
        'ACK Floor (S,C)',
      ],
    }
    const kind = {title: 'Consumers', read: consumerReplicas, compared: COMPARED, table}

    return this.check(
      {
        ...kind,
        columns: [
          ['Consumer', 'consumer'],
          ['Stream', 'stream'],
          ['Raft', 'raft_group'],
          ['Account', 'account'],
          ['Account ID', 'account_id'],
          ['Node', formatNode],
          ['Delivered (S,C)', delivered],
          ['ACK Floor (S,C)', acknowledged],
          ['Counters', counters],
          ['Status', 'status'],
          ['Leader', 'leader'],
          ['Stream Cluster Leader', 'stream_leader'],
          ['Peers', formatPeers],
        ],
      },
      flags,
      isWanted,
    )
  }
}
