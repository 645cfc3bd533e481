// The JetStream servers of a cluster form the meta group, which needs a quorum of them to elect a
// leader. A rescue lowers the quorum, so that the remaining servers can elect one.

import {CliError, ExitCode} from '#core/base/errors.ts'
import {poll} from '#core/base/retry.ts'
import {serverHas, sortVersions} from '#core/base/server-versions.ts'
import {requireBehaviourOfVersion} from '#core/jetstream/api/requirements.ts'
import {renderTable} from '#core/output/layout/table.ts'
import type {Span} from '#core/output/sanitize.ts'
import {withStatusLine} from '#core/output/status-line.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {collectAnswers, type Servers} from '#core/system-api/servers.ts'

const META = {leader: '', cluster_size: 0, quorum_needed: 0, rescue: false}
const POLL_MS = 250
/** Servers notice a lost leader or quorum, and elect a new leader, within this time. */
const SETTLE_MS = 30_000
/** The lost servers never respond. */
const MAX_SILENCE_MS = 1000

/** A running server's view of the meta group. */
export type MetaView = {
  server: string
  cluster: string
  version: string
  /** '' without a leader. */
  leader: string
  /** Number of servers in the group, including lost ones. */
  size: number
  quorum: number
  rescuing: boolean
}

export const canBeRescued = ({version}: MetaView): boolean => serverHas(version, 'moveControl')

/**
 * The views of all running servers, sorted by name.
 *
 * @throws CliError if they are in several domains (8), all too old, or not in a cluster
 */
async function readViews(servers: Servers, maxSilence?: number): Promise<MetaView[]> {
  const {answers} = await collectAnswers(servers, {kind: 'JSZ', maxSilence})
  const enabled = answers.filter(({server}) => server.jetstream)
  refuseSeveralDomains(enabled)

  const newest = sortVersions(enabled.map(({server}) => server.ver)).at(-1)
  if (newest) requireBehaviourOfVersion(newest, 'rescuing a cluster', 'moveControl')

  const views = enabled.filter(({data}) => data.meta_cluster).map(toView)
  if (views.length > 0) return views.sort((a, b) => a.server.localeCompare(b.server))
  throw new CliError('there is no JetStream cluster here', {
    hint: 'a single server needs no quorum',
  })
}

function refuseSeveralDomains(answers: ServerResponse[]): void {
  const domains = [...new Set(answers.map(({server}) => server.domain || '(none)'))].sort()
  if (domains.length <= 1) return
  throw new CliError(`multiple domains found, pick one from ${domains.join(', ')}`, {
    exitCode: ExitCode.Conflict,
    hint: 'choose one with --js-domain; nothing was changed',
  })
}

function toView({server, data}: ServerResponse): MetaView {
  const {leader, cluster_size, quorum_needed, rescue} = fitToModel(data.meta_cluster, META)
  return {
    server: server.name,
    cluster: server.cluster,
    version: server.ver,
    leader,
    size: cluster_size,
    quorum: quorum_needed || Math.floor(cluster_size / 2) + 1,
    rescuing: rescue,
  }
}

/** For some seconds, servers still name a leader that has died or has lost its quorum. */
export function findWorkingLeader(views: MetaView[]): string | undefined {
  return views.find(({server, leader, quorum}) => leader === server && views.length >= quorum)
    ?.server
}

function pollViews(
  servers: Servers,
  step: string,
  until: (views: MetaView[]) => boolean,
): Promise<MetaView[]> {
  return withStatusLine((show) => {
    const read = () => {
      show(step)
      return readViews(servers, MAX_SILENCE_MS)
    }
    return poll(read, {timeout: SETTLE_MS, interval: POLL_MS, until})
  })
}

/**
 * Waits until there is a working leader or no server names one, and returns the views. Until then,
 * the servers refuse a rescue.
 *
 * @throws CliError (6) if that takes too long; as readViews
 */
export async function readSettledViews(servers: Servers): Promise<MetaView[]> {
  const isSettled = (views: MetaView[]) =>
    findWorkingLeader(views) !== undefined || views.every(({leader}) => leader === '')

  await pollViews(servers, 'reading the state of the cluster', isSettled)
  // The quorum depends on this count, so slow servers get the full time to respond.
  const views = await readViews(servers)
  if (isSettled(views)) return views

  throw new CliError(
    'the servers report a leader, but it or most of its followers do not respond',
    {
      exitCode: ExitCode.Timeout,
      hint: 'they may be running but unreachable; see nats server report jetstream',
    },
  )
}

/** Undefined if none is elected in time. */
export async function waitForLeader(servers: Servers): Promise<string | undefined> {
  const hasLeader = (views: MetaView[]) => findWorkingLeader(views) !== undefined
  return findWorkingLeader(await pollViews(servers, 'waiting for a leader', hasLeader))
}

export function renderViews(views: MetaView[]): Span {
  const head = ['Server', 'Cluster', 'Size', 'Peers', 'Quorum Requires', 'Rescuing']
  const rows = views
    .filter(canBeRescued)
    .map(({server, cluster, size, quorum, rescuing}) => [
      server,
      cluster,
      size,
      `${views.length} online / ${size} peers`,
      quorum,
      String(rescuing),
    ])
  return renderTable('Current Cluster State', head, rows)
}

/** What can go wrong with a lower quorum. */
export function describeRisks(views: MetaView[], quorum: number): string[] {
  const risks = [
    'changes to streams and consumers that only the missing servers know are lost',
    'if the missing servers are still running elsewhere, the cluster splits into two with different streams',
  ]
  if (2 * quorum <= views.length) {
    risks.push(
      `with a quorum of ${quorum}, the ${views.length} running servers can elect several leaders`,
    )
  }
  return risks
}
