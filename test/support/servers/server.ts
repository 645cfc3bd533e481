import {execFileSync} from 'node:child_process'
import {existsSync, readdirSync, readFileSync} from 'node:fs'
import {writeFile} from 'node:fs/promises'
import {createServer} from 'node:net'
import {join} from 'node:path'
import {nuid} from '@nats-io/transport-node'
import * as cluster from '#topics/server-run/cluster.ts'
import * as start from '#topics/server-run/start.ts'
import {atEnd, temporaryFolder} from '../lifetime.ts'
import {type Nats, nats} from '../run/cli.ts'
import {connectTo, until} from './client.ts'
import {runningServers} from './running.ts'
import {installedServer, type ServerVersion} from './versions.ts'

/** Ports below the ephemeral range, a thousand for each worker. */
const PORTS = {first: 10_000 + 1000 * (Number(process.env.VITEST_POOL_ID) % 20), count: 1000}
let tried = Math.floor(Math.random() * PORTS.count)

/** Free ports that no other worker or client uses. */
export async function freePorts(count: number): Promise<number[]> {
  const free: number[] = []
  while (free.length < count) {
    const port = PORTS.first + (tried++ % PORTS.count)
    if (await isFree(port)) free.push(port)
  }
  return free
}

const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const listener = createServer().once('error', () => resolve(false))
    listener.listen(port, '127.0.0.1', () => listener.close(() => resolve(true)))
  })

export type TestServerOptions = {
  /** The content of the configuration file. */
  config?: string
  args?: string[]
  jetstream?: boolean
  version?: ServerVersion
  /** Default: a free port. */
  port?: number
  name?: string
}

/** A real nats-server, stopped at the end of the test or, if started outside one, of the file. */
export type TestServer = {
  readonly url: string
  readonly port: number
  /** Every server has a monitoring port, which `settle` reads. */
  readonly httpUrl?: string
  readonly websocketUrl?: string
  readonly name: string
  readonly pid: number
  /** The program with NATS_URL set to this server. */
  readonly nats: Nats
  /** The log since the last start. */
  log(): string
  stop(): Promise<void>
  /** Kills the process, so that it cannot notify its clients. */
  kill(): Promise<void>
  /**
   * Stops the process with SIGSTOP: connections stay open, but nothing responds. Resolves once all
   * threads are stopped.
   */
  freeze(): Promise<void>
  /** Continues a frozen process. */
  thaw(): void
  /** Restarts the server with the same ports and data. */
  restart(): Promise<void>
}

let count = 0

/** Starts a server on a free port of the loopback address. */
export async function startServer(options: TestServerOptions = {}): Promise<TestServer> {
  const startOptions = await toStartOptions(options)
  return controls(await start.startServer(startOptions), startOptions)
}

/** The servers of a cluster, and the program with all of them in NATS_URL. */
export type TestCluster = TestServer[] & {url: string; nats: Nats}

/** Starts a JetStream cluster in which replicated streams can be created. */
export async function startCluster(
  size: number,
  options: TestServerOptions = {},
): Promise<TestCluster> {
  const started = await cluster.startCluster(size, {
    ...(await toStartOptions({...options, jetstream: true})),
    findPorts: freePorts,
  })
  const servers = started.map((server) => controls(server, server.options))

  const url = servers.map((server) => server.url).join(',')
  if (options.config === undefined) await waitForPlacement(url, size)
  return Object.assign(servers, {url, nats: nats.on(() => url)})
}

/** Waits until the meta leader has received the available storage of this many servers. */
export async function waitForPlacement(url: string, replicas: number): Promise<void> {
  const {createStream, api, nc} = await connectTo(url)
  // A server may still be deleting the stream of an earlier call.
  const name = `READY_${nuid.next()}`
  await createStream(name, {num_replicas: replicas, storage: 'memory'})
  await api(`STREAM.DELETE.${name}`)
  await nc.close()
}

/** An account of a shared server. Accounts do not see each other's data. */
export type Account = {name: string; url: string; nats: Nats}

/**
 * Configuration of accounts for `createAccountPicker`; twice as many, because a repeated test takes
 * another one.
 */
export function accountsConfig(count: number): string {
  const names = Array.from({length: 2 * count}, (_, i) => `A${i + 1}`)
  return `accounts { ${names.map((name) => `${name} { jetstream: enabled, users: [{user: ${name}, password: p}] }`).join('\n')} }`
}

/** Returns a function that returns an unused account at each call. */
export function createAccountPicker(server: {url: string}): () => Account {
  let count = 0
  return () => {
    const name = `A${++count}`
    const url = server.url.replaceAll('://', `://${name}:p@`)
    return {name, url, nats: nats.on(() => url)}
  }
}

/** Starts a hub and a connected leaf node. With `jetstream`, their domains are `hub` and `leaf`. */
export async function startLeafNode(
  options: TestServerOptions = {},
): Promise<{hub: TestServer; leaf: TestServer}> {
  const [port] = await freePorts(1)
  const domain = (name: string) => (options.jetstream ? `jetstream { domain: ${name} }` : '')
  const startNode = (name: string, config: string) =>
    startServer({...options, name, config: `${config}\n${domain(name)}`})
  const hub = await startNode('hub', `leafnodes { port: ${port} }`)
  const leaf = await startNode(
    'leaf',
    `leafnodes { remotes: [{url: "nats-leaf://127.0.0.1:${port}"}] }`,
  )

  await waitForMessages(hub, leaf)
  return {hub, leaf}
}

/**
 * Waits until messages pass in both directions. The servers log the connection earlier, before they
 * have exchanged their subscriptions.
 */
export async function waitForMessages(first: TestServer, second: TestServer): Promise<void> {
  const atFirst = await connectTo(first.url)
  const atSecond = await connectTo(second.url)
  const fromSecond = await atFirst.listen('ready.first')
  const fromFirst = await atSecond.listen('ready.second')

  await until(async () => {
    await atFirst.publish({subject: 'ready.second'})
    await atSecond.publish({subject: 'ready.first'})
    return fromFirst.messages.length > 0 && fromSecond.messages.length > 0
  })

  await atFirst.nc.close()
  await atSecond.nc.close()
}

/**
 * The server's 2 seconds for a login are too few on a busy machine. A timeout in the configuration
 * comes later, and wins. For an auth callout, the time is also that for its response.
 */
function withLoginTime(config: string): string {
  if (config.includes('auth_callout')) return config
  const block = /\bauthorization\s*[:=]?\s*\{/g
  const longer = config.replace(block, '$&\ntimeout: 100\n')
  return longer === config ? `authorization {timeout: 100}\n${config}` : longer
}

/**
 * By default, the limits depend on the machine, and a benchmark reserves 1 GiB for each stream. A
 * `jetstream` block of the test comes later and replaces the first, so it gets the limits too.
 */
function withStorage(config: string): string {
  const limits = 'max_file_store: 32GB, max_memory_store: 32GB'
  // Accounts also have such a block, but not these settings.
  const block = /\bjetstream:? *\{(?= *(domain|limits)\b)/
  return `jetstream {${limits}}\n${config.replace(block, `$&${limits}, `)}`
}

async function toStartOptions(
  options: TestServerOptions,
): Promise<start.ServerOptions & {name: string}> {
  const {version = 'newest', jetstream = false} = options
  const binary = installedServer(version)

  // The name includes the process ID: clusters with equal names could join if one reuses a port of
  // the other.
  const name = options.name ?? `t${process.pid}-${++count}`
  const folder = temporaryFolder(`${name}-`)
  const own = options.config === undefined ? '' : withLoginTime(options.config)
  const text = jetstream ? withStorage(own) : own
  const config = text ? join(folder, 'server.conf') : undefined
  if (config) await writeFile(config, text)

  return {
    binary,
    name,
    config,
    // Not an ephemeral port: a client could get it while the server is stopped.
    port: options.port ?? (await freePorts(1))[0],
    httpPort: /^\s*https?: /m.test(own) ? undefined : (await freePorts(1))[0],
    jetstream,
    // Must survive restarts, unlike the server's default folder.
    storeDir: jetstream ? join(folder, 'store') : undefined,
    args: [...(config ? ['--addr', '127.0.0.1'] : []), ...(options.args ?? [])],
  }
}

function controls(first: start.LocalServer, options: start.ServerOptions): TestServer {
  let server = first
  runningServers.set(server.port, server)
  const end = (signal?: 'SIGKILL') => {
    runningServers.delete(server.port)
    return server.stop(signal)
  }
  atEnd(() => end('SIGKILL'))
  return {
    name: options.name!,
    nats: nats.on(() => server.url),
    get url() {
      return server.url
    },
    get port() {
      return server.port
    },
    get httpUrl() {
      return server.httpUrl
    },
    get websocketUrl() {
      return server.websocketUrl
    },
    get pid() {
      return server.pid
    },
    log: () => server.log(),
    stop: () => end(),
    kill: () => end('SIGKILL'),
    async freeze() {
      runningServers.delete(server.port)
      process.kill(server.pid, 'SIGSTOP')
      // On a busy machine, threads continue until one of them handles the signal.
      await until(() => isStopped(server.pid))
    },
    thaw() {
      process.kill(server.pid, 'SIGCONT')
      runningServers.set(server.port, server)
    },
    async restart() {
      await end()
      const httpPort = server.httpUrl ? Number(new URL(server.httpUrl).port) : options.httpPort
      server = await start.startServer({...options, port: server.port, httpPort})
      runningServers.set(server.port, server)
    },
  }
}

function isStopped(pid: number): boolean {
  const threads = `/proc/${pid}/task`
  const states = existsSync(threads)
    ? readdirSync(threads).map(
        (thread) => /\) (\w)/.exec(readFileSync(`${threads}/${thread}/stat`, 'utf8'))?.[1],
      )
    : [execFileSync('ps', ['-o', 'state=', '-p', `${pid}`], {encoding: 'utf8'}).trim()[0]]
  return states.every((state) => state === 'T')
}
