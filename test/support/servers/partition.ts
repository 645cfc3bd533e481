import type {Socket} from 'node:net'
import {startProxy} from '../proxies/proxy.ts'
import {connectTo, until} from './client.ts'
import {
  freePorts,
  startServer,
  type TestServer,
  type TestServerOptions,
  waitForMessages,
  waitForPlacement,
} from './server.ts'

/**
 * What happens to a route that is cut. With `hold`, it stays open and delivers its data after the
 * partition, as TCP does after lost packets.
 */
type CutMode = 'close' | 'hold'

export type DivisibleCluster = TestServer[] & {
  /**
   * Cuts the routes between these servers and the others. Both sides keep their own routes and
   * their clients. Leaders notice it about 10 seconds later.
   *
   * @returns a function that heals the routes; the servers then need a moment to reconnect
   */
  cutOff(side: TestServer[], mode?: CutMode): () => void
}

/**
 * Starts a JetStream cluster whose routes can be cut. The tag of each server is its index, and
 * those of `tagsOf`. Clients are not told of other servers, so they stay on their side.
 *
 * @param options.config needs `no_auth_user` if it has accounts
 */
export async function startDivisibleCluster(
  size: number,
  options: Pick<TestServerOptions, 'config' | 'version'> & {
    tagsOf?: (index: number) => string[]
  } = {},
): Promise<DivisibleCluster> {
  const {config = '', version, tagsOf} = options
  const [unused, ...ports] = await freePorts(size + 1)
  // Servers also connect to the addresses that others advertise, which would bypass the proxies.
  const nowhere = await startProxy({port: unused!}, (socket) => socket.destroy())

  const links: Link[] = []
  const servers: TestServer[] = []
  for (const [from, port] of ports.entries()) {
    const own = [...ports.keys()].filter((to) => to !== from).map((to) => new Link(from, to))
    links.push(...own)
    const proxies = await Promise.all(
      own.map((link) => startProxy({port: ports[link.to]!}, link.relay)),
    )

    const settings = `
      server_tags: ${JSON.stringify([String(from), ...(tagsOf?.(from) ?? [])])}
      cluster {
        name: divisible-${process.pid}-${ports[0]}
        listen: "127.0.0.1:${port}"
        advertise: "${new URL(nowhere.url).host}"
        no_advertise: true
        routes: ${JSON.stringify(proxies.map(({url}) => url))}
      }`
    servers.push(await startServer({jetstream: true, version, config: `${settings}\n${config}`}))
  }

  await waitForAll(servers)
  return Object.assign(servers, {
    cutOff(side: TestServer[], mode: CutMode = 'close') {
      const isInside = (index: number) => side.includes(servers[index]!)
      const crossing = links.filter(({from, to}) => isInside(from) !== isInside(to))
      for (const link of crossing) link.set(mode)
      return () => {
        for (const link of crossing) link.set(undefined)
      }
    },
  })
}

/** Waits until all servers reach each other, and each can be given a stream. */
async function waitForAll(servers: TestServer[]): Promise<void> {
  for (const [index, server] of servers.entries()) {
    for (const other of servers.slice(index + 1)) await waitForMessages(server, other)
  }

  const {url} = servers[0]!
  await waitForPlacement(url, Math.min(servers.length, 5))
  const {createStream, api, nc} = await connectTo(url)
  for (const index of servers.keys()) {
    await createStream(`READY${index}`, {storage: 'memory', placement: {tags: [String(index)]}})
    await api(`STREAM.DELETE.READY${index}`)
  }
  await until(async () => (await api('STREAM.NAMES')).total === 0)
  await nc.close()
}

/** The connections that one server has opened to another. */
class Link {
  readonly from: number
  readonly to: number
  private readonly sockets = new Set<Socket>()
  private mode: CutMode | undefined

  constructor(from: number, to: number) {
    this.from = from
    this.to = to
  }

  readonly relay = (near: Socket, far: Socket): void => {
    if (this.mode) return void near.destroy()
    this.forward(near, far)
    this.forward(far, near)
  }

  set(mode: CutMode | undefined): void {
    this.mode = mode
    for (const socket of this.sockets) {
      if (mode === 'close') socket.destroy()
      else if (mode === 'hold') socket.pause()
      else socket.resume()
    }
  }

  private forward(from: Socket, to: Socket): void {
    this.sockets.add(from)
    from.setNoDelay().on('data', (data) => to.write(data))
    from.on('close', () => this.sockets.delete(from))
  }
}
