import {adviceCommand, advise} from '#core/jetstream/health/advice.ts'
import type {LintedStream, StreamFacts} from '../setup.ts'
import {inState, inStream, type LintCheck} from './check.ts'

/** Whether the server is in no cluster. A single leaf node uses its own name as the cluster's. */
export const isSingle = ({name, leader, replicas}: LintedStream['cluster']): boolean =>
  replicas.length === 0 && (!name || name === leader)

/** The flags for three replicas, if the cluster can place them. */
const toThreeReplicas = ({serverCount}: StreamFacts) => (serverCount < 3 ? [] : ['--replicas', '3'])

const adviseOnThirdServer = ({serverCount}: StreamFacts) => [
  serverCount < 3 && advise('the cluster has two running servers: add a third one first'),
]

export const REPLICATION_CHECKS = {
  leader: {
    severity: 'critical',
    title: 'Streams and consumers without a leader',
    why: 'Nothing can be read or written until most of their servers are online.',
    isAboutState: true,
    find: inState('leader'),
    generalAdvice: advise('start the servers that are down; `nats server doctor` names them'),
  },

  lost: {
    severity: 'critical',
    title: 'Streams that lost messages',
    why: 'The server could not read them from its disk.',
    isAboutState: true,
    find: inState('lost'),
    generalAdvice: advise(
      'check the disk of the server; then restore a backup, or store the lost data again',
    ),
  },

  'lagging-replicas': {
    severity: 'warning',
    title: 'Replicas that are offline or behind',
    why: 'If more servers fail, the stream or consumer stops.',
    isAboutState: true,
    find: inState('lagging-replicas'),
    generalAdvice: advise(
      'start the server if it is down; otherwise check its disk, CPU and network',
    ),
  },

  'missing-replicas': {
    severity: 'warning',
    title: 'Streams with too few replicas',
    why: 'They tolerate fewer failures than their configuration says.',
    isAboutState: true,
    find: inStream(({config, cluster}, {lacksReplicas}) => {
      if (!lacksReplicas) return
      return [`has ${cluster.replicas.length + 1} of its ${config.num_replicas} replicas`]
    }),
    generalAdvice: advise('add a server with JetStream that matches the placement of the stream'),
  },

  'stuck-moves': {
    severity: 'warning',
    title: 'Moves of replicas that are stuck',
    why: 'They wait for a server that does not answer, or have failed.',
    isAboutState: true,
    find: inState('stuck-moves'),
    advice: ({stream, problem, has}) => [
      advise('start the server that it waits for, or read its log'),
      !problem.consumer &&
        has('moveControl') &&
        advise('The stream then stays on its old servers.', [
          'stream',
          ...adviceCommand('cluster', 'cancel-move', [stream.config.name]),
        ]),
    ],
  },

  'single-server': {
    severity: 'critical',
    title: 'Streams with several replicas on a single server',
    why: 'The server does not load them at its next start. Change them before it restarts.',
    find: ({stream: {config, cluster}}) => {
      if (config.num_replicas <= 1 || !isSingle(cluster)) return []
      const evidence = `has ${config.num_replicas} replicas, and its server is not in a cluster`
      return [
        {evidence, commands: [adviceCommand('stream', 'edit', [config.name], '--replicas', '1')]},
      ]
    },
  },

  replicas: {
    severity: 'warning',
    title: 'Streams with a single replica in a cluster',
    why: 'They are unavailable while the server is down, and its disk has the only copy.',
    find: inStream(({config, cluster}, facts) => {
      if (isSingle(cluster) || config.storage !== 'file' || config.num_replicas !== 1) return
      return [`is only on ${cluster.leader || 'one server'}`, ...toThreeReplicas(facts)]
    }),
    advice: adviseOnThirdServer,
  },

  'even-replicas': {
    severity: 'warning',
    title: 'Streams with an even number of replicas',
    why: 'They tolerate no more failures than with one replica less, and cost more.',
    find: inStream(({config: {num_replicas: count}, cluster}, facts) =>
      count > 0 && count % 2 === 0 && !isSingle(cluster)
        ? [`has ${count} replicas`, ...toThreeReplicas(facts)]
        : undefined,
    ),
    advice: adviseOnThirdServer,
    isAlwaysWrong: true,
  },
} satisfies Record<string, LintCheck>
