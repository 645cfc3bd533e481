// This file reads all passwords, tokens, credentials and TLS files. A "location" says where a
// secret is: it is a path, or a URL such as env://NAME. The settings user, password and token
// normally hold the secret itself. They are read as a location only if they are a "reference",
// which is unlikely to be a password: env://, file://, op://, data:, or a path like /dev/stdin.

import {decodeText} from '#core/base/decode-text.ts'
import {CliError, UsageError} from '#core/base/errors.ts'
import {MASK} from '#core/base/secrets.ts'
import {truncate} from '#core/base/text.ts'
import {identifyReadOnceFile, readWhole} from '#core/os/files.ts'
import {describeSource, type Setting, type Settings} from '../settings/settings.ts'
import {hasFact, listSettings, type SettingName} from '../settings/table.ts'
import {DESCRIPTOR, describeReadError, filePath, NOT_A_FILE, shownLocation} from './location.ts'

/**
 * 1Password runs once for a setting, because it may be slow or ask the user. The key is the setting
 * object, so a copy of a setting would run it again.
 */
const passwordManagerOutputs = new WeakMap<Setting, Promise<string>>()

/**
 * Returns a function that reads the location of a setting: a path, file://…, data:…, env://NAME,
 * op://… or nsc://…. A regular file is read with each call, because it may have been renewed.
 *
 * @throws UsageError if it cannot be read; so does the function
 */
export async function openSecret(setting: Setting, name: SettingName): Promise<() => string> {
  const {value} = setting
  const where = describeSource(setting, name)
  const [, scheme] = value.match(/^(data|env(?=:\/\/)|op|nsc):/) ?? []

  // The setting `nsc` always names a user of nsc, even without the scheme.
  const store = name === 'nsc' ? 'nsc' : scheme
  switch (store) {
    case 'data':
      return () => decodeDataUrl(value, where)
    case 'env': {
      const variable = value.slice('env://'.length)
      const text = process.env[variable]
      if (!text) {
        throw new UsageError(`${where}: the variable ${truncate(variable, 100)} is not set`)
      }
      return () => text
    }
    case 'op': {
      const {runCredentialProgram} = await import('../credential-stores/programs.ts')
      const hint = 'install the 1Password command line, or give a file'
      const output =
        passwordManagerOutputs.get(setting) ??
        runCredentialProgram(where, 'op', ['read', value], hint)
      passwordManagerOutputs.set(setting, output)
      const secret = await output
      return () => secret
    }
    case 'nsc': {
      const {credsOfNsc} = await import('../credential-stores/programs.ts')
      const pathOrReader = await credsOfNsc(where, setting)
      return typeof pathOrReader === 'string' ? openFile(pathOrReader, where) : pathOrReader
    }
    default:
      return openFile(value, where, hasFact(name, 'inline'))
  }
}

function openFile(location: string, where: string, mayBeSecretItself = false): () => string {
  const firstText = readLocation(location, where, mayBeSecretItself)
  if (isReadableOnce(location)) return () => firstText

  return () => {
    const text = readLocation(location, where, mayBeSecretItself)
    // A file that is being replaced must not count as "no password" or "no authority".
    if (text !== '' || firstText === '') return text
    throw new UsageError(`${where}: ${shownLocation(location, mayBeSecretItself)} is empty`)
  }
}

const TEXT_SECRETS = listSettings('text')
export const isReference = (text: string): boolean =>
  /^((env|file|op):\/\/|data:[^,]*,)/.test(text) || DESCRIPTOR.test(text)

/**
 * The secret that a user, password or token stands for. A reference is returned as it is if it
 * cannot be read, or only by running a program or using up a pipe.
 */
export function peekSecret(text: string): string {
  if (!isReference(text) || text.startsWith('op://') || isReadableOnce(text)) return text
  const [, variable] = /^env:\/\/(.*)/s.exec(text) ?? []
  if (variable !== undefined) return withoutLineEnd(process.env[variable] || text)
  try {
    const read = text.startsWith('data:') ? decodeDataUrl : readLocation
    return withoutLineEnd(read(text, ''))
  } catch (error) {
    if (error instanceof UsageError) return text
    throw error
  }
}

const withoutLineEnd = (text: string) => text.replace(/(\r?\n)+$/, '')

/** The secret that each reference had when it was last read, which is that of the last login. */
const lastReadSecrets = new WeakMap<Setting, string>()

/**
 * Returns a function that replaces user, password and token by the secrets that they refer to.
 *
 * @param prefersLastLogin uses the secrets of the last login, because a file may already have a new
 *   password that the server does not accept yet
 */
export async function openTextSecrets(
  settings: Settings,
  {prefersLastLogin = false} = {},
): Promise<() => Settings> {
  const readers: [(typeof TEXT_SECRETS)[number], () => Setting][] = []
  for (const name of TEXT_SECRETS) {
    const setting = settings[name]
    if (!setting || !isReference(setting.value)) continue
    const lastSecret = prefersLastLogin ? lastReadSecrets.get(setting) : undefined
    const read = lastSecret === undefined ? await openSecret(setting, name) : () => lastSecret
    const readSetting = () => {
      const value = withoutLineEnd(read())
      lastReadSecrets.set(setting, value)
      return {...setting, value}
    }
    readers.push([name, readSetting])
  }

  return () => {
    const current = {...settings}
    for (const [name, read] of readers) current[name] = read()
    return current
  }
}

/** Whether a value names a secret in nsc or 1Password. These programs may ask the user. */
export const needsProgram = (setting?: Setting): boolean => /^(nsc|op):/.test(setting?.value ?? '')

/** The names of the settings whose secret is in 1Password. */
export const listPasswordManagerSettings = (settings: Settings) =>
  listSettings('text', 'location').filter((name) => settings[name]?.value.startsWith('op://'))

export const hasAskedPasswordManager = (setting: Setting): boolean =>
  passwordManagerOutputs.has(setting)

/** Whether a location can be read only once, like a pipe or /dev/stdin. */
export function isReadableOnce(location?: string): boolean {
  try {
    return location !== undefined && identifyReadOnceFile(filePath(location)) !== undefined
  } catch {
    // It is reported when the secret is needed.
    return false
  }
}

/** The content of a data: URL, which is how contexts embed files. */
function decodeDataUrl(url: string, where: string): string {
  const [, head = '', body = ''] = url.match(/^data:([^,]*),(.*)$/s) ?? []
  if (head.endsWith(';base64')) return decodeSecret(Buffer.from(body, 'base64'))
  try {
    return decodeSecret(Buffer.from(decodeURIComponent(body)))
  } catch {
    throw new UsageError(`${where}: the data: URL has an invalid %`, 'write % as %25')
  }
}

/**
 * Reads a file or pipe. Errors mask a location that may be a secret.
 *
 * @param where the flag, variable or context that has the location, for errors
 * @param mayBeSecretItself true for a setting like --seed. Errors then show the location only if it
 *   looks like a path.
 */
export function readLocation(location: string, where: string, mayBeSecretItself = false): string {
  const shown = shownLocation(location, mayBeSecretItself)
  try {
    return readFileOrPipe(filePath(location), shown)
  } catch (error) {
    if (error instanceof CliError) throw new UsageError(`${where}: ${error.message}`)
    const looksLikePath = shown !== MASK
    if (looksLikePath) {
      throw new UsageError(`${where}: cannot read ${shown}: ${describeReadError(error)}`)
    }
    throw new UsageError(`${where}: ${NOT_A_FILE}`, 'give the secret in a file, or as env://NAME')
  }
}

/** What was read from pipes. It outlasts a command, because the commands of a shell share them. */
const pipeContents = new Map<string, string>()

function readFileOrPipe(path: string, shown: string): string {
  const pipeId = identifyReadOnceFile(path)
  const known = pipeId ? pipeContents.get(pipeId) : undefined
  if (known !== undefined) return known

  const text = decodeSecret(readWhole(path, undefined, shown))
  if (pipeId) pipeContents.set(pipeId, text)
  return text
}

/** Secrets and certificates are ASCII, but comments around them may have any encoding. */
function decodeSecret(bytes: Uint8Array): string {
  try {
    return decodeText(bytes)
  } catch {
    return Buffer.from(bytes).toString('latin1')
  }
}
