import type {Authenticator, NatsConnection, Status} from '@nats-io/nats-core'
import {CliError, isDenied} from '../base/errors.ts'
import {within} from '../base/timer.ts'
import {counted, duration, goDuration} from '../output/human.ts'
import {Client, type ClientOptions} from '../wire/client.ts'
import {isConfirmed} from '../wire/connection.ts'
import {isFromServer} from '../wire/fault.ts'
import {closeReason, isConnected} from '../wire/internals.ts'
import {formatUrl, hostAndPort, type Server} from '../wire/server.ts'
import {
  type ConnectionFailure,
  connectionError,
  explainFailure,
  HTTP_HINT,
  refusesLogin,
} from './failure.ts'
import {chooseLogin, type Login} from './login/auth.ts'
import {withSecrets} from './login/location.ts'
import {parseProxy} from './settings/proxy.ts'
import type {Settings} from './settings/settings.ts'
import {loadTls} from './tls/tls.ts'

export type ConnectionEvents = {
  /** A line for the user: disconnected, reconnected, not permitted, … */
  warn(text: string): void
  /** A line of the trace, with --trace. */
  trace?(text: string): void
  /** The connection is lost for good. */
  lost?(error: Error): void
  /** The server refused a publication or subscription; replaces the warning. */
  refused?(error: Error): void
}

/** Everything needed to connect, checked before the first attempt. */
export type Prepared = ClientOptions & {settings: Settings; logins: Map<Server, Login>}

export async function prepare(
  given: Settings,
  warn: ConnectionEvents['warn'] = () => {},
): Promise<Prepared> {
  const settings = await withSecrets(given)
  const servers = settings.server.value

  const logins = new Map(servers.map((server) => [server, chooseLogin(settings, server)]))
  const authenticators = new Map<Server, Authenticator>()
  for (const [server, login] of logins) {
    authenticators.set(server, await createAuthenticator(login, settings))
  }

  return {
    settings,
    servers,
    logins,
    authenticators,
    tls: await loadTls(settings, warn),
    proxy: parseProxy(settings),
    name: settings['connection-name'].value,
    timeout: settings.timeout.value,
    inboxPrefix: settings['inbox-prefix']?.value,
  }
}

async function createAuthenticator(login: Login, settings: Settings): Promise<Authenticator> {
  const sign =
    login.key || settings.seed
      ? await (await import('./login/credentials.ts')).signer(login, settings)
      : undefined
  const {user, password: pass, token: auth_token} = login
  // Several kinds may be sent together, as with multiAuthenticator of nats.js.
  // A JWT needs no nkey, which a server with nkey users would prefer to the password.
  const omitted = pass !== undefined && login.key?.kind !== 'nkey' ? {nkey: undefined} : {}
  return (nonce) => {
    const signed = sign?.(nonce) as {jwt?: string} | undefined
    login.jwt = signed?.jwt
    return {user, pass, auth_token, ...signed, ...omitted} as ReturnType<Authenticator>
  }
}

const HTTP_NOTICE_MS = 300

/**
 * Connects to the first server that accepts, in random order. Afterwards it reconnects to any of
 * them forever, unless the credentials are refused twice without a successful login in between.
 *
 * @param order chooses another order for the first connection
 */
export async function openConnection(
  settings: Settings,
  events: ConnectionEvents,
  order: (servers: Server[]) => Server[] = shuffled,
): Promise<NatsConnection> {
  const prepared = await prepare(settings, events.warn)
  const failures: ConnectionFailure[] = []
  for (const server of order(prepared.servers)) {
    const client = new Client(prepared, server)
    // An HTTP server waits for a request, so the attempt would only end with the timeout.
    const notice = server.isHttp
      ? setTimeout(events.warn, HTTP_NOTICE_MS, `No answer yet; ${HTTP_HINT}`)
      : undefined
    try {
      const connection = await client.connect().finally(() => clearTimeout(notice))
      await follow(client, prepared, events)
      return connection
    } catch (error) {
      failures.push(explainLastAttempt(client, prepared, error as Error))
    }
  }

  throw connectionError(failures)
}

/** Explains why the server of the current or last attempt cannot be used. */
export function explainLastAttempt(
  {server, transport}: Client,
  {settings, logins}: Prepared,
  error: Error,
): ConnectionFailure {
  const {stage = 'resolve', verifiesClients} = transport ?? {}
  const login = logins.get(server)!
  return explainFailure({error, stage, verifiesClients, server, settings, login})
}

async function follow(client: Client, prepared: Prepared, events: ConnectionEvents): Promise<void> {
  const {handler, connection} = client
  const shown = (address: string) =>
    formatUrl({...client.serverAt(address), ...hostAndPort(address)})

  handler.watcher = {
    status: reporter(client, shown, events),
    warn: (text) => events.warn(text),
    delayed: (reason) =>
      events.warn(`Still waiting after the timeout of ${goDuration(prepared.timeout)}: ${reason}`),
    // Reported before the subscriptions end, which a command could mistake for the end of its work.
    closed(error) {
      if (!error) return

      // If nats.js stops because the credentials were refused, it may report another error.
      const cause = client.fault ?? (error instanceof CliError ? error : (client.refusal ?? error))
      if (cause === client.fault && !isFromServer(cause)) return events.lost?.(cause)

      const {server, problem, hint, exitCode} = explainLastAttempt(client, prepared, cause)
      events.lost?.(
        new CliError(`lost the connection to ${server}: ${problem}`, {hint, exitCode, cause}),
      )
    },
  }
  if (!events.trace) return

  const {traceTraffic} = await import('./trace.ts')
  events.trace(`>>> Connected to ${shown(connection.getServer())}`)
  handler.traffic = traceTraffic(prepared.settings, events.trace)
}

/** An error from the server is the reason for a disconnect that follows within this time. */
const REASON_MS = 1000

/** Returns a function that reports a status to the user. */
function reporter(
  {handler, connection}: Client,
  shown: (address: string) => string,
  {warn, refused}: ConnectionEvents,
) {
  let lostAt: number | undefined
  let last = {reason: '', at: 0}

  const failed = (error: Error) => {
    if (isDenied(error)) {
      if (refused) refused(error)
      else if (handler.isUnreported(error)) warn(`>>> Not permitted: ${error.message}`)
      return
    }

    last = {reason: error.message, at: Date.now()}
    if (!refusesLogin(error)) warn(`>>> The server reports: ${error.message}`)
  }

  const disconnected = () => {
    if (lostAt !== undefined || connection.isClosed()) return
    lostAt = Date.now()
    const reason = lostAt - last.at < REASON_MS ? last.reason : closeReason(connection)
    warn(`>>> Disconnected due to: ${reason}, will attempt reconnect`)
  }

  const reconnected = (server: string) => {
    if (lostAt === undefined) return
    warn(`>>> Reconnected to ${shown(server)} after ${duration(Date.now() - lostAt)}`)
    lostAt = undefined
  }

  return (status: Status) => {
    if (status.type === 'error') {
      failed(status.error)
    } else if (status.type === 'disconnect') {
      disconnected()
    } else if (status.type === 'reconnect') {
      reconnected(status.server)
    } else if (status.type === 'ldm') {
      warn(`>>> ${shown(status.server)} is shutting down (lame duck mode)`)
    } else if (status.type === 'slowConsumer') {
      warn(
        `>>> Slow consumer: ${counted(status.pending, 'unprocessed message')} of "${status.sub.getSubject()}"`,
      )
    }
    // nats.js also sends this status when it disconnects because of an error, which was already
    // reported.
    else if (status.type === 'staleConnection' && Date.now() - last.at >= REASON_MS) {
      last = {reason: 'the server does not answer pings', at: Date.now()}
    }
  }
}

function shuffled<T>(items: T[]): T[] {
  return items
    .map((item) => ({item, at: Math.random()}))
    .sort((a, b) => a.at - b.at)
    .map(({item}) => item)
}

/**
 * Closes a connection after the server has processed everything that was published, or after
 * `timeout` milliseconds.
 */
export async function closeConnection(connection: NatsConnection, timeout = 1000): Promise<void> {
  if (connection.isClosed()) return

  const wait = (ms: number, work: Promise<void>) => within(ms, work).catch(() => {})
  if (isConnected(connection) && !isConfirmed(connection)) await wait(timeout, connection.flush())
  if (!connection.isClosed()) await wait(timeout / 4, connection.close())
}
