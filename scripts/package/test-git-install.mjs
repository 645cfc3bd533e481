// Installs the last commit with npm from a git address: globally, again as an update, and in a
// project. Then links a clone. Each installation builds the program, which is too slow for
// `npm test`.
import assert from 'node:assert/strict'
import {execFileSync} from 'node:child_process'
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {pathToFileURL} from 'node:url'
import {tryProgram} from '../release/try-program.mjs'

const root = join(import.meta.dirname, '..', '..')
const {name} = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
const folder = mkdtempSync(join(tmpdir(), 'nats-git-install-'))
const clone = join(folder, 'clone')
const address = `git+${pathToFileURL(clone)}`
const prefix = join(folder, 'global')
const project = join(folder, 'project')
/** Without the settings that `npm run` passes on, such as the prefix. */
const env = Object.fromEntries(
  Object.entries(process.env).filter(([key]) => !key.startsWith('npm_')),
)

function install(cwd, ...args) {
  console.log(`$ npm install ${args.join(' ')}`)
  execFileSync('npm', ['install', '--no-audit', '--no-fund', ...args], {cwd, env, stdio: 'inherit'})
}

function checkGlobal({isLink}) {
  assert.equal(lstatSync(join(prefix, 'lib', 'node_modules', name)).isSymbolicLink(), isLink)
  tryProgram(join(prefix, 'bin', 'nats'))
}

try {
  execFileSync('git', ['clone', '--quiet', root, clone])

  install(folder, '--global', '--prefix', prefix, address)
  checkGlobal({isLink: false})
  install(folder, '--global', '--prefix', prefix, address)
  checkGlobal({isLink: false})

  mkdirSync(project)
  writeFileSync(join(project, 'package.json'), '{}')
  install(project, address)
  assert.ok(!readdirSync(join(project, 'node_modules')).includes('esbuild'))
  tryProgram(join(project, 'node_modules', '.bin', 'nats'))

  install(clone, '--global', '--prefix', prefix, '.')
  checkGlobal({isLink: true})
} finally {
  rmSync(folder, {recursive: true, force: true})
}
