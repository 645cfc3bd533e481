import {type ChildProcess, spawn} from 'node:child_process'
import {once} from 'node:events'
import {mkdtemp, readdir, readFile, rm, writeFile} from 'node:fs/promises'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {CliError, isOutOfFiles} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {parsePlainJson} from '#core/base/json.ts'
import {poll} from '#core/base/retry.ts'
import {backgroundSpawnOptions} from '#core/os/platform.ts'
import {renderText} from './config-file.ts'
import {renderInclude, type StoreSetting} from './configured-store.ts'
import {cleanUpAtExit} from './processes.ts'

export type ServerOptions = {
  binary: string
  /** Port for clients, 0 for a free one (default: from the configuration, or 4222). */
  port?: number
  /** Port for HTTP monitoring, 0 for a free one (default: from the configuration, or none). */
  httpPort?: number
  name?: string
  /** Path of a configuration file, which the other options override. */
  config?: string
  /**
   * Password for a user `sys` of the system account, without a configuration file. Other clients
   * need no login.
   */
  systemPassword?: string
  /** Another name for that user. */
  systemUser?: string
  /** With `systemPassword`: the public key of an auth callout for clients that send a login. */
  calloutIssuer?: string
  jetstream?: boolean
  /** Folder for JetStream data (default: a temporary folder, removed with the server). */
  storeDir?: string
  /** The setting in the configuration file that names a folder for JetStream data, if any. */
  storeSetting?: StoreSetting
  /** Further arguments for nats-server. */
  args?: string[]
  /** Receives each line of the log, and the server's name. */
  onLog?: (line: string, name?: string) => void
  signal?: AbortSignal
}

export type LocalServer = {
  url: string
  port: number
  httpUrl?: string
  websocketUrl?: string
  pid: number
  /** The last megabytes of the log. */
  log(): string
  /** Resolves when the process ends, to a phrase such as `was killed by SIGKILL`. */
  ended: Promise<string>
  /** How the process has ended. */
  exit(): ServerExit
  /** Contains the temporary files. */
  folder: string
  /**
   * Starts a server that has ended again, with its ports and data. The result replaces this one.
   *
   * @throws as startServer, but keeps the temporary files
   */
  restart(signal?: AbortSignal): Promise<LocalServer>
  /** Stops the server and removes its temporary files. */
  stop(signal?: 'SIGTERM' | 'SIGKILL'): Promise<void>
}

export type ServerExit = {code: number | null; signal: NodeJS.Signals | null}

/** The file that nats-server writes when it is ready. */
type Ports = {nats?: string[]; monitoring?: string[]; websocket?: string[]}

const MAX_START_MS = 60_000
/** A server is killed if it takes longer to stop. */
export const MAX_STOP_MS = 10_000
const MAX_LOG_LENGTH = 4 << 20

/**
 * Starts nats-server and waits until clients can connect. Without a configuration it listens on the
 * loopback address only. It ends with this program, even if that is killed.
 *
 * @throws CliError with the errors in the log when it does not start
 */
export async function startServer(options: ServerOptions): Promise<LocalServer> {
  options.signal?.throwIfAborted()
  const folder = await mkdtemp(join(tmpdir(), 'nats-server-'))
  if (options.systemPassword !== undefined) {
    await writeFile(systemConfigFile(folder), renderSystemConfig(options), {mode: 0o600})
  }

  try {
    return await startProcess(options, folder)
  } catch (error) {
    await removeFolder(folder)
    throw error
  }
}

function renderSystemConfig({
  systemUser = 'sys',
  systemPassword,
  calloutIssuer,
}: ServerOptions): string {
  const users = [{user: systemUser, password: systemPassword}]
  const accounts = `accounts { $SYS { users: ${JSON.stringify(users)} } }\n`
  if (calloutIssuer === undefined) return accounts

  // Clients without a login become this user. Those in `auth_users` bypass the callout.
  const anonymous = 'no-login'
  const callout = {issuer: calloutIssuer, account: '$SYS', auth_users: [systemUser, anonymous]}
  const authorization = {users: [{user: anonymous}], auth_callout: callout}
  return `${accounts}authorization ${JSON.stringify(authorization)}\nno_auth_user: "${anonymous}"\n`
}

const removeFolder = (folder: string) => rm(folder, {recursive: true, force: true, maxRetries: 3})

async function startProcess(options: ServerOptions, folder: string): Promise<LocalServer> {
  const config = await overrideStore(options, folder)
  const child = spawn(options.binary, serverArguments({...options, config}, folder), {
    stdio: ['ignore', 'pipe', 'pipe'],
    // Ctrl+C must not reach the server, which stops after its clients.
    ...backgroundSpawnOptions(),
    // The default folder for JetStream data is in TMPDIR, where servers would share it.
    // A configuration can use `$QUOTED_TMPDIR`, which is quoted because the server parses it.
    env: {...process.env, TMPDIR: folder, TMP: folder, QUOTED_TMPDIR: renderText(folder)},
  })

  if (child.pid === undefined) {
    const [error] = (await once(child, 'error').catch((thrown) => [thrown])) as [
      NodeJS.ErrnoException,
    ]
    throw isOutOfFiles(error)
      ? error
      : startError(options, `could not be run: ${error.message}`, '')
  }

  const cleanup = cleanUpAtExit({child, folder})
  const log = collectLog(child, (line) => options.onLog?.(line, options.name))
  const ended = new Promise<string>((resolve) => {
    child.on('error', () => {})
    child.once('close', (code, signal) =>
      resolve(signal ? `was killed by ${signal}` : `ended with exit code ${code}`),
    )
  })

  let hasEnded = false
  ended.then(() => {
    hasEnded = true
    cleanup.release()
  })

  const kill = async (signal: 'SIGTERM' | 'SIGKILL') => {
    if (hasEnded) return

    child.kill(signal)
    const force = setTimeout(() => child.kill('SIGKILL'), MAX_STOP_MS)
    await ended
    clearTimeout(force)
  }

  try {
    const ports = await Promise.race([
      waitForPorts(folder, () => hasEnded, options.signal),
      ended.then((how) => Promise.reject(startError(options, how, log()))),
    ])
    const url = ports.nats![0]!
    const httpUrl = ports.monitoring?.[0]
    const websocketUrl = ports.websocket?.[0]
    const port = Number(new URL(url).port)
    // This port is for a restart. An HTTPS port is not reused, because --http_port is plain HTTP.
    const httpPort = httpUrl?.startsWith('http:') ? Number(new URL(httpUrl).port) : options.httpPort

    return {
      url,
      port,
      httpUrl,
      websocketUrl,
      pid: child.pid!,
      log,
      ended,
      exit: () => ({code: child.exitCode, signal: child.signalCode}),
      folder,
      async restart(signal) {
        await removePortsFiles(folder)
        return startProcess({...options, port, httpPort, signal}, folder)
      },
      async stop(signal = 'SIGTERM') {
        await kill(signal)
        await removeFolder(folder)
      },
    }
  } catch (error) {
    await kill('SIGKILL')
    throw error
  }
}

/**
 * The server refuses --store_dir if its configuration has a folder, too. So it gets a file that
 * includes the configuration, and then sets the folder again.
 *
 * @returns the configuration file to start with
 */
async function overrideStore({config, storeDir, storeSetting}: ServerOptions, folder: string) {
  if (!config || !storeDir || !storeSetting) return config

  const file = join(folder, 'store.conf')
  const text = `${renderInclude(config, folder)}\n${storeSetting.renderOverride(storeDir)}\n`
  await writeFile(file, text, {mode: 0o600})
  return file
}

const systemConfigFile = (folder: string) => join(folder, 'system.conf')

function serverArguments(options: ServerOptions, folder: string): string[] {
  const args = ['--ports_file_dir', folder]
  // The server takes -1 for a free port.
  const port = (number: number) => String(number === 0 ? -1 : number)
  if (options.config === undefined) args.push('--addr', '127.0.0.1')
  else args.push('--config', options.config)

  if (options.systemPassword !== undefined) args.push('--config', systemConfigFile(folder))
  if (options.port !== undefined) args.push('--port', port(options.port))
  if (options.httpPort !== undefined) args.push('--http_port', port(options.httpPort))
  if (options.name !== undefined) args.push('--server_name', options.name)

  if (options.jetstream || options.storeDir !== undefined) {
    args.push('--jetstream')
    if (!options.storeSetting) args.push('--store_dir', options.storeDir ?? join(folder, 'store'))
  }

  return [...args, ...(options.args ?? [])]
}

/** A killed server leaves its file, which would make the next one look ready. */
async function removePortsFiles(folder: string): Promise<void> {
  const files = (await readdir(folder)).filter((name) => name.endsWith('.ports'))
  await Promise.all(files.map((name) => rm(join(folder, name), {force: true})))
}

/** Waits until the server has written its ports to a file, which means that it is ready. */
async function waitForPorts(
  folder: string,
  hasEnded: () => boolean,
  signal?: AbortSignal,
): Promise<Ports> {
  const read = async (): Promise<Ports | undefined> => {
    const file = (await readdir(folder)).find((name) => name.endsWith('.ports'))
    const text = file ? await ifSuccessful(readFile(join(folder, file), 'utf8'), '') : ''
    // The file may be incomplete.
    return text.trimEnd().endsWith('}') ? (parsePlainJson(text) as Ports) : undefined
  }

  const until = (ports: Ports | undefined) => ports !== undefined || hasEnded()
  const ports = await poll(read, {timeout: MAX_START_MS, interval: 10, until, signal})
  if (ports && !hasEnded()) return ports
  throw new CliError(`nats-server was not ready within ${MAX_START_MS / 1000} seconds`)
}

/** Passes each line to `onLog`, and returns a function that gives the end of the log. */
function collectLog(child: ChildProcess, onLog: (line: string) => void): () => string {
  let tail = ''
  for (const stream of [child.stdout!, child.stderr!]) {
    let partial = ''
    stream.setEncoding('utf8').on('data', (text: string) => {
      tail = (tail + text).slice(-MAX_LOG_LENGTH)
      const lines = (partial + text).split('\n')
      partial = lines.pop()!
      for (const line of lines) onLog(line)
    })
  }
  return () => tail
}

/** The error for a server that did not start, with the errors from its log, or its last lines. */
function startError(
  {binary, config, port, httpPort}: ServerOptions,
  how: string,
  log: string,
): CliError {
  const lines = log.trim().split('\n')
  const reasons = lines.filter((line) => /\[(FTL|ERR)\]|^nats-server: /.test(line))
  const quotedLines = reasons.length ? reasons : lines.slice(-3)
  const why = quotedLines
    .map((line) => line.replace(/^.*?\[(FTL|ERR)\] |^nats-server: /, ''))
    .join('; ')
  const what = config === undefined ? binary : `${binary} with ${config}`
  const isPortTaken = /address already in use/.test(log)
  const isTooOld = log.includes('unexpected "ML-DSA')
  const upgrade = isTooOld ? 'post-quantum keys need nats-server 2.15.4 or newer' : undefined
  return new CliError(`${what} ${how}${why && `: ${why}`}`, {
    hint: isPortTaken ? suggestOtherPort(port, httpPort) : upgrade,
  })
}

function suggestOtherPort(port?: number, httpPort?: number): string {
  const named = [port !== undefined && '--port', httpPort !== undefined && '--http-port']
    .filter(Boolean)
    .join(' or ')
  return `another program listens there; choose another port${named && ` with ${named}`}, or 0 for a free one`
}
