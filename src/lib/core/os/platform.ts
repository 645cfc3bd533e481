// This file has the differences between Linux, macOS and Windows. Other systems are treated like
// Linux. Most functions take the system as a parameter, so each variant can be tested anywhere.
// test/conventions/layers.test.ts checks that all other code uses this file, and
// docs/contributing/development.md lists the differences.

import {constants, openSync, readlinkSync, renameSync} from 'node:fs'
import {isAbsolute, join} from 'node:path'
import {CliError} from '#core/base/errors.ts'

type Environment = Record<string, string | undefined>

/** The name of the system in Node: `linux`, `darwin`, `win32`. */
export const SYSTEM = process.platform
export const isWindows = SYSTEM === 'win32'

/**
 * The home folder: HOME, or that of the user database, as in the Go client. On Windows it is always
 * the user profile, because Unix shells set HOME to other folders.
 *
 * @throws CliError if neither exists
 */
export function homeFolder(env: Environment = process.env, platform = SYSTEM): string {
  const given = platform === 'win32' ? env.USERPROFILE : env.HOME
  try {
    return given || process.getBuiltinModule('node:os').userInfo().homedir
  } catch (cause) {
    throw new CliError('no home folder is known for this user', {
      hint: 'set HOME to a folder that you own',
      cause,
    })
  }
}

/**
 * A cache folder of this program below XDG_CACHE_HOME or ~/.cache. Relative paths in XDG_CACHE_HOME
 * are ignored, as the specification requires.
 */
export function ownCache(name: string, env: Environment = process.env): string {
  const {XDG_CACHE_HOME: cache} = env
  return join(cache && isAbsolute(cache) ? cache : join(homeFolder(env), '.cache'), 'nats', name)
}

/** XDG_DATA_HOME or ~/.local/share. */
export const dataHome = (): string =>
  process.env.XDG_DATA_HOME || join(homeFolder(), '.local', 'share')

/**
 * The configuration folder shared with the Go client: `nats` below XDG_CONFIG_HOME or ~/.config.
 */
export const configFolder = (): string =>
  join(process.env.XDG_CONFIG_HOME || join(homeFolder(), '.config'), 'nats')

export const programFile = (name: string, platform = SYSTEM): string =>
  platform === 'win32' ? `${name}.exe` : name

/** How long (ms) to retry while a reader, virus scanner or indexer blocks a file on Windows. */
const MAX_LOCKED_MS = 1000

/**
 * Retries a file operation on Windows while another program has the file open, for up to a second.
 */
export function retryWhileLocked<T>(act: () => T, platform = SYSTEM): T {
  const began = performance.now()
  for (;;) {
    try {
      return act()
    } catch (error) {
      const {code = ''} = error as NodeJS.ErrnoException
      const isLocked = platform === 'win32' && ['EPERM', 'EACCES', 'EBUSY'].includes(code)
      if (!isLocked || performance.now() - began > MAX_LOCKED_MS) throw error
      // This sleeps for 10 ms without returning to the event loop.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10)
    }
  }
}

/** Renames a file atomically, replacing an existing one. */
export const renameFile = (from: string, to: string): void =>
  retryWhileLocked(() => renameSync(from, to))

/** Device names are reserved with any extension: `aux.txt` too. */
const WINDOWS_DEVICE_NAME = /^(con|prn|aux|nul|com[\d¹²³]|lpt[\d¹²³]|conin\$|conout\$) *(\.|$)/i

/**
 * Why Windows does not allow a file name; undefined for valid names and on other systems. `a:b`
 * would be written to a hidden stream of the file `a`, `..\b` outside the folder.
 */
export function findFileNameProblem(name: string, platform = SYSTEM): string | undefined {
  if (platform !== 'win32') return undefined
  const [character] = /[<>:"/\\|?*\u0000-\u001f]/.exec(name) ?? []
  if (character) {
    return `contains ${JSON.stringify(character)}, which Windows does not allow in file names`
  }
  if (/[. ]$/.test(name)) {
    return 'ends with a dot or a space, which Windows does not allow in file names'
  }
  return WINDOWS_DEVICE_NAME.test(name) ? 'is the name of a device on Windows' : undefined
}

/**
 * Returns a key that is equal for two names of the same file. macOS and Windows ignore case and the
 * Unicode form of accents.
 */
export const fileKey = (name: string, platform = SYSTEM): string =>
  platform === 'win32' || platform === 'darwin' ? name.normalize().toLowerCase() : name

/** A path with `/` as separator, as in object names. */
export const withSlashes = (path: string, platform = SYSTEM): string =>
  platform === 'win32' ? path.replaceAll('\\', '/') : path

/**
 * `spawn` options for a background process that must not receive Ctrl+C. On Windows a detached
 * process would open a window and outlive this program, so it gets a hidden console instead.
 */
export const backgroundSpawnOptions = (
  platform = SYSTEM,
): {detached: boolean; windowsHide: boolean} => ({
  detached: platform !== 'win32',
  windowsHide: true,
})

/**
 * Arguments for `spawn` to run a command line in the user's shell with a file as its last argument,
 * like git does for editors.
 */
export function shellCommand(
  line: string,
  file: string,
  platform = SYSTEM,
): [string, string[], {shell: boolean}] {
  return platform === 'win32'
    ? [`${line} "${file}"`, [], {shell: true}]
    : ['/bin/sh', ['-c', `${line} "$@"`, line, file], {shell: false}]
}

/**
 * The program that unpacks archives. On Windows it is the system's tar, because that of Unix shells
 * cannot read zip files.
 */
export const tarProgram = (env: Environment = process.env, platform = SYSTEM): string =>
  platform === 'win32' ? `${env.SystemRoot ?? 'C:\\Windows'}\\System32\\tar.exe` : 'tar'

/** Returns the paths, or none on Windows, where any user could create them on the current drive. */
export const unixPaths = (paths: string[], platform = SYSTEM): string[] =>
  platform === 'win32' ? [] : paths

/** The files with the certificate authorities of the system, in the order in which Go searches. */
export const authorityFiles = (platform = SYSTEM): string[] =>
  unixPaths(
    [
      '/etc/ssl/certs/ca-certificates.crt',
      '/etc/pki/tls/certs/ca-bundle.crt',
      '/etc/ssl/ca-bundle.pem',
      '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
      '/etc/ssl/cert.pem',
    ],
    platform,
  )

/** The folders in which Go also looks for authorities, on systems without a store or keychain. */
export const AUTHORITY_FOLDERS = ['/etc/ssl/certs', '/etc/pki/tls/certs']

/** Where a system keeps certificate authorities besides `authorityFiles`. */
export function findCertificateStore(platform = SYSTEM): 'store' | 'keychain' | 'folders' {
  if (platform === 'win32') return 'store'
  return platform === 'darwin' ? 'keychain' : 'folders'
}

/** The editor for a user who has named none. */
export const defaultEditor = (platform = SYSTEM): string =>
  platform === 'win32' ? 'notepad' : 'vi'

/** The device that discards what is written, if a path names it. Node would create a file `NUL`. */
export const findNullDevice = (path: string, platform = SYSTEM): string | undefined =>
  platform === 'win32' && /^nul:?$/i.test(path) ? '\\\\.\\NUL' : undefined

/** A path with slashes, without the drive or share of Windows. */
export const withoutDrive = (path: string, platform = SYSTEM): string =>
  platform === 'win32' ? path.replace(/^([a-z]:|\/\/[^/]+\/[^/]+)\/*/i, '') : path

/** Whether a backslash escapes the next character in `nats shell`. Windows has it in paths. */
export const isEscapedByBackslash = (next: string, platform = SYSTEM): boolean =>
  platform !== 'win32' || next === '"' || next === "'"

/**
 * Shells of Windows do not expand `*` and `?`, so this returns a pattern for the matching names.
 * Undefined for a name without wildcards, and on other systems.
 */
export function compileWildcards(name: string, platform = SYSTEM): RegExp | undefined {
  if (platform !== 'win32' || !/[*?]/.test(name)) return undefined
  const source = name
    .replace(/[\\^$.+()[\]{}|]/g, '\\$&')
    .replaceAll('?', '.')
    .replaceAll('*', '.*')
  return new RegExp(`^${source}$`, 'i')
}

/** Whether an error means that the reader of a pipe has exited. On Windows this is EOF. */
export const isBrokenPipe = (error: unknown) =>
  ['EPIPE', 'EOF'].includes((error as NodeJS.ErrnoException).code ?? '')

/**
 * Opens a pipe again, so that it is non-blocking only for this process.
 *
 * @returns undefined without /proc
 */
export function reopenPipe(fd: number): number | undefined {
  if (isWindows) return undefined
  try {
    return openSync(`/proc/self/fd/${fd}`, constants.O_WRONLY | constants.O_NONBLOCK)
  } catch {
    return undefined
  }
}

/** Caches the target of the link /etc/localtime; empty if there is none. */
let zoneFile: string | undefined

/** Whether local time is known to be UTC, as on most servers and in containers. */
export function isSystemInUtc(): boolean {
  try {
    zoneFile ??= isWindows ? '' : readlinkSync('/etc/localtime')
  } catch {
    zoneFile = ''
  }
  return /(^|\/)UTC$/.test(process.env.TZ ?? zoneFile)
}
