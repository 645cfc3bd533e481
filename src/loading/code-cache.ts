// The files of the code cache. NODE_COMPILE_CACHE works as in Node.
import {existsSync, readdirSync, readFileSync, rmSync, statSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {makeFolder, writeWhole} from '#core/os/files.ts'
import {ownCache, renameFile} from '#core/os/platform.ts'

/** A script with all files that a command loads, and V8's code for it, which may be empty. */
export type CachedScript = {source: string; code: Buffer}

const KEEP_MS = 30 * 86_400_000

/**
 * A cache folder is valid for one build, Node version and architecture. Other folders must not be
 * deleted.
 */
const FOLDER = /^v\d+\.\d+\.\d+\S*-\w+-[0-9a-f]{16}$/

/**
 * Contains a folder for each build and Node version. NODE_COMPILE_CACHE may also have files of
 * other programs.
 */
function cacheRoot(): string {
  const {NODE_COMPILE_CACHE} = process.env
  return NODE_COMPILE_CACHE ? join(NODE_COMPILE_CACHE, 'nats') : ownCache('code')
}

const cacheFile = (name: string) =>
  join(cacheRoot(), `${process.version}-${process.arch}-${BUILD_ID}`, name)

const crc32 = (bytes: Buffer) => process.getBuiltinModule('node:zlib').crc32(bytes)

/**
 * A file has the code, the source, the size of the code and a checksum. V8 crashes on damaged code,
 * so a file with a wrong checksum is ignored.
 */
export function readCache(name: string): CachedScript | undefined {
  try {
    const bytes = readFileSync(cacheFile(name))
    const end = bytes.length - 4
    if (crc32(bytes.subarray(0, end)) !== bytes.readUInt32LE(end)) return undefined

    const size = bytes.readUInt32LE(end - 4)
    return {code: bytes.subarray(0, size), source: bytes.toString('utf8', size, end - 4)}
  } catch {
    return undefined
  }
}

function encode({code, source}: CachedScript): Buffer {
  const bytes = Buffer.concat([code, Buffer.from(source), Buffer.alloc(8)])
  const end = bytes.length - 4
  bytes.writeUInt32LE(code.length, end - 4)
  bytes.writeUInt32LE(crc32(bytes.subarray(0, end)), end)
  return bytes
}

/** A cache that cannot be written only costs time. */
export function writeCache(name: string, create: () => CachedScript): void {
  try {
    const file = cacheFile(name)
    const folder = dirname(file)
    if (!existsSync(folder)) removeUnused(dirname(folder))
    makeFolder(folder, 0o700)
    const temporary = `${file}.${process.pid}`
    writeWhole(temporary, encode(create()), {flags: 'w', mode: 0o600, sync: true})
    renameFile(temporary, file)
  } catch {}
}

/** Removes the caches of old builds. */
function removeUnused(root: string): void {
  for (const entry of existsSync(root) ? readdirSync(root, {withFileTypes: true}) : []) {
    if (!entry.isDirectory() || !FOLDER.test(entry.name)) continue
    const folder = join(root, entry.name)
    if (Date.now() - statSync(folder).mtimeMs > KEEP_MS) {
      rmSync(folder, {recursive: true, force: true})
    }
  }
}
