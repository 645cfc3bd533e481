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

type Requests = {
  composer: Composer
  translation?: Translation
  decoder?: Decoder
  format?: Format
  /** Whether --format is `{{Body}}`. */
  isBodyOnly: boolean
  count: number
  raw?: boolean
  /** Whether the flags show that the requests may be meant for a stream. */
  isForStream: boolean
}

const isSingle = ({composer, count}: Requests): boolean => composer.hasOneBody && count === 1

/** What has become of the requests so far. */
type Outcome = {
  sent: number
  incomplete: IncompleteAnswer[]
  /** The number of replies for which --translate has failed. */
  untranslated: number
  /** Whether a notice is still due if a stream answers, and not a service. */
  notesStream: boolean
}

export type ExchangeOptions = RequestOptions & {
  /** Replaces the subject of the requests. */
  subject?: string
  /** Whether to wait for replies. */
  wait?: boolean
  /** Returns an error if a reply is wrong. */
  fault?(reply: Message): IncompleteAnswer | undefined
}

/** Base class of commands that send requests and print the replies. */
export abstract class RequestCommand extends NatsCommand<MessageRecord & {rtt: number}> {
  static override contradictions: Contradictions<typeof requestFlags & {json: unknown}>[] = [
    PRINT_CONTRADICTIONS,
    {translate: ['decode', 'reply-schema']},
  ]

  /**
   * Reads the command line.
   *
   * @throws UsageError
   */
  protected async readRequests(
    subject: string,
    body: string | undefined,
    flags: RequestFlags,
  ): Promise<Requests> {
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
    const isForStream =
      header?.some((line) => /^Nats-Msg-Id *:/i.test(line)) ||
      this.tokens.some((token) => token.kind === 'option' && token.flag.name === 'count')
    const requests = {composer, count, raw, isBodyOnly, isForStream}
    // With `raw`, the context's default for --decode does not apply.
    if (translate !== undefined) {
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
   * @throws IncompleteAnswer for a single request; CliError (9) if some of several requests failed
   */
  protected async exchange(requests: Requests, options: ExchangeOptions): Promise<void> {
    const {composer, count, raw} = requests
    const {subject, wait = true} = options
    const nc = await this.connect()
    const requester = new Requester(nc)
    // With several replies, that of a service is not missed.
    const notesStream = !requests.isForStream && options.replies === 1 && !raw
    const outcome: Outcome = {sent: 0, untranslated: 0, incomplete: [], notesStream}

    if (composer.fromStdin) announceStdin(this.reporter, raw)
    for await (const bodies of composer.bodies(openStdin, getServerInfo(nc).max_payload)) {
      for (const composed of composer.messages(bodies, count)) {
        await outputBusy()
        const request = {...composed, subject: subject ?? composed.subject}
        outcome.sent++
        if (!raw) this.notice(`Sending request on "${request.subject}"`)

        if (!wait) {
          await requester.send(request, options.timeout)
          continue
        }

        try {
          await this.showReplies(requester.request(request, options), requests, options, outcome)
        } catch (error) {
          const goesOn = error instanceof IncompleteAnswer && !isSingle(requests)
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
    requests: Requests,
    options: ExchangeOptions,
    outcome: Outcome,
  ): Promise<void> {
    const {translation, decoder, raw, isBodyOnly} = requests
    const isExact = isBodyOnly && isSingle(requests) && options.replies === 1 && !isOutputTerminal()
    let wrong: IncompleteAnswer | undefined

    for await (const reply of replies) {
      // The notice comes first, because scripts take the last line of `2>&1` for the reply.
      const streamNotice = outcome.notesStream && describeAcknowledgement(reply.message)
      if (streamNotice) {
        this.notice(streamNotice)
        outcome.notesStream = false
      }
      if (translation && !(await this.translated(reply, translation))) outcome.untranslated++
      decoder?.apply(reply.message)
      this.show(reply, requests, isExact)
      if (options.fault) wrong ??= options.fault(reply.message)
      else if (raw) this.warnOfServiceError(reply)
    }
    if (wrong) throw wrong
  }

  private checkOutcome(outcome: Outcome, requests: Requests, options: ExchangeOptions): void {
    const {sent, incomplete, untranslated} = outcome
    refuseIncomplete(incomplete, sent, options)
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
  private async translated({message}: Reply, translation: Translation): Promise<boolean> {
    const {stdout, failure} = await translation.run(message)
    message.data = stdout
    if (failure) this.inform(`--translate: ${translation.program}: ${failure}`)
    return !failure
  }

  private show(
    {message, rtt, time}: Reply,
    {raw = false, format}: Requests,
    isExact: boolean,
  ): void {
    if (!raw) {
      this.notice(`Received with rtt ${goDuration(rtt)}`)
      for (const line of headerLines(message.headers ?? [])) this.reporter.showData(line)
    }
    if (this.jsonOutput) {
      write(`${encodeRecord(message, time, `,"rtt":${Math.round(rtt * NS_PER_MS)}`)}\n`)
    } else if (format) {
      this.log(isExact ? message.data : format.render({message, time}))
    } else {
      this.log(renderBody(message.data, {raw}))
    }
  }
}

/** The beginning of a stream's answer to a message, as all server versions write it. */
const ACKNOWLEDGEMENT =
  /^\{("error":\{.*\},)?"stream":"([^"]+)", ?("domain":"[^"]*", ?)?"seq": ?\d+(\}$|, ?"(duplicate|domain|val|batch)")/
const MAX_ACKNOWLEDGEMENT_SIZE = 1024

/** A stream that stores the subject of a request usually answers before any service. */
function describeAcknowledgement({data}: Message): string | undefined {
  if (data.length > MAX_ACKNOWLEDGEMENT_SIZE) return undefined
  const [, error, stream] = ACKNOWLEDGEMENT.exec(Buffer.from(data).toString()) ?? []
  if (!stream) return undefined

  const what = error ? 'a refusal by' : 'the acknowledgement of'
  return `The reply is ${what} stream ${stream}, which stores this subject; \`nats request --replies 2\` also waits for a service`
}

/** @throws CliError (9) if some of the requests that were sent failed */
function refuseIncomplete(
  incomplete: IncompleteAnswer[],
  sent: number,
  {fault}: ExchangeOptions,
): void {
  const [first] = incomplete
  if (!first) return

  const how = fault ? 'answered with an error' : 'answered incompletely'
  const message = `${formatNumber(incomplete.length)} of ${counted(sent, 'request')} not answered, or ${how}`
  throw new CliError(message, {exitCode: ExitCode.Partial, hint: first.hint, kind: first.kind})
}

/**
 * Of two schemas that are for all messages, the first is for the request, and the second for the
 * replies.
 */
async function chooseReplySchemas(flags: RequestFlags): Promise<string[] | undefined> {
  const {encode, decode, schema, 'reply-schema': ofReplies} = flags
  if (ofReplies || encode === undefined || !schema) return ofReplies ?? schema
  // A schema for the requests alone needs no --decode.
  if (decode === undefined) return undefined

  const {isSpecific, parseSchemaFlag} = await import('#core/codecs/schema-flag.ts')
  const [first, second] = schema.filter((text) => !isSpecific(parseSchemaFlag(text)))
  const isAvro = (text: string) => /\.(avsc|json)(:|$)/i.test(text)
  const hasSecond = first !== undefined && second !== undefined && isAvro(first) === isAvro(second)
  return hasSecond ? schema.toSpliced(schema.indexOf(first), 1) : schema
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
