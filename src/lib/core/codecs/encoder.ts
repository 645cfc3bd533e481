import {decodeText} from '#core/base/decode-text.ts'
import {ExitCode, UsageError} from '#core/base/errors.ts'
import {parseJsonDocument} from '#core/documents/json-file.ts'
import type {BodyEncoder} from '#core/message/encoding.ts'
import type {HeaderList} from '#core/message/headers.ts'
import type {Codec, Compression} from './codec.ts'
import {encodeJson} from './formats/json-input.ts'
import {type BodyKind, createKindHeaders, type FormatName, parseKind} from './kind.ts'
import {MAX_BYTES} from './limits.ts'
import {loadCompressions, loadSimpleCodecs} from './load.ts'
import {needsSchema, type SchemaOptions, Schemas} from './schemas.ts'
import {keepUnedited, type Part} from './unedited.ts'

type FindCodec = (subject: string, headers: HeaderList | undefined) => Codec

/** Converts bodies for `--encode`: the opposite of Decoder. */
export class Encoder implements BodyEncoder {
  readonly headers
  readonly hasFormat: boolean
  private readonly kind: BodyKind
  private readonly codecFor: FindCodec
  private readonly compression: Compression | undefined

  private constructor(kind: BodyKind, codecFor: FindCodec, compression: Compression | undefined) {
    this.headers = createKindHeaders(kind)
    this.hasFormat = kind.format !== undefined
    this.kind = kind
    this.codecFor = codecFor
    this.compression = compression
  }

  /** @throws UsageError for an unknown format; CliError for an unreadable schema */
  static async open(encode: string, options: SchemaOptions): Promise<Encoder> {
    const kind = parseKind(encode, '--encode')
    const {format, compression} = kind
    const schemas = await Schemas.open(options, format)
    if ((format === 'protobuf' || format === 'avro') && !schemas.has(format)) {
      throw needsSchema(format)
    }

    const codec = (await loadSimpleCodecs((name) => name === format)).get(format)
    const compressor = (await loadCompressions((name) => name === compression)).get(compression)

    return new Encoder(
      kind,
      (subject, headers) => codec ?? findCodec(schemas, {subject, headers}, format),
      compressor,
    )
  }

  /**
   * @param original the body that the JSON was decoded from. In MessagePack and CBOR, the values
   *   that were not edited keep their bytes, and so the types that JSON lacks
   * @throws UsageError if the body is not JSON, or does not fit the schema
   */
  encode(
    body: Uint8Array,
    subject: string,
    headers?: HeaderList,
    original?: Uint8Array,
  ): Uint8Array {
    const {kind, compression} = this
    const data = kind.format ? this.convert(body, this.codecFor(subject, headers), original) : body
    return compression?.compress(data) ?? data
  }

  /**
   * Splits the original into its values with their bytes. If it cannot be read as it is, it is
   * decompressed first. Undefined if it has another format.
   */
  private splitOriginal(codec: Codec, original: Uint8Array): Part | undefined {
    const body = Buffer.from(original)
    const asIsOrDecompressed = [
      () => body,
      () => this.compression?.decompress(body, MAX_BYTES) ?? body,
    ]
    for (const unpack of asIsOrDecompressed) {
      try {
        return codec.split?.(unpack())
      } catch {
        // The body is compressed, or has another format.
      }
    }
    return undefined
  }

  private convert(body: Uint8Array, codec: Codec, original: Uint8Array | undefined): Uint8Array {
    const {format} = this.kind
    const text = decodeText(body, 'the body')
    // This only checks the text: it throws a usage error that has the position of a mistake.
    parseJsonDocument('the body', text, undefined, ExitCode.Usage)

    // Keep the text, so that numbers keep all their digits.
    if (format === 'json') return Buffer.from(text)
    try {
      const encoded = encodeJson(text, codec)
      const parts = original && codec.split && this.splitOriginal(codec, original)
      return parts ? keepUnedited(codec.split!(Buffer.from(encoded)), parts) : encoded
    } catch (error) {
      throw new UsageError(
        `the body cannot be written as ${codec.name}: ${(error as Error).message}`,
      )
    }
  }
}

function findCodec(
  schemas: Schemas,
  message: {subject: string; headers?: HeaderList},
  format: FormatName | undefined,
): Codec {
  let codec: Codec | undefined
  try {
    codec = schemas.find(message, format)
  } catch (error) {
    throw new UsageError(`--schema: ${(error as Error).message}`)
  }
  if (codec) return codec

  const hint = schemas.dependsOnHeaders
    ? 'add the header that selects the schema with -H'
    : undefined
  throw new UsageError(`--schema has no ${format} schema for the subject ${message.subject}`, hint)
}
