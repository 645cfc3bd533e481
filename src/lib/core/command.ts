import type {NatsConnection} from '@nats-io/nats-core'
import type {Config, Interfaces} from '@oclif/core'
import {Command} from '@oclif/core/command'
import {
  checkCompatVariable,
  chooseExitCode,
  type Ending,
  type GoCompatibility,
} from '#core/base/compat.ts'
import {
  CliError,
  describeError,
  type ErrorDescription,
  Exit,
  ExitCode,
  UsageError,
} from '#core/base/errors.ts'
import {parsePlainJson, toJson} from '#core/base/json.ts'
import {Changes} from '#core/changes.ts'
import {Codecs} from '#core/codecs/codecs.ts'
import {Connections} from '#core/connection/connections.ts'
import {type Impact, type ImpactOfFlags, resolveImpact} from '#core/connection/settings/impact.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {checkFlags, checkLocalTimes} from '#core/flags/check-line.ts'
import {globalFlags} from '#core/flags/flags.ts'
import {config} from '#core/flags/oclif-config.ts'
import {parseWords} from '#core/flags/parse-words.ts'
import type {RedundantFlags} from '#core/flags/redundant.ts'
import type {ArgumentAdvice} from '#core/flags/syntax.ts'
import type {Token} from '#core/flags/tokens.ts'
import type {Contradictions} from '#core/flags/usage.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {closeQueues} from '#core/os/pipe-queue.ts'
import {Interruption} from '#core/os/signals.ts'
import {usePromptTarget} from '#core/output/prompt/questions.ts'
import {type Notice, Reporter} from '#core/output/reporter.ts'
import {styled, type Text, useColorScheme} from '#core/output/sanitize.ts'
import {
  flush,
  OutputClosed,
  printError,
  printLastLines,
  throwIfOutputFailed,
  waitForAllOutput,
  watchOutput,
  write,
  writeStderr,
} from '#core/output/stdout.ts'
import {writeNotice} from '#core/output/write-notice.ts'
import {type RunningProgram, SHELL_FLAGS} from '#core/program.ts'
import type {AskedAs, ServerSource, Servers} from '#core/system-api/servers.ts'

// biome-ignore lint/suspicious/noExplicitAny: oclif's own signatures use it
type Loose = any
type ErrorOptions<Code> = Interfaces.PrettyPrintableError & {exit?: Code}
export type GlobalFlags = Partial<Interfaces.InferredFlags<typeof globalFlags>>

/**
 * Base class of all commands: parses flags, connects, prompts, prints results and errors, and
 * closes connections. `Line` is the type of the records that a streaming command passes to `emit`.
 */
export abstract class NatsCommand<Line extends object = never> extends Command {
  static override baseFlags = globalFlags

  /** Flags that exclude each other. Completion does not offer them together. */
  static contradictions: readonly Contradictions<Loose>[] = []

  /** The flags that most people need, if there are too many for -h. The most important is first. */
  static commonFlags?: string[]

  /** The meaning of exit codes that differ from the general ones. */
  static exitCodes?: {[code: number]: string}

  /** Flags that have no effect beside or without others. */
  static redundantFlags: readonly RedundantFlags[] = []

  /** How the command behaves in the Go client, whose exit codes NATS_COMPAT=go imitates. */
  static goClient: GoCompatibility = {}

  /** Hints for the errors about a missing, surplus or invalid argument. */
  static argumentAdvice?: ArgumentAdvice

  /** Whether its flags take values as `info` and --json print them: `unlimited`, `1,000`. */
  static takesPrintedValues = false

  /** Whether it starts from an existing stream or consumer, and keeps settings without a flag. */
  static keepsSettings = false

  /** Read-only contexts refuse to connect, unless this is `reads`. */
  abstract readonly impact: Impact
  /** Flags that replace `impact` when they are given. */
  readonly impactOfFlags?: ImpactOfFlags

  /** Whether it shows the connection settings, also if a variable contradicts --context. */
  protected readonly explainsSettings: boolean = false

  /** Undefined for a plugin, and if oclif or another program has started the command. */
  protected program?: RunningProgram
  protected globals: GlobalFlags = {}
  /** The same, without the connection flags of a shell. */
  private lineFlags: GlobalFlags = {}
  /** The flags and arguments as they were typed. */
  protected tokens: Token[] = []
  /**
   * Set if the shell may have taken the `>` of a subject for a redirection. It is printed as a
   * warning after a success, and as a hint after a failure.
   */
  private lostWildcardAdvice?: string
  /** Set once the flags are read. */
  protected connections!: Connections
  protected readonly interruption = new Interruption()

  /** Pass this to library code that prints status lines or warnings. */
  protected readonly reporter = new Reporter((notice) => {
    if (!notice.isOptional || !this.jsonOutput) this.printNotice(notice)
  })

  /** Asks about changes, and reports them. */
  protected readonly changes = new Changes({
    log: (text) => this.log(text),
    reporter: this.reporter,
    isJson: () => this.jsonOutput,
    target: () => this.connections.target,
  })

  protected override get ctor(): typeof NatsCommand {
    return this.constructor as typeof NatsCommand
  }

  /**
   * oclif calls this to run a command. Programs can call it too: `KvGet.run(['CONFIG', 'theme'])`.
   *
   * @returns the result that --json prints
   * @throws an error with the exit code in `oclif.exit`, after the command has printed its own
   */
  static override async run(argv = process.argv.slice(2)): Promise<Loose> {
    const {runForOclif} = await import('#core/flags/oclif-run.ts')
    return runForOclif(this, argv)
  }

  /**
   * Runs the command `id` (`context:add`) with its arguments, closes its connections, and waits for
   * the readers of its output. After a signal these steps have a time limit: when
   * `interruption.expired` resolves, this returns without waiting for them. Never throws.
   */
  static async execute(id: string, argv: string[], program?: RunningProgram): Promise<Ending> {
    this.id = id
    const Class = this as unknown as new (argv: string[], config: Config) => NatsCommand
    const command = new Class(argv, config)
    command.program = program
    const {interruption} = command
    // This is set once the command has printed its result or its error.
    let reportedEnding: Ending | undefined
    const runToEnd = async () => {
      reportedEnding = await command.runAndReport()
      await command.connections?.close(interruption.isInterrupted)
      return {isTimeUp: false, ending: await command.waitForReaders(reportedEnding)} as const
    }
    const timeUp = interruption.expired.then((exitCode) => ({isTimeUp: true, exitCode}) as const)
    const outcome = await Promise.race([runToEnd(), timeUp])

    // Our own program ends the process now, and a late signal must not change its exit code.
    if (!program) interruption.stopListening()
    const isOutputComplete = closeQueues()
    const {gotSigint} = interruption
    if (!outcome.isTimeUp) return {...outcome.ending, gotSigint}

    // The command keeps its ending if no output was lost. Otherwise it gets the code of the signal.
    if (reportedEnding && isOutputComplete) return {...reportedEnding, gotSigint}
    return {goClient: command.ctor.goClient, exitCode: outcome.exitCode}
  }

  /** Waits until slow pipes have taken the output, which can still fail. */
  private async waitForReaders(ending: Ending): Promise<Ending> {
    // A command may have asked for more time after a signal, but a stalled reader does not get it.
    this.interruption.dropExtraGrace()
    try {
      await waitForAllOutput()
      return ending
    } catch (error) {
      if (ending.exitCode !== ExitCode.Done) return ending
      return {...ending, exitCode: await this.reportFailure(error)}
    }
  }

  /** Runs the command, and prints its result or its error. */
  private async runAndReport(): Promise<Ending> {
    const {goClient} = this.ctor
    // These promises never resolve. `forcedToEnd` rejects after a lost connection, or a signal that
    // the command does not handle in time. `outputFailed` rejects if writing to stdout fails.
    const forcedToEnd = this.interruption.listen()
    const outputFailed = watchOutput()
    try {
      checkCompatVariable()
      const running = this.run().finally(printLastLines)
      const result = await Promise.race([running, forcedToEnd, outputFailed])
      printResult(result, this.jsonOutput)
      throwIfOutputFailed()
      if (this.lostWildcardAdvice) this.warn(this.lostWildcardAdvice)
      return {goClient, exitCode: ExitCode.Done, signalCode: this.interruption.signalCode, result}
    } catch (error) {
      const exitCode = await this.reportFailure(error)
      return {goClient, exitCode, kind: (error as CliError | undefined)?.kind}
    }
  }

  // Runs the command. With --json, stdout contains only the returned value. The comment on each
  // `run` is part of docs/commands/.
  abstract override run(): Promise<unknown>

  /** Prints an error, and returns the exit code. */
  private async reportFailure(error: unknown): Promise<number> {
    if (error instanceof OutputClosed) return ExitCode.Done

    try {
      if (error instanceof CliError || error instanceof Exit) {
        printResult(error.result, this.jsonOutput)
      }
    } catch (closed) {
      // The error still goes to stderr when stdout is closed.
      if (!(closed instanceof OutputClosed)) throw closed
    }

    if (error instanceof Exit) return error.exitCode

    const {explainFailure} = await import('#core/failure.ts')
    const {ctor, globals, tokens, lostWildcardAdvice, connections, reporter} = this
    const failedCommand = {command: ctor, tokens, lostWildcardAdvice, connections, reporter}
    const described = await explainFailure(error, failedCommand)
    const exitCode = this.toExitCode(described)
    const kind = (error as CliError | undefined)?.kind
    // With NATS_COMPAT=go, some kinds of errors end with the exit code 0, and so only warn.
    const isWarning = chooseExitCode({exitCode, kind, goClient: ctor.goClient}) === ExitCode.Done
    await printError(described, globals.trace, isWarning ? 'warning:' : 'error:')
    return exitCode
  }

  /** The exit code for an error. Monitoring checks override it, because they have their own. */
  protected toExitCode({exitCode}: ErrorDescription): number {
    return exitCode
  }

  /** `_options` gives the types: the class of this command, or one that it inherits flags from. */
  protected override async parse<
    F extends Interfaces.OutputFlags<Loose>,
    B extends Interfaces.OutputFlags<Loose>,
    A extends Interfaces.OutputArgs<Loose>,
  >(_options: Interfaces.Input<F, B, A>): Promise<Interfaces.ParserOutput<F, B, A>> {
    const deletesData = this.impact === 'deletes'
    await checkLocalTimes(this.argv, deletesData, this.reporter)
    const loadHints = () => import('#core/jetstream/hints/fields.ts')
    const parsed = await parseWords(this.argv, this.ctor, loadHints)
    this.tokens = parsed.tokens
    this.lostWildcardAdvice = parsed.lostWildcard
    await checkFlags(parsed, this.ctor, this.reporter)

    this.useFlags(parsed.flags as GlobalFlags)
    useColorScheme(
      () => this.globals.colors || process.env.NATS_COLOR || this.connections.colorScheme,
    )
    return {...parsed, flags: this.globals} as Interfaces.ParserOutput<Loose, Loose, Loose>
  }

  private useFlags(flags: GlobalFlags): void {
    const impact = resolveImpact(this, flags)
    const name = `nats ${this.ctor.id.replaceAll(':', ' ')}`
    const verb = impact === 'writes' ? 'change' : 'delete'
    this.lineFlags = flags
    this.connections = new Connections(flags, {
      version: this.config.version,
      events: {
        reporter: this.reporter,
        // A connection that is lost for good ends the command at once.
        lost: this.interruption.fail,
        trace: flags.trace ? (text) => this.printNotice({text, isData: true}) : undefined,
      },
      // The session of `nats shell` is a pool: it keeps connections open between its commands.
      pool: this.program?.session,
      readOnlyRefusal: impact === 'reads' ? undefined : `\`${name}\` can ${verb} data`,
      explainsSettings: this.explainsSettings,
    })
    this.globals = this.connections.flags
    usePromptTarget(() => this.connections.target)
  }

  /** The names of the flags on the command line, without those that `nats shell` puts in front. */
  protected get flagsWrittenByUser(): string[] {
    // The shell runs a command in its own process (`session`), or in a child process with this
    // variable. Programs that the shell starts inherit it, and can run `nats` without those words.
    const shellWords =
      this.program?.session?.flags ?? (parsePlainJson(process.env[SHELL_FLAGS] || '[]') as string[])
    const firstUserWord = shellWords.every((word, at) => this.argv[at] === word)
      ? shellWords.length
      : 0
    return this.tokens.flatMap((token) =>
      'flag' in token && token.at >= firstUserWord ? token.flag.name : [],
    )
  }

  /** @throws UsageError if the file is `-`, and stdout is needed for JSON */
  protected checkOutputFile(file: string | undefined): void {
    if (file !== '-' || !this.jsonOutput) return
    throw new UsageError(
      '--json cannot be used with the file -, because both write to stdout',
      'give a file name',
    )
  }

  /** Uses a context named by an argument, like --context. */
  protected useContext(name: string): void {
    this.useFlags({...this.lineFlags, context: name, 'no-context': false})
  }

  /**
   * Connection settings from flags, variables, the context and defaults.
   *
   * @param otherContext the name of a context; `settingsOfContext` says which flags apply to it
   * @throws NotFoundError (3) if that does not exist
   */
  protected settings(otherContext?: string): Promise<Settings> {
    return otherContext === undefined
      ? this.connections.settings()
      : this.connections.settingsOfContext(otherContext)
  }

  /** The connection: opened on first use, drained at the end of the command. */
  protected connect(): Promise<NatsConnection> {
    return this.connections.connect()
  }

  /** @param otherSettings the settings of another context, which gets its own connection */
  protected async jetstream(otherSettings?: Settings): Promise<JetStreamApi> {
    const connection = await (otherSettings ? this.connections.open(otherSettings) : this.connect())
    const {createApi} = await import('#core/jetstream/api/api.ts')
    const api = createApi(connection, otherSettings ?? (await this.settings()))
    return 'dry-run' in this.globals && this.globals['dry-run']
      ? api.with({isImpatient: true})
      : api
  }

  /** Prints, decodes and encodes bodies, by the flags and the defaults of the context. */
  protected get codecs(): Codecs {
    return new Codecs({
      json: this.jsonOutput,
      context: () => this.connections.context,
      reporter: this.reporter,
    })
  }

  /** @param account `own` to ask as the user, even if the system account is available */
  protected async servers(
    source: ServerSource = {},
    account: AskedAs = 'system',
  ): Promise<Servers> {
    const {openServers} = await import('#core/system-api/open.ts')
    return openServers(source, account, this.connections, this.reporter)
  }

  /** For commands that run or describe other commands. */
  protected get wholeProgram(): RunningProgram {
    if (this.program) return this.program
    throw new CliError('this command only works when it is started with bin/nats.js')
  }

  protected get jsonOutput(): boolean {
    return this.globals.json === true
  }

  /**
   * Aborted by SIGINT or SIGTERM. A command that uses this signal ends with exit code 0 once it has
   * drained.
   */
  protected get interrupt(): AbortSignal {
    return this.interruption.signal
  }

  /**
   * Prints a result on stdout, unless --json is given: text as a line, bytes unchanged. Pass a
   * function if the text is expensive to create.
   */
  override log(result: Text | Uint8Array | (() => Text) = ''): void {
    if (this.jsonOutput) return
    write(typeof result === 'function' ? result() : result)
    if (!(result instanceof Uint8Array)) write('\n')
  }

  /** Like `log`, but on stderr if the command writes a file to stdout. */
  protected logBeside({usesStdout}: {usesStdout: boolean}, render: () => Text): void {
    if (usesStdout) writeStderr(styled`${render()}\n`)
    else this.log(render)
  }

  /** Prints a result as a line of JSON with --json. For commands that stream. */
  protected emit(record: Line): void {
    if (this.jsonOutput) write(`${toJson(record)}\n`)
  }

  /** Prints a status line with the time on stderr, unless --json is given. */
  protected notice(text: string): void {
    this.reporter.notice(text)
  }

  /** Like `notice`, but also with --json. */
  protected inform(text: string): void {
    this.reporter.inform(text)
  }

  /** Prints `WARNING: ` and the text, also with --json. */
  override warn(text: string): string {
    this.reporter.warn(text)
    return text
  }

  /** All lines of the reporter pass here. A command that draws on the screen overrides it. */
  protected printNotice(notice: Notice): void {
    // A suggested command gets the connection flags of this one. They can need a second line, which
    // is indented by the width of the time.
    const maySuggestCommand = this.connections && !notice.isData
    const text = maySuggestCommand
      ? this.connections.addConnectionFlags(notice.text, 'hh:mm:ss '.length)
      : notice.text
    writeNotice({...notice, text})
  }

  /**
   * oclif's way to throw a CliError. The exit code is 1 by default, because 2 is for usage errors.
   * With `exit: false` it only warns.
   */
  override error(input: string | Error, options: ErrorOptions<false> & {exit: false}): void
  override error(input: string | Error, options?: ErrorOptions<number>): never
  override error(input: string | Error, options: ErrorOptions<number | false> = {}): void {
    const {message, hint, exitCode} = describeError(input)
    const {exit = exitCode, suggestions} = options
    if (exit === false) this.inform(message)
    else throw new CliError(message, {exitCode: exit, hint: suggestions?.join('; ') ?? hint})
  }
}

function printResult(result: unknown, isJson: boolean): void {
  if (isJson && result !== undefined) write(`${toJson(result, 2)}\n`)
  flush()
}
