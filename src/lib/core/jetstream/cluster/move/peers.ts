import {CliError, MissingArgument, NotFoundError} from '#core/base/errors.ts'
import {pickName} from '#core/output/prompt/ask.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import type {ClusterInfo} from '../../api/cluster.ts'
import {listFollowers} from '../cluster-info.ts'
import {toServerHash} from '../hash.ts'

/** The servers of a stream or consumer, including the leader, sorted. */
export function listServers(cluster: ClusterInfo | null | undefined): string[] {
  const names = listFollowers(cluster).map(({name}) => name)
  if (cluster?.leader) names.push(cluster.leader)
  return [...new Set(names)].sort()
}

/** Whether a move away from a server has begun. */
export function isLeaving(cluster: ClusterInfo | null | undefined, server: string): boolean {
  const targets = cluster?.desired?.replicas
  return Array.isArray(targets) && !targets.some((target) => target?.name === server)
}

/** Servers derive a peer id from the name. They do not report that of a leader. */
const toPeerId = toServerHash

/**
 * The name of the server that is given by its name or peer id, or selected from a list.
 *
 * @param title `stream "ORDERS"`
 * @throws NotFoundError if it has no replica; UsageError if none is given without a terminal
 */
export async function pickPeer(
  title: string,
  cluster: ClusterInfo | null | undefined,
  given: string | undefined,
): Promise<string> {
  if (!cluster?.name) throw new CliError(`${title} is not clustered`)

  const names = listServers(cluster)
  const hint = `its servers are ${names.join(', ')}`
  if (given === undefined) {
    if (!canAsk()) throw new MissingArgument('missing argument PEER', hint)
    return pickName('Select a Peer', names)
  }

  const found = names.find((name) => name === given || toPeerId(name) === given)
  if (found === undefined) throw new NotFoundError(`${title} has no replica on ${given}`, hint)
  return found
}
