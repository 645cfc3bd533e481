// What `stream edit` and `consumer edit` share: their flags, and how an editor or a file changes a
// configuration. The second half reads and checks the file of --config, also for `add`.
import {followsGoClient} from '#core/base/compat.ts'
import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {isObject, type Json} from '#core/base/json.ts'
import {isNewerThanKnown, NEWEST_SERIES} from '#core/base/server-versions.ts'
import {shellLine} from '#core/base/text.ts'
import {parseJsonDocument} from '#core/documents/json-file.ts'
import {dryRunFlag, Flags, force, globalFlags, textFlag} from '#core/flags/flags.ts'
import {readNamedText} from '#core/os/files.ts'
import {shouldAsk} from '#core/output/prompt/questions.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isOutputTerminal} from '#core/output/terminal.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ApiError} from '../api/api-error.ts'
import {
  type LossFlags,
  type LossRecord,
  reportForecasts,
  toLossRecord,
} from '../api/destructive/announcement.ts'
import {ErrorCode} from '../api/error-codes.ts'
import {jetstreamVersion, listMissingFeatures} from '../api/requirements.ts'
import type {StreamConfig} from '../api/streams.ts'
import {CONSUMER_FIELDS, withoutPastPause} from '../config/consumer-fields.ts'
import {
  checkConfig,
  type Difference,
  type Fields,
  isZero,
  listRequiredFeatures,
  sameValue,
  toApiValues,
  unknownFields,
  unsetValue,
} from '../config/fields.ts'
import {dropIgnoredFields} from '../config/ignored-fields.ts'
import {serverMetadata, withoutServerMetadata} from '../config/metadata.ts'
import {changeStream} from '../config/stream-fields.ts'
import type {About} from '../config/yaml.ts'
import {suggestFields} from '../hints/fields.ts'
import type {ChangeDialog, Edited} from './review.ts'

/** Flags that `stream edit` and `consumer edit` share. */
export const changeFlags = (kind: 'stream' | 'consumer') => ({
  config: textFlag(
    'FILE',
    `Read all or part of the configuration from a file, such as the output of \`${kind} info --json\` or a file of \`apply\``,
  ),
  interactive: Flags.boolean({
    char: 'i' as const,
    allowNo: true,
    summary:
      'Edit the configuration as YAML in $VISUAL, $EDITOR or vi (the default in a terminal without other flags)',
  }),
  'dry-run': dryRunFlag('Show the differences without applying them'),
  force,
})

/**
 * Whether to open the editor: if the user asks for it, or gives no settings on a terminal.
 *
 * @param given the names of all flags
 */
export function wantsEditor(given: Set<string>, interactive?: boolean): boolean {
  const nonSettingFlags = ['all', 'force', ...Object.keys(globalFlags)]
  return (
    interactive ??
    (shouldAsk('optional') &&
      isOutputTerminal() &&
      [...given].every((name) => nonSettingFlags.includes(name)))
  )
}

/**
 * Help text of both commands.
 *
 * @param names the fields that mark a file as a complete configuration
 * @param exception from the rule for missing fields
 */
export const changeDescription = (names: string, exception = '') =>
  `Only settings given by flags are changed. A file with the ${names} replaces the whole configuration, and missing fields get the server's defaults${exception}. Any other file changes only the fields it contains; null removes a field. --dry-run exits with code 10 if there are differences, otherwise with 0. The server cannot refuse an outdated edit, so one of two simultaneous edits can be lost.`

/** A stream or consumer to edit. */
export type ChangedAsset<T> = {
  /** `Stream ORDERS` */
  title: string
  before: T
  fields: Fields
  identity: Identity
  /** Gives the comment above a field in the editor. */
  about: About
}

/** The result of an edit with --dry-run. */
export type EditPreview = {differences: Difference[]} & Partial<LossRecord>

type EditFlags = LossFlags & {file?: ConfigFile; interactive?: boolean}

/**
 * Applies a file or an edited text to a configuration, and calls `save` with the result.
 *
 * @returns the new information; undefined if nothing differs
 * @throws CliError (10) for a dry run with differences; UsageError for an invalid configuration
 */
export async function changeConfig<T extends Json, Info>(
  dialog: ChangeDialog,
  api: JetStreamApi,
  asset: ChangedAsset<T>,
  flags: EditFlags,
  save: (config: T) => Promise<Edited<Info>>,
): Promise<Info | undefined> {
  const {title, before, fields, identity} = asset
  const saveOrReport = async (config: T): Promise<Info | undefined> => {
    const {info, differences, forecast, announcement} = await save(config)
    // Only a change that was sent has an announcement. Otherwise, a forecast means a dry run with
    // differences, and none that nothing differs.
    if (announcement) return info
    if (!forecast) {
      const isSilent = flags['dry-run'] && followsGoClient()
      if (!isSilent) dialog.show('No difference in configuration', flags)
      return undefined
    }

    reportForecasts([forecast], dialog.reporter.evenWithJson())
    const result: EditPreview = {differences, ...toLossRecord(forecast.loss)}
    throw new CliError(`${title} would change`, {exitCode: ExitCode.Different, result})
  }

  const {file, interactive} = flags
  if (interactive) return editInEditor(api, asset, saveOrReport)
  if (!file) return saveOrReport(before)

  const {config, kept} = applyFileToConfig(before, file.config, identity, fields)
  if (kept.length > 0) {
    dialog.reporter.inform(`${file.path} is a partial configuration; unchanged: ${kept.join(', ')}`)
  }

  return withConfigFileChecks(api, file, fields, () => saveOrReport(config))
}

/**
 * Opens the complete configuration as YAML in an editor. Fields removed from the text are removed.
 */
async function editInEditor<T extends Json, Info>(
  api: JetStreamApi,
  {title, before, fields, identity: {nameFields}, about}: ChangedAsset<T>,
  save: (config: T) => Promise<Info | undefined>,
): Promise<Info | undefined> {
  const [{configFromYaml, configToYaml}, {editText}] = await Promise.all([
    import('../config/yaml.ts'),
    import('#core/output/programs.ts'),
  ])
  const server = await jetstreamVersion(api)
  const text = configToYaml(withoutServerMetadata(before), fields, {server, about})

  const parseEdited = (edited: string) => {
    const config = configFromYaml(edited, fields)
    const changed = nameFields.find((name) => (config[name] ?? '') !== (before[name] ?? ''))
    if (changed) {
      throw new UsageError(
        `${changed} cannot be changed; it must stay ${JSON.stringify(before[changed] ?? '')}`,
      )
    }

    const unknownBefore = unknownFields(before, fields)
    const unknown = unknownFields(config, fields).find((path) => !unknownBefore.includes(path))
    if (unknown) throw new UsageError(`unknown field: ${unknown}`, suggestFields([unknown], fields))

    const whole = {
      ...config,
      metadata: {...serverMetadata(before), ...(config.metadata as object | undefined)},
    }
    checkConfig(whole, fields, before)
    return whole as Json as T
  }

  return editText({file: `${before.name}.yaml`, text, what: title}, parseEdited, save)
}

/**
 * `nameFields` identify a stream or consumer. A file with one of them and with all `completeFields`
 * is a complete configuration.
 */
type Identity = {nameFields: string[]; completeFields: string[]}

export const STREAM_IDENTITY: Identity = {
  nameFields: ['name'],
  completeFields: ['retention', 'storage'],
}
export const CONSUMER_IDENTITY: Identity = {
  nameFields: ['name', 'durable_name'],
  completeFields: ['deliver_policy', 'ack_policy'],
}

/** A consumer can only have one of these. */
const FILTERS = ['filter_subject', 'filter_subjects']

/**
 * Applies a file to a configuration. A file with a name and the main policies replaces everything;
 * a partial one changes only its own fields. Null removes a field. The name never changes, so that
 * one file can be applied to several streams.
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
  if (FILTERS.some((name) => file[name])) for (const name of FILTERS) delete base[name]

  // The rest corrects single fields of this result.
  const config: Json = {...base, ...file}
  // The window must follow a new maximum age, as after --max-age. Only streams have these fields.
  if (!isComplete && 'max_age' in file && !('duplicate_window' in file)) {
    config.duplicate_window = changeStream(before as Json as StreamConfig, {
      max_age: file.max_age,
    }).duplicate_window
  }

  for (const name of nameFields) config[name] = before[name]
  // For a file without this field, `apply` allows direct gets and `add` does not. Keeping the
  // present value lets both kinds of file be used again without a difference.
  const keepsDirect = !('allow_direct' in file) && !(isComplete && followsGoClient())
  if (keepsDirect) config.allow_direct = before.allow_direct
  // Not even a complete file ends a pause that it does not mention.
  if (!('pause_until' in file)) config.pause_until = before.pause_until
  // A file never removes the metadata that the server has added.
  if (isComplete || 'metadata' in file) {
    config.metadata = {...serverMetadata(before), ...(file.metadata as object | undefined)}
  }

  const isSet = (name: string) =>
    !isZero(base[name]) && !sameValue(base[name], fields[name] && unsetValue(fields[name], before))
  const kept = Object.keys(withoutServerMetadata(base)).filter(
    (name) => isSet(name) && !nameFields.includes(name) && !(name in file),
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
  /** The name beside the `config` of the file. */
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
  const name = `--config: ${path}`
  const hint = /\.ya?ml$/i.test(path)
    ? `for a YAML manifest, preview the changes with \`${shellLine`nats diff -f ${path}`}\` and apply them with \`${shellLine`nats apply -f ${path}`}\``
    : undefined
  const document = parseJsonDocument(name, readNamedText(path, {name}), hint, ExitCode.Usage)
  if (!isObject(document)) throw new UsageError(`${name} is not a JSON object`)

  // The document is the configuration itself, or has it in `config`, as that of `info --json` does.
  // The files of consumers may name their stream, like the requests of the API.
  const {stream_name: stream, ...rest} = document
  const hasStream = fields === CONSUMER_FIELDS && typeof stream === 'string'
  const withoutStream = hasStream ? rest : document
  const nested = isObject(document.config) ? document.config : undefined
  const {config, dropped} = dropIgnoredFields(nested ?? withoutStream, fields)
  if (dropped.length > 0) {
    reporter.inform(
      `${name}: unknown fields are ignored, as in the Go client: ${dropped.join(', ')}`,
    )
  }

  const hasName = nested && typeof document.name === 'string'
  return {
    path,
    config: withoutPastPause(withoutServerMetadata(toApiValues(config, fields))),
    name: hasName ? (document.name as string) : undefined,
    // The output of `consumer info --json` can be used for any stream.
    stream: hasStream && !nested && !followsGoClient() ? stream : undefined,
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

/** "invalid JSON": the error of servers 2.12 and newer for an unknown field. */
const INVALID_JSON = ErrorCode.InvalidJSON

/** @throws UsageError if the file has fields that no known server has, such as misspelt ones */
export function checkKnownFields({path, config}: ConfigFile, fields: Fields): void {
  const unknown = unknownFields(config, fields)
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
    if (!(error instanceof ApiError) || error.errCode !== INVALID_JSON) throw error
    throw new UsageError(`--config: ${file.path}: ${error.message}`)
  }
}
