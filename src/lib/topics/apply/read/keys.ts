import {CliError, UsageError} from '#core/base/errors.ts'
import type {YamlEntry} from '#core/documents/yaml.ts'
import {checkNewKey} from '#topics/kv/entry.ts'
import {type FileSource, readTextValue} from './values.ts'

/**
 * The wanted values of the keys of a bucket. They can be secrets, so no error or plan contains
 * them.
 */
export type Keys = Map<string, Buffer>

/**
 * The largest payload that any server can be configured for. `planKeys` checks the limit of the
 * server in use.
 */
export const MAX_VALUE_SIZE = 64 * 2 ** 20

const EXPECTED_FORMS = 'the value must be a string, {file: PATH} or {env: NAME}; put JSON in quotes'

export type KeySource = Omit<FileSource, 'dialect'> & {
  /**
   * Reads a file with a value. Its path is relative to the file that names it.
   *
   * @throws CliError
   */
  readBytes: (path: string) => Buffer
}

/**
 * Reads the values of keys, with the files and variables that they name. Errors are added to the
 * document.
 */
export function readKeys(source: KeySource, entry: YamlEntry): Keys {
  const {document} = source
  const keys: Keys = new Map()
  if (document.isNull(entry)) return keys

  for (const item of document.entries(entry, 'keys').values()) {
    const value = isValidKey(source, item) && readValue(source, item)
    if (value) keys.set(item.key, value)
  }

  return keys
}

function isValidKey({document}: KeySource, {key, keyAt}: YamlEntry): boolean {
  try {
    checkNewKey(key)
    return true
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    document.addFault(keyAt, `${error.detail}; ${error.hint}`)
    return false
  }
}

function readValue(source: KeySource, entry: YamlEntry): Buffer | undefined {
  const {document, env} = source
  const {at} = entry
  const name = `keys.${entry.key}`

  const fault = (problem: string) => {
    document.addFault(at, `${name}: ${problem}`)
    return undefined
  }

  if (document.isNull(entry)) return fault('there is no value; write "" for an empty one')
  // The usual errors about lists and YAML tags (an unquoted `!secret`) could contain the value.
  if (document.isList(entry) || /^!./.test(entry.node?.tag ?? '')) return fault(EXPECTED_FORMS)

  if (!document.isMapping(entry)) {
    const text = readTextValue(source, entry, name)
    return text === undefined ? undefined : Buffer.from(text)
  }

  const [reference, ...others] = document.entries(entry, name).values()
  if (!reference || document.isNull(reference)) return fault(EXPECTED_FORMS)

  const text = readTextValue(source, reference, name)
  if (!text || others.length > 0) return fault(EXPECTED_FORMS)

  if (reference.key === 'env') {
    const value = env[text]
    return value ? Buffer.from(value) : fault(`the variable ${text} is not set, or empty`)
  }

  if (reference.key !== 'file') return fault(EXPECTED_FORMS)
  try {
    return source.readBytes(text)
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return fault(error.message)
  }
}
