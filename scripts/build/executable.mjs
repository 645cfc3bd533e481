// Compiles the program and its runtime into one file, for the system it runs on:
//
//   bun scripts/build/executable.mjs packages/nats
//   bun scripts/build/executable.mjs recorder --record    for tests: record the modules that a command loads
import {readdirSync, readFileSync, realpathSync} from 'node:fs'
import {dirname, join, relative} from 'node:path'
import {slim} from './slim.mjs'

const root = join(import.meta.dirname, '..', '..')
const source = join(root, 'src')
const build = dirname(realpathSync(join(root, 'dist', 'commands')))
const [outfile, option] = process.argv.slice(2)
// Bun records only on Linux.
const isRecorder = option === '--record' && process.platform === 'linux'
const {version} = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))

/**
 * Parts of Bun that no code here uses. `websocket` is used, because Bun replaces the package ws, and
 * `intl-segmenter` by the prompts.
 */
const UNUSED = `
  archive bun-jsc bundler cli color cookie cron csrf dialogs fs-router glob html-rewriter http2 http3 image inspector
  json5 jsonc jsonl markdown native-code node-vm password plugin process-report profiler redis s3 secrets semver shell source-maps sql
  sqlite temporal terminal test toml udp url-pattern webassembly webview xml yaml`

/** A switch starts faster than `import.meta.glob`, which creates a function for each command. */
function renderImportCommand() {
  const files = readdirSync(join(source, 'commands'), {recursive: true})
  const cases = files
    .filter((file) => file.endsWith('.ts'))
    .map((file) => `commands/${file.replaceAll('\\', '/').slice(0, -3)}`)
    .sort()
    .map((name) => `case '${name}': return import('../${name}.ts')`)
  return `function importCommand(name: string): unknown { switch (name) {\n${cases.join('\n')}\n} }`
}

const commandImports = {
  name: 'command-imports',
  setup(bundler) {
    bundler.onLoad({filter: /loader-bun\.ts$/}, ({path}) => {
      const text = readFileSync(path, 'utf8')
      const contents = text.replace(/^declare function importCommand.*/m, renderImportCommand)
      return {contents, loader: 'ts'}
    })
  },
}

const worker = join(source, 'lib', 'topics', 'bench', 'run', 'thread.ts')
const {success, logs} = await Bun.build({
  entrypoints: [join(source, 'executable.ts'), worker],
  root: source,
  target: 'bun',
  minify: {syntax: true, whitespace: true},
  plugins: [slim, commandImports],
  define: {
    VERSION: JSON.stringify(version),
    EXECUTABLE: JSON.stringify('bun'),
    FROM_SOURCE: 'false',
    BUILD_ID: JSON.stringify(relative(source, build)),
  },
  compile: {
    outfile,
    aot: true,
    aotRecordOrder: isRecorder,
    trim: {remove: UNUSED.trim().split(/\s+/), locales: ['en']},
    assets: ['index.json', 'index', 'guides', 'help', 'shapes'].map((name) => join(build, name)),
    // Files of the current folder must not run code.
    autoloadDotenv: false,
    autoloadBunfig: false,
  },
})
if (!success) throw new AggregateError(logs, 'cannot compile the executable')
