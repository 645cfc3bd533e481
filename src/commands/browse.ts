import type {NatsConnection} from '@nats-io/nats-core'
import {CliError, UsageError} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {chooseDecoding} from '#core/codecs/choose.ts'
import {Decoder} from '#core/codecs/decoder.ts'
import {type DecodeFlags, decodeFlags} from '#core/codecs/flags.ts'
import {NatsCommand} from '#core/command.ts'
import {closeConnection} from '#core/connection/connect.ts'
import {findContext} from '#core/connection/context-store/store.ts'
import {findSystemLogin} from '#core/connection/login/system-login.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {examples, readOnly} from '#core/flags/flags.ts'
import {createApi} from '#core/jetstream/api/api.ts'
import {toExitCode} from '#core/os/signals.ts'
import {LiveView} from '#core/output/live/live-screen.ts'
import {type Notice, SILENT} from '#core/output/reporter.ts'
import {styles} from '#core/output/sanitize.ts'
import {isInputTerminal, isOutputTerminal} from '#core/output/terminal.ts'
import {LiveServers} from '#core/system-api/live.ts'
import type {Servers} from '#core/system-api/servers.ts'
import {Browser, type BrowseTarget} from '#topics/browse/browser.ts'
import {kvBuckets, objectBuckets} from '#topics/browse/buckets.ts'
import {forgetVariables} from '#topics/browse/contexts.ts'
import {OutageSummary} from '#topics/browse/outage.ts'
import {streamList} from '#topics/browse/streams.ts'
import {connectionList, serverList, serviceList} from '#topics/browse/system.ts'
import {interval} from '#topics/server/watch.ts'
import {runLine} from '#topics/shell/run-line.ts'
import {globalWords, Shell} from '#topics/shell/shell.ts'

const INTERVAL_MS = 2000

export default class Browse extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Browse streams, messages, buckets and servers'
  static override description =
    'Shows everything that the user may see, and updates it. Press ? for the keys. Actions run other commands, and show their command lines.'
  static override examples = examples(
    '',
    '--context prod --read-only',
    '--schema "orders.>=order.proto:shop.Order"',
  )
  static override commonFlags = ['decode', 'schema', 'read-only']
  static override flags = {interval, 'read-only': readOnly, ...decodeFlags}

  private decodeFlags: DecodeFlags = {}
  private browser?: Browser
  private live?: LiveView<Browser>
  /** Runs the actions on the servers that are shown. */
  private shell?: Shell
  /** Connections of the context on the screen. */
  private readonly shownConnections: NatsConnection[] = []

  async run() {
    const {flags} = await this.parse(Browse)
    if (!isInputTerminal() || !isOutputTerminal()) {
      throw new UsageError(
        'browse needs a terminal',
        'use other commands in scripts: nats stream ls --json',
      )
    }

    if (flags['read-only']) process.env.NATS_READ_ONLY = '1'
    this.decodeFlags = flags
    const browser = new Browser({
      target: await this.openFirstTarget(),
      connect: (context) => this.switchTo(context),
      styles: await styles(),
      // `live` is created below, before the first key can arrive.
      run: (line) =>
        void live.lend(async () => {
          if (!(await runLine(this.shell!, line))) live.end()
        }),
      refresh: () => live.refresh(),
    })

    const live = new LiveView(
      () => browser.load(),
      () => browser.draw(),
      {
        interval: flags.interval ?? INTERVAL_MS,
        interrupt: this.interrupt,
        initial: browser,
        press: (key) => browser.press(key),
        keys: () => browser.keys(),
      },
    )
    this.browser = browser
    this.live = live

    // A running command gets signals from the shell.
    this.interruption.passTo((signal) => {
      if (!live.isLent) live.end()
      else if (signal === 'SIGINT') this.interruption.forgetSigint()
      else if (!this.shell?.isRunning) process.exit(toExitCode(signal))
    })

    try {
      await live.run()
    } finally {
      await this.shell?.close()
    }
  }

  /** Connects with the settings of the command. */
  private async openFirstTarget(): Promise<BrowseTarget> {
    const settings = await this.settings()
    const decoder = await this.decoderFor(settings.context)
    this.shell = this.shellFor(settings)
    return this.createTarget(await this.connect(), settings, decoder)
  }

  /** Connects to another context, and closes the previous connections if that succeeds. */
  private async switchTo(context: string): Promise<BrowseTarget> {
    const {shell: oldShell} = this
    const oldConnections = [...this.shownConnections]
    const settings = await this.settings(context)
    const decoder = await this.decoderFor(settings.context)
    const nc = await this.connections.open(settings)

    // The shell reads the context again, and keeps it. It must find the same servers as the screen
    // shows.
    if (toJson(await this.settings(context)) !== toJson(settings)) {
      throw new CliError(`context "${context}" was changed while connecting`, {
        hint: 'select it again',
      })
    }
    forgetVariables()
    this.shell = this.shellFor(settings, context)

    const target = this.createTarget(nc, settings, decoder)
    this.shownConnections.splice(0, oldConnections.length)
    await oldShell?.close()
    await Promise.all(oldConnections.map((connection) => closeConnection(connection)))
    return target
  }

  /** Creates the sections for a connection. `shell` must already have the same settings. */
  private createTarget(nc: NatsConnection, settings: Settings, decoder: Decoder): BrowseTarget {
    this.shownConnections.push(nc)

    // Each refresh would repeat a refused request.
    const api = createApi(nc, settings).with({need: 'ifPermitted'})
    const login = findSystemLogin(settings, {despiteOwnLogin: true})
    const servers = login ? this.serversOf(login.settings) : new LiveServers(nc, api.timeout)
    const outage = new OutageSummary(login && servers)
    return {
      outage,
      sections: [
        streamList(api, decoder, outage.record),
        kvBuckets(api, decoder),
        objectBuckets(api),
        serviceList(nc, api.timeout),
        serverList(servers),
        connectionList(servers),
      ],
      place: this.shell!.place,
    }
  }

  /**
   * Creates a decoder for the format in --decode, in the context, or in the headers of a message.
   */
  private decoderFor(context: string | undefined): Promise<Decoder> {
    const saved = context === undefined ? undefined : findContext(context)
    // `chooseDecoding` takes the format of the context if `decode` is undefined.
    const decode = this.decodeFlags.decode ?? (saved?.context.decode ? undefined : 'auto')
    const decoding = chooseDecoding({...this.decodeFlags, decode}, saved)
    // `decoding` is undefined for the format `none`. `isOnlyHinting` then turns decoding off.
    return Decoder.open({...decoding, isOnlyHinting: !decoding, form: 'raw', reporter: SILENT})
  }

  /**
   * Creates the shell for the actions.
   *
   * @param context the context that the user has switched to. It replaces the global flags, except
   *   for the three that are picked here.
   */
  private shellFor(settings: Settings, context?: string): Shell {
    const {timeout, colors, 'minimal-requests': minimal} = this.globals
    const given =
      context === undefined ? this.globals : {timeout, colors, context, 'minimal-requests': minimal}
    const isNamed = given.context !== undefined || process.env.NATS_CONTEXT
    const selected = settings.context ? ['--context', settings.context] : ['--no-context']
    return new Shell({
      program: this.wholeProgram,
      flags: [...globalWords(given), ...(isNamed ? [] : selected)],
      choice:
        context === undefined
          ? this.connections.choice
          : {context: findContext(context), ignored: [], inherited: {}},
      hasFixedSettings: true,
      reporter: this.reporter,
    })
  }

  /** The servers as a user of the system account sees them. It connects on first use. */
  private serversOf(settings: Settings): Servers {
    let system: Promise<Servers> | undefined
    const connect = async () => {
      const nc = await this.connections.open(settings)
      this.shownConnections.push(nc)
      return new LiveServers(nc, settings.timeout.value)
    }

    return {
      async ask(question, read) {
        // After a failure, the next request connects again.
        system ??= connect().catch((error) => {
          system = undefined
          throw error
        })
        return (await system).ask(question, read)
      },
    }
  }

  /** Shows warnings, for example about the connection, in the status line of the screen. */
  protected override printNotice(notice: Notice): void {
    if (!this.browser || !this.live || this.live.isLent) {
      super.printNotice(notice)
      return
    }
    this.browser.notify(notice.text)
    this.live.redraw()
  }
}
