import {CliError, ExitCode} from '#core/base/errors.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {JetStreamApi} from '../api/api.ts'
import type {ClusterInfo} from '../api/cluster.ts'
import {listFollowers} from './cluster-info.ts'
import {type RaftGroup, stepDown} from './step-down.ts'

export type BalanceMember = {name: string; cluster?: ClusterInfo | null}
/** A member of a cluster that has a leader. */
type LedMember = {name: string; leader: string; peers: ReturnType<typeof listFollowers>}
/** Moves the leader of `name` to another server. */
type Move = {name: string; from: string; to: string}
/**
 * The number of leaders per server of a cluster, and the moves that distribute them evenly, by
 * server.
 */
export type LeaderPlan = {
  cluster: string
  leaders: Map<string, number>
  target: number
  moves: Move[]
}

/**
 * Plans how to distribute leaders evenly across the servers of each cluster. A leader is only moved
 * to a healthy replica on a server with at least two leaders fewer, so that a balanced cluster has
 * no moves.
 */
export function planBalance(members: BalanceMember[]): LeaderPlan[] {
  const clusters = new Map<string, LedMember[]>()
  for (const {name, cluster} of members) {
    if (!cluster?.name || !cluster.leader) continue
    const member = {name, leader: cluster.leader, peers: listFollowers(cluster)}
    clusters.getOrInsert(cluster.name, []).push(member)
  }
  return [...clusters].map(([cluster, list]) => planCluster(cluster, list))
}

function planCluster(cluster: string, members: LedMember[]): LeaderPlan {
  const counts = new Map<string, number>()
  for (const {leader, peers} of members) {
    for (const name of [leader, ...peers.map((peer) => peer.name)]) {
      counts.set(name, 0)
    }
  }

  const add = (server: string, change: number) => counts.set(server, counts.get(server)! + change)
  for (const {leader} of members) add(leader, 1)
  const leaders = new Map(counts)

  const unmoved = new Map(members.map((member) => [member.name, member]))
  const moves: Move[] = []
  for (let move = bestMove(unmoved, counts); move; move = bestMove(unmoved, counts)) {
    add(move.from, -1)
    add(move.to, 1)
    unmoved.delete(move.name)
    moves.push(move)
  }

  const servers = [...leaders.keys()]
  moves.sort((a, b) => servers.indexOf(a.from) - servers.indexOf(b.from))
  return {cluster, leaders, target: Math.ceil(members.length / counts.size), moves}
}

function bestMove(unmoved: Map<string, LedMember>, counts: Map<string, number>): Move | undefined {
  let best: Move | undefined
  let bestGain = 1
  for (const {name, leader: from, peers} of unmoved.values()) {
    for (const {name: to, offline, current} of peers) {
      const gain = counts.get(from)! - counts.get(to)!
      if (offline || current === false || gain <= bestGain) continue
      best = {name, from, to}
      bestGain = gain
    }
  }

  return best
}

export type Balance = {balanced: Move[]; failed: (Move & {error: string})[]}

/**
 * Distributes leaders evenly across the servers of each cluster.
 *
 * @throws CliError if none is clustered
 */
export async function balance(
  api: JetStreamApi,
  members: BalanceMember[],
  kind: 'stream' | 'consumer',
  groupOf: (name: string) => RaftGroup,
  reporter: Reporter,
): Promise<Balance> {
  if (members.length > 0 && members.every(({cluster}) => !cluster?.name)) {
    throw new CliError(`the ${kind}s are not clustered`)
  }

  const result: Balance = {balanced: [], failed: []}
  for (const plan of planBalance(members)) {
    for (const line of describePlan(plan)) reporter.notice(line)
    let server: string | undefined
    for (const move of plan.moves) {
      const {name, from, to} = move
      if (from !== server) {
        reporter.notice(
          `Rebalancing server '${from}' with offset of ${plan.leaders.get(from)! - plan.target}`,
        )
      }

      server = from
      reporter.notice(`Moving ${name} to available server in cluster ${plan.cluster}`)
      const requesting = () =>
        `Requesting leader '${from}' step down for ${kind} '${name}'. New preferred leader is ${to}.`

      try {
        await stepDown(api, {...groupOf(name), requesting}, {preferred: to, reporter})
        reporter.notice(`Successful step down for ${kind} '${name}'`)
        result.balanced.push(move)
      } catch (error) {
        const {message} = error as Error
        reporter.inform(`Cannot move '${name}': ${message}`)
        result.failed.push({...move, error: message})
      }
    }
  }

  return result
}

/** @throws CliError with the result if some leaders (9) or all (1) could not be moved */
export function checkAllMoved(result: Balance, kind: 'stream' | 'consumer'): void {
  const {balanced, failed} = result
  if (failed.length === 0) return
  const exitCode = balanced.length > 0 ? ExitCode.Partial : ExitCode.Failed
  throw new CliError(`${failed.length} ${kind}s could not be moved`, {exitCode, result})
}

export const describePlan = ({cluster, leaders, target}: LeaderPlan): string[] => [
  `Found cluster ${cluster} with a balanced distribution of ${target}`,
  `Cluster ${cluster} has ${leaders.size} available peers`,
  ...[...leaders].map(
    ([name, count]) =>
      `Nats server '${name}' is the lead of ${count} entities with a offset of ${count - target}`,
  ),
  '',
]
