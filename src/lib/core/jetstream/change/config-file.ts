// Reads and checks the file of --config, for the `add` and `edit` commands.
import {followsGoClient} from '#core/base/compat.ts'
import {ExitCode, UsageError} from '#core/base/errors.ts'
import {isObject, type Json} from '#core/base/json.ts'
import {isNewerThanKnown, NEWEST_SERIES} from '#core/base/server-versions.ts'
import {shellLine} from '#core/base/text.ts'
import {parseJsonDocument} from '#core/documents/json-file.ts'
import {readNamedText} from '#core/os/files.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ApiError} from '../api/api-error.ts'
import {ErrorCode} from '../api/error-codes.ts'
import {jetstreamVersion, listMissingFeatures} from '../api/requirements.ts'
import type {StreamConfig} from '../api/streams.ts'
import {CONSUMER_FIELDS, withoutPastPause} from '../config/consumer-fields.ts'
import {
  type Fields,
  isZero,
  listRequiredFeatures,
  listUnknownFields,
  sameValue,
  toApiValues,
  unsetValue,
} from '../config/fields.ts'
import {dropIgnoredFields} from '../config/ignored-fields.ts'
import {keptMetadata, withoutServerMetadata} from '../config/metadata.ts'
import {changeStream} from '../config/stream-fields.ts'
import {suggestFields} from '../hints/fields.ts'

/**
 * Tells a complete configuration from a partial one. A complete file has one of the `nameFields`,
 * which hold the name of the stream or consumer, and all of the `completeFields`.
 */
export type Identity = {nameFields: string[]; completeFields: string[]}

export const STREAM_IDENTITY: Identity = {
  nameFields: ['name'],
  completeFields: ['retention', 'storage'],
}
export const CONSUMER_IDENTITY: Identity = {
  nameFields: ['name', 'durable_name'],
  completeFields: ['deliver_policy', 'ack_policy'],
}

/** A consumer can only have one of these. */
const FILTER_FIELDS = ['filter_subject', 'filter_subjects']

/**
 * Applies a file to a configuration. A complete file replaces everything, and a partial one changes
 * only its own fields. Null removes a field. The name never changes, so that one file can be
 * applied to several streams.
 *
 * @returns the configuration, and the fields that the partial file left unchanged
 */
export function applyFileToConfig<T extends Json>(
  before: T,
  file: Json,
  {nameFields, completeFields}: Identity,
  fields: Fields,
) {
  const isComplete =
    nameFields.some((name) => file[name]) && completeFields.every((name) => file[name])
  const base: Json = isComplete ? {} : {...before}
  const replacesFilter = FILTER_FIELDS.some((name) => file[name])
  if (replacesFilter) for (const name of FILTER_FIELDS) delete base[name]

  const config: Json = {...base, ...file}
  // A new maximum age of a stream can change its duplicate window, as it does with --max-age.
  if (!isComplete && 'max_age' in file && !('duplicate_window' in file)) {
    config.duplicate_window = changeStream(before as Json as StreamConfig, {
      max_age: file.max_age,
    }).duplicate_window
  }

  for (const name of nameFields) config[name] = before[name]
  // From a file without `allow_direct`, `nats apply` creates a stream with it, and `stream add` one
  // without it. So the value is kept, and an edit with the same file changes neither stream.
  const keepsAllowDirect = !('allow_direct' in file) && !(isComplete && followsGoClient())
  if (keepsAllowDirect) config.allow_direct = before.allow_direct
  // Not even a complete file ends a pause that it does not mention.
  if (!('pause_until' in file)) config.pause_until = before.pause_until
  // A file never removes the metadata that the server or `apply` has added.
  if (isComplete || 'metadata' in file) {
    config.metadata = {...keptMetadata(before), ...(file.metadata as object | undefined)}
  }

  const hasValueInBase = (name: string) =>
    !isZero(base[name]) && !sameValue(base[name], fields[name] && unsetValue(fields[name], before))
  const kept = Object.keys(withoutServerMetadata(base)).filter(
    (name) => hasValueInBase(name) && !nameFields.includes(name) && !(name in file),
  )
  const present = Object.entries(config).filter(
    ([, value]) => value !== null && value !== undefined,
  )
  return {config: Object.fromEntries(present) as T, kept}
}

/** A configuration from a JSON file, written by `--output` or `info --json`. */
export type ConfigFile = {
  path: string
  config: Json
  /** The `name` at the top level of a file whose configuration is in `config`. */
  name?: string
  /** The stream of a consumer, if the file names it. */
  stream?: string
}

/**
 * Reads a configuration from a file, without the metadata that its server added.
 *
 * @throws CliError (2) if the file does not exist or has no configuration
 */
export function readConfigFile(path: string, fields: Fields, reporter: Reporter): ConfigFile {
  const fileLabel = `--config: ${path}`
  const hint = /\.ya?ml$/i.test(path)
    ? `for a YAML manifest, preview the changes with \`${shellLine`nats diff -f ${path}`}\` and apply them with \`${shellLine`nats apply -f ${path}`}\``
    : undefined
  const document = parseJsonDocument(
    fileLabel,
    readNamedText(path, {name: fileLabel}),
    hint,
    ExitCode.Usage,
  )
  if (!isObject(document)) throw new UsageError(`${fileLabel} is not a JSON object`)

  // The document is the configuration itself, or has it in `config`, as that of `info --json` does.
  // The files of consumers may name their stream, like the requests of the API.
  const {stream_name: stream, ...rest} = document
  const isConsumerFile = fields === CONSUMER_FIELDS
  const namesStream = isConsumerFile && typeof stream === 'string'
  const withoutStream = namesStream ? rest : document
  const nested = isObject(document.config) ? document.config : undefined
  const {config, dropped} = dropIgnoredFields(nested ?? withoutStream, fields)
  if (dropped.length > 0) {
    reporter.inform(
      `${fileLabel}: unknown fields are ignored, as in the Go client: ${dropped.join(', ')}`,
    )
  }

  const hasName = nested && typeof document.name === 'string'
  return {
    path,
    config: withoutPastPause(withoutServerMetadata(toApiValues(config, fields))),
    name: hasName ? (document.name as string) : undefined,
    // The output of `consumer info --json` can be used for any stream.
    stream: namesStream && !nested && !followsGoClient() ? stream : undefined,
  }
}

/** @throws UsageError if the file of a consumer is for another stream */
export function checkStreamOfFile(file: ConfigFile | undefined, stream: string): void {
  if (!file?.stream || file.stream === stream) return
  throw new UsageError(
    `--config: ${file.path}: stream_name is ${file.stream}, but the stream is ${stream}`,
    'correct or remove stream_name',
  )
}

/** @throws UsageError if the file has fields that no known server has, such as misspelt ones */
export function checkKnownFields({path, config}: ConfigFile, fields: Fields): void {
  const unknown = listUnknownFields(config, fields)
  if (unknown.length > 0) {
    throw new UsageError(
      `--config: ${path}: fields unknown to servers up to ${NEWEST_SERIES}: ${unknown.join(', ')}`,
      `${suggestFields(unknown, fields) ?? 'correct or remove them;'} NATS_COMPAT=go would ignore them`,
    )
  }
}

/**
 * Runs `work` unless the file has fields that the server does not know, which old servers drop
 * silently. Servers newer than this program report unknown fields themselves.
 *
 * @param file undefined if the configuration has another origin
 */
export async function withConfigFileChecks<T>(
  api: JetStreamApi,
  file: ConfigFile | undefined,
  fields: Fields,
  work: () => Promise<T>,
): Promise<T> {
  if (!file) return work()

  const version = await jetstreamVersion(api)
  if (!isNewerThanKnown(version)) {
    checkKnownFields(file, fields)
  }

  const tooNew = listMissingFeatures(version, listRequiredFeatures(file.config, fields))
  if (tooNew.length > 0) {
    throw new UsageError(
      `--config: ${file.path}: server version ${version} does not support ${tooNew.join(', ')}`,
    )
  }

  try {
    return await work()
  } catch (error) {
    // Servers since 2.12 report an unknown field as "invalid JSON".
    if (!(error instanceof ApiError) || error.errCode !== ErrorCode.InvalidJSON) throw error
    throw new UsageError(`--config: ${file.path}: ${error.message}`)
  }
}
