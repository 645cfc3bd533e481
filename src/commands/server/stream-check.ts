import {examples, textOrNoneFlag} from '#core/flags/flags.ts'
import {checkFlags, formatNode, formatPeers, ReplicaCheck} from '#topics/server/replica-check.ts'
import {streamReplicas} from '#topics/server/replicas.ts'

const COMPARED = {
  messages: 'Messages',
  bytes: 'Bytes',
  num_subjects: 'Subjects',
  num_deleted: 'Deleted',
  consumer_count: 'Consumers',
  first_seq: 'First',
  last_seq: 'Last',
}

export default class ServerStreamCheck extends ReplicaCheck {
  readonly impact = 'reads'
  static override summary = 'Compare the replicas of streams'
  static override description =
    'Replicas that differ are an error (exit code 10). After a difference, the servers are asked again for 3 seconds: a replica that keeps up with the traffic is in sync.'
  static override hidden = true
  static override examples = examples('--unsynced', '--stream ORDERS --csv')
  static override commonFlags = ['stream', 'unsynced', 'health']
  static override flags = {
    stream: textOrNoneFlag('STREAM', 'Only streams with this name'),
    ...checkFlags,
  }

  /** `status` is `IN SYNC` or lists what differs from the leader; `differences` is in percent. */
  async run() {
    const {flags} = await this.parse(ServerStreamCheck)
    return this.check(
      {
        title: 'Streams',
        read: streamReplicas,
        compared: COMPARED,
        columns: [
          ['Stream Replica', 'stream'],
          ['Raft', 'raft_group'],
          ['Account', 'account'],
          ['Account ID', 'account_id'],
          ['Node', formatNode],
          ...Object.entries(COMPARED).map(([figure, label]): [string, string] => [label, figure]),
          ['Status', 'status'],
          ['Leader', 'leader'],
          ['Peers', formatPeers],
        ],
        table: {
          right: Object.values(COMPARED),
          shorten: ['Peers', 'Stream Replica'],
          drop: [
            'Peers',
            'Account ID',
            'Raft',
            'Leader',
            'Subjects',
            'Deleted',
            'Consumers',
            'Bytes',
            'First',
            'Account',
          ],
        },
      },
      flags,
      ({stream}) => [undefined, stream].includes(flags.stream),
    )
  }
}
