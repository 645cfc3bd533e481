import {readdirSync} from 'node:fs'
import {CliError, UsageError} from '#core/base/errors.ts'
import {quote, shellLine} from '#core/base/text.ts'
import type {HeaderList} from '#core/message/headers.ts'
import {matcher} from '#core/message/subject.ts'
import {statIfExists} from '#core/os/files.ts'
import type {Codec} from './codec.ts'
import type {FormatName} from './kind.ts'
import {findHeader, isSpecific, parseSchemaFlag, type SchemaFlag} from './schema-flag.ts'

/** The flags that describe schemas. */
export type SchemaOptions = {
  schema?: string[]
  importPaths?: string[]
  /** Whether Protobuf fields with their default value are printed. */
  printsDefaults?: boolean
  /** The context that the schemas are from, if no flag names them. */
  context?: string
}

type Addressed = {subject: string; headers?: HeaderList}

/** The codec of a schema, and the messages whose bodies have it. */
type Schema = SchemaFlag & {
  format: FormatName
  isFor: (message: Addressed) => boolean
  codec: Codec
}

/** The schemas of `--schema`, by subject and header. */
export class Schemas {
  private readonly list: Schema[]

  private constructor(list: Schema[]) {
    this.list = list
  }

  /**
   * @param format the one that the bodies have, if it is known. Of a context, only schemas of this
   *   format are used
   * @throws UsageError for an invalid flag; CliError for an unreadable file
   */
  static async open(options: SchemaOptions, format?: FormatName): Promise<Schemas> {
    const {schema = [], context} = options
    try {
      const flags = schema
        .map(parseSchemaFlag)
        .map((flag) => ({...flag, format: findFormat(flag.file, format)}))
      const used =
        context !== undefined && format ? flags.filter((flag) => flag.format === format) : flags
      return new Schemas(await Promise.all(used.map((flag) => openSchema(flag, flags, options))))
    } catch (error) {
      if (context === undefined || !(error instanceof CliError)) throw error
      const hint = `correct it with \`${shellLine`nats context add ${context} --schema FILE`}\`, or ignore it with --decode none`
      throw new CliError(`schema in the context "${context}": ${error.message}`, {
        exitCode: error.exitCode,
        hint,
      })
    }
  }

  listCodecs(): Codec[] {
    return this.list.map(({codec}) => codec)
  }

  get dependsOnHeaders(): boolean {
    return this.list.some(({header, typeHeader}) => header || typeHeader)
  }

  has(format: FormatName): boolean {
    return this.list.some((schema) => schema.format === format)
  }

  /**
   * The codec of the first schema for a message, of this format if it is known.
   *
   * @throws Error if a header names a type that the schema lacks
   */
  find(message: Addressed, format?: FormatName): Codec | undefined {
    return chooseType(
      this.list.find((schema) => (!format || schema.format === format) && schema.isFor(message)),
      message,
    )
  }

  /** Like `find`, but only for schemas that name the subjects or a header of their messages. */
  findSpecific(message: Addressed): Codec | undefined {
    return chooseType(
      this.list.find((schema) => isSpecific(schema) && schema.isFor(message)),
      message,
    )
  }
}

function chooseType(schema: Schema | undefined, {headers}: Addressed): Codec | undefined {
  if (!schema?.typeHeader) return schema?.codec

  const value = findHeader(headers, schema.typeHeader) ?? ''
  // The header can be a type URL: type.googleapis.com/shop.Order.
  const codec = schema.codec.withType?.(value.slice(value.lastIndexOf('/') + 1))
  if (!codec) {
    throw new Error(
      `${schema.file} has no type ${quote(value)}, which the header ${schema.typeHeader} names`,
    )
  }

  return codec
}

/**
 * A folder has Avro schemas if it has no .proto file.
 *
 * @param wanted decides if it has both
 */
function findFormat(path: string, wanted: FormatName | undefined): 'avro' | 'protobuf' {
  if (/\.(avsc|avro|json)$/i.test(path)) return 'avro'
  if (!statIfExists(path)?.isDirectory()) return 'protobuf'
  if (wanted === 'avro' || wanted === 'protobuf') return wanted

  const files = readdirSync(path, {recursive: true, encoding: 'utf8'})
  const has = (extension: string) => files.some((file) => file.toLowerCase().endsWith(extension))
  return has('.avsc') && !has('.proto') ? 'avro' : 'protobuf'
}

type Located = SchemaFlag & {format: 'avro' | 'protobuf'}

async function openSchema(flag: Located, all: Located[], options: SchemaOptions): Promise<Schema> {
  const {subject, header, typeHeader} = flag
  const hasSubject = subject === undefined ? () => true : matcher([subject])
  const isFor = ({subject, headers}: Addressed) =>
    hasSubject(subject) &&
    (!header || findHeader(headers, header.name) === header.value) &&
    (!typeHeader || findHeader(headers, typeHeader) !== undefined)
  return {...flag, isFor, codec: await openCodec(flag, all, options)}
}

async function openCodec(
  flag: Located,
  all: Located[],
  {importPaths = [], printsDefaults}: SchemaOptions,
) {
  const {file, type, typeHeader, format} = flag
  const mayChooseLater = typeHeader !== undefined
  if (format === 'protobuf') {
    const {openProtobuf} = await import('./formats/protobuf.ts')
    return openProtobuf(file, type, {importPaths, printsDefaults, mayChooseLater})
  }

  const {openAvro, openAvroTypes} = await import('./formats/avro.ts')
  const others = all
    .filter((other) => other !== flag && other.format === 'avro')
    .map((other) => other.file)
  const otherFiles = [...others, ...importPaths]
  return mayChooseLater ? openAvroTypes(file, {otherFiles}) : openAvro(file, type, {otherFiles})
}

const EXAMPLES = {protobuf: 'order.proto:shop.Order', avro: 'order.avsc'}

export const needsSchema = (format: 'protobuf' | 'avro'): UsageError =>
  new UsageError(`${format} needs a schema`, `add --schema ${EXAMPLES[format]}`)
