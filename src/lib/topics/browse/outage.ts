import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {
  describeDown,
  isOneFailureAway,
  listDownPeers,
} from '#core/jetstream/cluster/cluster-info.ts'
import type {Problem} from '#core/output/layout/findings.ts'
import {Census} from '#core/system-api/census.ts'
import {collectAnswers, type Servers} from '#core/system-api/servers.ts'

/** What is known about a stream counts for this long (ms), because not all are read each time. */
const RECENT_MS = 10_000
/** The time (ms) between two requests to all servers. */
const INTERVAL_MS = 5000

/** A stream as it was read. It has no `info` if that failed. */
type SeenStream = {info?: StreamInfo; isOffline?: boolean}

/** Asks all servers for their statistics, and names those that are down. */
export async function readStatistics(servers: Servers) {
  const {answers, faults} = await collectAnswers(servers, {kind: 'STATSZ'})
  const census = new Census()
  for (const answer of answers) census.add(answer)

  const silent = faults.map(({server = 'an unknown server'}) => server)
  return {answers, down: [...new Set([...silent, ...census.listOffline()])]}
}

/** Sums up which servers are down, from the streams that are read and from the system account. */
export class OutageSummary {
  private readonly servers: Servers | undefined
  /** Those that are offline or have a peer that is down. `at` is a `performance.now()`. */
  private readonly affectedStreams = new Map<string, SeenStream & {at: number}>()
  /** The servers that `readStatistics` last reported as down. */
  private down: string[] = []
  /** The `performance.now()` from which to ask again; Infinity while a request is running. */
  private nextRequest = 0

  /** @param servers undefined without a user of the system account */
  constructor(servers?: Servers) {
    this.servers = servers
  }

  /** @param stream undefined if it was deleted */
  readonly record = (name: string, stream: SeenStream = {}): void => {
    const {info, isOffline} = stream
    if (isOffline || (info && listDownPeers(info.cluster).length > 0)) {
      this.affectedStreams.set(name, {info, isOffline, at: performance.now()})
    } else {
      this.affectedStreams.delete(name)
    }
  }

  /** `n3 is down; offline: BILLS; one failure away: ORDERS` */
  describe(): Problem | undefined {
    void this.askServers()

    const streams = [...this.affectedStreams]
      .filter(([, {at}]) => performance.now() - at < RECENT_MS)
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
    const peers = streams.flatMap(([, {info}]) => listDownPeers(info?.cluster))
    const down = [...new Set([...this.down, ...peers.map(({name}) => name)])].sort()
    const offline = streams.filter(([, {info}]) => !info?.cluster?.leader).map(([name]) => name)
    const atRisk = streams
      .filter(([, {info}]) => isOneFailureAway(info?.cluster))
      .map(([name]) => name)
    if (down.length === 0 && offline.length === 0) return undefined

    const parts = [this.describeServers(down)]
    if (offline.length > 0) parts.push(`offline: ${offline.join(', ')}`)
    if (atRisk.length > 0) parts.push(`one failure away: ${atRisk.join(', ')}`)
    return {severity: 'critical', evidence: parts.join('; ')}
  }

  private describeServers(down: string[]): string {
    if (down.length > 0) return describeDown(down)
    return this.servers
      ? 'streams do not answer'
      : 'a server may be down (this account cannot see which)'
  }

  /** The screen does not wait for this, because a server that hangs delays the result. */
  private async askServers(): Promise<void> {
    if (!this.servers || performance.now() < this.nextRequest) return

    this.nextRequest = Infinity
    // The list of servers shows why they cannot be asked.
    this.down = await readStatistics(this.servers).then(
      ({down}) => down,
      () => [],
    )
    this.nextRequest = performance.now() + INTERVAL_MS
  }
}
