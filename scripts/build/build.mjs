// Bundles src/ into dist/:
//
//   main.cjs         loaded by bin/nats.js: finds the command
//   BUILD/           a folder for each build, named after a hash of its content:
//     commands/        one small file for each command
//     thread.cjs       runs in the threads of benchmarks
//     old-form.cjs     translates command lines of the old `bench`
//     plugins.cjs      finds and runs plugins
//     help.cjs         renders help
//     stdout.cjs       prints help, the version and errors in a command line
//     guide.cjs        renders pages of docs/
//     help-json.cjs    describes commands as JSON
//     help-llm.cjs     describes commands as Markdown
//     complete.cjs     completes command lines
//     names.cjs        looks up names for completion, on servers and in contexts
//     isolation.cjs    runs several commands in one process
//     chunks/          shared code
//     index.json       names, aliases and summaries, to find a command by
//     index/           the same, split by the first word
//     guides/          pages of docs/ that `nats help` shows
//     help/            the declarations of each command, for its help
//     shapes/          the JSON that each command prints
//   commands         a link to the commands of the build that main.cjs belongs to, for oclif's tools
//   THIRD-PARTY.txt  the licences of the bundled packages
//   bundled.json     their names and versions, for the executable's bill of materials
//   nats.cdx.json    the bill of materials of the npm package
//
// and writes man/, the man pages of that build.
//
// Everything is CommonJS because V8's code cache (src/loading/) works on scripts. esbuild splits
// chunks only for ES modules, so each file is converted to CommonJS afterwards.
import {createHash} from 'node:crypto'
import {existsSync} from 'node:fs'
import {mkdir, readdir, readFile, readlink, rename, rm, symlink, writeFile} from 'node:fs/promises'
import {basename, dirname, join, relative} from 'node:path'
import {build, version as esbuildVersion, transform} from 'esbuild'
import {writeManPages} from '../docs/man.mjs'
import {findBundledPackages, renderLicences} from '../package/licences.mjs'
import {renderSbom} from '../package/sbom.mjs'
import {bundling, sourceMaps} from './bundling.mjs'
import {convertCached} from './cache.mjs'
import {describeCommands} from './describe.mjs'
import {checkOclifUse} from './oclif-use.mjs'
import {checkAllRulesMatched} from './slim.mjs'

const root = join(import.meta.dirname, '..', '..')
const dist = join(root, 'dist')
const staging = join(root, `.dist-${process.pid}`)
const {version} = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'))
/** Entry points that are loaded separately from the commands. */
const SEPARATE = [
  'lib/topics/bench/run/thread',
  'lib/topics/bench/commands/old-form',
  'lib/topics/plugins/plugins',
  'help/guide',
  'help/help-json',
  'help/help-llm',
  'completion/complete',
  'completion/names',
  'lib/topics/shell/isolation',
].map((path) => ({in: join(root, `src/${path}.ts`), out: basename(path)}))
/** Placeholder in main.cjs for the ID of the build, which depends on the content of main.cjs. */
const ID_PLACEHOLDER = '0'.repeat(16)
/** Nothing is written there, but the paths in source maps are relative to it. */
const BUILD = join(dist, ID_PLACEHOLDER)

/** Writes everything except main.cjs to the staging folder. */
async function stage() {
  checkOclifUse(join(root, 'src'))
  const help = await bundleAlone('help/help', BUILD)
  const stdout = await bundleAlone('lib/core/output/stdout', BUILD)
  const split = await build({
    ...bundling,
    entryPoints: [join(root, 'src/commands/**/*.ts'), ...SEPARATE],
    outbase: join(root, 'src'),
    outdir: BUILD,
    format: 'esm',
    splitting: true,
    chunkNames: 'chunks/[name]-[hash]',
    outExtension: {'.js': '.cjs'},
    define: {VERSION: JSON.stringify(version), EXECUTABLE: "''", FROM_SOURCE: 'false'},
  })

  const modules = split.outputFiles.map(({text}) => text)
  const recipe = `${esbuildVersion} ${toCommonJs} ${Boolean(sourceMaps)}`
  const scripts = await convertCached(modules, toCommonJs, {root, name: 'commonjs', recipe})
  const files = new Map(split.outputFiles.map(({path}, i) => [relative(BUILD, path), scripts[i]]))

  files.set('help.cjs', help.text)
  files.set('stdout.cjs', stdout.text)
  await writeAll(files)
  const descriptions = await describeCommands(root, relative(root, join(staging, 'commands')))
  await writeAll(descriptions)

  const main = await bundleAlone('main', dist)
  checkAllRulesMatched()

  const hash = createHash('sha256').update(main.text)
  for (const [path, text] of [...files, ...descriptions]) hash.update(`${path}\0${text}\0`)
  const id = hash.digest('hex').slice(0, 16)
  const packages = await findBundledPackages(
    {...split.metafile.inputs, ...help.inputs, ...main.inputs},
    root,
  )
  return {id, main: main.text.replaceAll(ID_PLACEHOLDER, id), packages}
}

async function toCommonJs(text) {
  const options = {
    format: 'cjs',
    platform: 'node',
    target: 'node26',
    supported: {'dynamic-import': false},
  }
  const {code} = await transform(text, {...options, ...(sourceMaps || {minifyWhitespace: true})})
  if (sourceMaps) return code

  // esbuild copies the exports to another object, which delays the start.
  const direct = code.replace(
    /module\.exports=__toCommonJS\((\w+)\)/,
    'module.exports=Object.defineProperty($1,"__esModule",{value:true})',
  )
  // This drops the functions for copying, which each file would otherwise still have.
  return (await transform(direct, {...options, minifyWhitespace: true, treeShaking: true})).code
}

async function writeAll(files) {
  for (const [path, text] of files) {
    await mkdir(dirname(join(staging, path)), {recursive: true})
    await writeFile(join(staging, path), text)
  }
}

/** Bundles a module that starts faster as a single file. */
async function bundleAlone(name, outdir) {
  const {outputFiles, metafile} = await build({
    ...bundling,
    entryPoints: [join(root, `src/${name}.ts`)],
    outdir,
    format: 'cjs',
    define: {
      VERSION: JSON.stringify(version),
      BUILD_ID: JSON.stringify(ID_PLACEHOLDER),
      EXECUTABLE: "''",
    },
  })
  return {text: outputFiles[0].text, inputs: metafile.inputs}
}

/** Replaces a file atomically. */
async function put(name, text) {
  const temporary = join(dist, `.${name}.${process.pid}`)
  await writeFile(temporary, text)
  await rename(temporary, join(dist, name))
}

/**
 * Makes a build the current one by renaming main.cjs. A command that starts at that moment uses
 * either the old or the new build.
 */
async function install({id, main, packages}) {
  await mkdir(dist, {recursive: true})
  await rename(staging, join(dist, id)).catch((error) => {
    // The same build may exist already. Each system has its own error code for that.
    if (!existsSync(join(dist, id, 'index.json'))) throw error
  })
  await put('THIRD-PARTY.txt', renderLicences(packages))
  await put('bundled.json', JSON.stringify(packages, ['name', 'version', 'license']))
  await put('nats.cdx.json', renderSbom({version, bundledPackages: packages}))

  // npm reads this file and publishes only the current build.
  await put('.npmignore', `/*\n!/main.cjs\n!/THIRD-PARTY.txt\n!/nats.cdx.json\n!/${id}\n`)
  await put('main.cjs', main)
  await link(id)
}

/** The ID of the build that dist/commands links to. */
const readCurrentId = () =>
  readlink(join(dist, 'commands')).then(
    (path) => basename(dirname(path)),
    () => undefined,
  )

/** Links dist/commands to a build. */
async function link(id) {
  const path = join(dist, 'commands')
  const current = await readCurrentId()
  if (current === id) return
  if (!current) await rm(path, {recursive: true, force: true})

  const temporary = join(dist, `.commands.${process.pid}`)
  await symlink(join(id, 'commands'), temporary, 'junction')

  // Windows cannot rename over an existing junction.
  if (process.platform === 'win32') await rm(path, {recursive: true, force: true})
  await rename(temporary, path)
}

/** Removes all builds except the given ones. */
async function prune(ids) {
  const builds = (await readdir(dist)).filter((name) => /^[0-9a-f]{16}$/.test(name))
  for (const name of builds.filter((name) => !ids.includes(name))) {
    await rm(join(dist, name), {recursive: true, force: true})
  }
}

await rm(staging, {recursive: true, force: true})
try {
  const staged = await stage()
  const previous = await readCurrentId()
  await install(staged)
  await writeManPages(root, join(dist, staged.id))
  // Commands that are running still load files of the previous build.
  await prune([staged.id, previous])
} finally {
  await rm(staging, {recursive: true, force: true})
}
