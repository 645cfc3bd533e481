import {maxOfList} from '#core/base/integers.ts'
import {bytes, counted, formatNumber} from '#core/output/human.ts'
import type {ObjectProblem} from '#core/output/layout/findings.ts'
import {describeSpace, isNear, type ServerFacts} from '../server-facts.ts'
import {
  busyServers,
  checkEachServer,
  describeOffline,
  expiringCertificates,
  nearStorageLimits,
  slowConsumers,
} from '../system/rules.ts'
import {formatStreamTitle} from '../system/system.ts'
import type {AuditFacts, Part} from './facts.ts'

// The checks of the Go client, with its codes, names and descriptions.

export type AuditSetting = {description: string; default: number; unit?: '%' | ''}

type Definition<Name extends string> = {
  configuration?: {[name in Name]: AuditSetting}
  /**
   * Without this part of an archive, the check is skipped. Defaults to the variables of servers.
   */
  reads?: Part
  /** The outcome of every problem. Without it, the severity of the problems decides. */
  outcome?: 'FAIL' | 'WARN'
  /** @param values the values of the configuration; percentages as shares from 0 to 1 */
  find: (facts: AuditFacts, values: {[name in Name]: number}) => ObjectProblem[]
}

export type AuditCheck = Definition<string> & {code: string; name: string; description: string}

const check = <Name extends string = never>(
  code: string,
  name: string,
  description: string,
  definition: Definition<Name>,
): AuditCheck => ({code, name, description, ...(definition as Definition<string>)})

const percentage = (description: string, value = 90): AuditSetting => ({
  description,
  default: value,
  unit: '%',
})

const limitSetting = (what: string) =>
  percentage(`Alerting threshold as a fraction of configured ${what} limit`)

const DAY_MS = 86_400_000
/**
 * Servers are asked one after the other, so a replica that answered this much later may have more
 * messages.
 */
const MAX_ANSWER_GAP_MS = 1000

const hasSpace = (name: string) => /\s/.test(name)

const withoutEvidence = (object: string): ObjectProblem => ({object, evidence: ''})

function byCluster(servers: ServerFacts[]): [cluster: string, servers: ServerFacts[]][] {
  const clusters = new Map<string, ServerFacts[]>()
  for (const server of servers) {
    clusters.getOrInsert(server.cluster, []).push(server)
  }
  clusters.delete('')
  return [...clusters]
}

const accounts = [
  check('ACCOUNTS_001', 'Account Limits', 'Account usage is below the configured limits', {
    configuration: {
      connections: limitSetting('connections'),
      subscriptions: limitSetting('subscriptions'),
    },
    reads: 'accounts',
    outcome: 'WARN',
    find: ({limits}, shares) =>
      limits.flatMap((account) =>
        (['connections', 'subscriptions'] as const)
          .filter((what) => isNear(account[what], shares[what]))
          .map((what) => ({
            object: account.name,
            evidence: `${describeSpace(account[what], formatNumber)} ${what}`,
          })),
      ),
  }),
]

const cluster = [
  check(
    'CLUSTER_001',
    'Cluster Memory Usage Outliers',
    'Memory usage is uniform across nodes in a cluster',
    {
      configuration: {
        memory: {description: 'Threshold of memory usage above average', default: 1.5},
      },
      outcome: 'WARN',
      find: ({servers}, {memory: factor}) =>
        byCluster(servers).flatMap(([cluster, members]) => {
          const average = members.reduce((sum, {memory}) => sum + memory, 0) / members.length
          return checkEachServer({servers: members}, ({memory}) => {
            return (
              memory > average * factor &&
              `${bytes(memory)}, the average of cluster ${cluster} is ${bytes(average)}`
            )
          })
        }),
    },
  ),
  check(
    'CLUSTER_002',
    'Cluster Uniform Gateways',
    'All nodes in a cluster share the same gateways configuration',
    {
      outcome: 'FAIL',
      find: ({servers}) =>
        byCluster(servers).flatMap(([, members]) => {
          const formatGateways = ({gateways}: ServerFacts) =>
            gateways.toSorted().join(', ') || 'none'
          const isUniform = new Set(members.map(formatGateways)).size === 1
          return isUniform ? [] : checkEachServer({servers: members}, formatGateways)
        }),
    },
  ),
  check('CLUSTER_003', 'Cluster High HA Assets', 'Number of HA assets is below a given threshold', {
    configuration: {assets: {description: 'Number of HA assets per server', default: 1000}},
    outcome: 'WARN',
    find: (facts, {assets: max}) =>
      checkEachServer(
        facts,
        ({jetstream: {assets} = {assets: 0}}) =>
          assets > max && `${formatNumber(assets)} HA assets`,
      ),
  }),
  check('CLUSTER_004', 'Whitespace in cluster name', 'No cluster name contains whitespace', {
    outcome: 'FAIL',
    find: ({servers}) =>
      byCluster(servers).flatMap(([cluster]) =>
        hasSpace(cluster) ? [withoutEvidence(`Cluster "${cluster}"`)] : [],
      ),
  }),
]

const jetstream = [
  check('JETSTREAM_001', 'Stream Lagging Replicas', 'All replicas of a stream are keeping up', {
    configuration: {
      last_seq: percentage(
        'Alerting threshold as a fraction of how far behind the last sequence of a replica is',
        10,
      ),
    },
    reads: 'streams',
    outcome: 'FAIL',
    find: ({streams}, {last_seq: share}) =>
      streams.flatMap((stream) =>
        stream.replicas.flatMap(({server, last, at}) => {
          // The negation keeps a replica if a time is unknown (NaN).
          const notLater = stream.replicas.filter((other) => !(other.at > at + MAX_ANSWER_GAP_MS))
          const highest = maxOfList(notLater.map((other) => other.last))
          if (last >= highest * (1 - share)) return []
          const evidence = `${server} is at sequence ${formatNumber(last)}, others at ${formatNumber(highest)}`
          return [{object: formatStreamTitle(stream), evidence}]
        }),
      ),
  }),
  check(
    'JETSTREAM_002',
    'Stream High Cardinality',
    'Streams unique subjects do not exceed a given threshold',
    {
      configuration: {
        subjects: {
          description: 'Alerting threshold for the number of unique subjects',
          default: 1e6,
        },
      },
      reads: 'streams',
      outcome: 'WARN',
      find: ({streams}, {subjects: max}) =>
        streams.flatMap((stream) => {
          const {subjects} = stream.usage ?? {subjects: 0}
          return subjects > max
            ? [{object: formatStreamTitle(stream), evidence: counted(subjects, 'subject')}]
            : []
        }),
    },
  ),
  check('JETSTREAM_003', 'Stream Limits', 'Stream usage is below the configured limits', {
    configuration: {
      bytes: limitSetting('bytes'),
      consumers: limitSetting('consumers'),
      messages: limitSetting('messages'),
    },
    reads: 'streams',
    outcome: 'WARN',
    find: ({streams}, shares) =>
      streams.flatMap((stream) => {
        const {usage} = stream
        if (!usage) return []

        // `effect` says what happens at the limit. Without it, only consumers are reported.
        const {effect} = usage
        const evidence = {
          bytes: effect && `${describeSpace(usage.bytes, bytes)}; ${effect}`,
          consumers: `${describeSpace(usage.consumers, formatNumber)} consumers`,
          messages: effect && `${describeSpace(usage.messages, formatNumber)} messages; ${effect}`,
        }
        return (['bytes', 'consumers', 'messages'] as const).flatMap((what) => {
          const text = isNear(usage[what], shares[what]) && evidence[what]
          return text ? [{object: formatStreamTitle(stream), evidence: text}] : []
        })
      }),
  }),
  check(
    'JETSTREAM_004',
    'Stream Metadata based monitoring',
    "Stream health using the 'nats server check stream' metadata",
    {reads: 'streams', find: ({streams}) => streams.flatMap(({alerts}) => alerts)},
  ),
  check(
    'JETSTREAM_005',
    'Consumer Metadata based monitoring',
    "Consumer health using the 'nats server check consumer' metadata",
    {
      reads: 'consumers',
      find: ({streams}) => streams.flatMap(({consumerAlerts}) => consumerAlerts),
    },
  ),
]

const leaf = [
  check('LEAF_001', 'Whitespace in leafnode name', 'No Leafnode contains whitespace in its name', {
    reads: 'leaf nodes',
    outcome: 'FAIL',
    find: ({leaves}) =>
      leaves.flatMap(({server, name}) =>
        hasSpace(name) ? [withoutEvidence(`Leafnode "${name}", connected to ${server}`)] : [],
      ),
  }),
]

const meta = [
  check(
    'META_001',
    'Meta cluster offline replicas',
    'All nodes part of the meta group are online',
    {
      outcome: 'FAIL',
      find: ({meta}) =>
        [...meta.values()].flatMap(({peers}) =>
          peers
            .filter(({isOnline}) => !isOnline)
            .map((peer) => ({object: peer.name, evidence: describeOffline(peer)})),
        ),
    },
  ),
  check(
    'META_002',
    'Meta cluster leader',
    'All nodes part of the meta group agree on the meta cluster leader',
    {
      outcome: 'FAIL',
      find: ({meta}) =>
        [...meta.values()].flatMap(({members}) => {
          const isAgreed = members.every(
            ({leader}) => leader !== '' && leader === members[0]!.leader,
          )
          return isAgreed
            ? []
            : members.map(({name, leader}) =>
                withoutEvidence(`${name} follows ${leader || 'no leader'}`),
              )
        }),
    },
  ),
]

const server = [
  check('SERVER_001', 'Server Health', 'All known nodes are healthy', {
    reads: 'health reports',
    outcome: 'FAIL',
    find: ({faults, unhealthy}) => [
      ...faults.map(({server = '', problem}) => ({object: server, evidence: problem})),
      ...unhealthy.map(({server, status, reasons: [first]}) => {
        return {object: server, evidence: first ? `${status}: ${first}` : status}
      }),
    ],
  }),
  check('SERVER_002', 'Server Version', 'All known nodes are running the same software version', {
    outcome: 'FAIL',
    find: ({servers}) => {
      // A map keeps the last value of a key, so the servers are added in reverse.
      const firstServerByVersion = new Map(
        servers.toReversed().map(({name, version}) => [version, name]),
      )
      return firstServerByVersion.size > 1
        ? [...firstServerByVersion]
            .reverse()
            .map(([version, name]) => withoutEvidence(`${name} - ${version}`))
        : []
    },
  }),
  check(
    'SERVER_003',
    'Server CPU Usage',
    'CPU usage for all known nodes is below a given threshold',
    {
      configuration: {cpu: percentage('CPU usage limit threshold')},
      outcome: 'WARN',
      find: (facts, {cpu}) => busyServers(facts, cpu),
    },
  ),
  check('SERVER_004', 'Slow Consumers', 'No node is reporting slow consumers', {
    outcome: 'WARN',
    find: slowConsumers,
  }),
  check(
    'SERVER_005',
    'Server Resources Limits',
    'Resources are below a given threshold compared to the configured limit',
    {
      configuration: {
        memory: percentage('Threshold for memory usage'),
        store: percentage('Threshold for store usage'),
      },
      outcome: 'WARN',
      find: (facts, {memory, store: storage}) => nearStorageLimits(facts, {memory, storage}),
    },
  ),
  check(
    'SERVER_006',
    'Whitespace in JetStream domains',
    'No JetStream server is configured with whitespace in its domain',
    {
      outcome: 'FAIL',
      find: (facts) =>
        checkEachServer(
          facts,
          ({jetstream: {domain} = {domain: ''}}) => hasSpace(domain) && `domain "${domain}"`,
        ),
    },
  ),
  check('SERVER_007', 'Authentication required', 'Each server requires authentication', {
    outcome: 'FAIL',
    find: ({servers}) =>
      servers.filter(({authRequired}) => !authRequired).map(({name}) => withoutEvidence(name)),
  }),
  check(
    'SERVER_008',
    'Server TLS certificates',
    'TLS certificates are valid and not expiring soon',
    {
      configuration: {
        tls_expire_critical: {description: 'Critical this many days before expiry', default: 7},
        tls_expire_warning: {
          description: 'Warn this many days before expiry',
          default: 30,
        },
      },
      reads: 'certificates',
      find: (facts, {tls_expire_critical: critical, tls_expire_warning: warning}) =>
        expiringCertificates(facts, facts.captured, {
          warning: warning * DAY_MS,
          critical: critical * DAY_MS,
        }),
    },
  ),
]

export const SUITES: {[suite: string]: AuditCheck[]} = {
  accounts,
  cluster,
  jetstream,
  leaf,
  meta,
  server,
}

export const CHECKS = Object.entries(SUITES).flatMap(([suite, checks]) =>
  checks.map((check) => ({suite, ...check})),
)
