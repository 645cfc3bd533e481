import {once} from 'node:events'
import {type AddressInfo, createServer} from 'node:net'
import {join} from 'node:path'
import {CliError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {parsePlainJson} from '#core/base/json.ts'
import {poll} from '#core/base/retry.ts'
import {delay} from '#core/base/timer.ts'
import {getPage} from '#core/system-api/monitoring/http.ts'
import {type LocalServer, type ServerOptions, startServer} from './start.ts'

class ClusterNotFormed extends CliError {}

/**
 * Each attempt waits this much longer for the cluster to form than the one before. A leader of
 * version 2.10 may never discover the last member until all servers restart.
 */
const FORMING_MS_PER_ATTEMPT = 5000
const MAX_ATTEMPTS = 5

export type ClusterOptions = ServerOptions & {
  /**
   * Finds free ports. By default the system chooses them, and may give them away while a server is
   * stopped.
   */
  findPorts?: (count: number) => Promise<number[]>
  /** How long (ms) to wait after the cluster has formed. */
  pause?: number
}

/** A member, with the options to restart it. */
export type ClusterServer = LocalServer & {name: string; options: ServerOptions}

/**
 * Starts a cluster with JetStream and waits until streams with replicas can be created. The ports
 * in the options are for the first server; the others use free ones. If it fails, all servers are
 * stopped.
 */
export async function startCluster(
  size: number,
  options: ClusterOptions,
): Promise<ClusterServer[]> {
  for (let attempt = 1; ; attempt++) {
    const failure = new AbortController()
    const signal = AbortSignal.any([failure.signal, ...(options.signal ? [options.signal] : [])])
    const starts = (await memberOptions(size, {...options, signal})).map((member) =>
      startMember(member).catch((error) => {
        // The others stop as well.
        failure.abort(error)
        throw error
      }),
    )

    const outcomes = await Promise.allSettled(starts)
    const started = outcomes.flatMap((outcome) =>
      outcome.status === 'fulfilled' ? [outcome.value] : [],
    )

    try {
      if (started.length < size) throw failure.signal.reason
      await waitUntilFormed(started, attempt * FORMING_MS_PER_ATTEMPT, options.signal)
      await delay(options.pause ?? 0, options.signal)
      return started
    } catch (error) {
      await Promise.all(started.map((server) => server.stop('SIGKILL')))
      // Another program may use one of the route ports now.
      const canRetry =
        error instanceof ClusterNotFormed ||
        (error instanceof CliError && /route.*already in use/.test(error.message))
      if (!canRetry || attempt === MAX_ATTEMPTS) throw error
    }
  }
}

async function startMember(options: ServerOptions & {name: string}): Promise<ClusterServer> {
  const server = await startServer(options)
  return {...server, name: options.name, options: {...options, port: server.port}}
}

const DEFAULT_NAME = 'local'

export const nameMember = (index: number, base = DEFAULT_NAME): string => `${base}-${index + 1}`

async function memberOptions(size: number, {findPorts, ...options}: ClusterOptions) {
  // The URLs at which the members listen for each other.
  const routes = (await (findPorts ?? freePorts)(size)).map((port) => `nats://127.0.0.1:${port}`)
  // A client port and an HTTP port for each member. Without `findPorts`, the list is empty, and
  // the port 0 lets the system choose.
  const sparePorts = (await findPorts?.(2 * size)) ?? []
  const base = options.name ?? DEFAULT_NAME
  return routes.map((route, index) => {
    const name = nameMember(index, base)
    return {
      ...options,
      name,
      jetstream: true,
      port: index === 0 ? options.port : (sparePorts.pop() ?? 0),
      httpPort: (index === 0 ? options.httpPort : undefined) ?? sparePorts.pop() ?? 0,
      storeDir: options.storeDir && join(options.storeDir, name),
      args: [
        '--cluster_name',
        base,
        '--cluster',
        route,
        '--routes',
        routes.join(','),
        ...(options.args ?? []),
      ],
    }
  })
}

async function freePorts(count: number): Promise<number[]> {
  const listeners = Array.from({length: count}, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(listeners.map((listener) => once(listener, 'listening')))
  const ports = listeners.map((listener) => (listener.address() as AddressInfo).port)
  await Promise.all(listeners.map((listener) => once(listener.close(), 'close')))
  return ports
}

type JetStreamState = {
  meta_cluster?: {leader?: string; replicas?: {current?: boolean; offline?: boolean}[]}
}
type Routing = {routes?: number; cluster?: {pool_size?: number}}

async function waitUntilFormed(
  servers: ClusterServer[],
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<void> {
  const isFormed = async () => (await hasLeaderWithAllPeers(servers)) && (await isRouted(servers))
  if (await poll(isFormed, {timeout: timeoutMs, interval: 50, until: Boolean, signal})) return

  throw new ClusterNotFormed(
    `the ${servers.length} servers did not form a JetStream cluster within ${timeoutMs / 1000} seconds`,
  )
}

async function hasLeaderWithAllPeers(servers: ClusterServer[]): Promise<boolean> {
  const states = await fetchPages<JetStreamState>(servers, 'jsz')
  return states.some(({meta_cluster: group}, i) => {
    const present = group?.replicas?.filter(({current, offline}) => current && !offline) ?? []
    return group?.leader === servers[i]!.name && present.length === servers.length - 1
  })
}

/**
 * Whether all servers are connected. Servers that connect to each other at the same time may close
 * both connections.
 */
async function isRouted(servers: ClusterServer[]): Promise<boolean> {
  const states = await fetchPages<Routing>(servers, 'varz')
  return states.every(({routes = 0, cluster}) => {
    // Since 2.10, servers have a pool of connections to each other, and another for the system
    // account.
    const pool = cluster?.pool_size ?? 0
    return routes >= (servers.length - 1) * (pool > 0 ? pool + 1 : 1)
  })
}

const PAGE_TIMEOUT_MS = 10_000

/** Requests a monitoring page from each server. If a request fails, its page is `{}`. */
const fetchPages = <Page>(servers: ClusterServer[], page: string): Promise<Page[]> =>
  Promise.all(
    servers.map(async ({httpUrl}) => {
      // The `fetch` of the executable would send these requests to HTTP_PROXY.
      const options = {timeout: PAGE_TIMEOUT_MS, signal: new AbortController().signal}
      const response = await ifSuccessful(getPage(new URL(`${httpUrl}/${page}`), options))
      return (response?.status === 200 ? parsePlainJson(response.text) : {}) as Page
    }),
  )
