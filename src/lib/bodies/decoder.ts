import {isUtf8} from 'node:buffer'
import {CliError, ExitCode} from '../errors.ts'
import type {Message} from '../message/headers.ts'
import type {MessageForm} from '../message/record.ts'
import {counted, number} from '../output/human.ts'
import type {Codec, Compression} from './codec.ts'
import {type Kind, kindOf, parseDecode} from './kind.ts'
import {MAX_BYTES} from './limits.ts'
import {loadCodecs, loadCompressions} from './load.ts'
import {printJson} from './print-json.ts'
import {Schemas} from './schemas.ts'

type Options = {
  /** The value of --decode; without it, only bodies with a schema are decoded. */
  decode?: string
  schema?: string[]
  /** How messages are printed. */
  form: MessageForm
  warn: (text: string) => void
}

/** The code for all formats that bodies can have. Loaded in advance, because messages are processed synchronously. */
type Loaded = {
  codecs: Map<string | undefined, Codec>
  compressions: Map<string | undefined, Compression>
  schemas: Schemas
}

/** `bytes` has the decompressed body if it has no format. */
type Decoded = {value: unknown; bytes?: Buffer}

/** Decodes bodies for `--decode`. */
export class Decoder {
  /** Undefined for `auto`, which uses the headers of each message. */
  private readonly kind: Kind | undefined
  private readonly loaded: Loaded
  private readonly options: Options
  private readonly reported = new Set<string>()
  /** Numbers of printed messages: all, and those that could not be decoded. */
  private total = 0
  private failures = 0
  /** Messages that could not be decoded and therefore did not match a condition. */
  private missed = 0

  private constructor(options: Options, kind: Kind | undefined, loaded: Loaded) {
    this.options = options
    this.kind = kind
    this.loaded = loaded
  }

  /** @throws UsageError for unknown formats; CliError for an unreadable schema */
  static async open(options: Options): Promise<Decoder> {
    const {decode, schema} = options
    const kind = decode === undefined ? {} : parseDecode(decode)
    const schemas = await Schemas.open(schema, kind?.format)
    const codecs = await loadCodecs((name) => !kind || kind.format === name)
    // If the flag names no compression, headers can.
    const compressions = await loadCompressions((name) => !kind?.compression || kind.compression === name)
    return new Decoder(options, kind, {codecs, compressions, schemas})
  }

  /**
   * Decodes the body of a message for its output: replaces it with JSON, indented for text, or with --json adds
   * `decoded`. A body that cannot be decoded stays as it is.
   */
  apply(message: Message): void {
    const {form} = this.options
    this.total++
    try {
      const decoded = this.decode(message)
      if (!decoded) return
      if (form === 'json') message.decoded = printJson(decoded.value)
      else message.data = decoded.bytes ?? Buffer.from(printJson(decoded.value, form === 'text' ? 2 : undefined))
    } catch (error) {
      this.failures++
      this.report('failure', `A body on "${message.subject}" is printed as it is: ${(error as Error).message}`)
    }
  }

  /**
   * Whether a message fulfills a condition. If the condition needs the body and that cannot be decoded, it does not,
   * not even for `not decoded.paid`.
   *
   * @param holds gets a function that returns the decoded value; undefined if there is none
   */
  matches(message: Message, holds: (decoded: () => unknown) => boolean): boolean {
    const {result, problem} = this.evaluate(message, holds)
    if (problem) this.miss(message, problem)
    return result && !problem
  }

  /**
   * Whether a search finds something in a message or its decoded body. If that cannot be decoded, it searches the body
   * as it is.
   */
  finds(message: Message, search: (message: Message) => boolean): boolean {
    const {result, problem} = this.evaluate(message, (decoded) =>
      search({
        ...message,
        get data() {
          return toText(decoded()) ?? message.data
        },
      }),
    )
    // A message that was found is printed, which reports the problem.
    if (problem && !result) this.miss(message, problem)
    return result
  }

  private evaluate(message: Message, holds: (decoded: () => unknown) => boolean): {result: boolean; problem?: Error} {
    let found: Decoded | undefined
    let problem: Error | undefined
    const result = holds(() => {
      try {
        if (!problem) found ??= this.decode(message)
      } catch (error) {
        problem = error as Error
      }
      return found?.value
    })
    return {result, problem}
  }

  private miss({subject}: Message, {message}: Error): void {
    this.missed++
    this.report('failure', `A body on "${subject}" does not match: ${message}`)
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
   * Returns undefined if there is nothing to decode. @throws Error that names the format that the body does not have
   */
  private decode({subject, headers, data}: Message): Decoded | undefined {
    const {codecs, compressions, schemas} = this.loaded
    const {format, compression} = {...kindOf(headers), ...this.kind}
    const codec = codecs.get(format) ?? schemas.find(subject, format)
    if ((!codec && !compression) || (data.length === 0 && !codec?.mayBeEmpty)) return undefined
    const body = Buffer.from(data.buffer, data.byteOffset, data.byteLength)
    const bytes = compression
      ? readAs(compression, () => compressions.get(compression)!.decompress(body, MAX_BYTES))
      : body
    if (!codec) return {value: bytes.toString(isUtf8(bytes) ? 'utf8' : 'base64'), bytes}
    const note = (text: string) => this.report('note', `A body on "${subject}" ${text}`)
    return {value: readAs(codec.name, () => codec.decode(bytes, note))}
  }

  /** Reports only the first message with each kind of problem. */
  private report(kind: 'failure' | 'note', text: string): void {
    if (!this.reported.has(kind)) this.options.warn(text)
    this.reported.add(kind)
  }

  /**
   * To be called after the last message.
   *
   * @param result of the command
   * @throws CliError (9) if bodies could not be decoded, except with `auto`
   */
  finish(result?: object): void {
    const {failures, total, missed, kind} = this
    if (!kind || failures + missed === 0) return
    const printed = failures > 0 ? [`${number(failures)} of ${counted(total, 'message')}`] : []
    const others = missed > 0 ? [`${counted(missed, 'message')} that did not match`] : []
    const message = `--decode: ${[...printed, ...others].join(' and ')} could not be decoded`
    throw new CliError(message, {exitCode: ExitCode.Partial, result})
  }
}

/** Undefined if there is no value. */
const toText = (value: unknown): Buffer | undefined =>
  value === undefined ? undefined : Buffer.from(typeof value === 'string' ? value : printJson(value))

function readAs<T>(format: string, read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw new Error(`it cannot be read as ${format}: ${(error as Error).message}`)
  }
}
