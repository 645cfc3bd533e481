import {CliError, ExitCode} from '../lib/core/base/errors.ts'
import {NatsCommand} from '../lib/core/command.ts'
import {Args, mayBeEmpty} from '../lib/core/flags/flags.ts'
import {Composer} from '../lib/core/message/composer.ts'
import type {Outgoing} from '../lib/core/message/outgoing.ts'
import {counted, duration, number} from '../lib/core/output/human.ts'
import {Progress} from '../lib/core/output/progress.ts'
import {
  checkPublish,
  contradictions,
  MAX_LOGGED_MESSAGES,
  type PublishFlags,
  publishFlags,
} from '../lib/topics/publish/flags.ts'
import {Publisher} from '../lib/topics/publish/publisher.ts'
import type {PublishRecord} from '../lib/topics/publish/store.ts'

export default class Publish extends NatsCommand<PublishRecord> {
  readonly impact = 'writes'
  static override summary = 'Publish messages'
  static override aliases = ['pub']
  static override description =
    `The body is the argument, or stdin. Stdin is sent unchanged as one message, or as one message per line with --send-on newline.

Argument, subject and header values can contain Go templates: {{Count}}, {{Random 5 10}}, {{Time}}, {{TimeStamp}}, {{Unix}}, {{UnixNano}}, {{ID}}, {{printf "%03d" Count}}. In stdin they are rendered only with --templates.

Without --jetstream nothing confirms that a stream has stored the messages: if a server fails, they can be lost although the exit code is 0.`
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

  /**
   * `elapsed` is in nanoseconds. With `--jetstream`, each message has a line with its
   * acknowledgement or error.
   */
  async run() {
    const {args, flags} = await this.parse(Publish)
    const storing = checkPublish(args, flags)
    const composer = new Composer({
      warn: this.warn,
      ...args,
      header: flags.header,
      forceStdin: flags['force-stdin'],
      templates: flags.templates,
      framing: flags.ndjson ? 'ndjson' : (flags['send-on'] as 'newline' | 'eof'),
      timed: flags.pace !== undefined,
      // Without --encode, the schema of records is for comparing `decoded` with the body.
      encoder: flags.ndjson && !flags.encode ? undefined : await this.codecs.encoder(flags),
      openDecodedCheck: async () => {
        const {openDecodedCheck} = await import('../lib/core/codecs/edited.ts')
        return openDecodedCheck(
          this.codecs.schemaOptions(flags),
          'to publish "decoded", pass --encode FORMAT',
          this.warn,
        )
      },
    })
    if (storing) return this.store(composer, flags)

    let logged = 0
    const log = ({subject, data}: Outgoing) => {
      if (logged++ < MAX_LOGGED_MESSAGES) {
        this.notice(`Published ${data.length} bytes to "${subject}"`)
      }
    }

    const many = composer.single && flags.count > MAX_LOGGED_MESSAGES
    const publisher = new Publisher(await this.connect(), {
      reply: flags.reply,
      timeout: (await this.settings()).timeout.value,
      onLost: (lost) =>
        this.warn(`The connection broke; ${counted(lost, 'message')} may not have arrived`),
      onConfirmed: flags.quiet || many ? undefined : log,
    })
    if (composer.fromStdin && !flags.quiet) this.notice('Reading payload from STDIN')

    // Not `performance`, which takes Node half a millisecond to load.
    const started = process.hrtime.bigint()
    const progress = many && !flags.quiet ? new Progress(flags.count) : undefined
    try {
      await publisher.publishAll(composer, {
        ...flags,
        oneByOne: !many,
        signal: this.interrupt,
        progress,
      })
    } catch (error) {
      progress?.finish()
      throw this.failure(error, publisher)
    }

    progress?.finish()

    const elapsed = Number(process.hrtime.bigint() - started) / 1e6
    const {messages, bytes} = publisher
    const rate = number(Math.round((messages / elapsed) * 1000))

    if (messages > MAX_LOGGED_MESSAGES && !flags.quiet) {
      this.notice(`Published ${counted(messages, 'message')} in ${duration(elapsed)}; ${rate}/s`)
    }

    return {subject: args.subject, messages, bytes, elapsed: Math.round(elapsed * 1e6)}
  }

  private async store(composer: Composer, flags: PublishFlags): Promise<void> {
    this.changes.begin()
    const {store} = await import('../lib/topics/publish/store.ts')
    const api = await this.jetstream()
    const reporter = {
      notice: this.notice,
      warn: this.warn,
      emit: this.jsonOutput ? (record: PublishRecord) => this.emit(record) : undefined,
    }
    await store(api, composer, flags, {reporter, signal: this.interrupt})
  }

  /**
   * Reports how many messages were published before an error. Then the exit code is 9 unless it is
   * more specific.
   */
  private failure(error: unknown, {messages, bytes}: Publisher): unknown {
    if (messages === 0 && !this.interrupt.aborted) return error

    this.warn(`Published ${counted(messages, 'message')} before that`)
    const partly =
      error instanceof CliError &&
      [ExitCode.Failed, ExitCode.Usage].includes(error.exitCode as 1 | 2)
    if (!partly) return error

    return new CliError(error.message, {
      exitCode: ExitCode.Partial,
      hint: error.hint,
      result: {messages, bytes},
    })
  }
}
