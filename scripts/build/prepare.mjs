// Builds the program after `npm ci`, before `npm pack`, and when npm installs it from a folder or a
// git address.
//
// For a git address, npm runs `npm install` in a temporary clone, and then packs the clone. Both
// steps run this script. With --global, the first step inherits that flag: instead of installing
// the dependencies, it links the global folder to the clone. npm would then unpack the package
// through this link, and delete the clone.
import {execFileSync} from 'node:child_process'
import {existsSync, lstatSync, mkdirSync, readFileSync, realpathSync, unlinkSync} from 'node:fs'
import {join} from 'node:path'

const root = realpathSync(join(import.meta.dirname, '..', '..'))
const {env} = process
const {name} = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))

const isRoot = (path) => existsSync(path) && realpathSync(path) === root
// npm passes stdout on to the reader of `npm pack --json`.
const runNode = (...args) =>
  execFileSync(process.execPath, args, {cwd: root, stdio: ['ignore', 2, 2]})

/** The link must stay for `npm install --global .`, which does not pack. */
function isPackingThroughLink(folder) {
  return (
    isRoot(env.npm_package_resolved ?? '') && isRoot(folder) && lstatSync(folder).isSymbolicLink()
  )
}

const isGlobal = env.npm_config_global === 'true' || env.npm_config_location === 'global'
const modules = process.platform === 'win32' ? 'node_modules' : 'lib/node_modules'
const globalFolder = join(env.npm_config_global_prefix ?? '', modules, name)

if (isGlobal && !existsSync(join(root, 'node_modules'))) {
  // This runs the script again, which then builds.
  runNode(
    env.npm_execpath,
    'ci',
    '--global=false',
    '--location=project',
    '--include=dev',
    '--no-audit',
    '--no-fund',
  )
} else if (isGlobal && isPackingThroughLink(globalFolder)) {
  unlinkSync(globalFolder)
  mkdirSync(globalFolder)
} else {
  await import('./check-dependencies.mjs')
  runNode(join(root, 'scripts', 'build', 'build.mjs'))
}
