// The one reader of passwords, tokens, credentials and TLS files.
import {decodeText} from '#core/base/decode-text.ts'
import {CliError, UsageError} from '#core/base/errors.ts'
import {MASK} from '#core/base/secrets.ts'
import {truncate} from '#core/base/text.ts'
import {identifyStream, readWhole} from '#core/os/files.ts'
import {
  describeSource,
  type Setting,
  type SettingName,
  type Settings,
} from '../settings/settings.ts'
import {
  DESCRIPTOR,
  describeReadError,
  filePath,
  LOCATIONS,
  NOT_A_FILE,
  shownLocation,
} from './location.ts'

/** A program runs once for a setting: it may be slow, or ask the user. */
const outputs = new WeakMap<Setting, Promise<string>>()

/**
 * Returns a function that reads the location of a setting: a path, file://…, data:…, env://NAME,
 * op://… or nsc://…. A regular file is read with each call, because it may have been renewed.
 *
 * @throws UsageError if it cannot be read; so does the function
 */
export async function openSecret(setting: Setting, name: SettingName): Promise<() => string> {
  const {value} = setting
  const where = describeSource(setting, name)
  const [, scheme] = value.match(/^(data|env|op|nsc):/) ?? []

  switch (name === 'nsc' ? name : scheme) {
    case 'data':
      return () => embedded(value)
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
        outputs.get(setting) ?? runCredentialProgram(where, 'op', ['read', value], hint)
      outputs.set(setting, output)
      const secret = await output
      return () => secret
    }
    case 'nsc': {
      const {credsOfNsc} = await import('../credential-stores/programs.ts')
      const found = await credsOfNsc(where, setting)
      return typeof found === 'string' ? openFile(found, where) : found
    }
    default:
      return openFile(value, where, name === 'jwt' || name === 'seed')
  }
}

function openFile(location: string, where: string, orSecret = false): () => string {
  const first = readLocation(location, where, orSecret)
  if (isPipe(location)) return () => first

  return () => {
    const text = readLocation(location, where, orSecret)
    // A file that is being replaced must not count as "no password" or "no authority".
    if (text !== '' || first === '') return text
    throw new UsageError(`${where}: ${shownLocation(location, orSecret)} is empty`)
  }
}

/** These settings are the secret itself, unless they begin like a location. */
export const TEXTS = ['user', 'password', 'token'] as const
export const isReference = (text: string): boolean =>
  /^((env|file|op):\/\/|data:[^,]*,)/.test(text) || DESCRIPTOR.test(text)

/** The text that each setting had when it was last read, which is that of the last login. */
const lastTexts = new WeakMap<Setting, string>()

/**
 * Returns a function that replaces user, password and token by the secrets that they refer to.
 *
 * @param usesLast prefers the secrets of the last login: a file may be renewed before the server
 */
export async function openTextSecrets(
  settings: Settings,
  {usesLast = false} = {},
): Promise<() => Settings> {
  const readers: [(typeof TEXTS)[number], () => Setting][] = []
  for (const name of TEXTS) {
    const setting = settings[name]
    if (!setting || !isReference(setting.value)) continue
    const last = usesLast ? lastTexts.get(setting) : undefined
    const read = last === undefined ? await openSecret(setting, name) : () => last
    const readSetting = () => {
      const value = read().replace(/(\r?\n)+$/, '')
      lastTexts.set(setting, value)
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

/** Whether another program has the secret of a setting. It may ask the user. */
export const needsProgram = (setting?: Setting): boolean => /^(nsc|op):/.test(setting?.value ?? '')

/** The names of the settings whose secret is in 1Password. */
export const listPasswordManagerSettings = (settings: Settings) =>
  [...TEXTS, ...LOCATIONS].filter((name) => settings[name]?.value.startsWith('op://'))

/** Whether the program of a setting has been asked for its secret. */
export const hasOutput = (setting: Setting): boolean => outputs.has(setting)

export function isPipe(location?: string): boolean {
  try {
    return location !== undefined && identifyStream(filePath(location)) !== undefined
  } catch {
    // It is reported when the secret is needed.
    return false
  }
}

/** The content of a data: URL, which is how contexts embed files. */
function embedded(url: string): string {
  const [, head = '', body = ''] = url.match(/^data:([^,]*),(.*)$/s) ?? []
  return secretText(
    head.endsWith(';base64') ? Buffer.from(body, 'base64') : Buffer.from(decodeURIComponent(body)),
  )
}

/** @param where the source of the location in errors, which mask possible secrets */
export function readLocation(location: string, where: string, orSecret = false): string {
  const shown = shownLocation(location, orSecret)
  try {
    return readFileOrPipe(filePath(location), shown)
  } catch (error) {
    if (error instanceof CliError) throw new UsageError(`${where}: ${error.message}`)
    if (shown !== MASK) {
      throw new UsageError(`${where}: cannot read ${shown}: ${describeReadError(error)}`)
    }
    throw new UsageError(`${where}: ${NOT_A_FILE}`, 'give the secret in a file, or as env://NAME')
  }
}

/** What was read from pipes. It outlasts a command, because the commands of a shell share them. */
const piped = new Map<string, string>()

function readFileOrPipe(path: string, shown: string): string {
  const stream = identifyStream(path)
  const known = stream && piped.get(stream)
  if (known !== undefined) return known

  const text = secretText(readWhole(path, undefined, shown))
  if (stream) piped.set(stream, text)
  return text
}

/** Secrets and certificates are ASCII, but comments around them may have any encoding. */
function secretText(bytes: Uint8Array): string {
  try {
    return decodeText(bytes)
  } catch {
    return Buffer.from(bytes).toString('latin1')
  }
}
