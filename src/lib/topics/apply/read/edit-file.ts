import {UsageError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {type ConfigFile, readConfigFile} from '#core/jetstream/change/config-file.ts'
import {type Fields, listInvalidFields, listUnknownFields} from '#core/jetstream/config/fields.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {shortList} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'

/** The names on the command line. Without a stream, a file of `apply` must have only one. */
type Names = {stream?: string; consumer?: string}

/**
 * Reads the file of `edit --config`: a configuration as `add` takes it, or else a file of `apply`.
 *
 * @param fields `STREAM_FIELDS` or `CONSUMER_FIELDS`, which also tells what is being edited
 * @throws UsageError
 */
export async function readEditFile(
  path: string | undefined,
  fields: Fields,
  names: Names,
  reporter: Reporter,
): Promise<ConfigFile | undefined> {
  if (!path) return undefined
  let file: ConfigFile
  try {
    file = readConfigFile(path, fields, reporter)
  } catch (error) {
    if (!/\.ya?ml$/i.test(path)) throw error
    return readManifest(path, fields, names, reporter)
  }

  // The check requires a name, which the file of an edit may leave out.
  const config = {name: 'any', ...file.config}
  const isValid =
    listUnknownFields(config, fields).length + listInvalidFields(config, fields).length === 0
  // JSON that is not a valid configuration can be a file of `apply`. If it is not that either, it
  // is returned as a configuration, whose fields are checked later.
  return isValid ? file : ifSuccessful(readManifest(path, fields, names, reporter), file)
}

/** As with `apply`, the fields that the file leaves out keep their values. */
async function readManifest(
  path: string,
  fields: Fields,
  names: Names,
  reporter: Reporter,
): Promise<ConfigFile> {
  const {readManifests} = await import('./read.ts')
  const wanted = await readManifests([path], {env: process.env, reporter: reporter.evenWithJson()})
  const onlyStream = wanted.size === 1 ? [...wanted.keys()][0] : undefined
  const {stream = onlyStream, consumer = ''} = names
  const wantedStream = wanted.get(stream ?? '')
  const isStream = fields === STREAM_FIELDS
  const given = isStream ? wantedStream?.config : wantedStream?.consumers.get(consumer)?.config
  if (!given) {
    const defined = [...(wantedStream && !isStream ? wantedStream.consumers : wanted).keys()]
    throw new UsageError(
      `--config: ${path} does not define this ${isStream ? 'stream' : 'consumer'}`,
      `give the name of one that it defines: ${shortList(defined).join(', ')}`,
    )
  }

  const {durable_name: _, ...config} = given
  return {path, config, name: stream}
}
