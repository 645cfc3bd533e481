// A record is a message as --json prints it, which a command reads to send it again. With --decode
// it has the body and its value, `decoded`. Without --encode only the body is sent, so an edit of
// `decoded` would be lost. To notice one, the body is decoded again and compared.
import {CliError} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import type {DecodedCheck} from '#core/message/composer.ts'
import type {Message} from '#core/message/headers.ts'
import {type Reporter, SILENT} from '#core/output/reporter.ts'
import {Decoder} from './decoder.ts'
import {readBodyKind} from './kind.ts'
import type {SchemaOptions} from './schemas.ts'

/**
 * A record does not say how it was decoded, so all of these are tried. `auto` gets the schemas, and
 * so covers Avro and Protobuf with a schema. `isFormatKnown` relies on the order of the first four.
 */
const DECODINGS = ['auto', 'json', 'msgpack', 'cbor', 'hex', 'protobuf']

/**
 * Returns a check for records with the field `decoded`, which is not sent: it throws a CliError if
 * somebody has edited that field, and warns once if it cannot tell.
 *
 * @param hint how to send the edited value
 */
export async function openDecodedCheck(
  options: SchemaOptions,
  hint: string,
  reporter: Reporter,
): Promise<DecodedCheck> {
  const open = (decode: string, schemas: SchemaOptions) =>
    Decoder.open({...schemas, decode, form: 'json', reporter: SILENT})
  const decoders = await Promise.all(
    DECODINGS.map((decode) => open(decode, decode === 'auto' ? options : {})),
  )
  // The record may have been printed with --emit-defaults.
  if (options.schema?.length) decoders.push(await open('auto', {...options, printsDefaults: true}))
  let hasWarned = false

  return (message, decoded) => {
    const values: unknown[] = []
    for (const decoder of decoders) {
      const value = tryDecoding(decoder, message)
      if (isSameValue(value, decoded)) return
      values.push(value)
    }

    if (isFormatKnown(message, values, Boolean(options.schema?.length))) {
      throw new CliError('"decoded" does not match the body, which would be sent unchanged', {
        hint,
      })
    }

    if (!hasWarned) {
      reporter.warn(
        `"decoded" is ignored, and cannot be compared with the body without --schema: ${hint}`,
      )
    }

    hasWarned = true
  }
}

function tryDecoding(decoder: Decoder, message: Message): unknown {
  try {
    return decoder.decodeValue(message)
  } catch {
    return undefined
  }
}

/**
 * Whether one of the decoders has read the body in its real format. Only then does a `decoded` that
 * matches none of their values prove an edit.
 *
 * @param values in the order of DECODINGS; undefined where a decoder has failed
 */
function isFormatKnown(
  {headers}: Message,
  [auto, json, msgpack, cbor]: unknown[],
  hasSchema: boolean,
): boolean {
  const format = readBodyKind(headers)?.format
  // Without --schema, `auto` may read such a body too, but `decoded` may come from a schema.
  if (format === 'protobuf' || format === 'avro') return hasSchema && auto !== undefined
  // The headers or a schema give the format, and `auto` has used it.
  if (format || (hasSchema && auto !== undefined)) return auto !== undefined

  // The format must be guessed. Short bodies of any format are valid numbers in MessagePack and
  // CBOR, so only a list or map counts.
  return (
    json !== undefined ||
    [msgpack, cbor].some((value) => typeof value === 'object' && value !== null)
  )
}

/** Programs such as jq may sort keys and round large numbers. */
function isSameValue(one: unknown, other: unknown): boolean {
  if (typeof one === 'bigint' || typeof other === 'bigint') {
    return typeof one === typeof other
      ? one === other
      : isNumber(one) && isNumber(other) && Number(one) === Number(other)
  }
  if (typeof one !== 'object' || typeof other !== 'object' || !one || !other) {
    return toJson(one) === toJson(other)
  }
  if (Array.isArray(one) !== Array.isArray(other)) return false

  const entries = Object.entries(one).filter(([, value]) => value !== undefined)
  const others = new Map(Object.entries(other))
  return (
    entries.length === others.size &&
    entries.every(([key, value]) => isSameValue(value, others.get(key)))
  )
}

const isNumber = (value: unknown) => typeof value === 'number' || typeof value === 'bigint'
