import {CliError, ExitCode} from '#core/base/errors.ts'
import {poll} from '#core/base/retry.ts'
import {listFollowers} from '#core/jetstream/cluster/cluster-info.ts'
import {listServers} from '#core/jetstream/cluster/move/peers.ts'
import {
  addHintToInterrupt,
  describeUnfinished,
  MOVE_START_MS,
  type WaitOptions,
} from '#core/jetstream/cluster/move/wait.ts'
import {counted} from '#core/output/human.ts'
import {withStatusLine} from '#core/output/status-line.ts'
import type {ClusterPlacement, PlacedStream} from './placement.ts'
import {
  findObstacle,
  findStreamsOn,
  listAllServers,
  type StreamOutcome,
  sortOutcomes,
  toOutcome,
} from './plan.ts'

const POLL_MS = 500
/** How long to wait for a move to begin if each stream that stayed has a known obstacle. */
const UNLIKELY_START_MS = 2000
const UNKNOWN_OBSTACLE =
  'the cluster chose no other server: it may lack storage or have reached max_ha_assets, or the stream is new'

/**
 * Follows the streams of a server until none is moving, or until the timeout. The servers report
 * neither the end of an evacuation nor which streams they skip.
 *
 * @param before the placement before the request
 */
export async function waitForEvacuation(
  read: () => Promise<ClusterPlacement>,
  {server, before, timeout, signal}: WaitOptions & {server: string; before: ClusterPlacement},
): Promise<StreamOutcome[]> {
  addHintToInterrupt(signal)
  const followed = new Map(findStreamsOn(before, server))
  let lastMovingAt = performance.now()

  const readOutcomes = async () => {
    const now = await read().catch(ignoreTimeout)
    // The server still accepts new streams.
    for (const [key, placed] of findStreamsOn(now, server)) followed.set(key, placed)

    const outcomes = [...followed].flatMap(([key, last]) => {
      const placed = now.streams.get(key)
      if (!placed) return judgeMissing(last, now)
      followed.set(key, placed)
      return judge(placed, now, server)
    })
    if (outcomes.some(({outcome}) => outcome === 'moving')) lastMovingAt = performance.now()
    return outcomes
  }

  const hasEnded = (outcomes: StreamOutcome[]) => {
    if (outcomes.some(({outcome}) => outcome === 'moving')) return false
    const stayed = outcomes.filter(({outcome}) => outcome === 'stayed')
    if (stayed.length === 0) return true

    // A stream that has stayed so far may still begin to move. Wait longer if no reason is known.
    const isExpected = stayed.every(({reason}) => reason !== UNKNOWN_OBSTACLE)
    return performance.now() - lastMovingAt >= (isExpected ? UNLIKELY_START_MS : MOVE_START_MS)
  }

  const outcomes = await withStatusLine((show) =>
    poll(readOutcomes, {
      timeout,
      interval: POLL_MS,
      signal,
      until: (current) => {
        show(describeProgress(current, server))
        return hasEnded(current)
      },
    }),
  )
  return sortOutcomes(outcomes)
}

/** No server responds while the connection moves to another one. */
function ignoreTimeout(error: unknown): ClusterPlacement {
  if (!(error instanceof CliError) || error.exitCode !== ExitCode.Timeout) throw error
  return {hosts: [], streams: new Map()}
}

/** An unreported stream was deleted if all its servers responded. Then it has no outcome. */
function judgeMissing(last: PlacedStream, {hosts}: ClusterPlacement): StreamOutcome[] {
  const silent = listAllServers(last).filter((name) => !hosts.some((host) => host.name === name))
  if (silent.length === 0) return []
  return [toOutcome(last, 'moving', `waiting for ${silent.join(', ')} to respond`)]
}

function judge(placed: PlacedStream, {hosts}: ClusterPlacement, server: string): StreamOutcome {
  const {cluster, config, holders} = placed
  const unfinished = describeUnfinished(cluster)
  if (unfinished) return toOutcome(placed, 'moving', unfinished)

  const peers = listServers(cluster)
  const obstacle = findObstacle(placed, hosts, server) ?? UNKNOWN_OBSTACLE
  if (peers.includes(server)) return toOutcome(placed, 'stayed', obstacle)
  if (holders.includes(server)) {
    return toOutcome(placed, 'moving', `waiting for ${server} to remove its replica`)
  }
  if (peers.length < config.num_replicas) return toOutcome(placed, 'too_few_replicas', obstacle)

  const offline = listFollowers(cluster)
    .filter((peer) => peer.offline || !(peer.current || holders.includes(peer.name)))
    .map(({name}) => name)
  if (offline.length === 0) return toOutcome(placed, 'moved')
  return toOutcome(
    placed,
    'too_few_replicas',
    `no response from its replica on ${offline.join(', ')}`,
  )
}

/** `2 of 3 streams have left n4; ORDERS: moving to n1, n2, n3` */
function describeProgress(outcomes: StreamOutcome[], server: string): string {
  const left = outcomes.filter(({outcome}) => outcome === 'moved' || outcome === 'too_few_replicas')
  const moving = outcomes.find(({outcome}) => outcome === 'moving')
  const step = moving ? `; ${moving.stream}: ${moving.reason}` : ''
  return `${left.length} of ${counted(outcomes.length, 'stream')} left ${server}${step}`
}
