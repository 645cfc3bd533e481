import type {Decoder} from '#core/codecs/decoder.ts'
import type {Format} from '#core/message/format.ts'
import type {Message} from '#core/message/headers.ts'
import type {Entry} from './entry.ts'

/** `inspect` gives `{{Field}}` in --format the decoded value, with fields that are not printed. */
type DecodedEntry = Entry & Pick<Message, 'inspect'>

/**
 * Applies --decode to an entry. For --json, `value` stays and `decoded` is added. Otherwise,
 * `value` becomes the decoded text. Markers of deleted keys have no value.
 */
export function decodeEntry(entry: Entry, decoder: Decoder | undefined): DecodedEntry {
  if (!decoder || entry.operation !== 'PUT') return entry

  const message = toMessage(entry)
  // This changes the message.
  decoder.decodeInPlace(message)
  return {
    ...entry,
    value: message.data as Buffer,
    decoded: message.decoded,
    inspect: message.inspect,
  }
}

const toMessage = ({bucket, key, value, headers, inspect}: DecodedEntry): Message => ({
  subject: `$KV.${bucket}.${key}`,
  headers,
  data: value,
  inspect,
})

/** Writes an entry with --format. */
export const formatEntry = (format: Format, entry: DecodedEntry): Buffer =>
  format.render({
    ...entry,
    message: toMessage(entry),
    time: entry.created,
    sequence: entry.revision,
  })
