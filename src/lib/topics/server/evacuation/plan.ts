import {listServers} from '#core/jetstream/cluster/move/peers.ts'
import {bytes} from '#core/output/human.ts'
import type {ClusterPlacement, JetStreamServer, PlacedStream} from './placement.ts'

/** What becomes of a stream when a server is evacuated. */
export type StreamOutcome = {
  account: string
  stream: string
  /** `moving` if the move had not ended when the command stopped waiting. */
  outcome: 'moved' | 'stayed' | 'too_few_replicas' | 'moving'
  /** Why it has not simply moved. */
  reason?: string
  /** The configured number of replicas. */
  replicas: number
  /** Its servers; in a dry run, those before the evacuation. */
  peers: string[]
}

/** A replica does not list itself, and a leader no longer lists a replica that it has removed. */
export const listAllServers = ({cluster, holders}: PlacedStream): string[] =>
  [...new Set([...listServers(cluster), ...holders])].sort()

export const findStreamsOn = (
  {streams}: ClusterPlacement,
  server: string,
): [key: string, stream: PlacedStream][] =>
  [...streams].filter(([, stream]) => listAllServers(stream).includes(server))

export function toOutcome(
  placed: PlacedStream,
  outcome: StreamOutcome['outcome'],
  reason?: string,
): StreamOutcome {
  const {account, stream, config, cluster} = placed
  const peers = cluster.leader ? listServers(cluster) : listAllServers(placed)
  return {account, stream, outcome, reason, replicas: config.num_replicas, peers}
}

/** Without a replacement, the servers keep an only replica where it is, and drop any other. */
export function predictOutcome(
  placed: PlacedStream,
  hosts: JetStreamServer[],
  server: string,
): StreamOutcome {
  const obstacle = findObstacle(placed, hosts, server)
  if (!obstacle) return toOutcome(placed, 'moved')

  const remainingReplicas = listAllServers(placed).length - 1
  if (remainingReplicas === 0) return toOutcome(placed, 'stayed', obstacle)
  if (remainingReplicas >= placed.config.num_replicas) return toOutcome(placed, 'moved')
  return toOutcome(placed, 'too_few_replicas', obstacle)
}

/** Why no server can take over the replica on `server`; undefined if one seems to be able to. */
export function findObstacle(
  placed: PlacedStream,
  hosts: JetStreamServer[],
  server: string,
): string | undefined {
  const {config, cluster} = placed
  const staying = listAllServers(placed).filter((name) => name !== server)
  const others = hosts.filter((host) => host.cluster === cluster.name && host.name !== server)
  const {tags} = config.placement
  const size = Number(config.max_bytes)
  const storage = config.storage === 'memory' ? 'memory' : 'file'
  const stayingHosts = others.filter(({name}) => staying.includes(name))

  const rules: [isSuitable: (host: JetStreamServer) => boolean, obstacle: string][] = [
    [
      ({name}) => !staying.includes(name),
      `cluster ${cluster.name} has no other running server without a replica`,
    ],
    [(host) => !host.tags.includes('!jetstream'), 'the other servers have the tag !jetstream'],
    [
      (host) => tags.every((tag) => matchesTag(host, tag)),
      `no other server matches its placement tags: ${tags.join(', ')}`,
    ],
    [
      (host) => !sharesUniqueTag(host, stayingHosts, tags),
      'no other server differs from its replicas in the unique_tag',
    ],
    [
      ({free}) => size <= 0 || size <= free[storage],
      `no other server can reserve its ${bytes(size)} of ${storage} storage`,
    ],
  ]

  let candidates = others
  for (const [isSuitable, obstacle] of rules) {
    candidates = candidates.filter(isSuitable)
    if (candidates.length === 0) return obstacle
  }
  return undefined
}

/** `!ssd` matches servers without the tag `ssd`. */
function matchesTag(host: JetStreamServer, tag: string): boolean {
  const isExcluded = tag.startsWith('!')
  const wanted = tag.replace(/^!/, '').toLowerCase()
  return host.tags.some((own) => own.toLowerCase() === wanted) !== isExcluded
}

/**
 * With the prefix `az:`, a server is ruled out if it has no such tag, or the same as a staying
 * replica. That does not apply if a placement tag of the stream has the prefix.
 */
function sharesUniqueTag(
  {uniqueTag, tags}: JetStreamServer,
  stayingHosts: JetStreamServer[],
  placementTags: string[],
): boolean {
  const hasPrefix = (tag: string) => tag.toLowerCase().startsWith(uniqueTag)
  if (uniqueTag === '' || placementTags.some(hasPrefix)) return false

  const own = tags.find(hasPrefix)
  return own === undefined || stayingHosts.some((host) => host.tags.includes(own))
}

export const sortOutcomes = (outcomes: StreamOutcome[]): StreamOutcome[] =>
  outcomes.toSorted(
    (a, b) => a.account.localeCompare(b.account) || a.stream.localeCompare(b.stream),
  )
