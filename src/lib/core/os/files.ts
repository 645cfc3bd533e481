import {
  closeSync,
  fstatSync,
  fsyncSync,
  lstatSync,
  mkdirSync,
  openSync,
  readlinkSync,
  readSync,
  realpathSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs'
import {dirname, join, resolve} from 'node:path'
import {decodeText} from '#core/base/decode-text.ts'
import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {findNullDevice, isBrokenPipe, renameFile} from './platform.ts'
import {withDefaultSignals} from './signals.ts'
import {writeToDescriptor, writeToOutput} from './write.ts'

export {decodeText}

const STDIN = 0
const STDOUT = 1
const STDERR = 2
const DESCRIPTOR_BY_PATH = new Map(
  Object.entries({'-': STDOUT, '/dev/stdout': STDOUT, '/dev/stderr': STDERR}),
)

/** Whether an error means that the file does not exist. */
export function isMissing(error: unknown): boolean {
  return ['ENOENT', 'ENOTDIR', 'ENAMETOOLONG'].includes((error as NodeJS.ErrnoException).code ?? '')
}

/** The status of a file, or undefined if it does not exist. */
export function statIfExists(path: string): Stats | undefined {
  try {
    return statSync(path, {throwIfNoEntry: false})
  } catch (error) {
    // For a path below a file, Bun throws, and Node does not.
    if ((error as NodeJS.ErrnoException).code === 'ENOTDIR') return undefined
    throw error
  }
}

/** The text of a file, or undefined if it does not exist. */
export function readTextIfExists(path: string): string | undefined {
  try {
    return decodeText(readWhole(path), quote(path))
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}

/**
 * Replaces a file atomically, also if the machine crashes: readers see the old or the new content.
 * By default only the owner may read it (0600). A symbolic link is kept and its target replaced.
 * A pipe or device cannot be replaced, so it gets a plain write.
 */
export function replaceFile(path: string, text: string | Uint8Array, mode = 0o600): void {
  const pathOrFd = findPipeOrDevice(path)
  if (pathOrFd !== undefined) {
    writeToPipeOrDevice(pathOrFd, text)
    return
  }

  const target = followLink(path)
  const temporary = join(dirname(target), `.${crypto.randomUUID()}.tmp`)
  try {
    writeWhole(temporary, text, {flags: 'wx', mode, sync: true})
    renameFile(temporary, target)
  } catch (error) {
    rmSync(temporary, {force: true})
    const failed = error as NodeJS.ErrnoException
    // Errors name the file that the user knows, or its missing folder.
    if (failed.path === temporary) failed.path = failed.code === 'ENOENT' ? dirname(target) : path
    throw error
  }
}

/**
 * Writes to what `findPipeOrDevice` has returned. If the reader of stdout has exited (`| head -1`),
 * that is no error.
 */
export function writeToPipeOrDevice(pathOrFd: string | number, text: string | Uint8Array): void {
  try {
    // Stdout and stderr keep their order with other output. Any other descriptor can block for
    // ever, so a signal must be able to end the process.
    if (pathOrFd === STDOUT || pathOrFd === STDERR) writeToOutput(pathOrFd, Buffer.from(text))
    else if (typeof pathOrFd === 'string') writeFileSync(pathOrFd, text)
    else withDefaultSignals(() => writeToDescriptor(pathOrFd, Buffer.from(text)))
  } catch (error) {
    if (pathOrFd !== STDOUT || !isBrokenPipe(error)) throw error
  }
}

/**
 * Finds out how to write to a path that cannot be replaced like a regular file.
 *
 * @returns a descriptor for an open file of this process (`-`, `/dev/stdout`, `>(…)` in a shell); a
 *   path for anything else that is no regular file; undefined for a regular or missing file
 */
export function findPipeOrDevice(path: string): string | number | undefined {
  const descriptor =
    /^\/(?:dev|proc\/self)\/fd\/(\d+)$/.exec(path)?.[1] ?? DESCRIPTOR_BY_PATH.get(path)
  if (descriptor !== undefined) return Number(descriptor)

  const nullDevice = findNullDevice(path)
  if (nullDevice !== undefined) return nullDevice

  const stats = statIfExists(path)
  return stats && !stats.isFile() ? path : undefined
}

/** Whether a file is `-`, or another name of stdout. */
export const isStdout = (path = '') => /^(-|\/dev\/stdout|\/(dev|proc\/self)\/fd\/1)$/.test(path)

/** The folder that a new file system has at its root. Usually only root may read it. */
export const LOST_AND_FOUND = 'lost+found'

/** Writes a file that only the owner may read (0600), and creates missing folders (0700). */
export function writePrivateFile(path: string, text: string | Uint8Array): void {
  makeFolder(dirname(path), 0o700)
  replaceFile(path, text)
}

/** Resolves symbolic links, also one whose target does not exist yet. */
export function followLink(path: string): string {
  try {
    return realpathSync(path)
  } catch (error) {
    if (!isMissing(error)) throw error
    const isLink = lstatSync(path, {throwIfNoEntry: false})?.isSymbolicLink()
    return isLink ? resolve(dirname(path), readlinkSync(path)) : path
  }
}

export type FileOptions = {
  /** The file's name in errors (default: its path in quotes). */
  name?: string
  /** In bytes (default: 16 MiB). */
  maxSize?: number
  /** The exit code if the file does not exist (default: usage error). */
  absentCode?: number
}

/**
 * Reads a file named on the command line. Unlike `readWhole`, it explains errors of the system.
 *
 * @throws CliError naming the file if it does not exist, cannot be read or is too large
 */
export function readNamedBytes(
  file: string,
  {name = quote(file), maxSize, absentCode}: FileOptions = {},
): Buffer {
  try {
    return readWhole(file, maxSize, name)
  } catch (error) {
    if (error instanceof CliError) throw error
    if (isMissing(error)) {
      throw new CliError(`${name}: there is no such file`, {exitCode: absentCode ?? ExitCode.Usage})
    }

    const {code, message} = error as NodeJS.ErrnoException
    throw new CliError(
      code === 'EISDIR' ? `${name} is a folder` : `${name} cannot be read: ${message}`,
    )
  }
}

/**
 * Reads text in UTF-8 or UTF-16.
 *
 * @throws CliError like readNamedBytes and decodeText
 */
export const readNamedText = (file: string, options: FileOptions = {}): string =>
  decodeText(readNamedBytes(file, options), options.name ?? quote(file))

type WriteOptions = {
  /** `wx` fails with EEXIST if the file exists. */
  flags: 'w' | 'wx'
  mode?: number
  /**
   * Waits until the data is on the disk, so that a renamed file is never empty after a power
   * failure.
   */
  sync?: boolean
}

/** Writes a file, and removes it again if that fails, for example on a full disk. */
export function writeWhole(
  path: string,
  data: string | Uint8Array,
  {flags, mode, sync}: WriteOptions,
): void {
  const fd = openSync(path, flags, mode)
  try {
    writeFileSync(fd, data)
    if (sync) fsyncSync(fd)
  } catch (error) {
    rmSync(path, {force: true})
    throw error
  } finally {
    closeSync(fd)
  }
}

/** In bytes; more than any configuration file needs. */
export const MAX_FILE_SIZE = 16 * 2 ** 20

/**
 * Reads a file, pipe or device to its end.
 *
 * @throws CliError as soon as it exceeds `maxSize` bytes, so that endless input fails too
 */
export function readWhole(path: string, maxSize = MAX_FILE_SIZE, name = quote(path)): Buffer {
  const stats = statSync(path)
  const read = () => {
    // Linux cannot open a socket by its path, and some programs pass stdin as a socket.
    if (path === '/dev/stdin' && stats.isSocket()) return readToEnd(STDIN, maxSize, name)

    const fd = openSync(path, 'r')
    try {
      return readToEnd(fd, maxSize, name)
    } finally {
      closeSync(fd)
    }
  }
  // A pipe or device can block for ever, and no signal handler could run meanwhile.
  return stats.isFile() ? read() : withDefaultSignals(read)
}

function readToEnd(fd: number, maxSize: number, name: string): Buffer {
  // The size is 0 for a pipe or device, and a file can grow meanwhile.
  const {size: knownSize} = fstatSync(fd)
  const chunks: Buffer[] = []
  const reusedBuffer = Buffer.allocUnsafe(64 * 1024)
  for (let bytesRead = 0; ;) {
    if (Math.max(knownSize, bytesRead) > maxSize) throw tooLarge(name, maxSize)
    // The bytes up to the known size get a buffer of their own, which is kept as it is.
    const buffer = knownSize > bytesRead ? Buffer.allocUnsafe(knownSize - bytesRead) : reusedBuffer
    const length = readSync(fd, buffer)
    if (length === 0) return Buffer.concat(chunks, bytesRead)
    // A pipe may return a few bytes at a time, so these are copied out of the reused buffer.
    const part = buffer.subarray(0, length)
    chunks.push(buffer === reusedBuffer ? Buffer.from(part) : part)
    bytesRead += length
  }
}

/**
 * Pipes and devices can be read only once. So can an open file of this process such as /dev/stdin,
 * because macOS keeps its position. For these, this returns a key under which to cache the content.
 * The key of an open file changes when it is modified. Undefined for other files, and for folders.
 */
export function identifyReadOnceFile(path: string): string | undefined {
  const stats = statSync(path)
  if (stats.isDirectory()) return undefined
  if (!stats.isFile()) return `${path} ${stats.ino}`
  return /^\/dev\/(stdin|fd\/)/.test(path) ? `${path} ${stats.ino} ${stats.mtimeMs}` : undefined
}

export function tooLarge(name: string, maxSize: number): CliError {
  const [size, unit] = maxSize < 2 ** 20 ? [maxSize / 1024, 'KiB'] : [maxSize / 2 ** 20, 'MiB']
  return new CliError(`${name} is too large: the maximum is ${size} ${unit}`)
}

/**
 * @param what names the output in the error: `a folder`
 * @throws UsageError for `-`, which is never the name of a file to write
 */
export function refuseStdout(path: string, what: string): void {
  if (path !== '-') return
  throw new UsageError(`${what} cannot be written to stdout (-)`, 'give another name')
}

/**
 * Creates a folder and its missing parents. Node's `recursive` option loops forever below folders
 * such as `/proc`.
 *
 * @returns the topmost folder created, or undefined if all existed
 */
export function makeFolder(path: string, mode?: number): string | undefined {
  refuseStdout(path, 'a folder')
  if (statIfExists(path)?.isDirectory()) return undefined

  const parent = dirname(path)
  // If the parent is a file, mkdir says so.
  const topmost = parent === path || statIfExists(parent) ? undefined : makeFolder(parent, mode)
  try {
    mkdirSync(path, {mode})
  } catch (error) {
    // Another process may have created it.
    if (!statIfExists(path)?.isDirectory()) throw error
    return topmost
  }

  return topmost ?? path
}

/** Runs a write whose error would not name the file, such as one to a descriptor. */
export function withFileName(path: string, write: () => void): void {
  try {
    write()
  } catch (cause) {
    throw new CliError(`cannot write ${quote(path)}: ${(cause as Error).message}`, {cause})
  }
}
