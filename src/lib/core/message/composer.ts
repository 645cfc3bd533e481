// A `Composer` creates the messages of `publish` and `request` from the command line, from stdin or
// from records, and checks each one before it is sent. A record is a JSON object that describes a
// message, as `subscribe --json` prints it. With --decode, it also has the body as `decoded`.
//
// Callers use two steps. `readBodies` reads the input, and does all waiting and loading of code.
// `createMessages` is then synchronous: it renders, checks and encodes each message.

import {isUtf8} from 'node:buffer'
import {followsGoClient} from '#core/base/compat.ts'
import {CliError} from '#core/base/errors.ts'
import {parseJson, toJson} from '#core/base/json.ts'
import {formatNumber} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {resolveFileBody} from './body-notes.ts'
import type {decodeRecord, RecordedMessage} from './decode-record.ts'
import {addMissingHeaders, type BodyEncoder, withoutBodyHeaders} from './encoding.ts'
import {type HeaderList, type Message, parseHeaders} from './headers.ts'
import type {Outgoing} from './outgoing.ts'
import {readBody, readLines, readsStdin} from './stdin.ts'
import {checkSubject} from './subject.ts'
import {
  compileBodyTemplate,
  compileHeaders,
  compileTemplate,
  type HeaderTemplates,
  literal,
  type Template,
} from './templates/templates.ts'

export type NumberedOutgoing = Outgoing & {
  /** The number of its line or record, or of the copy, from 1. */
  number: number
  /** When it was recorded, in milliseconds since the epoch; only with `timed`. */
  time?: number
}

/** The command line of `publish` or `request`. */
export type OutgoingOptions = {
  /** Optional with `ndjson`: records have subjects. */
  subject?: string
  body?: string
  header?: string[]
  forceStdin?: boolean
  /** By default, arguments are templates and stdin is not. */
  templates?: boolean
  /** How stdin is divided into messages: not at all, by line, or by record. */
  framing: 'eof' | 'newline' | 'ndjson'
  /** For --pace: each record must have a valid `time`, which its message gets. */
  timed?: boolean
  encoder?: BodyEncoder
  reporter: Reporter
  /**
   * Loads the check of `decoded`. Without an encoder, the body of a record is sent as it is, so an
   * edit of `decoded` would be lost. With an encoder, `decoded` becomes the body.
   */
  openDecodedCheck?: () => Promise<DecodedCheck>
}

const CR = 0x0d
const COUNT_ACTION = /\{\{[^{}]*\b(Count|Cnt)\b/
const SAME_COUNT_WARNING =
  '{{Count}} is 1 for every line, because it numbers the copies of --count; {{ID}} is unique'

/** Checks that `decoded` of a record is still the value of its body. */
export type DecodedCheck = (message: Message, decoded: unknown) => void

/**
 * What one message is made from. The type decides how it is read:
 * - Buffer: a body from stdin, which is all of it or one line
 * - string: the JSON of a record
 * - undefined: the body on the command line
 */
type BodySource = Buffer | string | undefined

export class Composer {
  readonly fromStdin: boolean
  /** False if stdin is divided into lines or records. */
  readonly hasOneBody: boolean
  /** Whether all copies of --count are the same message. */
  readonly isConstant: boolean
  /** Undefined only if the input is records, which have their own subjects. */
  private readonly subject?: Template
  private readonly body: Template
  private readonly headers: HeaderTemplates
  private readonly options: OutgoingOptions
  private readonly warnedHeaderNames = new Set<string>()
  /** For SAME_COUNT_WARNING: whether the subject, a header or a body from stdin had {{Count}}. */
  private hasCountTemplate: boolean
  /** The number of the current line or record, from 1. Skipped ones count too. */
  private bodyNumber = 0
  /** `readRecords` loads these two before they are needed, because most input has no records. */
  private decodeRecord?: typeof decodeRecord
  private checkDecoded?: DecodedCheck

  constructor(options: OutgoingOptions) {
    // Arguments are templates by default. Stdin has another default, in `renderBody`.
    const {subject, body, header, forceStdin, templates = true, framing, encoder} = options
    const compileSubject = (text: string) =>
      templates ? compileTemplate(text, 'subject') : literal(text)
    this.options = options
    this.fromStdin = framing === 'ndjson' || readsStdin(body, forceStdin)
    this.hasOneBody = !this.fromStdin || framing === 'eof'
    this.subject = subject === undefined ? undefined : compileSubject(subject)
    const bodyArgument = this.fromStdin ? '' : resolveFileBody(body ?? '', 'stdin')
    this.body = templates
      ? compileBodyTemplate(options.reporter, bodyArgument)
      : literal(bodyArgument)
    this.headers = compileHeaders(addMissingHeaders(parseHeaders(header), encoder?.headers), {
      templates,
    })
    this.hasCountTemplate = templates && COUNT_ACTION.test([subject, header].join())
    this.isConstant =
      !this.fromStdin &&
      ![this.subject, this.body, this.headers].some((template) => template?.dynamic)

    if (this.subject && !this.subject.dynamic) {
      checkSubject(this.subject.render({count: 1}), 'subject')
    }
  }

  /**
   * Reads the bodies or records, in groups that arrived together.
   *
   * @param maxPayload maximum message size of the server, in bytes
   */
  async *readBodies(
    openInput: () => AsyncIterable<Uint8Array>,
    maxPayload: number,
  ): AsyncGenerator<BodySource[]> {
    if (!this.fromStdin) {
      yield [undefined]
    } else if (this.options.framing === 'newline') {
      yield* this.readLineBodies(openInput(), maxPayload)
    } else if (this.options.framing === 'ndjson') {
      // JSON needs up to six characters for a byte of the body. The rest is for other fields.
      yield* this.readRecords(openInput(), 6 * maxPayload + 64 * 1024)
    } else {
      yield [await readBody(openInput(), maxPayload)]
    }
  }

  /** The Go client removes the CR of CRLF. Here, that happens only with NATS_COMPAT=go. */
  private async *readLineBodies(
    input: AsyncIterable<Uint8Array>,
    maxLineBytes: number,
  ): AsyncGenerator<Buffer[]> {
    const hasCr = (line: Buffer) => line[line.length - 1] === CR
    let hasWarned = false

    for await (const lines of readLines(input, maxLineBytes)) {
      if (followsGoClient()) {
        yield lines.map((line) => (hasCr(line) ? line.subarray(0, -1) : line))
        continue
      }

      if (!hasWarned && lines.some(hasCr)) {
        hasWarned = true
        this.options.reporter?.warn(
          'lines end with CRLF, and the bodies keep the CR; set NATS_COMPAT=go to remove it',
        )
      }
      yield lines
    }
  }

  private async *readRecords(
    input: AsyncIterable<Uint8Array>,
    maxRecordBytes: number,
  ): AsyncGenerator<string[]> {
    const {encoder, openDecodedCheck} = this.options
    const {readObjects} = await import('./read-objects.ts')
    this.decodeRecord = (await import('./decode-record.ts')).decodeRecord
    for await (const texts of readObjects(input, maxRecordBytes)) {
      // The check loads the code of all formats, which few inputs need.
      if (!encoder && texts.some((text) => text.includes('"decoded"'))) {
        this.checkDecoded ??= await openDecodedCheck?.()
      }
      yield texts
    }
  }

  /** The word for one piece of stdin in errors and notices; undefined for a single body. */
  get unit(): 'line' | 'record' | undefined {
    if (this.hasOneBody) return undefined
    return this.options.framing === 'ndjson' ? 'record' : 'line'
  }

  /**
   * Creates `copies` messages for each body.
   *
   * @param onInvalid called for invalid lines or records, which are then skipped; without it, their
   *   errors are thrown
   */
  *createMessages(
    bodies: BodySource[],
    copies: number,
    onInvalid?: (error: CliError, number: number) => void,
  ): Generator<NumberedOutgoing> {
    for (const body of bodies) {
      this.bodyNumber++
      // Warn at the second body, because rendering the first shows whether stdin has {{Count}}.
      if (this.bodyNumber === 2 && copies === 1 && this.hasCountTemplate) {
        this.options.reporter.warn(SAME_COUNT_WARNING)
      }
      for (let copy = 1; copy <= copies; copy++) {
        const number = this.hasOneBody ? copy : this.bodyNumber
        try {
          yield Object.assign(this.createMessage(body, copy), {number})
        } catch (error) {
          if (!onInvalid || !(error instanceof CliError)) throw this.withPosition(error, number)
          onInvalid(error, number)
          break
        }
      }
    }
  }

  /** Puts `line 3: ` or `record 3: ` before the message of an error. */
  withPosition(error: unknown, number: number): unknown {
    if (!this.unit || !(error instanceof CliError)) return error
    return new CliError(`${this.unit} ${formatNumber(number)}: ${error.message}`, {
      hint: error.hint,
      cause: error,
    })
  }

  /** @param copy the number of the copy, from 1, which is the value of {{Count}} */
  createMessage(body: BodySource, copy: number): Outgoing {
    const isRecord = typeof body === 'string'
    if (isRecord) return this.fromRecord(body, copy)

    const values = {count: copy}
    // Only records can do without a subject on the command line.
    const template = this.subject!
    const subject = template.render(values)
    if (template.dynamic) checkSubject(subject, 'subject')
    const data = this.renderBody(body, copy)
    const {encoder} = this.options
    const headers = this.headers.render(values)
    return {subject, headers, data: encoder?.encode(data, subject, headers) ?? data}
  }

  private renderBody(body: Buffer | undefined, copy: number): Uint8Array {
    if (!body) return Buffer.from(this.body.render({count: copy}))
    if (!body.includes('{{')) return body
    // Unless a flag decides, stdin is a template only with NATS_COMPAT=go, and only if it is text.
    const rendersStdin = this.options.templates ?? (followsGoClient() && isUtf8(body))
    if (!rendersStdin) return body

    this.hasCountTemplate ||= COUNT_ACTION.test(body.toString())
    return Buffer.from(
      compileBodyTemplate(this.options.reporter, body.toString()).render({count: copy}),
    )
  }

  /**
   * Creates a message from a record. The subject of the command line replaces that of the record,
   * and its headers are added.
   */
  private fromRecord(json: string, copy: number): Outgoing & {time?: number} {
    const {encoder, timed} = this.options
    const defaultSubject = this.subject?.render({count: copy})
    const encodesDecoded = encoder !== undefined
    const record = this.decodeRecord!(json, defaultSubject, encodesDecoded)
    const subject = checkSubject(this.subject?.render({count: copy}) ?? record.subject, 'subject')
    const flagHeaders = this.headers.render({count: copy})
    const recordHeaders = encoder ? withoutBodyHeaders(record.headers) : record.headers
    const headers = flagHeaders ? [...(recordHeaders ?? []), ...flagHeaders] : recordHeaders
    if (flagHeaders && recordHeaders) this.warnOfIgnoredHeaders(flagHeaders, recordHeaders)
    if (record.hasDecoded) this.checkDecoded?.(record, readDecoded(json))
    const data = encoder
      ? encodeRecordBody(encoder, {...record, subject, headers}, json)
      : record.data
    if (!timed) return {subject, headers, data}

    const time = Date.parse(String(record.time))
    if (Number.isNaN(time)) {
      throw new CliError('--pace needs a valid "time" in each record')
    }

    return {subject, headers, data, time}
  }

  /** Servers read only the first value of their own headers, such as Nats-Msg-Id. */
  private warnOfIgnoredHeaders(flagHeaders: HeaderList, recordHeaders: HeaderList): void {
    for (const [name, value] of flagHeaders) {
      if (!name.startsWith('Nats-') || this.warnedHeaderNames.has(name)) continue
      const first = recordHeaders.find(([other]) => other === name)
      if (!first || first[1] === value) continue

      this.warnedHeaderNames.add(name)
      this.options.reporter.warn(
        `the server uses the ${name} of a record, and ignores that of --header; to remove the recorded one, pipe the records through: jq -c 'del(.headers["${name}"])'`,
      )
    }
  }
}

/** Parses a record again for `decoded`, whose large integers `decodeRecord` does not keep exact. */
const readDecoded = (json: string): unknown => (parseJson(json) as {decoded?: unknown}).decoded

/** Encodes `decoded` if a record has it, and otherwise its body. */
function encodeRecordBody(
  encoder: BodyEncoder,
  {subject, headers, data: originalBody, hasDecoded}: RecordedMessage,
  json: string,
) {
  if (!hasDecoded) return encoder.encode(originalBody, subject, headers)
  if (!encoder.hasFormat) {
    throw new CliError('"decoded" needs a format in --encode', {hint: 'for example json,gzip'})
  }
  const editedBody = Buffer.from(toJson(readDecoded(json)))
  return encoder.encode(editedBody, subject, headers, originalBody)
}
