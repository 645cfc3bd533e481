import type {Codec} from '../codec.ts'
import {isContainerFile, readContainer} from './avro/container.ts'
import {listTypeNames, loadAvroSchema} from './avro/files.ts'
import {createBodyReader} from './avro/framing.ts'
import {describeType} from './avro/types.ts'
import {toValueType} from './avro/value-type.ts'
import {writeAvro} from './avro/writer.ts'
import {Decimal} from './decimal.ts'
import {isKnownToFitDouble} from './json-numbers.ts'

/**
 * The codec of an Avro type. docs/reference/avro.md describes its JSON.
 *
 * @param path a schema file, or a folder with .avsc files
 * @param name of the type, which may lack the namespace; not needed for the type of a file
 * @param otherFiles files and folders in which named types are searched, too; those of other
 *   formats are ignored
 * @throws CliError for an unreadable file; UsageError for an invalid schema, or if there is no such
 *   type
 */
export function openAvro(
  path: string,
  name?: string,
  {otherFiles = []}: {otherFiles?: string[]} = {},
): Codec {
  const type = loadAvroSchema(path, name, otherFiles)
  return {
    name: `avro ${describeType(type)}`,
    mayBeEmpty: true,
    type: toValueType(type),
    decode: createBodyReader(type),
    encode: (value) => writeAvro(type, value),
    // Only the schema says whether a number is a decimal, which needs all its digits.
    parseNumber: (text) => (isKnownToFitDouble(text) ? Number(text) : Decimal.parse(text)),
  }
}

/**
 * For `FILE:{header}`: `withType` returns the codecs of the named types.
 *
 * @throws CliError for an unreadable file
 */
export function openAvroTypes(path: string, options: {otherFiles: string[]}): Codec {
  const names = listTypeNames(path)
  const opened = new Map<string, Codec>()

  function withType(name: string): Codec | undefined {
    if (!names.some((known) => known === name || known.endsWith(`.${name}`))) return undefined
    return opened.getOrInsertComputed(name, () => openAvro(path, name, options))
  }
  return {...schemalessAvro, withType}
}

/** Decodes container files, which have their schema in them. */
export const schemalessAvro: Codec = {
  name: 'avro',
  decode(body, note) {
    if (!isContainerFile(body)) {
      throw new Error('it is no container file, so it needs a schema: add --schema order.avsc')
    }
    return readContainer(body, note)
  },
  encode() {
    throw new Error('it needs a schema: add --schema order.avsc')
  },
}
