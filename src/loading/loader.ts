// Loads the files of a build with V8's code cache. The first run of a command joins the files that
// it has loaded into one script, which V8 reads faster than many. The second run adds V8's code for
// the functions that it has called; module.enableCompileCache of Node would leave those out.
// NODE_DISABLE_COMPILE_CACHE works as in Node.
import {readFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {readCache, writeCache} from './code-cache.ts'

/** The folder of this build is named after a hash of its content. */
const BUILD = join(__dirname, BUILD_ID)

/** Compiling these takes no longer than reading a code cache. */
const SMALL = ['guide', 'help', 'help-json', 'help-llm', 'old-form', 'plugins', 'stdout']

type Module = {exports: unknown}
/** The function that runs a CommonJS module. */
type Wrapper = (...parameters: [unknown, (id: string) => unknown, Module, string, string]) => void

/** The files from the code cache, by name. */
const cached: Record<string, Wrapper> = {}
const loaded = new Map<string, Module>()
/** The files for the cache of the last command that uses one. `loadFile` adds to them. */
let filesToCache = new Set<string>()

const PARAMETERS = ['exports', 'require', 'module', '__filename', '__dirname']
const wrap = (name: string) => `function (${PARAMETERS}) { ${readBuildFile(name)}\n}`

/** Takes the files of a command from the cache, and updates that when the process ends. */
function useCache(command: string): void {
  const name = command.replace('commands/', '').replaceAll('/', '.')
  const {source, code} = readCache(name) ?? {source: '({})', code: Buffer.alloc(0)}
  const {Script} = process.getBuiltinModule('node:vm')
  const cachedData = code.length > 0 ? code : undefined
  const script = new Script(source, {filename: `${BUILD}/${command}`, cachedData})
  const wrappers: typeof cached = script.runInThisContext()
  Object.assign(cached, wrappers)

  // Through `filesToCache`, this set grows until `useCache` is called for another command.
  const files = new Set(Object.keys(wrappers))
  const {size: cachedCount} = files
  filesToCache = files

  process.on('exit', () => {
    if (files.size > cachedCount) {
      writeCache(name, () => ({source: joinFiles([...files]), code: Buffer.alloc(0)}))
    } else if (script.cachedDataRejected !== false) {
      // V8 has rejected the code (true), or there was none (undefined).
      writeCache(name, () => ({source, code: script.createCachedData()}))
    }
  })
}

const joinFiles = (names: string[]) =>
  `({${names.map((name) => `${JSON.stringify(name)}: ${wrap(name)}`).join(',\n')}})`

/**
 * Loads a file of the build, such as `chunks/abc.cjs`.
 *
 * @returns its exports
 */
function loadFile(name: string): unknown {
  const existing = loaded.get(name)
  if (existing) return existing.exports

  const filename = `${BUILD}/${name}`
  const {compileFunction} = process.getBuiltinModule('node:vm')
  const run =
    cached[name] ?? (compileFunction(readBuildFile(name), PARAMETERS, {filename}) as Wrapper)
  const module = {exports: {}}
  loaded.set(name, module)
  filesToCache.add(name)
  run(module.exports, requireChunk, module, filename, dirname(filename))
  return module.exports
}

/** Apart from modules of Node, bundled files only require chunks. */
const requireChunk = (id: string) =>
  id[0] === '.' ? loadFile(`chunks${id.slice(id.lastIndexOf('/'))}`) : require(id)

/**
 * Loads a bundled file such as `commands/context/add`.
 *
 * @returns its exports
 */
export async function load(name: string): Promise<unknown> {
  const isNew = !loaded.has(`${name}.cjs`)
  if (isNew && !SMALL.includes(name) && !process.env.NODE_DISABLE_COMPILE_CACHE) useCache(name)
  return loadFile(`${name}.cjs`)
}

/** Reads a file of the build, such as `index.json`. */
export function readBuildFile(name: string): string {
  return readFileSync(`${BUILD}/${name}`, 'utf8')
}
