import {MASK, mayBeSecret} from '#core/base/secrets.ts'
import {truncate} from '#core/base/text.ts'
import {homeFolder} from '#core/os/platform.ts'

/** A file that only this process has, such as `<(pass show nats)`. */
export const DESCRIPTOR = /^\/(dev\/stdin|(dev|proc\/self)\/fd\/\d+)$/

/** The path of a location with `~`, `file://`, or environment variables, like in the Go client. */
export function filePath(location: string): string {
  if (location.startsWith('file://')) {
    try {
      return process.getBuiltinModule('node:url').fileURLToPath(location)
    } catch {
      // What follows is a relative path, not a host.
      return filePath(location.slice('file://'.length))
    }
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
