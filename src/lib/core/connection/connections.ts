import type {NatsConnection} from '@nats-io/nats-core'
import type {ConnectionEvents} from './connect.ts'
import {
  contextInUse,
  findContext,
  isContextNamed,
  type SavedContext,
} from './context-store/store.ts'
import type {GivenFlags, Settings} from './settings/settings.ts'
import type {Variables} from './variables.ts'

/** Opens and keeps the connections of the commands in a shell. */
export type ConnectionPool = {
  connect(settings: Settings, events: ConnectionEvents): Promise<NatsConnection>
  /** @param isReusable false if the command was interrupted, and may still use the connection */
  release(connection: NatsConnection, isReusable: boolean): Promise<void>
}

export type ConnectionFlags = GivenFlags & {
  context?: string
  'no-context'?: boolean
  timeout?: string
  trace?: boolean
}

type Options = {
  /** The version of this program. */
  version: string
  events: ConnectionEvents
  pool?: ConnectionPool
  /**
   * What read-only settings refuse: `nats stream rm deletes data`. Undefined for a command that
   * only reads.
   */
  change?: string
}

/**
 * The context, or the reason why it cannot be read. The error is thrown only if a command needs the
 * context.
 */
type ContextRead = {context?: SavedContext; error?: unknown}

function readContext(flags: ConnectionFlags): ContextRead {
  try {
    return {context: contextInUse(flags)}
  } catch (error) {
    return {error}
  }
}

/** The settings and connections of a command. Each connection is opened on first use. */
export class Connections {
  private readonly flags: ConnectionFlags
  private readonly options: Options
  /** Read at the start, so that the target stays the same while the command waits for input. */
  private readonly read: ContextRead
  /** All connections, with whether their first attempts are still going on. */
  private readonly opened = new Map<Promise<NatsConnection>, {isPending: boolean}>()
  private resolved?: Promise<Settings>
  private connection?: Promise<NatsConnection>
  private system?: Promise<NatsConnection>
  /** The connection with the login of NAME-sys. */
  private switched?: Promise<NatsConnection>
  /** What the command acts on, once it has connected: the context, or else the server. */
  target?: string
  /** The context that has the system account, if the command needs that and did not use it. */
  unusedSystemContext?: string
  /** Says that a variable has overruled the selected context, which matters only after a failure. */
  overruled?: string
  /** Whether the connection with the settings of the command could not be opened. */
  hasFailed = false
  /** Whether one of the connections has the setting --minimal-requests. */
  isMinimal = false
  /** Completes a text that suggests a command. It changes nothing before the command connects. */
  addFlags = (text: string, _indent: number): string => text

  constructor(flags: ConnectionFlags, options: Options) {
    this.flags = flags
    this.options = options
    this.read = readContext(flags)
  }

  get isUsed(): boolean {
    return this.opened.size > 0
  }

  /** The context named by a flag or variable, or the selected one. */
  get context(): SavedContext | undefined {
    if (this.read.error) throw this.read.error
    return this.read.context
  }

  /** The color scheme of the context, if that can be read. */
  get colorScheme(): string {
    return String(this.read.context?.context.color_scheme ?? '')
  }

  /** Settings from flags, variables, the context and defaults. */
  settings(): Promise<Settings> {
    this.resolved ??= this.resolveOwn()
    return this.resolved
  }

  private async resolveOwn(): Promise<Settings> {
    const settings = await this.resolve(this.flags, process.env, () => this.context)
    const names = ['server', 'creds', 'nkey', 'jwt', 'user', 'token'] as const
    if (this.context && names.some((name) => settings[name]?.source.from === 'environment')) {
      const {describeOverruled} = await import('./overruled.ts')
      const warning = describeOverruled(settings, this.context)
      if (!isContextNamed(this.flags)) this.overruled = warning
      else if (warning) this.options.events.reporter.warn(warning)
    }
    return settings
  }

  /**
   * The settings of another context. The flags and variables of the command do not apply to it,
   * except for the timeout, --trace, --minimal-requests and read-only mode.
   *
   * @throws NotFoundError (3) if the context does not exist
   */
  loadSettings(name: string): Promise<Settings> {
    const {timeout, 'minimal-requests': minimal} = this.flags
    const {NATS_TIMEOUT, NATS_READ_ONLY, NATS_MINIMAL_REQUESTS} = process.env
    return this.resolve(
      {timeout, 'minimal-requests': minimal},
      {NATS_TIMEOUT, NATS_READ_ONLY, NATS_MINIMAL_REQUESTS},
      () => findContext(name),
    )
  }

  private async resolve(
    flags: ConnectionFlags,
    env: NodeJS.ProcessEnv,
    context: () => SavedContext | undefined,
  ): Promise<Settings> {
    const {resolveSettings, withServersOfNsc} = await import('./settings/settings.ts')
    return withServersOfNsc(resolveSettings(flags, env, context(), this.options.version))
  }

  /** The variables with which a program that the command runs connects in the same way. */
  async exportSettings(): Promise<Variables> {
    const {exportSettings} = await import('./variables.ts')
    return exportSettings(await this.settings(), this.context)
  }

  /** The connection with the settings of the command. */
  connect(): Promise<NatsConnection> {
    this.connection ??= this.open(this.settings())
    this.connection.catch(() => {
      this.hasFailed = true
    })
    return this.connection
  }

  /**
   * The connection for requests to all servers. It logs in to the system account if the server was
   * started by `server exec` or `server run`, or if servers do not answer the own user and there is
   * a context NAME-sys. `connect` then returns it too, unless it was called before.
   */
  connectSystem(): Promise<NatsConnection> {
    this.system ??= this.chooseSystem()
    return this.switched ?? this.system
  }

  get hasSystemConnection(): boolean {
    return Boolean(this.system ?? this.switched)
  }

  private async chooseSystem(): Promise<NatsConnection> {
    const {withSystemLogin} = await import('./login/local-login.ts')
    const settings = await this.settings()
    const local = withSystemLogin(settings)
    if (local) return this.keep(this.open(local))
    if (!(await this.findSystemContext())) return this.connect()

    const {isSystemUser} = await import('./login/system-user.ts')
    const own = this.connection ?? this.open(settings)
    if (await isSystemUser(own, settings.timeout.value)) return this.keep(own)

    // Close the unused connection, or reports would count it among the clients of the server.
    if (own !== this.connection) await this.release(own, true)
    return this.switchToSystemContext()
  }

  /** Whether NAME-sys or `server run` has a login for requests that the own user may not send. */
  async hasSecondLogin(): Promise<boolean> {
    const {withRunLogin} = await import('./login/local-login.ts')
    return Boolean(withRunLogin(await this.settings()) ?? (await this.findSystemContext()))
  }

  /** The context NAME-sys, if the command may use its login. */
  async findSystemContext(): Promise<string | undefined> {
    const {findSystemContext, hasOwnLogin} = await import('./settings/partner.ts')
    const {withSystemLogin} = await import('./login/local-login.ts')
    const own = await this.settings()
    const name = hasOwnLogin(own) || withSystemLogin(own) ? undefined : findSystemContext(own)
    if (!this.options.change) return name

    // A command that changes something never switches to another user by itself.
    this.unusedSystemContext = name
    return undefined
  }

  /** Connects with the second login, after the own user was refused. */
  switchToSystemContext(): Promise<NatsConnection> {
    this.switched ??= this.keep(this.open(this.loadSystemLogin()))
    return this.switched
  }

  private async loadSystemLogin(): Promise<Settings> {
    const {withRunLogin} = await import('./login/local-login.ts')
    const local = withRunLogin(await this.settings())
    if (local) return local

    const {withLoginOf} = await import('./settings/partner.ts')
    const name = (await this.findSystemContext())!
    this.options.events.reporter.inform(`Using the context ${name}, which has the system account`)
    return withLoginOf(name, await this.settings())
  }

  /** Lets `connect` return this connection, unless another one is open already. */
  private keep(connection: Promise<NatsConnection>): Promise<NatsConnection> {
    this.connection ??= connection
    return connection
  }

  /** Opens another connection. */
  open(settings: Settings | Promise<Settings>): Promise<NatsConnection> {
    const connection = this.dial(settings)
    const state = {isPending: true}
    const settle = () => {
      state.isPending = false
    }
    connection.then(settle, settle)
    this.opened.set(connection, state)
    return connection
  }

  private async dial(settings: Settings | Promise<Settings>): Promise<NatsConnection> {
    const {events, pool, change} = this.options
    const resolved = await settings
    if (resolved['minimal-requests']?.value) this.isMinimal = true
    const {describeTarget, refuseIfReadOnly} = await import('./settings/target.ts')
    if (change) refuseIfReadOnly(resolved, change)
    if (this.resolved) this.target ??= describeTarget(await this.resolved)
    const {addConnectionFlags} = await import('./same-connection.ts')
    this.addFlags = (text, indent) => addConnectionFlags(text, this.flags, indent)

    if (pool && !events.trace) return pool.connect(resolved, events)
    const {openConnection} = await import('./connect.ts')
    return openConnection(resolved, events)
  }

  /**
   * Closes all connections, or returns them to the shell. It does not wait for one that is still
   * being opened, on which nothing was sent.
   */
  async close(isInterrupted: boolean): Promise<void> {
    const releases = [...this.opened].map(([opened, {isPending}]) => {
      const released = this.release(opened, !isInterrupted)
      return isPending ? undefined : released
    })
    await Promise.all(releases)
  }

  private async release(opened: Promise<NatsConnection>, isReusable: boolean) {
    const connection = await opened.catch(() => undefined)
    if (!connection) return

    const {closeConnection} = await import('./connect.ts')
    await (this.options.pool?.release(connection, isReusable) ?? closeConnection(connection))
  }
}
