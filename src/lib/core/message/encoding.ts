import {type FlagValues, repeatable, textFlag} from '#core/flags/flags.ts'
import type {HeaderList} from './headers.ts'

/** Converts bodies for `--encode`. `headers` describe them to the receiver. */
export interface BodyEncoder {
  readonly headers: HeaderList
  /** False if it only compresses. */
  readonly hasFormat: boolean
  /**
   * @param headers those of the message, which can select its schema
   * @param original the body that the JSON was decoded from, before it was edited
   */
  encode(body: Uint8Array, subject: string, headers?: HeaderList, original?: Uint8Array): Uint8Array
}

export const schemaFlags = {
  schema: repeatable(
    '[SUBJECT=]FILE[:MESSAGE]',
    'Schema of protobuf or avro bodies: order.proto:shop.Order, order.avsc; for some subjects only: "orders.>=order.avsc"; see `nats help bodies`',
  ),
  'import-path': repeatable(
    'FOLDER',
    'Folder to search for the files and types that a schema imports',
  ),
}

export const encodeFlags = {
  encode: textFlag(
    'FORMAT',
    'Convert the body from JSON to msgpack, cbor, protobuf or avro, or compress it with gzip, zstd or s2: json,gzip',
  ),
  ...schemaFlags,
}

export type SchemaFlags = FlagValues<typeof schemaFlags>
export type EncodeFlags = FlagValues<typeof encodeFlags>

/** Adds the headers of an encoder, unless they are given. */
export function addMissingHeaders(given: HeaderList, defaults: HeaderList = []): HeaderList {
  const names = given.map(([name]) => name.toLowerCase())
  return [...given, ...defaults.filter(([name]) => !names.includes(name.toLowerCase()))]
}

/** Removes the headers that describe a body, for one that is encoded again. */
export const withoutBodyHeaders = (headers: HeaderList = []): HeaderList =>
  headers.filter(([name]) => !/^content-(type|encoding)$/i.test(name))
