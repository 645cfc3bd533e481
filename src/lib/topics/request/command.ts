// If a stream stores the subject of a request, its acknowledgement usually arrives before the reply
// of a service, and is taken for the only reply. A notice explains this once, unless the user
// seems to expect it.
import {CliError, ExitCode} from '#core/base/errors.ts'
import {NS_PER_MS} from '#core/base/units.ts'
import type {Decoder} from '#core/codecs/decoder.ts'
import {decodeFlags, PRINT_CONTRADICTIONS} from '#core/codecs/flags.ts'
import {NatsCommand} from '#core/command.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {
  countFlag,
  emptyMeansNotGiven,
  Flags,
  type FlagValues,
  header,
  repeatable,
  textFlag,
} from '#core/flags/flags.ts'
import type {Contradictions} from '#core/flags/usage.ts'
import {announceStdin} from '#core/message/body-notes.ts'
import {Composer} from '#core/message/composer.ts'
import {encodeFlags} from '#core/message/encoding.ts'
import type {Format} from '#core/message/format.ts'
import type {Message} from '#core/message/headers.ts'
import {Translation} from '#core/message/program.ts'
import {encodeRecord, headerLines, type MessageRecord, renderBody} from '#core/message/record.ts'
import {
  IncompleteAnswer,
  type Reply,
  Requester,
  type RequestOptions,
} from '#core/message/requester.ts'
import {readServiceError} from '#core/message/service-error.ts'
import {openStdin} from '#core/message/stdin.ts'
import {outputBusy} from '#core/os/pipe-queue.ts'
import {counted, formatNumber, goDuration} from '#core/output/human.ts'
import {write} from '#core/output/stdout.ts'
import {isOutputTerminal} from '#core/output/terminal.ts'

export const requestFlags = {
  header,
  count: countFlag({summary: 'Send each request this many times', default: 1}),
  raw: Flags.boolean({char: 'r', summary: 'Print the bodies of the replies and nothing else'}),
  format: textFlag(
    'TEMPLATE',
    `Print each reply as a line like '{{Header "Type"}} {{Body}}'; '{{Body}}' alone prints the exact bytes of a single reply`,
  ),
  translate: Flags.string({
    ...emptyMeansNotGiven,
    helpValue: 'COMMAND',
    summary:
      'Pass each body through a program (no shell); {{Subject}} in its arguments is the subject',
  }),
  ...encodeFlags,
  ...decodeFlags,
  'reply-schema': repeatable(
    'FILE[:MESSAGE]',
    "Schema of the replies, if it differs from the request's",
  ),
  'send-on': Flags.string({
    options: ['newline', 'eof'],
    default: 'eof',
    summary: 'Send all of stdin as one request (eof), or each line as a request (newline)',
  }),
  'force-stdin': Flags.boolean({summary: 'Read the body from stdin even if an argument is given'}),
  templates: Flags.boolean({
    allowNo: true,
    summary: 'Render templates in stdin too; --no-templates disables them everywhere',
  }),
}

type RequestFlags = FlagValues<typeof requestFlags>

/** What to send, and how to print the replies. */
type RequestPlan = {
  composer: Composer
  translation?: Translation
  decoder?: Decoder
  format?: Format
  /** Whether --format is `{{Body}}`. */
  isBodyOnly: boolean
  count: number
  raw?: boolean
  /** Whether Nats-Msg-Id or --count suggests that the user is filling a stream on purpose. */
  expectsStream: boolean
}

const isSingleRequest = ({composer, count}: RequestPlan): boolean =>
  composer.hasOneBody && count === 1

/** What has become of the requests so far. */
type Outcome = {
  sentCount: number
  incomplete: IncompleteAnswer[]
  /** The number of replies for which --translate has failed. */
  failedTranslations: number
  /** Whether to print the notice if a stream answers. False once it was printed. */
  isStreamNoticeDue: boolean
}

export type ExchangeOptions = RequestOptions & {
  /** Replaces the subject of the requests. */
  subject?: string
  /** Whether to wait for replies. */
  wait?: boolean
  /**
   * Returns an error if a reply is wrong. Its request then counts like an unanswered one. With this
   * function, --raw does not warn of service errors, because they are reported this way.
   */
  findFault?(reply: Message): IncompleteAnswer | undefined
}

/** Base class of commands that send requests and print the replies. */
export abstract class RequestCommand extends NatsCommand<MessageRecord & {rtt: number}> {
  static override contradictions: Contradictions<typeof requestFlags & {json: unknown}>[] = [
    PRINT_CONTRADICTIONS,
    {translate: ['decode', 'reply-schema']},
  ]

  /**
   * Checks the command line, and opens its encoder, decoder and format. Stdin is not read yet.
   *
   * @throws UsageError
   */
  protected async prepareRequests(
    subject: string,
    body: string | undefined,
    flags: RequestFlags,
  ): Promise<RequestPlan> {
    const {header, templates, translate, count = 1, raw} = flags
    const composer = new Composer({
      reporter: this.reporter,
      subject,
      body,
      header,
      forceStdin: flags['force-stdin'],
      templates,
      framing: flags['send-on'] as 'newline' | 'eof',
      // Without --encode, the schema is for the replies.
      encoder: flags.encode === undefined ? undefined : await this.codecs.encoder(flags),
    })
    const isBodyOnly = /^\{\{ *\.?Body *\}\}$/.test(flags.format ?? '')
    const expectsStream =
      header?.some((line) => /^Nats-Msg-Id *:/i.test(line)) ||
      this.tokens.some((token) => token.kind === 'option' && token.flag.name === 'count')
    const requests = {composer, count, raw, isBodyOnly, expectsStream}
    if (translate !== undefined) {
      // The program gets the exact bytes: `raw` turns off the context's default for --decode.
      const {format} = await this.codecs.printing({format: flags.format, raw: true}, 'message')
      return {...requests, format, translation: new Translation(translate)}
    }

    const {decoder, format} = await this.codecs.printing(
      {...flags, raw: raw || isBodyOnly, schema: await chooseReplySchemas(flags)},
      'message',
    )
    return {...requests, format, decoder}
  }

  /**
   * Sends the requests one at a time, and prints their replies.
   *
   * @throws IncompleteAnswer for a single request; CliError (9) if some of several requests failed
   */
  protected async exchange(requests: RequestPlan, options: ExchangeOptions): Promise<void> {
    const {composer, count, raw} = requests
    const {subject, wait = true} = options
    const nc = await this.connect()
    const requester = new Requester(nc)
    // A request that waits for several replies also gets that of a service, and needs no notice.
    const isStreamNoticeDue = !requests.expectsStream && options.replies === 1 && !raw
    const outcome: Outcome = {
      sentCount: 0,
      failedTranslations: 0,
      incomplete: [],
      isStreamNoticeDue,
    }

    if (composer.fromStdin) announceStdin(this.reporter, raw)
    for await (const bodies of composer.readBodies(openStdin, getServerInfo(nc).max_payload)) {
      for (const composed of composer.createMessages(bodies, count)) {
        // Wait for a slow reader of the output.
        await outputBusy()
        const request = {...composed, subject: subject ?? composed.subject}
        outcome.sentCount++
        if (!raw) this.notice(`Sending request on "${request.subject}"`)

        if (!wait) {
          await requester.send(request, options.timeout)
          continue
        }

        try {
          await this.showReplies(requester.request(request, options), requests, options, outcome)
        } catch (error) {
          const goesOn = error instanceof IncompleteAnswer && !isSingleRequest(requests)
          if (!goesOn) throw composer.withPosition(error, request.number)
          outcome.incomplete.push(error)
          this.inform(error.message)
        }
      }
    }

    this.checkOutcome(outcome, requests, options)
  }

  /** @throws IncompleteAnswer for the first wrong reply, after all replies were printed */
  private async showReplies(
    replies: AsyncIterable<Reply>,
    requests: RequestPlan,
    options: ExchangeOptions,
    outcome: Outcome,
  ): Promise<void> {
    const {translation, decoder, raw, isBodyOnly} = requests
    // A single body for a file or pipe gets no newline after it.
    const printsExactBytes =
      isBodyOnly && isSingleRequest(requests) && options.replies === 1 && !isOutputTerminal()
    let firstFault: IncompleteAnswer | undefined

    for await (const reply of replies) {
      // The notice comes first, because scripts take the last line of `2>&1` for the reply.
      const streamNotice = outcome.isStreamNoticeDue && describeAcknowledgement(reply.message)
      if (streamNotice) {
        this.notice(streamNotice)
        outcome.isStreamNoticeDue = false
      }
      if (translation) {
        const isTranslated = await this.translateBody(reply, translation)
        if (!isTranslated) outcome.failedTranslations++
      }
      decoder?.apply(reply.message)
      this.showReply(reply, requests, printsExactBytes)
      if (options.findFault) firstFault ??= options.findFault(reply.message)
      else if (raw) this.warnOfServiceError(reply)
    }
    if (firstFault) throw firstFault
  }

  private checkOutcome(outcome: Outcome, requests: RequestPlan, options: ExchangeOptions): void {
    const {sentCount: sent, incomplete, failedTranslations: untranslated} = outcome
    throwIfIncomplete(incomplete, sent, options)
    requests.decoder?.finish()
    if (untranslated > 0) {
      throw new CliError(`--translate failed for ${untranslated} of the replies`)
    }
  }

  /** The error is in the headers, which --raw does not print. */
  private warnOfServiceError({message}: Reply): void {
    const error = readServiceError(message)
    if (error) this.warn(error.message)
  }

  /** Replaces the body with the output of the program. Returns false if it fails. */
  private async translateBody({message}: Reply, translation: Translation): Promise<boolean> {
    const {stdout, failure} = await translation.run(message)
    message.data = stdout
    if (failure) this.inform(`--translate: ${translation.program}: ${failure}`)
    return !failure
  }

  private showReply(
    {message, rtt, time}: Reply,
    {raw = false, format}: RequestPlan,
    printsExactBytes: boolean,
  ): void {
    if (!raw) {
      this.notice(`Received with rtt ${goDuration(rtt)}`)
      for (const line of headerLines(message.headers ?? [])) this.reporter.showData(line)
    }
    if (this.jsonOutput) {
      write(`${encodeRecord(message, time, `,"rtt":${Math.round(rtt * NS_PER_MS)}`)}\n`)
    } else if (format) {
      this.log(printsExactBytes ? message.data : format.render({message, time}))
    } else {
      this.log(renderBody(message.data, {raw}))
    }
  }
}

/** The beginning of a stream's answer to a message, as all server versions write it. */
const ACKNOWLEDGEMENT =
  /^\{("error":\{.*\},)?"stream":"([^"]+)", ?("domain":"[^"]*", ?)?"seq": ?\d+(\}$|, ?"(duplicate|domain|val|batch)")/
const MAX_ACKNOWLEDGEMENT_SIZE = 1024

/** The notice for a reply that comes from a stream; undefined for any other reply. */
function describeAcknowledgement({data}: Message): string | undefined {
  if (data.length > MAX_ACKNOWLEDGEMENT_SIZE) return undefined
  const [, error, stream] = ACKNOWLEDGEMENT.exec(Buffer.from(data).toString()) ?? []
  if (!stream) return undefined

  const what = error ? 'a refusal by' : 'the acknowledgement of'
  return `The reply is ${what} stream ${stream}, which stores this subject; \`nats request --replies 2\` also waits for a service`
}

/** @throws CliError (9) if some of the requests that were sent failed */
function throwIfIncomplete(
  incomplete: IncompleteAnswer[],
  sent: number,
  {findFault}: ExchangeOptions,
): void {
  const [first] = incomplete
  if (!first) return

  const how = findFault ? 'answered with an error' : 'answered incompletely'
  const message = `${formatNumber(incomplete.length)} of ${counted(sent, 'request')} not answered, or ${how}`
  throw new CliError(message, {exitCode: ExitCode.Partial, hint: first.hint, kind: first.kind})
}

/**
 * The schemas for decoding replies: those of --reply-schema, or else those of --schema. With
 * --encode, --schema can name a pair, of which the first is only for the request.
 */
async function chooseReplySchemas(flags: RequestFlags): Promise<string[] | undefined> {
  const {encode, decode, schema, 'reply-schema': replySchemas} = flags
  if (replySchemas) return replySchemas
  if (encode === undefined || !schema) return schema
  // With --encode but without --decode, --schema is only for the requests.
  if (decode === undefined) return undefined

  const {isSpecific, parseSchemaFlag} = await import('#core/codecs/schema-flag.ts')
  // A schema that names a subject or a header selects its messages itself, and is not in a pair.
  const [first, second] = schema.filter((text) => !isSpecific(parseSchemaFlag(text)))
  // One Avro and one Protobuf schema are no pair either, because the format tells them apart.
  const isAvro = (text: string) => /\.(avsc|json)(:|$)/i.test(text)
  const isPair = first !== undefined && second !== undefined && isAvro(first) === isAvro(second)
  return isPair ? schema.toSpliced(schema.indexOf(first), 1) : schema
}

/** The headings in the help of `request` and `service request`. */
export const requestGroups = {
  'Sending requests': ['header', 'count', 'send-on', 'force-stdin', 'templates'],
  'Receiving replies': [
    'raw',
    'format',
    'translate',
    'replies',
    'reply-timeout',
    'wait-for-empty',
    'all',
  ],
  'Encoding and decoding bodies': [
    'encode',
    'decode',
    'schema',
    'reply-schema',
    'import-path',
    'emit-defaults',
  ],
}
