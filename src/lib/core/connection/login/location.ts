import {decodeText} from '../../base/decode-text.ts'
import {CliError, UsageError} from '../../base/errors.ts'
import {MASK, mayBeSecret} from '../../base/secrets.ts'
import {truncate} from '../../base/text.ts'
import {readWhole} from '../../os/files.ts'
import {homeFolder} from '../../os/platform.ts'
import {
  describeSource,
  type Setting,
  type SettingName,
  type Settings,
} from '../settings/settings.ts'

/** The path of a location with `~`, `file://`, or environment variables, like in the Go client. */
export function filePath(location: string): string {
  if (location.startsWith('file://')) {
    return process.getBuiltinModule('node:url').fileURLToPath(location)
  }
  return location
    .replace(/^~(?=[/\\]|$)/, () => homeFolder())
    .replace(
      /\$(?:\{(\w+)\}|(\w+))/g,
      (written, braced, plain) => process.env[braced ?? plain] || written,
    )
}

/** The problem of a value that may be the secret itself. */
export const NOT_A_FILE = 'the value is not a file path'

/**
 * A location for output, masked if it could be a secret.
 *
 * @param orSecret whether the setting also accepts the secret itself, like --seed: then only paths
 *   are shown
 */
export function shownLocation(location: string, orSecret = false): string {
  if (location.startsWith('data:')) return 'embedded data'
  return mayBeSecret(location) || (orSecret && !/[/\\~.]/.test(location))
    ? MASK
    : truncate(location, 200)
}

/**
 * Returns a function that reads the location of a setting: a path, file://…, data:…, env://NAME,
 * op://… or nsc://….
 */
export async function opener(setting: Setting, name: SettingName): Promise<() => string> {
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
      const {runCredentialProgram: runProgram} = await import('./programs.ts')
      const secret = await runProgram(
        where,
        'op',
        ['read', value],
        'install the 1Password command line, or give a file',
      )
      return () => secret
    }
    case 'nsc': {
      const {credsOfNsc} = await import('./programs.ts')
      const found = await credsOfNsc(where, setting)
      return typeof found === 'string' ? fileReader(found, where) : found
    }
    default:
      return fileReader(value, where, name === 'jwt' || name === 'seed')
  }
}

/** Checks a file. It is read again with each call, to use renewed credentials. */
function fileReader(location: string, where: string, orSecret = false): () => string {
  const read = () => readLocation(location, where, orSecret)
  read()
  return read
}

const REFERENCE = /^((env|file|op):\/\/|data:[^,]*,)/

/** Replaces user, password and token by the secrets that they refer to. */
export async function withSecrets(settings: Settings): Promise<Settings> {
  const resolved = {...settings}
  for (const name of ['user', 'password', 'token'] as const) {
    const setting = settings[name]
    if (!setting || !REFERENCE.test(setting.value)) continue
    const read = await opener(setting, name)
    resolved[name] = {...setting, value: read().replace(/\r?\n$/, '')}
  }
  return resolved
}

/** The content of a data: URL, which is how contexts embed files. */
export function embedded(url: string): string {
  const [, head = '', body = ''] = url.match(/^data:([^,]*),(.*)$/s) ?? []
  return secretText(
    head.endsWith(';base64') ? Buffer.from(body, 'base64') : Buffer.from(decodeURIComponent(body)),
  )
}

/** @param where the source of the location in errors, which mask possible secrets */
export function readLocation(location: string, where: string, orSecret = false): string {
  const shown = shownLocation(location, orSecret)
  try {
    return secretText(readWhole(filePath(location), undefined, shown))
  } catch (error) {
    if (error instanceof CliError) throw new UsageError(`${where}: ${error.message}`)
    if (shown !== MASK) {
      throw new UsageError(`${where}: cannot read ${shown}: ${describeReadError(error)}`)
    }
    throw new UsageError(`${where}: ${NOT_A_FILE}`, 'give the secret in a file, or as env://NAME')
  }
}

/** Secrets and certificates are ASCII, but comments around them may have any encoding. */
export function secretText(bytes: Uint8Array): string {
  try {
    return decodeText(bytes)
  } catch {
    return Buffer.from(bytes).toString('latin1')
  }
}

/** Explains a read error without naming the file. */
export function describeReadError(error: unknown): string {
  const {code, message} = error as NodeJS.ErrnoException
  const reasons: Record<string, string> = {
    ENOENT: 'there is no such file',
    ENOTDIR: 'there is no such file',
    ENAMETOOLONG: 'there is no such file',
    EACCES: 'no permission to read it',
    EISDIR: 'it is a directory',
  }
  return reasons[code ?? ''] ?? message.replace(/'.*'$/s, '')
}
