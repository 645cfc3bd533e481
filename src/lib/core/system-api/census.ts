import type {ServerResponse} from './answer.ts'
import {fitToModel} from './conform.ts'

/** The fields that are read from STATSZ, with their defaults for `fitToModel`. */
const STATSZ_MODEL = {
  start: '',
  active_servers: 0,
  routes: [{name: ''}],
  gateways: [{name: ''}],
  // `active` is the time since the last contact with a member in nanoseconds, or 0 for never.
  jetstream: {meta: {leader: '', replicas: [{name: '', offline: false, active: 0}]}},
}

/** A member without contact for this long is down, because members report every second. */
const SILENT_NS = 10e9

/** The statistics of one server. `uptime` is in milliseconds. */
type Report = typeof STATSZ_MODEL & {name: string; cluster: string; uptime: number}

/**
 * Finds out from the statistics of the servers that answer (STATSZ) how many servers there are, and
 * which are missing.
 *
 * Each server counts the ids that it has heard from in the last minutes. A restart changes the id,
 * so a server that was killed and is back counts twice, except in the count of servers that started
 * after it was killed.
 */
export class Census {
  /** By server id. */
  private readonly reports = new Map<string, Report>()
  private cachedCount: number | undefined
  /** The highest count of a server, which may include ids from before a restart. */
  highestReportedCount = 0

  add({server, data}: ServerResponse): void {
    const statistics = fitToModel(data, STATSZ_MODEL)
    const uptime = Date.parse(server.time) - Date.parse(statistics.start) || 0
    this.reports.set(server.id, {...statistics, name: server.name, cluster: server.cluster, uptime})
    this.highestReportedCount = Math.max(
      this.highestReportedCount,
      Number(statistics.active_servers),
    )
    this.cachedCount = undefined
  }

  /** The number of servers that should answer; 0 if they do not count each other. */
  count(): number {
    // At least the servers that are known by name exist, and there may be more without a name. But
    // a server that nobody counts any more, such as a member that is long gone, will not answer.
    this.cachedCount ??= Math.min(
      this.highestReportedCount,
      Math.max(this.reports.size + this.listMissing().length, this.countWithoutRestarts()),
    )
    return this.cachedCount
  }

  /**
   * The servers that others know by name, but that have not answered: first those with a route,
   * which hang, then the members of JetStream by their last contact.
   */
  listMissing(): string[] {
    const reports = [...this.reports.values()]
    const routed = reports.flatMap(({routes}) => routes.map(({name}) => name))
    const leaders = reports.map(({jetstream}) => jetstream.meta.leader)
    const members = this.listMembers()
      // Members that were never seen come last.
      .toSorted((a, b) => (Number(a.active) || Infinity) - (Number(b.active) || Infinity))
      .map(({name}) => name)
    return this.withoutAnswered([...routed, ...leaders, ...members])
  }

  /** The members of JetStream that are known to be down, also if no server counts them any more. */
  listOffline(): string[] {
    const offline = this.listMembers().filter(({offline, active}) => offline || active >= SILENT_NS)
    return this.withoutAnswered(offline.map(({name}) => name))
  }

  private withoutAnswered(names: string[]): string[] {
    const answered = new Set([...this.reports.values()].map(({name}) => name))
    return [...new Set(names)].filter((name) => name !== '' && !answered.has(name))
  }

  /** A follower may list members that were removed, so it only counts if there is no leader. */
  private listMembers() {
    return [...this.reports.values()].flatMap(({name, jetstream: {meta}}) =>
      meta.leader === name || meta.leader === '' ? meta.replicas : [],
    )
  }

  /** The highest count of any server, less the ids that it may have from before restarts. */
  private countWithoutRestarts(): number {
    const newestFirst = [...this.reports.values()].toSorted((a, b) => a.uptime - b.uptime)
    // Each server that started later may have left one old id in the count.
    const counts = newestFirst.map(
      ({active_servers}, newerServers) => Number(active_servers) - newerServers,
    )

    // The newest server has no old ids in its count, but misses the servers that failed before it
    // started. If the leaders know those by name, `count` includes them, and this count is enough.
    return Math.max(0, ...(this.doLeadersKnowAllServers() ? counts.slice(0, 1) : counts))
  }

  /**
   * Whether the members of JetStream include all servers: the meta leader of every server has
   * answered, and so has a server of every cluster to which there is a gateway.
   */
  private doLeadersKnowAllServers(): boolean {
    const reports = [...this.reports.values()]
    const names = new Set(reports.map(({name}) => name))
    const clusters = new Set(reports.map(({cluster}) => cluster))
    return reports.every(
      ({jetstream, gateways}) =>
        names.has(jetstream.meta.leader) && gateways.every(({name}) => clusters.has(name)),
    )
  }
}
