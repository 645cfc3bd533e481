import {CliError, ExitCode} from '#core/base/errors.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {YamlDocument, type YamlEntry} from '#core/documents/yaml.ts'
import {catchFieldErrors, readFlagValue, type YamlFlag} from '#core/documents/yaml-flags.ts'
import {readNamedText} from '#core/os/files.ts'
import {connection, credential, request} from './connection.ts'
import {deadLetters} from './dead-letters.ts'
import {jetstream} from './jetstream.ts'
import type {MonitoringCheck, Task} from './run.ts'
import {meta, server} from './servers.ts'
import {consumer, kv, message, stream} from './streams.ts'
import type {GivenOption} from './zero-threshold.ts'

export type CheckJob = Task & {
  name: string
  /** The properties that were read as 0. */
  zeros: GivenOption[]
}

/** In bytes; enough for thousands of checks. */
const MAX_SIZE = 2 ** 20

/**
 * Reads the checks of `server check all` and the exporter from a file (see docs/guides/checks.md).
 *
 * @param findSettings returns the connection settings of a context.
 * @throws CliError when the file does not exist or cannot be read
 * @throws UsageError with all mistakes in the file, and where they are
 */
export async function readChecks(
  path: string,
  findSettings: (context: string | undefined) => Promise<Settings>,
) {
  const text = readNamedText(path, {maxSize: MAX_SIZE, absentCode: ExitCode.NotFound})
  const document = new YamlDocument(text, path, 'nats help checks describes this file')
  const file = document.entries(document.root, 'a configuration')
  document.checkKeys(file, ['context', 'checks'], 'a configuration')

  const listed = file.get('checks')
  if (!listed) {
    document.addFault(document.root.at, 'the configuration needs a list named "checks"')
  }

  /** Checks of the same context share their settings, and thereby a connection. */
  const settingsByContext = new Map<string | undefined, Promise<Settings>>()
  /** Without an entry, it uses the default. Returns undefined if the entry has a mistake. */
  const readContextSettings = async (
    context: YamlEntry | undefined,
  ): Promise<Settings | undefined> => {
    const name = context && document.text(context, 'context')
    if (context && name === undefined) return undefined

    const settings = settingsByContext.getOrInsertComputed(name, () => findSettings(name))
    return settings.catch((error) => {
      if (!context || !(error instanceof CliError)) throw error
      document.addFault(context.at, error.message)
      return undefined
    })
  }

  const jobs: CheckJob[] = []
  const names: {name: string; at: number}[] = []
  for (const item of listed ? document.items(listed, 'checks', '- name: orders') : []) {
    const fields = document.entries(item, 'a check')
    document.checkKeys(fields, ['name', 'kind', 'context', 'properties'], 'a check')
    for (const field of ['name', 'kind']) {
      if (!fields.has(field)) document.addFault(item.at, `a check has a ${field}`)
    }

    const nameField = fields.get('name')
    const kindField = fields.get('kind')
    const kind =
      kindField && document.oneOf(kindField, 'kind', Object.keys(KINDS) as (keyof typeof KINDS)[])
    const name = nameField && document.text(nameField, 'name')
    const settings = await readContextSettings(fields.get('context') ?? file.get('context'))
    const properties =
      kind && (await readProperties(document, kind, fields.get('properties'), item.at))
    if (!properties || name === undefined || !settings) continue

    jobs.push({name, check: KINDS[kind], ...properties, settings})
    names.push({name, at: item.at})
  }

  document.checkNames(names, 'checks')
  document.throwFaults()
  return jobs
}

/**
 * Reads the properties of a check, which are the flags of its command.
 *
 * @param at the position of the check in the file, for error messages
 * @returns undefined if some are invalid
 */
async function readProperties(
  document: YamlDocument,
  kind: keyof typeof KINDS,
  entry: YamlEntry | undefined,
  at: number,
) {
  const check: MonitoringCheck = KINDS[kind]
  const properties = entry ? document.entries(entry, 'properties') : new Map<string, YamlEntry>()
  const flags = check.flags as unknown as {
    [name: string]: YamlFlag & {required?: boolean; default?: unknown}
  }
  document.checkKeys(properties, Object.keys(flags), `a check of kind ${kind}`)

  // oclif's type of flags includes `json`.
  const options: {[name: string]: unknown; json: undefined} = {json: undefined}
  const zeros: GivenOption[] = []
  let isComplete = true
  for (const [name, flag] of Object.entries(flags)) {
    const property = properties.get(name)
    options[name] = property ? await readFlagValue(document, property, flag) : flag.default
    if (!property && flag.required) {
      document.addFault(entry?.keyAt ?? at, `a check of kind ${kind} needs the property ${name}`)
    }
    if (options[name] === undefined && (property || flag.required)) isComplete = false

    const value = options[name]
    if (property && value === 0) zeros.push({name, value, text: document.text(property, name)})
  }

  if (!isComplete) return undefined
  const prepared = await catchFieldErrors(document, properties, at, () => check.prepare(options))
  return prepared && {prepared, zeros}
}

const KINDS = {
  connection,
  consumer,
  credential,
  'dead-letters': deadLetters,
  jetstream,
  kv,
  message,
  meta,
  request,
  server,
  stream,
} satisfies {
  [kind: string]: MonitoringCheck
}
