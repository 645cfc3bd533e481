import {dirname, resolve} from 'node:path'
import {CliError, UsageError} from '#core/base/errors.ts'
import {isObject, type Json} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {YamlDocument} from '#core/documents/yaml.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import {withoutPastPause} from '#core/jetstream/config/consumer-fields.ts'
import {ownMetadata} from '#core/jetstream/config/metadata.ts'
import {APPLY_FIELDS_KEY} from '#core/jetstream/config/set-marks.ts'
import {inputName, readInputText} from '#core/message/stdin.ts'
import {readNamedBytes} from '#core/os/files.ts'
import {forwardTo, type Reporter} from '#core/output/reporter.ts'
import {overrideFields} from '../config/configure.ts'
import {formatAssetTitle} from '../config/defaults.ts'
import type {LocatedDeclaration} from './declaration.ts'
import {expandPath} from './files.ts'
import {type FileReading, listsNoStreams, readRoot} from './format.ts'
import {type Keys, MAX_VALUE_SIZE} from './keys.ts'
import {describeOverrides} from './overrides.ts'
import {type FileCandidate, selectFiles} from './select-files.ts'
import {findSizeProblem, MAX_FILE_BYTES, MAX_VALUE_FILES_BYTES, SPLIT_HINT} from './size.ts'
import {selectTarget} from './targets.ts'
import type {Protection} from './values.ts'

const HINT = 'nats help apply-files describes the files'
const TEMPLATE_HINT = 'render Helm templates first: helm template CHART | nats diff -f -'
const MAX_SHOWN = 30

/** What the files say about a stream or consumer. */
export type WantedEntry = Protection & {
  /** The wanted fields. */
  config: Json
  /** The files have only consumers, keys or a protection for it, so it may be defined elsewhere. */
  hasOnlyAdditions?: boolean
  /** The files have a pause that has ended, which `config` omits. */
  hasPastPause?: boolean
  /** The fields for its metadata; see reset.ts. */
  record?: string[]
  /** The fields in `config` whose reset needs `--allow-delete`. */
  riskyResets?: string[]
}
/** Without `config`, only the consumers of the stream are in the files. */
export type WantedStream = Partial<WantedEntry> & {consumers: Map<string, WantedEntry>; keys?: Keys}
/** By the name of the stream. */
export type Wanted = Map<string, WantedStream>

type Options = {
  env: NodeJS.ProcessEnv
  /** Receives notices, for example about ignored fields. */
  reporter: Reporter
  /** Reads only the manifests for Kubernetes of this account. */
  account?: string
  /** The context in use. A file for another context is refused. */
  context?: string
  /** Whether files may define nothing, if one of them says `streams: []`. */
  mayBeEmpty?: boolean
  /** Receives the paths of files with values of keys. */
  opened?: (file: string) => void
  /** Adds up the sizes of those files. */
  valueFiles?: {bytes: number}
}

/**
 * Reads files, folders and stdin (`-`). The fields of a later file override those of an earlier one
 * for the same name.
 *
 * @throws UsageError with all errors, each with file, line and column; or if the files define
 *   nothing
 */
export async function readManifests(paths: string[], options: Options): Promise<Wanted> {
  const candidates: ParsedFile[] = []
  const reading = {...options, valueFiles: {bytes: 0}}
  for (const [argument, path] of paths.entries()) {
    for (const file of expandPath(path)) {
      candidates.push(await readCandidate(file, path, argument, reading))
    }
  }

  const notes = new Set<string>()
  const files = selectFiles(
    candidates,
    forwardTo(({text}) => notes.add(text)),
  )
  for (const file of files) {
    if (file.error) throw file.error
    for (const note of file.notes) notes.add(note)
  }

  const selected = selectTarget(
    files.flatMap(({declarations}) => declarations),
    options.account,
  )
  const problems = [...files.flatMap((file) => file.problems), ...listNameProblems(selected)]

  if (problems.length > 0) {
    const more = problems.length - MAX_SHOWN
    const shown = more > 0 ? [...problems.slice(0, MAX_SHOWN), `and ${more} more`] : problems
    throw new UsageError(
      shown.join('\n'),
      files.some((file) => file.isTemplate) ? TEMPLATE_HINT : HINT,
    )
  }

  for (const note of notes) options.reporter.notice(note)
  if (selected.length === 0) checkMayBeEmpty(files, paths, options)

  for (const warning of describeOverrides(selected, paths)) options.reporter.warn(warning)
  return merge(selected)
}

/** @throws UsageError unless the files are meant to delete a set */
function checkMayBeEmpty(files: ParsedFile[], paths: string[], {mayBeEmpty}: Options): void {
  const isMeantEmpty =
    files.some((file) => file.listsNoStreams) &&
    files.every(({declarations}) => declarations.length === 0)
  if (isMeantEmpty && mayBeEmpty) return
  throw new UsageError(
    `${paths.map(inputName).join(', ')}: no streams, consumers or buckets found`,
    isMeantEmpty ? 'to delete all resources of a set, run apply with --set NAME --prune' : HINT,
  )
}

/** Errors and notices are kept until it is known whether the file is configuration. */
type ParsedFile = Omit<FileCandidate, 'declarations'> & {
  declarations: LocatedDeclaration[]
  problems: string[]
  notes: string[]
  listsNoStreams?: boolean
  isTemplate?: boolean
  error?: CliError
}

async function readCandidate(
  file: string,
  path: string,
  argument: number,
  options: Options,
): Promise<ParsedFile> {
  const notes: string[] = []
  const valueFiles: string[] = []
  const candidate = {file, path, notes, valueFiles}

  const opened = (valueFile: string) => {
    valueFiles.push(valueFile)
    options.opened?.(valueFile)
  }

  try {
    const text = await readInputText(file, {name: inputName(file), maxSize: MAX_FILE_BYTES})
    const {declarations, problems, listsNoStreams} = readFile(text, file, {
      ...options,
      opened,
      reporter: forwardTo(({text}) => notes.push(text)),
    })

    const withArgument = declarations.map((one) => ({...one, file, argument}))
    return {
      ...candidate,
      declarations: withArgument,
      problems,
      listsNoStreams,
      isTemplate: problems.length > 0 && isTemplate(text),
    }
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return {...candidate, declarations: [], problems: [], error}
  }
}

/**
 * Whether a text is a Helm template. Subject transforms also have functions in braces, such as
 * `{{wildcard(1)}}`.
 */
const isTemplate = (text: string) =>
  /\{\{(-|\s*([.$]|\/\*|(if|range|with|include|end|template|define|toYaml)\b))/.test(text)

/** Reads the documents of a file. `problems` are its errors. */
export function readFile(
  text: string,
  file: string,
  {env, reporter, context, opened, valueFiles = {bytes: 0}}: Options,
): {
  declarations: Omit<LocatedDeclaration, 'file' | 'argument'>[]
  problems: string[]
  listsNoStreams?: boolean
} {
  const shown = file === '-' ? 'stdin' : file
  const sizeProblem = findSizeProblem(text)
  if (sizeProblem) return {declarations: [], problems: [`${shown} ${sizeProblem}; ${SPLIT_HINT}`]}

  try {
    const document = YamlDocument.ofMany(text, shown, HINT)
    const readBytes = (path: string) => {
      const target = resolve(file === '-' ? '.' : dirname(file), path)
      opened?.(target)
      if (valueFiles.bytes <= MAX_VALUE_FILES_BYTES) {
        const bytes = readNamedBytes(target, {name: quote(path), maxSize: MAX_VALUE_SIZE})
        valueFiles.bytes += bytes.length
        if (valueFiles.bytes <= MAX_VALUE_FILES_BYTES) return bytes
      }
      throw new UsageError(
        'the files of all values are larger than 1 GiB; apply them in several runs',
      )
    }

    const source: FileReading = {
      document,
      env,
      context,
      readBytes,
      reporter: reporter.withPrefix(`${shown}: `),
    }

    const declarations = document.roots.flatMap((root) => readRoot(source, root))
    return {
      declarations: declarations.map((one) => ({...one, place: document.place(one.at)})),
      problems: document.faults,
      listsNoStreams:
        declarations.length === 0 && document.roots.some((root) => listsNoStreams(document, root)),
    }
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    return {declarations: [], problems: [error.detail]}
  }
}

/** Errors in names, each with its place. */
function listNameProblems(all: LocatedDeclaration[]): string[] {
  const latestByTitle = new Map<string, LocatedDeclaration>()
  return all.flatMap((declaration) => {
    const {stream, consumer, config, place} = declaration
    const name = formatAssetTitle(declaration)
    const hasTwoNames =
      consumer !== undefined && config.durable_name && config.durable_name !== consumer
    const problem =
      findInvalidName(stream, consumer) ??
      (hasTwoNames
        ? 'name and durable_name must be the same'
        : findRepetition(name, declaration, latestByTitle.get(name)))
    latestByTitle.set(name, declaration)
    return problem ? [`${place}: ${problem}`] : []
  })
}

/**
 * Refuses a name that is repeated in a file, or in subfolders or resources that may be for
 * different environments.
 */
function findRepetition(
  name: string,
  {file, argument, resource}: LocatedDeclaration,
  earlier: LocatedDeclaration | undefined,
): string | undefined {
  if (earlier?.argument !== argument) return undefined
  if (earlier.file === file) return `${name} is in this file twice`
  if (resource && earlier.resource && resource !== earlier.resource) {
    return `${name} is also in the resource ${earlier.resource} (${earlier.place}); pass only the files for one of them`
  }
  if (dirname(earlier.file) === dirname(file)) return undefined
  return `${name} is also in another folder (${earlier.place}); pass the folders one by one: -f base -f prod`
}

/** Later fields override earlier ones. */
function merge(all: LocatedDeclaration[]): Wanted {
  const wanted: Wanted = new Map()
  const defined = new Set(all.filter(({kind}) => kind !== 'addition').map(formatAssetTitle))
  for (const {stream, consumer, config, keys, ...protection} of all) {
    const wantedStream = wanted.getOrInsert(stream, {consumers: new Map()})
    const {name: _, ...fields} = withoutPastPause(config)
    if (isObject(fields.metadata)) {
      // Only the server has the current record. The output of `stream info` has an old one.
      const {[APPLY_FIELDS_KEY]: _, ...metadata} = ownMetadata(fields)
      fields.metadata = metadata
    }
    const hasOnlyAdditions = !defined.has(formatAssetTitle({stream, consumer}))

    if (consumer === undefined) {
      overrideProtection(wantedStream, protection)
      wantedStream.config = overrideFields(wantedStream.config, fields)
      wantedStream.hasOnlyAdditions = hasOnlyAdditions
      if (keys) wantedStream.keys = new Map([...(wantedStream.keys ?? []), ...keys])
    } else {
      const wantedConsumer = wantedStream.consumers.getOrInsert(consumer, {
        config: {durable_name: consumer},
      })
      overrideProtection(wantedConsumer, protection)
      wantedConsumer.config = overrideFields(wantedConsumer.config, fields)
      wantedConsumer.hasOnlyAdditions = hasOnlyAdditions
      wantedConsumer.hasPastPause ||= 'pause_until' in config && !('pause_until' in fields)
    }
  }
  return wanted
}

function overrideProtection(item: Protection, {preventUpdate, preventDelete}: Protection): void {
  if (preventUpdate !== undefined) item.preventUpdate = preventUpdate
  if (preventDelete !== undefined) item.preventDelete = preventDelete
}

function findInvalidName(stream: string, consumer: string | undefined): string | undefined {
  try {
    if (stream === '') {
      return consumer === undefined ? 'the name is missing' : 'the name of the stream is missing'
    }
    checkName('stream', stream)
    if (consumer === '') return 'the name of the consumer is missing'
    if (consumer !== undefined) checkName('consumer', consumer)
    return undefined
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    return error.detail
  }
}
