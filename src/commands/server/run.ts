import {once} from 'node:events'
import {mkdtemp, writeFile} from 'node:fs/promises'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import type {GoCompatibility} from '#core/base/compat.ts'
import {CliError} from '#core/base/errors.ts'
import {examples, tcpPortFlag, textFlag, withDefaultsInHelp} from '#core/flags/flags.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Operator} from '#topics/auth/store/store.ts'
import {checkContexts, type SavedContexts, saveContexts} from '#topics/server-run/contexts.ts'
import {
  describeProcess,
  LaunchCommand,
  launch,
  serverFlags,
  showLog,
} from '#topics/server-run/launch.ts'
import {guard} from '#topics/server-run/processes.ts'
import {MAX_STOP_MS} from '#topics/server-run/start.ts'
import {SystemUser} from '#topics/server-run/system-user.ts'

/** Allow the servers to stop after a signal. */
const GRACE_MS = MAX_STOP_MS + 2000
/** Logged many times a second while a member is down, which would hide the report of its restart. */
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

  /** Printed once clients can connect. */
  async run() {
    const {flags} = await this.parse(ServerRun)
    const {context} = flags
    this.interruption.grace = GRACE_MS

    // Check everything before a server is installed or started.
    const operator =
      flags.operator === undefined ? undefined : await findOperator(this.reporter, flags.operator)
    if (context !== undefined) checkContexts(context, flags.config === undefined)
    const files = await this.readFiles(flags)
    const binary = await this.obtainServer(flags)
    let isRunning = false
    const isProblem = (line: string) =>
      /\[(WRN|ERR|FTL)\]/.test(line) && !(flags.cluster && line.includes(ROUTE_ERROR))
    const onLog = showLog(this.reporter, (line) => flags.trace || (isRunning && isProblem(line)))
    const interrupt = this.changes.abortIfStdoutCloses(this.interrupt)
    const config = operator ? await createOperatorConfig(operator) : flags.config

    const system = config === undefined ? await SystemUser.createFor(binary, context) : undefined
    const restartsByDefault = flags.cluster !== undefined
    const options = {
      signal: interrupt,
      onLog,
      restartsByDefault,
      reporter: this.reporter,
      ...system?.serverOptions,
    }
    const servers = await launch(binary, {...flags, config}, options).catch((error) => {
      if (!interrupt.aborted) throw error
    })
    if (!servers) return

    let saved: SavedContexts | undefined
    const {currentSelection, removeTemporaryContexts} = await import(
      '#core/connection/context-store/write.ts'
    )

    const selection = currentSelection()
    try {
      isRunning = true
      await system?.start(servers.servers, this.reporter)
      const {url} = servers
      const target = files && this.targetOf(servers, interrupt)
      if (target) await files.apply(target, (line) => this.notice(line))
      if (context !== undefined) saved = await saveContexts(context, url, system?.login.password)

      if (saved?.system_context) {
        this.notice(`context ${context} selected; system account context: ${saved.system_context}`)
      }

      if (operator) this.notice(`accepting users of operator ${flags.operator}`)
      if (restartsByDefault || flags['restart-delay'] !== undefined) {
        for (const server of servers.servers) this.notice(describeProcess(server))
      }

      if (!system && config === undefined) this.notice(NO_SYSTEM_USER)
      this.notice(`Ready for clients in another terminal. Stop with Ctrl+C; ${servers.storage}`)
      this.log(url)
      this.emit({url, servers: servers.servers.map(serverRecord), binary, ...saved})
      if (interrupt.aborted) return

      if (target) files.follow(target, (line) => this.notice(line))
      await untilInterrupted(servers, interrupt)
    } finally {
      isRunning = false
      if (saved) await removeTemporaryContexts(Object.values(saved), selection)
      await files?.stop()
      await system?.stop()
      await servers.stop()
    }
  }
}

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

/** Writes a configuration for the users of an operator, which is removed when this program ends. */
async function createOperatorConfig(operator: Operator): Promise<string> {
  const {listAccounts} = await import('#topics/auth/store/store.ts')
  const {serverConfig} = await import('#topics/auth/resolver/server-config.ts')
  const folder = await mkdtemp(join(tmpdir(), 'nats-operator-'))
  guard({folder})

  const file = join(folder, 'server.conf')
  // Each server has a TMPDIR of its own. It parses the value of a variable, so that needs quotes.
  await writeFile(
    file,
    `host: 127.0.0.1\n${serverConfig(operator, listAccounts(operator), '$QUOTED_TMPDIR')}`,
  )
  return file
}

function serverRecord({name, url, port, httpUrl, pid}: Launched['servers'][number]) {
  return {name, url, port, http_url: httpUrl, pid}
}
