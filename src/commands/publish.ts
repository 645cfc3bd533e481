import {followsGoClient, type GoCompatibility} from '#core/base/compat.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, mayBeEmpty} from '#core/flags/flags.ts'
import type {Composer} from '#core/message/composer.ts'
import {isStdinPipe} from '#core/message/stdin.ts'
import {createComposer} from '#topics/publish/compose.ts'
import {
  checkPublish,
  contradictions,
  type PublishFlags,
  publishFlags,
  redundantFlags,
  usesJetStream,
} from '#topics/publish/flags.ts'
import {throwWithStreamHint} from '#topics/publish/no-responders.ts'
import {publishCore} from '#topics/publish/send.ts'
import type {PublishRecord} from '#topics/publish/store.ts'

const PIPE_RECONNECT_MS = 5 * 60_000

export default class Publish extends NatsCommand<PublishRecord> {
  readonly impact = 'writes'
  static override summary = 'Publish messages'
  static override aliases = ['pub']
  static override description =
    `The body is the argument, or stdin. Stdin is sent unchanged as one message, or as one message per line with --send-on newline. From a pipe, it waits 5 minutes for a lost connection, unless you set --timeout.

Argument, subject and header values can contain Go templates: {{Count}}, {{Random 5 10}}, {{Time}}, {{TimeStamp}}, {{Unix}}, {{UnixNano}}, {{ID}}, {{printf "%03d" Count}}. In stdin they are rendered only with --templates. {{Count}} numbers the copies of --count, not the lines of stdin.

Without --jetstream nothing confirms that a stream has stored the messages: if a server fails, they can be lost although the exit code is 0.

A schedule needs a subject of its own: it replaces the messages there, and a later message there cancels it. It is refused if the subject has other messages, or messages that you may not read. The header Nats-Schedule implies --jetstream for this check.`
  static override examples = [
    'nats publish orders.new "order 17"',
    'nats publish "orders.{{Count}}" "at {{TimeStamp}}" --count 3 --sleep 100ms',
    'nats publish --jetstream orders.new "order 17" -H "Nats-Msg-Id:17"',
    'tail -f app.log | nats publish logs --send-on newline',
    'nats subscribe "orders.>" --json | nats publish --context other --ndjson',
  ]
  static override args = {
    subject: Args.string({
      description: 'Subject to publish to; with --ndjson, it replaces the subjects of the records',
    }),
    body: Args.string({...mayBeEmpty, description: 'Body of the message; stdin if omitted or -'}),
  }
  static override commonFlags = ['header', 'reply', 'count', 'sleep', 'jetstream', 'send-on']
  static override flags = publishFlags
  static override contradictions = [contradictions]
  static override redundantFlags = redundantFlags
  // The Go client reads this time as UTC if it has no zone.
  static override goClient: GoCompatibility = {utcTimeInputs: ['schedule-at']}

  /**
   * `elapsed` is in nanoseconds. With `--jetstream`, each message has a line with its
   * acknowledgement or error.
   */
  async run() {
    const {args, flags} = await this.parse(Publish)
    // The Go client publishes one message for --count 0.
    if (flags.count === 0 && followsGoClient()) flags.count = 1
    checkPublish(args, flags)
    const composer = await createComposer(args, flags, this.codecs, this.reporter)
    if (usesJetStream(flags)) {
      return this.store(composer, flags).catch((error) =>
        throwWithStreamHint(error, args.subject, () => this.jetstream()),
      )
    }

    const nc = await this.connect()
    const {messages, bytes, elapsed} = await publishCore(nc, composer, flags, {
      timeout: (await this.settings()).timeout.value,
      reconnectTimeout: await this.chooseReconnectTimeout(composer),
      signal: this.interrupt,
      reporter: this.reporter,
    })
    return {subject: args.subject, messages, bytes, elapsed}
  }

  private async store(composer: Composer, flags: PublishFlags): Promise<void> {
    // With --json, acknowledgements go to stdout. If its reader exits, publishing continues.
    this.changes.continueIfStdoutCloses()
    const {publishToStream} = await import('#topics/publish/store.ts')
    const api = await this.jetstream()
    const output = {
      reporter: this.reporter,
      emit: this.jsonOutput ? (record: PublishRecord) => this.emit(record) : undefined,
    }
    // An endless run stops when the reader of stdout exits, because nothing else would end it.
    const signal =
      flags.count === Infinity ? this.changes.abortIfStdoutCloses(this.interrupt) : this.interrupt
    const reconnectTimeout = await this.chooseReconnectTimeout(composer)
    await publishToStream(api, composer, flags, {output, signal, reconnectTimeout})
  }

  /** The program before a pipe cannot repeat its output, so an outage must not end the command soon. */
  private async chooseReconnectTimeout({fromStdin}: Composer): Promise<number> {
    const {value, source} = (await this.settings()).timeout
    return fromStdin && source.from === 'default' && isStdinPipe() ? PIPE_RECONNECT_MS : value
  }
}
