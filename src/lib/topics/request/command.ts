// `request` and `service request` share the flags and the base class in this file. Each command
// first calls `prepareRequests`, which checks the command line and returns a `RequestPlan`. It then
// calls `exchange`, which sends the requests one at a time and prints their replies.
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
import {StreamNotice} from './stream-notice.ts'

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
  /** The program of --translate. A plan with it has no `decoder`. */
  translation?: Translation
  decoder?: Decoder
  /** The template of --format. */
  format?: Format
  /** Whether --format is `{{Body}}`. */
  isBodyOnly: boolean
  count: number
  raw?: boolean
  /** Absent with --raw, or if the user seems to be filling a stream on purpose. */
  streamNotice?: StreamNotice
}

const isSingleRequest = ({composer, count}: RequestPlan): boolean =>
  composer.hasOneBody && count === 1

/** What has become of the requests so far. */
type Outcome = {
  sentCount: number
  /** One error for each request whose replies were missing, too few or wrong. */
  incomplete: IncompleteAnswer[]
  failedTranslations: number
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
    const {header, templates, count = 1, raw} = flags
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
    const seemsToFillStream =
      header?.some((line) => /^Nats-Msg-Id *:/i.test(line)) ||
      this.tokens.some((token) => token.kind === 'option' && token.flag.name === 'count')
    const streamNotice = raw || seemsToFillStream ? undefined : new StreamNotice(this.reporter)
    const printing = await this.preparePrinting(flags, isBodyOnly)
    return {composer, count, raw, isBodyOnly, streamNotice, ...printing}
  }

  private async preparePrinting(
    flags: RequestFlags,
    isBodyOnly: boolean,
  ): Promise<Pick<RequestPlan, 'format' | 'decoder' | 'translation'>> {
    // As with --raw, the context's defaults for --decode and --schema then leave the bodies alone.
    const exactBodies = {raw: true}
    if (flags.translate !== undefined) {
      const {format} = await this.codecs.printing({format: flags.format, ...exactBodies}, 'message')
      return {format, translation: new Translation(flags.translate, this.reporter)}
    }

    const schema = await chooseReplySchemas(flags)
    const replyFlags = {...flags, schema, ...(isBodyOnly && exactBodies)}
    const {format, decoder} = await this.codecs.printing(replyFlags, 'message')
    return {format, decoder}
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
    const outcome: Outcome = {sentCount: 0, incomplete: [], failedTranslations: 0}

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
    const {translation, decoder, raw, isBodyOnly, streamNotice} = requests
    // A single body for a file or pipe gets no newline after it.
    const printsExactBytes =
      isBodyOnly && isSingleRequest(requests) && options.replies === 1 && !isOutputTerminal()
    let firstFault: IncompleteAnswer | undefined

    for await (const reply of replies) {
      // The notice comes first, because scripts take the last line of `2>&1` for the reply. A
      // request that waits for several replies needs none, because it also gets that of a service.
      if (options.replies === 1) streamNotice?.showIfFromStream(reply.message)
      if (translation) {
        const isTranslated = await this.translateBody(reply, translation)
        if (!isTranslated) outcome.failedTranslations++
      }
      decoder?.decodeInPlace(reply.message)
      this.showReply(reply, requests, printsExactBytes)
      if (options.findFault) firstFault ??= options.findFault(reply.message)
      else if (raw) this.warnOfServiceError(reply)
    }
    if (firstFault) throw firstFault
  }

  private checkOutcome(outcome: Outcome, requests: RequestPlan, options: ExchangeOptions): void {
    const {sentCount, incomplete, failedTranslations} = outcome
    throwIfIncomplete(incomplete, sentCount, options)
    requests.decoder?.finish()
    if (failedTranslations > 0) {
      throw new CliError(`--translate failed for ${failedTranslations} of the replies`)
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
      const rttField = `,"rtt":${Math.round(rtt * NS_PER_MS)}`
      write(`${encodeRecord(message, time, rttField)}\n`)
    } else if (format) {
      this.log(printsExactBytes ? message.data : format.render({message, time}))
    } else {
      this.log(renderBody(message.data, {raw}))
    }
  }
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
 * --encode and --decode, --schema can be given twice: first for the requests, then for the replies.
 * The schema of the requests is then left out.
 */
async function chooseReplySchemas(flags: RequestFlags): Promise<string[] | undefined> {
  const {encode, decode, schema, 'reply-schema': replySchemas} = flags
  if (replySchemas) return replySchemas
  if (encode === undefined || !schema) return schema
  // With --encode but without --decode, --schema is only for the requests.
  if (decode === undefined) return undefined

  const {isSpecific, parseSchemaFlag} = await import('#core/codecs/schema-flag.ts')
  // A schema for a subject or a header selects its messages itself, so its position means nothing.
  const [first, second] = schema.filter((text) => !isSpecific(parseSchemaFlag(text)))
  if (first === undefined || second === undefined) return schema

  // Of one Avro and one Protobuf schema, the format selects the right one.
  const isAvro = (text: string) => /\.(avsc|json)(:|$)/i.test(text)
  const isFirstOnlyForRequests = isAvro(first) === isAvro(second)
  return isFirstOnlyForRequests ? schema.toSpliced(schema.indexOf(first), 1) : schema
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
