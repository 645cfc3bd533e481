import {isUtf8} from 'node:buffer'
import {CliError} from '#core/base/errors.ts'
import {readBodyKind} from '#core/codecs/kind.ts'
import {loadCompressions} from '#core/codecs/load.ts'
import {NatsCommand} from '#core/command.ts'
import {examples} from '#core/flags/flags.ts'
import {bucketArg} from '#core/jetstream/bucket/flags.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {MAX_FILE_SIZE} from '#core/os/files.ts'
import {keyArg, TTL_NOTE} from '#topics/kv/arguments.ts'
import {type Entry, isEntryHeader} from '#topics/kv/entry.ts'
import {getValue} from '#topics/kv/read.ts'
import {encodeValue, putValue} from '#topics/kv/write.ts'

export default class KvEditValue extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Edit a value in your editor'
  static override description =
    `Uses the editor in VISUAL or EDITOR. If the key has changed in the meantime, nothing is written, the exit code is 8, and the error names a file with your text. An unchanged text is not written. A compressed text is decompressed for the editor, and compressed again.

${TTL_NOTE}`
  static override examples = examples('CONFIG app.theme')
  static override args = {bucket: bucketArg, key: keyArg}

  async run() {
    const {args} = await this.parse(KvEditValue)
    const {key} = args
    const bucket = await Bucket.open(await this.jetstream(), args.bucket)
    const entry = await getValue(bucket, key)
    const {revision: expected} = entry
    // The new value has the same compression as the old one, so it keeps its headers, such as
    // Content-Type and Content-Encoding. It keeps the TTL too.
    const headers = entry.headers?.filter(isEntryHeader)
    const encoder = await this.codecs.encoder({encode: readBodyKind(headers)?.compression})
    const value = await readEditableText(entry)

    // Editors end a file with a newline, which the value of a key seldom has.
    const addedNewline = value.at(-1) === NEWLINE ? '' : '\n'
    const text = `${value}${addedNewline}`
    const removeAddedNewline = (edited: string) =>
      addedNewline && edited.endsWith(addedNewline) ? edited.slice(0, -1) : edited
    const saveIfChanged = async (edited: string) => {
      const changed = Buffer.from(edited)
      if (changed.equals(value)) return expected
      const encoded = encodeValue(bucket, key, changed, encoder)
      return putValue(bucket, key, encoded.value, {expected, isOwnCondition: true, headers})
    }

    const {editText} = await import('#core/output/programs.ts')
    const revision = await editText(
      {file: `${key.replaceAll(/[^\w.-]/g, '_')}.txt`, text, what: `${bucket.name} > ${key}`},
      removeAddedNewline,
      saveIfChanged,
    )

    this.notice(
      revision === expected
        ? 'No difference in value'
        : `Wrote revision ${revision} of ${bucket.name} > ${key}`,
    )
    return {bucket: bucket.name, key, revision}
  }
}

const NEWLINE = 10

/**
 * The text of a value, which may be compressed.
 *
 * @throws CliError if it is not text
 */
async function readEditableText({bucket, key, value, headers}: Entry): Promise<Buffer> {
  const name = `the value of ${bucket} > ${key}`
  const {format, compression} = readBodyKind(headers) ?? {}

  // JSON cannot represent all types of other formats.
  if (format && format !== 'json') {
    throw new CliError(`${name} is ${format}, not text`, {
      hint: 'to change the value, use `nats kv get --decode` and `nats kv put --encode`',
    })
  }

  // Loads only the compression of this value, if it has one.
  const codec = (await loadCompressions((known) => known === compression)).get(compression)
  let text = value
  try {
    if (codec) text = codec.decompress(value, MAX_FILE_SIZE)
  } catch (error) {
    throw new CliError(`${name} cannot be read as ${compression}: ${(error as Error).message}`)
  }

  if (!isUtf8(text)) throw new CliError(`${name} is not text`)
  return text
}
