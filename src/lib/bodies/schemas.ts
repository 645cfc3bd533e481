import {UsageError} from '../errors.ts'
import {checkSubject, matcher} from '../message/subject.ts'
import {quote} from '../secrets.ts'
import type {Codec} from './codec.ts'
import type {FormatName} from './kind.ts'

/** The codec of a schema, and the subjects whose bodies have it. */
type Schema = {format: FormatName; isFor: (subject: string) => boolean; codec: Codec}

/** The schemas of `--schema`, by subject. */
export class Schemas {
  private readonly list: Schema[]

  private constructor(list: Schema[]) {
    this.list = list
  }

  /**
   * Reads the schemas of `--schema [SUBJECT=]FILE[:MESSAGE]`.
   *
   * @param format the one that the bodies have, if it is known
   * @throws UsageError if the format needs a schema and has none; CliError for an unreadable file
   */
  static async open(texts: string[] = [], format?: FormatName): Promise<Schemas> {
    const schemas = new Schemas(await Promise.all(texts.map(open)))
    const isMissing = (format === 'protobuf' || format === 'avro') && !schemas.list.some((one) => one.format === format)
    if (isMissing) throw new UsageError(`${format} needs a schema`, `add --schema ${EXAMPLES[format]}`)
    return schemas
  }

  listCodecs(): Codec[] {
    return this.list.map(({codec}) => codec)
  }

  /** The first schema for a subject, of this format if it is known. */
  find(subject: string, format?: FormatName): Codec | undefined {
    return this.list.find((one) => (!format || one.format === format) && one.isFor(subject))?.codec
  }
}

const EXAMPLES = {protobuf: 'order.proto:shop.Order', avro: 'order.avsc'}

/** A file, and a message type if it has several. A drive letter is part of the file. */
const SCHEMA = /^(?:([^=]*)=)?(.+?)(?::([A-Za-z_][\w.]*))?$/s

async function open(text: string): Promise<Schema> {
  const [, subject, file = '', message] = SCHEMA.exec(text) ?? []
  if (subject !== undefined) checkSubject(subject, '--schema:', {wildcards: true})
  const isFor = subject === undefined ? () => true : matcher([subject])
  if (!/\.(avsc|json)$/i.test(file)) {
    const {openProtobuf} = await import('./formats/protobuf.ts')
    return {format: 'protobuf', isFor, codec: await openProtobuf(file, message)}
  }
  if (message !== undefined)
    throw new UsageError(`--schema: ${quote(text)} names a message, and an Avro schema has one type`, `write ${file}`)
  const {openAvro} = await import('./formats/avro.ts')
  return {format: 'avro', isFor, codec: openAvro(file)}
}
