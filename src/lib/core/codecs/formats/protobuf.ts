import {CliError} from '#core/base/errors.ts'
import type {Codec} from '../codec.ts'
import {BodyDecoder} from './protobuf/decode.ts'
import {encodeBody} from './protobuf/encode.ts'
import {readFiles} from './protobuf/files.ts'
import type {MessageType} from './protobuf/model.ts'
import {ProtoSchema} from './protobuf/schema.ts'
import {describeType} from './protobuf/value-type.ts'

type Options = {
  /** The folders of --import-path. */
  importPaths?: string[]
  /** Whether `decode` includes the fields that have their default value. */
  printsDefaults?: boolean
  /**
   * Whether `withType` may choose the message. If `name` is needed but missing, only decoding and
   * encoding fail.
   */
  mayChooseLater?: boolean
}

/**
 * The codec of a message type. Values have the JSON format of Protobuf.
 *
 * @param path a .proto file, a folder with such files, or a descriptor set
 * @param name may be missing if the files have only one message
 * @throws CliError for an unreadable file; UsageError if there is no such message, or it needs a
 *   missing import
 */
export async function openProtobuf(
  path: string,
  name?: string,
  options: Options = {},
): Promise<Codec> {
  const {importPaths = [], printsDefaults = false, mayChooseLater = false} = options
  const schema = new ProtoSchema(path, await readFiles(path, importPaths))
  const codecs = new Codecs(schema, printsDefaults)

  const chosen = name ?? schema.findOnlyName()
  if (chosen === undefined && mayChooseLater && schema.hasMessages()) {
    return codecs.get(schema.createChoiceError())
  }

  const type = chosen === undefined ? undefined : schema.find(chosen)
  if (!type) throw schema.createChoiceError(name)
  if (type instanceof CliError) throw type
  return codecs.get(type)
}

/** The codecs of the messages of one schema. */
class Codecs {
  private readonly schema: ProtoSchema
  private readonly printsDefaults: boolean
  private readonly created = new Map<MessageType | Error, Codec>()

  constructor(schema: ProtoSchema, printsDefaults: boolean) {
    this.schema = schema
    this.printsDefaults = printsDefaults
  }

  /** @param type or the reason why there is none, which the codec then throws for every body */
  get(type: MessageType | Error): Codec {
    const codec =
      this.created.get(type) ??
      (type instanceof Error ? this.createFailing(type) : this.create(type))
    this.created.set(type, codec)
    return codec
  }

  /** @param name may be a type URL, as in an Any */
  private readonly withType = (name: string): Codec | undefined => {
    const type = this.schema.find(name.slice(name.lastIndexOf('/') + 1))
    return type && this.get(type)
  }

  private create(type: MessageType): Codec {
    const {findByUrl} = this.schema
    const mode = this.printsDefaults ? 'defaults' : 'json'
    return {
      name: `protobuf ${type.name}`,
      mayBeEmpty: true,
      type: describeType(type),
      decode: (body, note) => new BodyDecoder(mode, findByUrl).decode(type, body, note),
      inspect: (body) => new BodyDecoder('inspect', findByUrl).decode(type, body),
      encode: (value) => encodeBody(type, value, findByUrl),
      withType: this.withType,
    }
  }

  private createFailing(reason: Error): Codec {
    // The errors of codecs are reported without a hint.
    const hint = reason instanceof CliError && reason.hint ? `; ${reason.hint}` : ''
    const fail = (): never => {
      throw new Error(reason.message + hint)
    }
    return {name: 'protobuf', mayBeEmpty: true, decode: fail, encode: fail, withType: this.withType}
  }
}
