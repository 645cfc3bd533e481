import {once} from 'node:events'
import type {GoCompatibility} from '#core/base/compat.ts'
import {CliError} from '#core/base/errors.ts'
import {examples, tcpPortFlag, textFlag, withDefaultsInHelp} from '#core/flags/flags.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {checkContexts, type SavedContexts, TemporaryContexts} from '#topics/server-run/contexts.ts'
import {
  describeProcess,
  LaunchCommand,
  launch,
  type ServerFlags,
  serverFlags,
  showLog,
} from '#topics/server-run/launch.ts'
import {type Mode, prepareMode} from '#topics/server-run/mode.ts'
import {MAX_STOP_MS} from '#topics/server-run/start.ts'

/** Allow the servers to stop after a signal. */
const GRACE_MS = MAX_STOP_MS + 2000
/** Logged many times a second while a member is down, which hides the report of its restart. */
const ROUTE_ERROR = 'Error trying to connect to route'
const NO_SYSTEM_USER =
  'For `nats server` commands, add --context NAME: before 2.10, this server has no system user without it'

export default class ServerRun extends LaunchCommand<
  {url: string; servers: ReturnType<typeof serverRecord>[]; binary: string} & Partial<SavedContexts>
> {
  readonly impact = 'writes'
  static override summary = 'Run a local server or cluster'
  static override description =
    'Runs until interrupted. It prints the URL when clients can connect, in a cluster when streams with replicas can be ' +
    'created. Files of --apply are applied before that; changes that would delete data are only reported. Without --config, ' +
    'servers listen on the loopback address only, and your `nats server` commands use their system account. ' +
    'Their warnings and errors are printed, or all log lines with --trace. ' +
    '--context NAME saves the URL as a context and selects it until the server stops. Without --config, it also saves ' +
    'NAME-sys for the system account.\n\n' +
    'In a cluster, the process IDs are printed on stderr, and a server that crashes or is killed with kill -9 is restarted on ' +
    'its ports with its data. If a single server ends, a server is shut down normally, or one cannot start again, the command ' +
    'ends with exit code 1. With --restart-delay, every server that ends is restarted.'
  static override examples = examples(
    '--jetstream',
    '--cluster 3 --context demo',
    '--cluster 3 --restart-delay 10s',
    '--config server.conf --store-dir ./data',
    '--operator ACME --jetstream',
    '--apply nats.yaml',
  )
  static override commonFlags = ['jetstream', 'port', 'cluster', 'store-dir', 'config', 'install']
  static override flags = withDefaultsInHelp(
    {
      port: tcpPortFlag({
        summary: 'Port for clients, 0 for a free one; in a cluster, that of the first server',
      }),
      ...serverFlags,
      operator: textFlag(
        'OPERATOR',
        'Accept users of this operator (accounts as of now, see `nats auth init`)',
      ),
    },
    {port: '4222'},
  )
  static override contradictions = [
    {operator: ['config', 'context'] as const},
    {'no-restart': ['restart-delay'] as const},
  ]
  static override goClient: GoCompatibility = {exitsZeroAfterSignal: true}

  /** False while the servers start or stop. Their log is then only shown with --trace. */
  private areServersRunning = false

  /** Printed once clients can connect. */
  async run() {
    const {flags} = await this.parse(ServerRun)
    const {config, context} = flags
    this.interruption.grace = GRACE_MS

    // Check everything before a server is installed or started.
    const operator =
      flags.operator === undefined ? undefined : await findOperator(this.reporter, flags.operator)
    if (context !== undefined) checkContexts(context, config === undefined)
    const files = await this.readFilesToApply(flags)

    const binary = await this.obtainServer(flags)
    const interrupt = this.changes.abortIfStdoutCloses(this.interrupt)
    const mode = await prepareMode(binary, {operator, config, context})
    const launched = await this.launchUnlessInterrupted(binary, mode, flags, interrupt)
    if (!launched) return

    const {url, servers} = launched
    const {systemUser} = mode
    const contexts = new TemporaryContexts()
    try {
      this.areServersRunning = true
      await systemUser?.start(servers, this.reporter)
      const target = files && this.resolveApplyTarget(launched, interrupt)
      if (target) await files.apply(target, (line) => this.notice(line))
      if (context !== undefined) await contexts.save(context, url, systemUser?.login.password)

      this.reportReady(launched, mode, contexts.names, flags)
      this.log(url)
      this.emit({url, servers: servers.map(serverRecord), binary, ...contexts.names})
      if (interrupt.aborted) return

      if (target) files.follow(target, (line) => this.notice(line))
      await untilInterrupted(launched, interrupt)
    } finally {
      this.areServersRunning = false
      await contexts.remove()
      await files?.stop()
      await systemUser?.stop()
      await launched.stop()
    }
  }

  /** Returns undefined if the start fails after an interrupt. */
  private async launchUnlessInterrupted(
    binary: string,
    mode: Mode,
    flags: RunFlags,
    interrupt: AbortSignal,
  ): Promise<Launched | undefined> {
    const isProblem = (line: string) =>
      /\[(WRN|ERR|FTL)\]/.test(line) && !(flags.cluster && line.includes(ROUTE_ERROR))
    const isShown = (line: string) => flags.trace || (this.areServersRunning && isProblem(line))
    const options = {
      signal: interrupt,
      onLog: showLog(this.reporter, isShown),
      restartsByDefault: flags.cluster !== undefined,
      reporter: this.reporter,
      ...mode.systemUser?.serverOptions,
    }

    try {
      return await launch(binary, {...flags, config: mode.configFile}, options)
    } catch (error) {
      if (interrupt.aborted) return undefined
      throw error
    }
  }

  private reportReady(
    launched: Launched,
    mode: Mode,
    contexts: SavedContexts | undefined,
    flags: RunFlags,
  ): void {
    if (contexts?.system_context) {
      this.notice(
        `context ${contexts.context} selected; system account context: ${contexts.system_context}`,
      )
    }
    if (mode.kind === 'operator') this.notice(`accepting users of operator ${flags.operator}`)
    if (flags.cluster !== undefined || flags['restart-delay'] !== undefined) {
      for (const server of launched.servers) this.notice(describeProcess(server))
    }
    if (mode.kind === 'no-system-user') this.notice(NO_SYSTEM_USER)
    this.notice(`Ready for clients in another terminal. Stop with Ctrl+C; ${launched.dataNotice}`)
  }
}

type RunFlags = ServerFlags & {port?: number; operator?: string; trace: boolean}
type Launched = Awaited<ReturnType<typeof launch>>

/** @throws CliError if a server ends first, and is not restarted */
async function untilInterrupted({supervisors}: Launched, interrupt: AbortSignal): Promise<void> {
  const failure = await Promise.race([
    ...supervisors.map(({ended}) => ended),
    once(interrupt, 'abort').then(() => undefined),
  ])
  if (failure) throw new CliError(failure)
}

const findOperator = async (reporter: Reporter, name: string) =>
  (await import('#topics/auth/store/select.ts')).chooseOperator(reporter, name)

function serverRecord({name, url, port, httpUrl, pid}: Launched['servers'][number]) {
  return {name, url, port, http_url: httpUrl, pid}
}
