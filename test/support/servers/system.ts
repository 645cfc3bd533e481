import {createInbox} from '@nats-io/nats-core'
import {type Nats, nats} from '../run/cli.ts'
import {connectTo, until} from './client.ts'
import {
  freePorts,
  startServer,
  type TestServer,
  type TestServerOptions,
  waitForPlacement,
} from './server.ts'

/**
 * Servers with a system account, SYS, and an account with JetStream, APP. `nats` runs the program
 * as a user of the system account, `app` as one of APP, with all servers in NATS_URL.
 */
export type System = {servers: TestServer[]; url: string; appUrl: string; nats: Nats; app: Nats}

/** Command lines that need a user of the system account. */
export const SYSTEM =
  /^nats (audit |server (?!exec|install|run|check (?!meta|server))|top |traffic )/

/** The users `sys` and `app`, with the password `p`. */
export const ACCOUNTS = `
  system_account: SYS
  accounts {
    SYS { users: [{user: sys, password: p}] }
    APP { jetstream: enabled, users: [{user: app, password: p}] }
  }`

export type SystemOptions = {
  /** Number of servers in each cluster: `{C1: 3, C2: 1}`. Gateways join several clusters. */
  clusters?: {[name: string]: number}
  /** Prefix of the names of servers (default `N`). */
  prefix?: string
  /**
   * Version of servers: `{N3: '2.10'}`. JetStream may find no leader in a cluster with several
   * versions.
   */
  versions?: {[server: string]: TestServerOptions['version']}
  /** Added to the configuration of each server. */
  config?: (name: string) => string
}

/**
 * Starts clusters of servers N1, N2, …, numbered through all clusters, each with the tag `az:NAME`.
 * The first cluster has JetStream.
 */
export async function startSystem(options: SystemOptions = {}): Promise<System> {
  const {clusters = {C1: 3}, prefix = 'N', versions = {}, config = () => ''} = options
  const members = Object.entries(clusters).flatMap(([cluster, size]) =>
    Array<string>(size).fill(cluster),
  )
  const ports = await freePorts(2 * members.length)
  const routes = (cluster: string) =>
    ports.slice(0, members.length).filter((_, i) => members[i] === cluster)
  const gateways = (cluster: string) =>
    ports.slice(members.length).filter((_, i) => members[i] === cluster)
  const urls = (all: number[]) => all.map((port) => `"nats://127.0.0.1:${port}"`).join(', ')
  const names = Object.keys(clusters)
  const remotes = names
    .map((cluster) => `{name: ${cluster}, urls: [${urls(gateways(cluster))}]}`)
    .join(', ')

  const servers = await Promise.all(
    members.map((cluster, i) => {
      const name = `${prefix}${i + 1}`
      const gateway = `gateway { name: ${cluster}, listen: "127.0.0.1:${ports[members.length + i]}", gateways: [${remotes}] }`
      return startServer({
        name,
        jetstream: cluster === names[0],
        version: versions[name],
        config: `
          server_tags: ["az:${name}"]
          cluster { name: ${cluster}, listen: "127.0.0.1:${ports[i]}", routes: [${urls(routes(cluster))}] }
          ${names.length > 1 ? gateway : ''}
          ${ACCOUNTS}
          ${config(name)}`,
      })
    }),
  )

  const as = (user: string) => servers.map(({url}) => url.replace('://', `://${user}:p@`)).join(',')
  const url = as('sys')
  const appUrl = as('app')
  await formed(servers, url, appUrl)
  const size = members.filter((cluster) => cluster === names[0]).length
  // About one new cluster of 2.10 in sixty never adds its last member; see server-run/cluster.ts.
  if (Object.values(versions).includes('2.10') && !(await hasMembers(url, size))) {
    await Promise.all(servers.map((server) => server.kill()))
    return startSystem(options)
  }

  await waitForPlacement(appUrl, Math.min(3, size))
  return {servers, url, appUrl, nats: nats.on(() => url), app: nats.on(() => appUrl)}
}

/**
 * Waits for a meta leader that handles requests. A new one ignores them for up to a second, while
 * servers already report it. Until then, it also ignores a JSZ request with `leader_only`.
 */
export async function findMetaLeader({servers, url}: System): Promise<TestServer> {
  let leader: TestServer | undefined
  const accept = ({data}: {data?: {meta_cluster?: {leader?: string}}}) => {
    leader = servers.find(({name}) => name === data?.meta_cluster?.leader)
    return leader !== undefined
  }
  await askUntil(url, '$SYS.REQ.SERVER.PING.JSZ', accept, {leader_only: true})
  return leader!
}

/**
 * Stops a server, and repeats its shutdown event. A busy server can close the route before it has
 * read that event, and then treats the stopped server like one that was killed. This waits until
 * the others have a meta leader, so they must have a quorum.
 */
export async function stopAndAnnounce(system: System, server: TestServer): Promise<void> {
  const own = await connectTo(server.url, {user: 'sys', pass: 'p'})
  const id = own.nc.info!.server_id
  await own.nc.close()
  await server.stop()

  const other = await connectTo(system.url)
  const data = JSON.stringify({name: server.name, id})
  await other.publish({subject: `$SYS.SERVER.${id}.SHUTDOWN`, data})
  await other.nc.close()
  await findMetaLeader(system)
}

/** Whether the meta group has this many members within 10 seconds. */
async function hasMembers(url: string, size: number): Promise<boolean> {
  const end = Date.now() + 10_000
  let isComplete = false
  await askUntil(url, '$SYS.REQ.SERVER.PING.JSZ', ({server, data}) => {
    const {leader, replicas = []} = data?.meta_cluster ?? {}
    isComplete = leader === server.name && replicas.length === size - 1
    return isComplete || Date.now() > end
  })
  return isComplete
}

/** Waits until all servers are connected to each other, and JetStream has a leader. */
async function formed(servers: TestServer[], url: string, appUrl: string): Promise<void> {
  const sizes = new Map<string, number>()
  await askUntil(url, '$SYS.REQ.SERVER.PING', ({server, statsz}) => {
    sizes.set(server.id, statsz.active_servers)
    return (
      sizes.size === servers.length && [...sizes.values()].every((size) => size === servers.length)
    )
  })
  await askUntil(appUrl, '$JS.API.INFO', ({error}) => error === undefined)
}

/**
 * Repeats a request until a response is accepted. On a busy machine, it may respond to an earlier
 * request.
 */
async function askUntil(
  url: string,
  subject: string,
  // biome-ignore lint/suspicious/noExplicitAny: responses have many shapes
  accept: (response: any) => boolean,
  body?: object,
): Promise<void> {
  const {nc} = await connectTo(url)
  const reply = createInbox()
  let isDone = false
  nc.subscribe(reply, {
    callback: (_, message) => {
      if (message.data.length > 0) isDone ||= accept(message.json())
    },
  })

  await until(async () => {
    nc.publish(subject, body ? JSON.stringify(body) : '', {reply})
    await nc.flush()
    return isDone
  })
  await nc.close()
}
