// Loads the files of a build with V8's code cache, so that only the first run of a command compiles
// JavaScript. module.enableCompileCache of Node 22 stores only functions compiled before a file
// runs; storing those called during the first run too makes later starts a seventh faster.
// NODE_COMPILE_CACHE and NODE_DISABLE_COMPILE_CACHE work as in Node.
import {existsSync, readdirSync, readFileSync, rmSync, statSync} from 'node:fs'
import {dirname, join} from 'node:path'
import type {Script} from 'node:vm'
import {makeFolder, writeWhole} from './lib/core/os/files.ts'
import {ownCache, renameFile} from './lib/core/os/platform.ts'

/** The folder of this build is named after a hash of its content. */
const BUILD = join(__dirname, BUILD_ID)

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

const cacheFolder = () => join(cacheRoot(), `${process.version}-${process.arch}-${BUILD_ID}`)

/** The wrapper of a CommonJS module. */
const BEFORE = '(function (exports, require, module, __filename, __dirname) { '
const AFTER = '\n})'

/** The code cache of a command, with an entry for each file it loads. */
type Pack = Map<string, Buffer>

/**
 * Format of the file: the entries, aligned to 8 bytes so that V8 needs no copy; their index as
 * JSON; the size of the index; and a checksum. V8 crashes on damaged data, so a file with a wrong
 * checksum is ignored.
 */
function readPack(read: () => Buffer, {crc32}: typeof import('node:zlib')): Pack {
  const pack: Pack = new Map()
  try {
    const bytes = read()
    const end = bytes.length - 4
    if (crc32(bytes.subarray(0, end)) !== bytes.readUInt32LE(end)) return pack
    const list = bytes.toString('latin1', end - 4 - bytes.readUInt32LE(end - 4), end - 4)
    for (const [name, at, size] of JSON.parse(list)) pack.set(name, bytes.subarray(at, at + size))
  } catch {}
  return pack
}

function encodePack(pack: Pack, {crc32}: typeof import('node:zlib')): Buffer {
  const parts: Buffer[] = []
  const list: [name: string, at: number, size: number][] = []
  let at = 0

  for (const [name, data] of pack) {
    const padding = Buffer.alloc(-data.length & 7)
    parts.push(data, padding)
    list.push([name, at, data.length])
    at += data.length + padding.length
  }

  const text = Buffer.from(JSON.stringify(list), 'latin1')
  const size = Buffer.alloc(4)
  size.writeUInt32LE(text.length)
  const body = Buffer.concat([...parts, text, size])
  const checksum = Buffer.alloc(4)
  checksum.writeUInt32LE(crc32(body))
  return Buffer.concat([body, checksum])
}

/** A cache that cannot be written only costs time. */
function writePack(file: string, bytes: Buffer): void {
  try {
    const folder = dirname(file)
    if (!existsSync(folder)) removeUnused(dirname(folder))
    makeFolder(folder, 0o700)
    const temporary = `${file}.${process.pid}`
    writeWhole(temporary, bytes, {flags: 'w', mode: 0o600, sync: true})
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

/** Compiles a file of the build, such as `commands/publish.cjs`. Stack traces show `filename`. */
type Compile = (name: string, text: string, filename: string) => Script

const compileAnew: Compile = (_name, text, filename) => {
  const {Script} = require('node:vm') as typeof import('node:vm')
  return new Script(text, {filename})
}

/** Compiles files with the cache, and updates it when entries were missing. */
function compileWith(file: string): Compile {
  const {Script} = require('node:vm') as typeof import('node:vm')
  // For the checksum. Every connection loads this module anyway.
  const zlib = require('node:zlib') as typeof import('node:zlib')
  const pack = readPack(() => readFileSync(file), zlib)
  const scripts = new Map<string, Script>()
  let grown = false

  process.on('exit', () => {
    if (!grown) return
    // By now V8 has also compiled the functions that were called.
    for (const [name, script] of scripts) pack.set(name, script.createCachedData())
    writePack(file, encodePack(pack, zlib))
  })

  return (name, text, filename) => {
    const cachedData = pack.get(name)
    const script = new Script(text, {filename, cachedData})
    if (!cachedData || script.cachedDataRejected) grown = true
    scripts.set(name, script)
    return script
  }
}

let compile = compileAnew
const loaded = new Map<string, {exports: unknown}>()

/**
 * Loads a file of the build, such as `chunks/abc.cjs`.
 *
 * @returns its exports
 */
function loadFile(name: string): unknown {
  const known = loaded.get(name)
  if (known) return known.exports

  const filename = `${BUILD}/${name}`
  const script = compile(name, `${BEFORE}${readBuildFile(name)}${AFTER}`, filename)
  const instance = {exports: {}}
  loaded.set(name, instance)
  // Apart from modules of Node, bundled files only require chunks.
  const requireChunk = (id: string) =>
    id[0] === '.' ? loadFile(`chunks${id.slice(id.lastIndexOf('/'))}`) : require(id)
  script.runInThisContext()(instance.exports, requireChunk, instance, filename, dirname(filename))
  return instance.exports
}

/** Compiling these takes no longer than reading a code cache. */
const SMALL = ['guide', 'help', 'help-json', 'help-llm', 'old-form', 'plugins']

/**
 * Loads a bundled file such as `commands/context/add`.
 *
 * @returns its exports
 */
export function load(name: string): unknown {
  if (
    !process.env.NODE_DISABLE_COMPILE_CACHE &&
    !SMALL.includes(name) &&
    !loaded.has(`${name}.cjs`)
  ) {
    const pack = name.replace('commands/', '').replaceAll('/', '.')
    compile = compileWith(join(cacheFolder(), pack))
  }
  return loadFile(`${name}.cjs`)
}

/** Reads a file of the build, such as `index.json`. */
export function readBuildFile(name: string): string {
  return readFileSync(`${BUILD}/${name}`, 'utf8')
}
