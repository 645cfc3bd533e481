// Rules that compare the configured routes and gateways with the connections that servers have.

import {NOT_CHECKED, type ObjectProblem} from '#core/output/layout/findings.ts'
import type {ServerFacts} from '../server-facts.ts'
import {formatNames} from '../thresholds/status.ts'
import {checkEachServer, type WithKind} from './rules.ts'
import type {System} from './system.ts'

const LOOPBACK = /^(localhost|127\.0\.0\.1|::1)$/

const splitUrl = (url: string) => /^\[?(.*?)\]?:(\d+)$/.exec(url)?.slice(1) ?? [url]

/** A route to its own port may lead to the server itself, if it is the only one or a local one. */
const listRoutesToPeers = ({routes, clusterPort}: ServerFacts): string[] =>
  routes.filter((url) => {
    const [host = '', port] = splitUrl(url)
    return port !== String(clusterPort) || (routes.length > 1 && !LOOPBACK.test(host))
  })

export const isIsolated = ({routes}: System, server: ServerFacts): boolean =>
  routes.get(server.id)?.size === 0 && listRoutesToPeers(server).length > 0

export const missingRoutes = (system: System): (ObjectProblem & WithKind)[] => [
  ...checkEachServer(
    system,
    (server) => isIsolated(system, server) && describeIsolated(system, server),
  ).map((problem) => ({...problem, kind: 'isolated' as const})),
  ...findUnconnectedPairs(system),
]

/** Servers refuse a route from a cluster with another name. */
function describeIsolated({servers}: System, server: ServerFacts): string {
  const {cluster, routes} = server
  const other = servers.find(
    (one) => one.cluster !== cluster && one.routes.some((url) => routes.includes(url)),
  )
  const names = other ? `; it is in cluster ${cluster}, and ${other.name} in ${other.cluster}` : ''
  return `is connected to none of its routes (${formatNames(listRoutesToPeers(server))})${names}`
}

/** The messages of one server of such a pair do not reach the other. */
const findUnconnectedPairs = ({servers, routes}: System): ObjectProblem[] =>
  servers.flatMap((one, i) =>
    servers.slice(i + 1).flatMap((other) => {
      const there = routes.get(one.id)
      const back = routes.get(other.id)
      if (!one.cluster || one.cluster !== other.cluster || !there || !back) return []
      if (there.has(other.id) && back.has(one.id)) return []
      return [
        {
          object: `${one.name} and ${other.name}`,
          evidence: `both are in cluster ${one.cluster}, but are not connected`,
        },
      ]
    }),
  )

/**
 * The configured routes of these servers that seem to lead to none of them. A route is recognized
 * by its port if no other has that, and otherwise by the name or the address of its server.
 */
export function listRoutesToOthers({routes}: System, servers: ServerFacts[]): string[] {
  const urls = [...new Set(servers.flatMap((server) => server.routes))]
  const addresses = new Map([...routes.values()].flatMap((remotes) => [...remotes]))
  return urls.filter((url) => {
    const [host = '', port] = splitUrl(url)
    const hasOwnPort = urls.every((other) => other === url || splitUrl(other)[1] !== port)
    const isOnHost = ({id, name}: ServerFacts) =>
      [host, host.split('.')[0]].includes(name) || addresses.get(id)?.address === host
    return !servers.some((one) => String(one.clusterPort) === port && (hasOwnPort || isOnHost(one)))
  })
}

/** Notes on clusters with fewer servers than routes. A server may have been removed on purpose. */
export const listUnusedRoutes = (system: System) =>
  [...Map.groupBy(system.servers, ({cluster}) => cluster)].flatMap(([cluster, members]) => {
    const lacksServers = (server: ServerFacts) =>
      listRoutesToPeers(server).length > 0 &&
      server.routes.length > 1 + (system.routes.get(server.id)?.size ?? Infinity)
    if (!members.some(lacksServers)) return []
    const unused = formatNames(listRoutesToOthers(system, members))
    return {
      check: 'routes' as const,
      object: `cluster ${cluster}`,
      evidence: `${NOT_CHECKED}: it has fewer servers than routes; see whether servers should run at ${unused}`,
      command: 'nats server report routes',
    }
  })

/** Servers forward no messages to a gateway for each other, so each needs all those of its cluster. */
export const missingGateways = ({servers, gateways}: System): ObjectProblem[] =>
  servers.flatMap(({id, name, cluster}) => {
    const connected = gateways.get(id)
    if (!connected) return []

    const needed = servers
      .filter((other) => other.id === id || (cluster && other.cluster === cluster))
      .flatMap((member) => [...member.gateways, ...(gateways.get(member.id)?.keys() ?? [])])
    return [...new Set(needed).difference(connected)].map((remote) => ({
      object: name,
      evidence: `is not connected to cluster ${remote}`,
    }))
  })
