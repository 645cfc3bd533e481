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
  bytes?: Buffer
  /** Decodes the body again, to its inspected value. Absent if that is the same as `value`. */
  inspect?: () => unknown
}

type View = 'printed' | 'inspected'

/** Messages about more kinds of problems would hide the output. */
const MAX_REPORTS = 10
/** Text has no other control characters than white space, and escape for colours. */
const CONTROL = /[\0-\x08\x0e-\x1a\x1c-\x1f]/

/** Decodes bodies for `--decode`. */
export class Decoder {
  /**
   * What --decode names. It is undefined for `auto`, which uses the headers of each message, and
   * empty without --decode, when only the schemas give formats.
   */
  private readonly decoding: Decoding | undefined
  private readonly loaded: Loaded
  private readonly options: Options
  private readonly reportedKeys = new Set<string>()
  /** Numbers of printed messages: all, and those that could not be decoded. */
  private total = 0
  private failures = 0
  /** Messages that could not be decoded and therefore did not match a condition. */
  private missed = 0

  private constructor(options: Options, decoding: Decoding | undefined, loaded: Loaded) {
    this.options = options
    this.decoding = decoding
    this.loaded = loaded
  }

  /** @throws UsageError for unknown formats; CliError for an unreadable schema */
  static async open(options: Options): Promise<Decoder> {
    const {decode, decodeContext, isOnlyHinting} = options
    const where =
      decodeContext === undefined ? '--decode' : `decode in the context "${decodeContext}"`
    const decoding = decode === undefined ? {} : parseDecode(decode, where)
    // The format selects among the schemas only if it comes from --decode, not from the context.
    const schemas = await Schemas.open(
      options,
      decodeContext === undefined ? decoding?.format : undefined,
    )
    const schemaFallbacks = await loadSchemaless(
      (name) => !decoding || (decoding.format === name && !schemas.has(name)),
    )
    const selfDescribing = await loadSimpleCodecs((name) => !decoding || decoding.format === name)

    // If the flag names no compression, headers can.
    const named = decoding?.compression
    const compressions = await loadCompressions(
      (name) => !isOnlyHinting && (named === undefined || named === name),
    )
    return new Decoder(options, decoding, {selfDescribing, compressions, schemas, schemaFallbacks})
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
    return types.length > 0 && !this.decoding?.isHex ? union(...types) : ANY
  }

  /**
   * Decodes the body of a message for its output: replaces it with JSON, indented for text, or with
   * --json adds `decoded`. A body that cannot be decoded stays as it is.
   */
  apply(message: Message): void {
    const {form} = this.options
    this.total++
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
          decoded.bytes ?? Buffer.from(printJson(decoded.value, form === 'text' ? 2 : undefined))
      }
    } catch (error) {
      this.failures++
      this.reportOnce(
        'failure',
        `A body on "${message.subject}" is printed as it is: ${(error as Error).message}`,
      )
    }
  }

  /** Points to --decode once, if this decoder exists only for that (`isOnlyHinting`). */
  private hintIfBinary({data}: Message): void {
    if (this.options.form !== 'text' || !this.isOnlyHinting || this.reportedKeys.has('hint')) return
    if (isUtf8(data) && !CONTROL.test(Buffer.from(data).toString('latin1'))) return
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
  matches(message: Message, holds: (decoded: () => unknown) => boolean): boolean {
    const {result, problem} = this.testWithLazyBody(message, holds, 'inspected')
    if (problem) this.reportMiss(message, problem)
    return result && !problem
  }

  /**
   * Whether a search finds something in a message or its decoded body. If that cannot be decoded,
   * it searches the body as it is.
   */
  finds(message: Message, search: (message: Message) => boolean): boolean {
    const {result, problem} = this.testWithLazyBody(message, (decoded) =>
      search({
        ...message,
        // A search that does not read the body does not decode it.
        get data() {
          return toText(decoded()) ?? message.data
        },
      }),
    )

    // A message that was found is printed, which reports the problem.
    if (problem && !result) this.reportMiss(message, problem)
    return result
  }

  /**
   * Calls `holds` with a function that decodes the body on first use. If that fails, the function
   * returns undefined, and the error is returned as `problem`.
   */
  private testWithLazyBody(
    message: Message,
    holds: (decoded: () => unknown) => boolean,
    view?: View,
  ): {result: boolean; problem?: Error} {
    let found: Decoded | undefined
    let problem: Error | undefined
    const result = holds(() => {
      try {
        if (!problem) found ??= this.decode(message, view)
      } catch (error) {
        problem = error as Error
      }
      return found?.value
    })
    return {result, problem}
  }

  /** Counts and reports a message that did not match, and whose body cannot be decoded. */
  private reportMiss({subject}: Message, {message}: Error): void {
    this.missed++
    this.reportOnce('failure', `A body on "${subject}" does not match: ${message}`)
  }

  /** A value of the body; undefined if it cannot be decoded, which is not reported. */
  peek(message: Message, view: View): unknown {
    try {
      return this.decode(message, view)?.value
    } catch {
      return undefined
    }
  }

  /** The decoded body as text, or else the body as it is. */
  textOf(message: Message): Uint8Array {
    try {
      return toText(this.decode(message)?.value) ?? message.data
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
    const {decoding, isOnlyHinting} = this
    if (isOnlyHinting) return undefined
    const {subject, headers, data} = message
    const body = Buffer.from(data.buffer, data.byteOffset, data.byteLength)
    if (decoding?.isHex) {
      return this.toHex(decoding.compression ? this.decompress(body, decoding.compression) : body)
    }

    const declared = readBodyKind(headers)
    const codec = this.chooseCodec(message, declared?.format)
    if (data.length === 0 && !codec?.mayBeEmpty) return undefined
    const compression = decoding?.compression ?? declared?.compression
    const decompressed = compression
      ? this.decompress(body, compression)
      : this.decompressDetected(body, codec)
    if (!codec) return decompressed && {value: toTextOrBase64(decompressed), bytes: decompressed}

    const bytes = decompressed ?? body
    const inspect = codec.inspect && (() => codec.inspect?.(bytes))
    if (inspect && view === 'inspected') return {value: readAs(codec.name, inspect)}
    const note = (text: string) => this.reportOnce(text, `A body on "${subject}" ${text}`)
    return {value: readAs(codec.name, () => codec.decode(bytes, note)), inspect}
  }

  /**
   * --decode names the format of all bodies, except for those with a specific schema: one for their
   * subject or header. If it names no format, the headers do. Undefined if no codec fits.
   *
   * @param declared the format in the headers
   */
  private chooseCodec(message: Message, declared: FormatName | undefined): Codec | undefined {
    const {selfDescribing, schemas, schemaFallbacks} = this.loaded
    const wanted = this.decoding?.format
    const format = wanted ?? declared
    const codec = selfDescribing.get(format)
    // For JSON, MessagePack and CBOR, a specific schema wins only if the headers do not confirm
    // the format.
    if (codec && (!wanted || declared === wanted)) return codec
    if (codec) return schemas.findSpecific(message) ?? codec

    // A schema of the format, or any if that is unknown; then a specific one of another format.
    return (
      schemas.find(message, format) ??
      (wanted && schemas.findSpecific(message)) ??
      schemaFallbacks.get(format)
    )
  }

  private decompress(body: Buffer, name: CompressionName): Buffer {
    return readAs(name, () => this.loaded.compressions.get(name)!.decompress(body, MAX_BYTES))
  }

  /** `auto` also recognizes compressions that no header names. */
  private decompressDetected(body: Buffer, codec: Codec | undefined): Buffer | undefined {
    const compression = this.decoding ? undefined : detectCompression(body)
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
    return {value, bytes: Buffer.from(this.options.form === 'text' ? renderHexDump(bytes) : value)}
  }

  /**
   * Reports only the first message with each kind of problem.
   *
   * @param key the kind: `hint`, `failure`, or the note of a codec
   */
  private reportOnce(key: string, text: string): void {
    if (
      this.reportedKeys.has(key) ||
      (this.reportedKeys.size >= MAX_REPORTS && key !== 'failure')
    ) {
      return
    }

    this.reportedKeys.add(key)
    this.options.reporter.inform(text)
  }

  /**
   * To be called after the last message.
   *
   * @param result of the command
   * @throws CliError (9) if bodies could not be decoded, except with `auto`
   */
  finish(result?: object): void {
    const {failures, total, missed, decoding} = this
    if (!decoding || failures + missed === 0) return
    const printed =
      failures > 0 ? [`${formatNumber(failures)} of ${counted(total, 'message')}`] : []
    const others = missed > 0 ? [`${counted(missed, 'message')} that did not match`] : []
    const message = `--decode: ${[...printed, ...others].join(' and ')} could not be decoded`
    throw new CliError(message, {exitCode: ExitCode.Partial, result})
  }
}

/** Undefined if there is no value. */
const toText = (value: unknown): Buffer | undefined =>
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
