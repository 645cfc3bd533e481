// A body is first decompressed, and then read by the codec of its format. --decode, the headers of
// the message and --schema decide which compression and codec that are. A Protobuf schema gives a
// body two values: the printed one, and the inspected one for filters and templates, which also has
// the fields with their default value, and each field under all its names.
import {isUtf8} from 'node:buffer'
import {toTextOrBase64} from '#core/base/decode-text.ts'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {ANY, union, type ValueType} from '#core/expression/types.ts'
import type {Message} from '#core/message/headers.ts'
import type {MessageForm} from '#core/message/record.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {DecodeOptions} from './choose.ts'
import type {Codec, Compression} from './codec.ts'
import {renderHexDump} from './hex.ts'
import {
  type CompressionName,
  type Decoding,
  detectCompression,
  type FormatName,
  parseDecode,
  readBodyKind,
} from './kind.ts'
import {MAX_BYTES} from './limits.ts'
import {loadCompressions, loadSchemaless, loadSimpleCodecs} from './load.ts'
import {printJson} from './print-json.ts'
import {Schemas} from './schemas.ts'

type Options = DecodeOptions & {
  /** Decode nothing, but point to --decode if a body is not text. */
  isOnlyHinting?: boolean
  /** How messages are printed. */
  form: MessageForm
  reporter: Reporter
}

/**
 * The code for all formats that bodies can have. Loaded in advance, because messages are processed
 * synchronously. The keys are names; looking up `undefined` is allowed, and finds nothing.
 */
type Loaded = {
  /** JSON, MessagePack and CBOR, which never have a schema. */
  selfDescribing: Map<string | undefined, Codec>
  compressions: Map<string | undefined, Compression>
  schemas: Schemas
  /** For Protobuf and Avro bodies that no schema describes. */
  schemaFallbacks: Map<string | undefined, Codec>
}

type Decoded = {
  value: unknown
  /** Printed instead of the JSON of `value`: a body that was only decompressed, or hex digits. */
  printedBytes?: Buffer
  /** Decodes the body again, to its inspected value. Absent if that is the same as `value`. */
  inspect?: () => unknown
}

/**
 * The format and compression that --decode names. Both are absent without --decode, when only the
 * schemas give formats, and for `auto`, which uses the headers and first bytes of each message.
 */
type Requested = Decoding & {isAuto: boolean}

type View = 'printed' | 'inspected'

/** Reports of more kinds of problems would hide the output. A `failure` is reported anyway. */
const MAX_REPORTS = 10
/** Text has no other control characters than white space, and escape for colours. */
const NON_TEXT_CHARACTER = /[\0-\x08\x0e-\x1a\x1c-\x1f]/

/** Decodes bodies for `--decode`. */
export class Decoder {
  private readonly requested: Requested
  private readonly loaded: Loaded
  private readonly options: Options
  private readonly reportedKinds = new Set<string>()
  private printedCount = 0
  /** The number of printed messages whose body could not be decoded. */
  private undecodedPrinted = 0
  /** The number of messages that did not match, and whose body could not be decoded. */
  private undecodedUnmatched = 0

  private constructor(options: Options, requested: Requested, loaded: Loaded) {
    this.options = options
    this.requested = requested
    this.loaded = loaded
  }

  /** @throws UsageError for unknown formats; CliError for an unreadable schema */
  static async open(options: Options): Promise<Decoder> {
    const {decode, decodeContext, isOnlyHinting} = options
    const where =
      decodeContext === undefined ? '--decode' : `decode in the context "${decodeContext}"`
    const decoding = decode === undefined ? {} : parseDecode(decode, where)
    const requested = {...decoding, isAuto: decoding === undefined}
    const {format, compression, isAuto} = requested

    // The format selects among the schemas only if it comes from --decode, not from the context.
    const schemas = await Schemas.open(options, decodeContext === undefined ? format : undefined)
    const schemaFallbacks = await loadSchemaless(
      (name) => isAuto || (format === name && !schemas.has(name)),
    )
    const selfDescribing = await loadSimpleCodecs((name) => isAuto || format === name)

    // If the flag names no compression, all are loaded, because a header can name any of them.
    const compressions = await loadCompressions(
      (name) => !isOnlyHinting && (compression === undefined || compression === name),
    )
    return new Decoder(options, requested, {selfDescribing, compressions, schemas, schemaFallbacks})
  }

  get isOnlyHinting(): boolean {
    return this.options.isOnlyHinting === true
  }

  get hasSchemas(): boolean {
    return this.loaded.schemas.listCodecs().length > 0
  }

  /** The type of the values for filters. Formats without a schema can have any. */
  get type(): ValueType {
    const {selfDescribing, schemas, schemaFallbacks} = this.loaded
    const types = [
      ...schemas.listCodecs(),
      ...selfDescribing.values(),
      ...schemaFallbacks.values(),
    ].map(({type}) => type ?? ANY)
    return types.length > 0 && !this.requested.isHex ? union(...types) : ANY
  }

  /**
   * Decodes the body of a message for its output: replaces it with JSON, indented for text, or with
   * --json adds `decoded`. A body that cannot be decoded stays as it is.
   */
  decodeInPlace(message: Message): void {
    const {form} = this.options
    this.printedCount++
    try {
      const decoded = this.decode(message)
      if (!decoded) {
        this.hintIfBinary(message)
        return
      }

      message.inspect = decoded.inspect
      if (form === 'json') {
        message.decoded = printJson(decoded.value)
      } else {
        message.data =
          decoded.printedBytes ??
          Buffer.from(printJson(decoded.value, form === 'text' ? 2 : undefined))
      }
    } catch (error) {
      this.undecodedPrinted++
      this.reportOnce(
        'failure',
        `A body on "${message.subject}" is printed as it is: ${(error as Error).message}`,
      )
    }
  }

  /** Points to --decode once, if this decoder exists only for that (`isOnlyHinting`). */
  private hintIfBinary({data}: Message): void {
    if (this.options.form !== 'text' || !this.isOnlyHinting || this.reportedKinds.has('hint')) {
      return
    }
    if (isUtf8(data) && !NON_TEXT_CHARACTER.test(Buffer.from(data).toString('latin1'))) return
    this.reportOnce(
      'hint',
      'This body is not text: --decode FORMAT shows it as JSON, and --decode hex shows its bytes',
    )
  }

  /**
   * The value that --json prints as `decoded`; undefined if there is none.
   *
   * @throws Error if it cannot be decoded
   */
  decodeValue(message: Message): unknown {
    return this.decode(message)?.value
  }

  /**
   * Whether a message fulfills a condition. If the condition needs the body and that cannot be
   * decoded, it does not, not even for `not decoded.paid`.
   *
   * @param holds gets a function that returns the decoded value; undefined if there is none
   */
  matchesCondition(message: Message, holds: (decoded: () => unknown) => boolean): boolean {
    const {result, problem} = this.testWithLazyBody(message, 'inspected', holds)
    if (problem) this.reportUnmatched(message, problem)
    return result && !problem
  }

  /**
   * Whether a search finds something in a message or its decoded body. If that cannot be decoded,
   * it searches the body as it is.
   */
  matchesSearch(message: Message, search: (message: Message) => boolean): boolean {
    const {result, problem} = this.testWithLazyBody(message, 'printed', (getDecoded) =>
      search({
        ...message,
        // A search that does not read the body does not decode it.
        get data() {
          return toTextBytes(getDecoded()) ?? message.data
        },
      }),
    )

    // A message that was found is printed, which reports the problem.
    if (problem && !result) this.reportUnmatched(message, problem)
    return result
  }

  /**
   * Calls `holds` with a function that decodes the body on first use. If that fails, the function
   * returns undefined, and the error is returned as `problem`.
   */
  private testWithLazyBody(
    message: Message,
    view: View,
    holds: (decoded: () => unknown) => boolean,
  ): {result: boolean; problem?: Error} {
    let decoded: Decoded | undefined
    let problem: Error | undefined
    const result = holds(() => {
      try {
        if (!problem) decoded ??= this.decode(message, view)
      } catch (error) {
        problem = error as Error
      }
      return decoded?.value
    })
    return {result, problem}
  }

  /** Counts and reports a message that did not match, and whose body cannot be decoded. */
  private reportUnmatched({subject}: Message, {message}: Error): void {
    this.undecodedUnmatched++
    this.reportOnce('failure', `A body on "${subject}" does not match: ${message}`)
  }

  /** A value of the body; undefined if it cannot be decoded, which is not reported. */
  decodeOrUndefined(message: Message, view: View): unknown {
    try {
      return this.decode(message, view)?.value
    } catch {
      return undefined
    }
  }

  /** The decoded body as text, or else the body as it is. */
  textOf(message: Message): Uint8Array {
    try {
      return toTextBytes(this.decode(message)?.value) ?? message.data
    } catch {
      return message.data
    }
  }

  /**
   * Returns undefined if there is nothing to decode.
   *
   * @throws Error that names the format that the body does not have
   */
  private decode(message: Message, view: View = 'printed'): Decoded | undefined {
    const {requested, isOnlyHinting} = this
    if (isOnlyHinting) return undefined
    const {subject, headers, data} = message
    const body = Buffer.from(data.buffer, data.byteOffset, data.byteLength)
    if (requested.isHex) {
      return this.toHex(requested.compression ? this.decompress(body, requested.compression) : body)
    }

    const inHeaders = readBodyKind(headers)
    const codec = this.chooseCodec(message, inHeaders?.format)
    if (data.length === 0 && !codec?.mayBeEmpty) return undefined
    const compression = requested.compression ?? inHeaders?.compression
    const decompressed = compression
      ? this.decompress(body, compression)
      : this.decompressIfDetected(body, codec)
    if (!codec) {
      return decompressed && {value: toTextOrBase64(decompressed), printedBytes: decompressed}
    }

    const bytes = decompressed ?? body
    const inspect = codec.inspect && (() => codec.inspect?.(bytes))
    if (inspect && view === 'inspected') return {value: readAs(codec.name, inspect)}
    const note = (text: string) => this.reportOnce(text, `A body on "${subject}" ${text}`)
    return {value: readAs(codec.name, () => codec.decode(bytes, note)), inspect}
  }

  /**
   * The format is the one that --decode requests, or else the one in the headers. A "specific"
   * schema, which is for certain subjects or headers, can overrule --decode. Undefined if no codec
   * fits.
   */
  private chooseCodec(message: Message, inHeaders: FormatName | undefined): Codec | undefined {
    const {selfDescribing, schemas, schemaFallbacks} = this.loaded
    const requestedFormat = this.requested.format
    const format = requestedFormat ?? inHeaders
    const selfDescribingCodec = selfDescribing.get(format)
    // For JSON, MessagePack and CBOR, a specific schema wins only if the headers do not confirm
    // the format.
    if (selfDescribingCodec && (!requestedFormat || inHeaders === requestedFormat)) {
      return selfDescribingCodec
    }
    if (selfDescribingCodec) return schemas.findSpecific(message) ?? selfDescribingCodec

    return (
      // A schema of the format, or any schema if the format is unknown.
      schemas.find(message, format) ??
      // A specific schema of another format than the requested one.
      (requestedFormat && schemas.findSpecific(message)) ??
      schemaFallbacks.get(format)
    )
  }

  private decompress(body: Buffer, name: CompressionName): Buffer {
    return readAs(name, () => this.loaded.compressions.get(name)!.decompress(body, MAX_BYTES))
  }

  /** `auto` also recognizes compressions that no header names. */
  private decompressIfDetected(body: Buffer, codec: Codec | undefined): Buffer | undefined {
    const compression = this.requested.isAuto ? detectCompression(body) : undefined
    try {
      return compression && this.decompress(body, compression)
    } catch (error) {
      // A body with a format can begin with the same bytes by chance.
      if (codec) return undefined
      throw error
    }
  }

  private toHex(bytes: Buffer): Decoded | undefined {
    if (bytes.length === 0) return undefined
    const value = bytes.toString('hex')
    return {
      value,
      printedBytes: Buffer.from(this.options.form === 'text' ? renderHexDump(bytes) : value),
    }
  }

  /**
   * Reports only the first message with each kind of problem.
   *
   * @param kind `hint`, `failure`, or the note of a codec
   */
  private reportOnce(kind: string, text: string): void {
    const isOverLimit = this.reportedKinds.size >= MAX_REPORTS && kind !== 'failure'
    if (isOverLimit || this.reportedKinds.has(kind)) return

    this.reportedKinds.add(kind)
    this.options.reporter.inform(text)
  }

  /**
   * To be called after the last message.
   *
   * @param result of the command
   * @throws CliError (9) if bodies could not be decoded, except with `auto`
   */
  finish(result?: object): void {
    const {undecodedPrinted, printedCount, undecodedUnmatched} = this
    if (this.requested.isAuto || undecodedPrinted + undecodedUnmatched === 0) return
    const printed =
      undecodedPrinted > 0
        ? [`${formatNumber(undecodedPrinted)} of ${counted(printedCount, 'message')}`]
        : []
    const unmatched =
      undecodedUnmatched > 0 ? [`${counted(undecodedUnmatched, 'message')} that did not match`] : []
    const message = `--decode: ${[...printed, ...unmatched].join(' and ')} could not be decoded`
    throw new CliError(message, {exitCode: ExitCode.Partial, result})
  }
}

/** Undefined if there is no value. */
const toTextBytes = (value: unknown): Buffer | undefined =>
  value === undefined
    ? undefined
    : Buffer.from(typeof value === 'string' ? value : printJson(value))

function readAs<T>(format: string, read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw new Error(`it cannot be read as ${format}: ${(error as Error).message}`)
  }
}
