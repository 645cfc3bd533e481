import {CliError, ExitCode} from '#core/base/errors.ts'
import {bytesFlag, countFlag, durationFlag, Flags} from '#core/flags/flags.ts'
import {bytes, counted, duration} from '#core/output/human.ts'
import {readMetaGroup} from '#core/system-api/meta.ts'
import {collectAnswers} from '#core/system-api/servers.ts'
import {describeCertificateExpiry, readVariables, type ServerFacts} from '../server-facts.ts'
import {isUnsettled, readSettled} from '../thresholds/replicas.ts'
import {
  alertFlags,
  type CheckLimits,
  type CheckStatus,
  type CheckVerdict,
  checkFollowers,
  compareWithLimits,
  criticalUnless,
  durationThreshold,
  expectCount,
  judgeDuration,
  measureInSeconds,
  percentLimit,
  readFollower,
  readLimits,
} from '../thresholds/status.ts'
import {defineCheck, prepared} from './run.ts'

export const server = defineCheck({
  suite: 'server',
  flags: {
    name: Flags.string({
      required: true,
      helpValue: 'SERVER',
      summary: 'Name of the server to check',
    }),
    ...alertFlags('cpu', percentLimit, 'when it uses this much CPU; 100 is one core'),
    ...alertFlags('mem', (summary) => bytesFlag({summary}), 'when it uses this much memory'),
    ...alertFlags('conn', (summary) => countFlag({summary}), 'at this many connections'),
    ...alertFlags('subs', (summary) => countFlag({summary}), 'at this many subscriptions'),
    ...alertFlags('uptime', durationThreshold, 'when it was started within this time'),
    'auth-required': Flags.boolean({summary: 'Critical unless it requires authentication'}),
    'tls-required': Flags.boolean({summary: 'Critical unless it requires TLS'}),
    'js-required': Flags.boolean({summary: 'Critical unless JetStream is enabled'}),
    'tls-cert-warn': durationThreshold(
      'Warn when a certificate of the server expires within this time',
    ),
    'tls-cert-crit': durationThreshold(
      'Critical when a certificate of the server expires within this time',
    ),
  },
  prepare(options) {
    const {name} = options
    const limits = {
      cpu: readLimits(options, 'cpu-warn', 'cpu-critical'),
      mem: readLimits(options, 'mem-warn', 'mem-critical'),
      connections: readLimits(options, 'conn-warn', 'conn-critical'),
      subscriptions: readLimits(options, 'subs-warn', 'subs-critical'),
      uptime: readLimits(options, 'uptime-warn', 'uptime-critical', {isLow: true}),
      certificates: readLimits(options, 'tls-cert-warn', 'tls-cert-crit', {isLow: true}),
    }

    return prepared(name, async (target) => {
      const question = {kind: 'VARZ' as const, select: {name}, expect: 1}
      const {answers} = await collectAnswers(await target.servers(), question)
      return checkServer(readVariables(answers[0]!), limits, options)
    })
  },
})

export type ServerLimits = {
  [what in 'cpu' | 'mem' | 'connections' | 'subscriptions' | 'uptime' | 'certificates']: CheckLimits
}

export type Requirements = {
  'js-required'?: boolean
  'auth-required'?: boolean
  'tls-required'?: boolean
}

/** Compares a server with limits. Limits for times are in milliseconds. */
export function checkServer(
  server: ServerFacts,
  limits: ServerLimits,
  options: Requirements,
): CheckVerdict {
  const {cpu, memory, subscriptions, uptime, authRequired, tlsRequired} = server
  const connections = server.connections.used
  return {
    statuses: [
      ...checkRequirement(
        options['js-required'],
        Boolean(server.jetstream),
        'JetStream',
        'enabled',
      ),
      ...checkRequirement(options['auth-required'], authRequired, 'Authentication'),
      ...checkRequirement(options['tls-required'], tlsRequired, 'TLS'),
      ...(hasLimit(limits.uptime)
        ? [judgeDuration(`up ${duration(uptime)}`, uptime, limits.uptime)]
        : []),
      ...compareWithLimits(cpu, limits.cpu, `CPU ${cpu}%`),
      ...compareWithLimits(memory, limits.mem, `memory ${bytes(memory)}`),
      ...compareWithLimits(connections, limits.connections, counted(connections, 'connection')),
      ...compareWithLimits(
        subscriptions,
        limits.subscriptions,
        counted(subscriptions, 'subscription'),
      ),
      ...(hasLimit(limits.certificates) ? checkCertificates(server, limits.certificates) : []),
    ],
    measures: [
      measureInSeconds('uptime', uptime, limits.uptime, 'Time since the server was started'),
      {
        name: 'cpu',
        value: cpu,
        unit: '%',
        ...limits.cpu,
        help: 'CPU that the server uses, where 100 is one core',
      },
      {name: 'mem', value: memory, unit: 'B', ...limits.mem, help: 'Memory that the server uses'},
      {
        name: 'connections',
        value: connections,
        ...limits.connections,
        help: 'Connections of clients',
      },
      {name: 'subscriptions', value: subscriptions, ...limits.subscriptions, help: 'Subscriptions'},
    ],
  }
}

const hasLimit = ({warn, critical}: CheckLimits) => Boolean(warn || critical)

/** A status such as `TLS required` or `JetStream not enabled`; none unless `isWanted`. */
const checkRequirement = (
  isWanted: boolean | undefined,
  isMet: boolean,
  what: string,
  state = 'required',
): CheckStatus[] =>
  isWanted ? [criticalUnless(isMet, isMet ? `${what} ${state}` : `${what} not ${state}`)] : []

function checkCertificates(
  {certificates, version, time}: ServerFacts,
  limits: CheckLimits,
): CheckStatus[] {
  if (certificates.length === 0) {
    return [
      criticalUnless(false, `the server does not report its certificates (version ${version})`),
    ]
  }
  return certificates.map((certificate) => {
    const left = certificate.expires - time
    const text = describeCertificateExpiry(certificate, time)
    return left > 0 ? judgeDuration(text, left, limits) : criticalUnless(false, text)
  })
}

/** Checks the meta group: the Raft group of the JetStream servers of a cluster. */
export const meta = defineCheck({
  suite: 'meta',
  flags: {
    expect: countFlag({required: true, summary: 'Critical unless the group has this many servers'}),
    'lag-critical': countFlag({
      required: true,
      summary: 'Critical when a server is this far behind',
    }),
    'seen-critical': durationFlag({
      required: true,
      summary: 'Critical when a server was last seen this long ago',
    }),
  },
  prepare(options) {
    const {expect: expected, 'lag-critical': lag, 'seen-critical': silence} = options
    return prepared('JetStream Meta Cluster', async (target) => {
      const domain = target.settings['js-domain']?.value
      // Do not wait long for all members: the leader reports the state of those that do not answer.
      const maxSilence = target.timeout / 4
      const servers = await target.servers()
      const {leader, replicas} = await readSettled(
        () => readMetaGroup(servers, {domain, maxSilence}).catch(suggestDomain),
        (cluster) => isUnsettled({cluster}),
      )
      const {statuses, lagged, inactive} = checkFollowers('server', replicas.map(readFollower), {
        lag,
        silence,
      })
      const offline = replicas.filter((peer) => peer.offline)
      const outdated = replicas.filter(({current}) => current === false)
      const size = replicas.length + 1
      const count = expectCount(size, 'peer', expected, expected)

      return {
        statuses: [
          {...count, text: `${count.text} led by ${leader}`},
          ...offline.map(({name}) => criticalUnless(false, `${name} is offline`)),
          ...outdated
            .filter((peer) => !peer.offline)
            .map(({name}) => criticalUnless(false, `${name} is not current`)),
          ...statuses,
        ],
        measures: [
          {
            name: 'peers',
            value: size,
            warn: expected,
            critical: expected,
            help: 'Servers of the group',
          },
          {name: 'peer_offline', value: offline.length, help: 'Servers that are offline'},
          {
            name: 'peer_not_current',
            value: outdated.length,
            help: 'Servers that are not up to date',
          },
          {name: 'peer_inactive', value: inactive, help: 'Servers that were not seen for too long'},
          {name: 'peer_lagged', value: lagged, help: 'Servers that are too many operations behind'},
        ],
      }
    })
  },
})

/**
 * Rewords the conflict of several meta leaders. A hub and its leaf nodes may share a system
 * account, but only one of their groups can be checked.
 */
function suggestDomain(error: unknown): never {
  if (!(error instanceof CliError) || error.exitCode !== ExitCode.Conflict) throw error
  throw new CliError(
    `${error.message}; these clusters share one system account, choose one with --js-domain`,
  )
}
