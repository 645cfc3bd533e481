import type {ServerResponse} from './answer.ts'
import {fitToModel} from './conform.ts'

const STATISTICS = {
  start: '',
  active_servers: 0,
  routes: [{name: ''}],
  gateways: [{name: ''}],
  jetstream: {meta: {leader: '', replicas: [{name: '', offline: false, active: 0}]}},
}

/** Members contact their leader every second. In nanoseconds. */
const SILENT_NS = 10e9

type Report = typeof STATISTICS & {name: string; cluster: string; uptime: number}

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
  private size: number | undefined
  /** The highest count of a server, which may include ids from before a restart. */
  reported = 0

  add({server, data}: ServerResponse): void {
    const statistics = fitToModel(data, STATISTICS)
    const uptime = Date.parse(server.time) - Date.parse(statistics.start) || 0
    this.reports.set(server.id, {...statistics, name: server.name, cluster: server.cluster, uptime})
    this.reported = Math.max(this.reported, Number(statistics.active_servers))
    this.size = undefined
  }

  /** The number of servers that should answer; 0 if they do not count each other. */
  count(): number {
    this.size ??= Math.min(
      this.reported,
      Math.max(this.reports.size + this.listMissing().length, this.countWithoutRestarts()),
    )
    return this.size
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

  private countWithoutRestarts(): number {
    const newestFirst = [...this.reports.values()].toSorted((a, b) => a.uptime - b.uptime)
    // Each server that started later may have left one old id in the count.
    const counts = newestFirst.map(({active_servers}, later) => Number(active_servers) - later)

    // Members that failed before the last start are known by name, however often others restarted.
    return Math.max(0, ...(this.areAllMembers() ? counts.slice(0, 1) : counts))
  }

  /** Whether the leaders of JetStream list all servers that are known to exist. */
  private areAllMembers(): boolean {
    const reports = [...this.reports.values()]
    const names = new Set(reports.map(({name}) => name))
    const clusters = new Set(reports.map(({cluster}) => cluster))
    return reports.every(
      ({jetstream, gateways}) =>
        names.has(jetstream.meta.leader) && gateways.every(({name}) => clusters.has(name)),
    )
  }
}
