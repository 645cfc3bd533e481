import {access, constants} from 'node:fs/promises'
import type {Interfaces} from '@oclif/core'
import {UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {resolveSettings, resolveTimeout} from '#core/connection/settings/settings.ts'
import {
  durationFlag,
  Flags,
  numberFlag,
  tcpPortFlag as portFlag,
  repeatable,
  textFlag,
  withFacts,
  withVariable,
} from '#core/flags/flags.ts'
import {makeFolder} from '#core/os/files.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {startCluster} from './cluster.ts'
import {isolateEnvironment} from './environment.ts'
import {cacheFolder, findServer} from './find.ts'
import {type ServerOptions, startServer} from './start.ts'
import {chooseStore} from './store.ts'
import {type RestartPolicy, Supervisor} from './supervise.ts'

const RESTART_DELAY_MS = 2000
/**
 * The wait after a cluster has formed. A leader places no replica on a server before it has the
 * statistics of that server, and no monitoring page shows when it has them.
 */
const STATISTICS_MS = 1000

export type ServerFlags = Omit<Partial<Interfaces.InferredFlags<typeof serverFlags>>, 'json'>

type LaunchOptions = Pick<
  ServerOptions,
  'signal' | 'onLog' | 'systemUser' | 'systemPassword' | 'calloutIssuer'
> & {
  /** Whether crashed servers are restarted without --restart-delay. */
  restartsByDefault: boolean
  /** Reports the folder of the data, and that a server has ended or was restarted. */
  reporter: Reporter
}

/**
 * Starts a server or a cluster as the flags say, with a supervisor for each server.
 *
 * @throws UsageError for an unusable folder; CliError if it is in use, or a server does not start
 */
export async function launch(
  binary: string,
  flags: ServerFlags & {port?: number},
  {restartsByDefault, reporter, ...serverOptions}: LaunchOptions,
) {
  const {config, cluster, apply, 'store-dir': storeDir} = flags
  // --apply needs JetStream, but with --config the file decides that.
  const jetstream = flags.jetstream || (apply !== undefined && config === undefined)

  // A configuration may contain a name.
  const name = flags.name ?? (config === undefined ? 'local' : undefined)
  if (storeDir !== undefined) await checkAccess('--store-dir', async () => makeFolder(storeDir))

  const {port, 'http-port': httpPort} = flags
  const given = {binary, port, httpPort, name, config, jetstream, storeDir}
  const {dataNotice, ...store} = await chooseStore({...given, cluster}, reporter)
  const options = {...given, ...store, ...serverOptions}
  const servers = cluster
    ? await startCluster(cluster, {...options, pause: STATISTICS_MS})
    : [{...(await startServer(options)), name}]

  const policy = chooseRestartPolicy(flags, restartsByDefault)
  const supervisors = servers.map((server) => new Supervisor(server, policy, reporter))

  return {
    /** The URLs of the servers, separated by commas. */
    url: servers.map(({url}) => url).join(','),
    isConfigured: config !== undefined,
    /** Tells the user whether the data is kept. */
    dataNotice,
    /** As they were first started. */
    servers,
    supervisors,
    stop: async () => void (await Promise.all(supervisors.map((server) => server.stop()))),
  }
}

function chooseRestartPolicy(flags: ServerFlags, restartsByDefault: boolean): RestartPolicy {
  const delay = flags['restart-delay']
  if (delay !== undefined) return {when: 'always', delay}

  const restarts = restartsByDefault && !flags['no-restart']
  return {when: restarts ? 'crashed' : 'never', delay: RESTART_DELAY_MS}
}

/** `local-1: process ID 4711, nats://127.0.0.1:4222` */
export const describeProcess = ({
  name = 'nats-server',
  pid,
  url,
}: {
  name?: string
  pid: number
  url: string
}): string => `${name}: process ID ${pid}, ${url}`

/**
 * Creates a receiver for the log that shows the wanted lines with the name of the server, without
 * process id and time.
 */
export const showLog =
  (reporter: Reporter, isWanted: (line: string) => boolean): ServerOptions['onLog'] =>
  (line, name = 'nats-server') => {
    if (isWanted(line)) reporter.inform(`${name} ${line.replace(/^\[\d+\] \S+ \S+ /, '')}`)
  }

/** Turns a failure of `use` into a UsageError that names the flag. */
async function checkAccess(flag: string, use: () => Promise<unknown>): Promise<void> {
  await use().catch((error: Error) => {
    // Node's messages look like `EACCES: permission denied, mkdir '/data'`.
    const [, why, path] = /^E[A-Z]+: (.*), \w+ '(.*)'$/s.exec(error.message) ?? []
    throw new UsageError(`${flag}: ${path ? `${path}: ${why}` : error.message}`)
  })
}

export abstract class LaunchCommand<Line extends object = never> extends NatsCommand<Line> {
  /**
   * Finds nats-server, or installs it after asking.
   *
   * @returns its path
   * @throws UsageError for an unreadable configuration, before anything is installed
   */
  protected async obtainServer(flags: {
    binary?: string
    config?: string
    install?: boolean
    timeout?: string
    tlsca?: string
    'http-proxy'?: string
  }): Promise<string> {
    const {config} = flags
    if (config !== undefined) await checkAccess('--config', () => access(config, constants.R_OK))
    const found = await findServer(flags.binary)
    if (found) return found

    if (!(flags.install ?? process.env.NATS_SERVER_INSTALL === '1')) {
      if (!canAsk()) {
        throw new UsageError(
          `no nats-server found in PATH or ${cacheFolder()}`,
          'install it with --install, NATS_SERVER_INSTALL=1 or `nats server install`, ' +
            'or give the path of a server with --binary or NATS_SERVER_BIN',
        )
      }
      await this.changes.confirm(
        `nats-server is not installed. Install it in ${cacheFolder()}?`,
        {},
      )
    }

    const {installServer} = await import('./install.ts')
    const {path, version} = await installServer({
      timeout: resolveTimeout(flags, process.env).value,
      // --tlsca may be meant for the server of --config, and not for the download.
      fallbackTlsca: flags.tlsca,
      proxy: flags['http-proxy'],
      reporter: this.reporter,
    })
    this.notice(`installed nats-server ${version} in ${path}`)
    return path
  }

  /**
   * Reads the files of --apply. Returns undefined without that flag.
   *
   * @throws as FollowedFiles.read
   */
  protected async readFilesToApply(flags: {
    apply?: string[]
    cluster?: number
    config?: string
    context?: string
  }) {
    const {apply, cluster = 1, config, context} = flags
    if (!apply) return undefined
    const {FollowedFiles} = await import('#topics/apply/follow.ts')
    const size = config === undefined ? cluster : undefined
    const files = new FollowedFiles(apply, {context, size, reporter: this.reporter})
    await files.read()
    return files
  }

  /**
   * How --apply connects to the servers that this command started: with the flags and the variables
   * that they may need, but not with a context.
   */
  protected resolveApplyTarget(
    started: {url: string; isConfigured: boolean},
    interrupt?: AbortSignal,
  ) {
    const {url} = started
    const settings = resolveSettings(
      {...this.globals, server: url},
      isolateEnvironment(started),
      undefined,
      this.config.version,
    )
    return {url, settings, interrupt}
  }
}

/** Larger clusters could use up the memory of the machine. */
const MAX_SERVERS = 16
const clusterSize = numberFlag(
  'N',
  `the size of a cluster; give a number from 2 to ${MAX_SERVERS}`,
  (text) =>
    /^\d+$/.test(text) && Number(text) >= 2 && Number(text) <= MAX_SERVERS
      ? Number(text)
      : undefined,
)

export const serverFlags = {
  jetstream: Flags.boolean({summary: 'Enable JetStream'}),
  'store-dir': textFlag(
    'FOLDER',
    'Folder for JetStream data (default: the store_dir of --config, or a temporary one)',
  ),
  config: textFlag('FILE', 'Configuration file of nats-server, whose store_dir is used'),
  cluster: clusterSize({
    summary: `Start a cluster of N servers (2 to ${MAX_SERVERS}), with JetStream`,
  }),
  'restart-delay': durationFlag({
    summary:
      'Restart any server that exits, after this delay (default: 2s, only after a crash or kill -9)',
  }),
  'no-restart': Flags.boolean({summary: 'Do not restart a server that crashes or is killed'}),
  apply: repeatable(
    'PATH',
    'Apply this file or folder, and again whenever it changes. Without --config, it enables JetStream',
  ),
  'http-port': portFlag({summary: 'Port for HTTP monitoring, 0 for a free one'}),
  name: textFlag('NAME', 'Name of the server, or NAME-1, NAME-2, … in a cluster'),
  binary: withVariable('NATS_SERVER_BIN', textFlag('FILE', 'Path of nats-server')),
  install: withVariable(
    'NATS_SERVER_INSTALL',
    withFacts(Flags.boolean({summary: 'Install nats-server without asking if it is missing'}), {
      canBeOff: true,
    }),
    '1',
  ),
}
