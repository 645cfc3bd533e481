import {randomUUID} from 'node:crypto'
import {PassedOnExit, UsageError} from '#core/base/errors.ts'
import {Args, examples, Flags, mayBeEmpty, tcpPortFlag} from '#core/flags/flags.ts'
import {runCommand} from '#core/output/programs.ts'
import {isErrorTerminal} from '#core/output/terminal.ts'
import {AnyLogin} from '#topics/server-run/any-login.ts'
import {withExecEnvironment} from '#topics/server-run/environment.ts'
import {
  describeProcess,
  LaunchCommand,
  launch,
  serverFlags,
  showLog,
} from '#topics/server-run/launch.ts'

export default class ServerExec extends LaunchCommand {
  readonly impact = 'writes'
  static override summary = 'Run a command with a temporary server'
  static override description =
    'Starts a server on a free port, runs the command with NATS_URL set to its URL, and stops the server afterwards. The exit ' +
    'code is that of the command, or 127 if the command does not exist. The selected context and the variables for logins, TLS ' +
    'and proxies do not apply inside, and `nats server` commands use the system account (NATS_SYSTEM_URL). With --config, ' +
    'the accounts are those of the file, and the variables for a login stay.\n\n' +
    'For a shell, run `bash --norc`: a startup file such as ~/.bashrc can set NATS_URL to your real server.\n\n' +
    'JetStream data is temporary, unless --store-dir or the store_dir of --config names a folder: changes there are permanent. ' +
    'If a running server is found to use that folder, the exit code is 8.\n\n' +
    'A server that crashes or is killed with kill -9 is restarted on its ports with its data; with --restart-delay, also one ' +
    'that is shut down normally. NATS_SERVER_PIDS has the process IDs at the start, and the files NAME.pid in ' +
    'NATS_SERVER_PID_DIR have the current ones.'
  static override examples = examples(
    '-- npm test',
    '--cluster 3 -- ./integration.sh',
    '--apply nats.yaml -- npm test',
  )
  static override args = {
    command: Args.string({
      ...mayBeEmpty,
      required: true,
      multiple: true,
      description: 'Command and its arguments, after --',
    }),
  }
  static override commonFlags = ['jetstream', 'cluster', 'config', 'apply', 'install']
  static override flags = {
    port: tcpPortFlag({summary: 'Port for clients (default: a free one)'}),
    ...serverFlags,
    'no-system-account': Flags.boolean({
      summary: 'Do not add a system account user; server 2.9 then also accepts any login',
    }),
  }
  static override contradictions = [{'no-restart': ['restart-delay'] as const}]

  async run() {
    const {args, flags} = await this.parse(ServerExec)
    if (!args.command[0]) throw new UsageError('the argument COMMAND is empty')

    const filesToApply = await this.readFilesToApply(flags)
    const binary = await this.obtainServer(flags)
    const onLog = showLog(this.reporter, () => flags.trace)
    const hasSystemUser = flags.config === undefined && !flags['no-system-account']
    const systemPassword = hasSystemUser ? randomUUID() : undefined
    const anyLogin = hasSystemUser ? await AnyLogin.createFor(binary) : undefined
    const calloutIssuer = anyLogin?.publicKey
    // A server that ends or restarts during the cleanup is not reported.
    let isCleaningUp = false
    const serverReporter = this.reporter.filter(() => !isCleaningUp)
    const options = {
      onLog,
      systemPassword,
      calloutIssuer,
      restartsByDefault: true,
      reporter: serverReporter,
    }
    const launched = await launch(binary, {...flags, port: flags.port ?? 0}, options)
    for (const {ended} of launched.supervisors) ended.then((text) => serverReporter.inform(text))

    // In the usual case, a script with one server, stderr has only the output of the command.
    if (flags.cluster || flags['restart-delay'] !== undefined || isErrorTerminal()) {
      for (const server of launched.servers) this.notice(describeProcess(server))
    }

    try {
      // Without a password there is no `anyLogin` either, and this login is not used.
      const login = {user: 'sys', password: systemPassword!}
      await Promise.all(
        launched.servers.map(({url}) => anyLogin?.serve(url, login, 'nats server exec')),
      )
      if (filesToApply) {
        const target = this.resolveApplyTarget(launched)
        await filesToApply.apply(target, () => {})
        filesToApply.follow(target, (line) => this.notice(line))
      }

      const run = (env: NodeJS.ProcessEnv) =>
        runCommand(args.command, env, (pass) => this.interruption.passTo(pass))
      throw new PassedOnExit(await withExecEnvironment(launched, systemPassword, run))
    } finally {
      isCleaningUp = true
      await filesToApply?.stop()
      await anyLogin?.close()
      await launched.stop()
    }
  }
}
