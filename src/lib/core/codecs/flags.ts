import {Flags, type FlagValues, textFlag, textOrNoneFlag} from '#core/flags/flags.ts'
import type {Contradictions} from '#core/flags/usage.ts'
import {schemaFlags} from '#core/message/encoding.ts'

/** Flags of commands that print a body. */
export const decodeFlags = {
  decode: textFlag(
    'FORMAT',
    'Show bodies as JSON: auto (by their headers), json, msgpack, cbor, protobuf or avro; add gzip, zstd or s2 if compressed (json,gzip); hex shows bytes',
  ),
  ...schemaFlags,
  'emit-defaults': Flags.boolean({
    summary: 'Also print Protobuf fields that have their default value',
  }),
}

export type DecodeFlags = FlagValues<typeof decodeFlags>

/** Flags of commands that print received messages. */
export const printFlags = {
  format: textFlag(
    'TEMPLATE',
    `Print each message like this: '{{TimeStamp}} {{Subject}} {{Header "Customer"}} {{Body}}'`,
  ),
  ...decodeFlags,
}

/** Flags of commands that print the entries of a bucket. */
export const printEntryFlags = {
  ...printFlags,
  format: textFlag('TEMPLATE', `Print each entry like this: '{{Revision}} {{Key}} {{Value}}'`),
}

export const PRINT_CONTRADICTIONS: Contradictions<
  typeof printFlags & {json: unknown; raw: unknown}
> = {
  format: ['json', 'raw'],
}

/** Selects messages; filter.ts has the names that it can use. */
export const expression = textOrNoneFlag(
  'EXPRESSION',
  `Only messages for which this is true: 'subject contains "eu"', and with --decode 'decoded.total > 100'; see \`nats help expressions\``,
)

export type PrintFlags = FlagValues<typeof printFlags> & {raw?: boolean; expression?: string}
