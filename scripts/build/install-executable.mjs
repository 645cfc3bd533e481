// Compiles the executable, and installs a copy of it that does not need this folder.
import {execFileSync} from 'node:child_process'
import {readFileSync, rmSync} from 'node:fs'
import {join, resolve} from 'node:path'
import {parseArgs} from 'node:util'
import {runScript} from '../lib/run-script.mjs'
import {PROGRAM} from '../lib/system.mjs'
import {describePath, findDefaultFolder, placeExecutable, prepareFolder} from './install-folder.mjs'

const USAGE = `Usage: npm run install:executable [-- --dir FOLDER]

  --dir FOLDER  the folder (default: NATS_INSTALL_DIR, or one in PATH, usually ~/.local/bin)`

const root = join(import.meta.dirname, '..', '..')

function exitWithUsage(problem) {
  console.error(`error: ${problem}\n\n${USAGE}`)
  process.exit(2)
}

function readFlags() {
  // Without `--`, npm takes the flag for a setting of its own.
  if (process.env.npm_config_dir) exitWithUsage('write -- before --dir')
  try {
    return parseArgs({options: {dir: {type: 'string'}, help: {type: 'boolean', short: 'h'}}}).values
  } catch (error) {
    return exitWithUsage(error.message)
  }
}

function reportStep(step) {
  console.error(`[${Math.round(process.uptime())}s] ${step}`)
}

async function buildExecutable(output) {
  // These modules need the dependencies.
  const {fetchBun} = await import('./bun.mjs')
  const {compile} = await import('./compile.mjs')
  // The download comes first, so that the last line on the screen says what is happening.
  fetchBun()
  reportStep('Building the program')
  execFileSync(process.execPath, [join(root, 'scripts', 'build', 'build.mjs')], {stdio: 'inherit'})

  reportStep('Compiling the executable. This can take a few minutes.')
  compile(output)
  reportStep('Checking the executable')
  execFileSync(output, ['--version'])
}

await runScript(async () => {
  const {dir, help} = readFlags()
  if (help) return console.log(USAGE)
  if (dir === '') exitWithUsage('--dir is empty')
  await import('./check-dependencies.mjs')

  // npm runs scripts in the root of the project, and has the folder of the user in INIT_CWD.
  const folder = resolve(
    process.env.INIT_CWD ?? '',
    dir || process.env.NATS_INSTALL_DIR || findDefaultFolder(),
  )
  prepareFolder(folder)

  const {version} = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const {makeBuildFolder} = await import('./compile.mjs')
  const temporary = makeBuildFolder()
  try {
    const file = join(temporary, PROGRAM)
    await buildExecutable(file)
    console.log(placeExecutable(file, folder, version).join('\n'))
    console.log(describePath(folder))
  } finally {
    rmSync(temporary, {recursive: true, force: true})
  }
})
