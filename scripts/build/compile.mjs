import {execFileSync} from 'node:child_process'
import {mkdirSync, mkdtempSync, readdirSync, rmSync} from 'node:fs'
import {join} from 'node:path'
import {PROGRAM, SYSTEM} from '../lib/system.mjs'
import {fetchBun} from './bun.mjs'

const root = join(import.meta.dirname, '..', '..')
const run = (command, ...args) =>
  execFileSync(command, args, {cwd: root, stdio: ['ignore', 'pipe', 'pipe']})
const runNats = (...args) => run(process.execPath, join(root, 'bin', 'nats.js'), ...args)

/** A temporary folder whose programs can run. That of the system may be mounted with `noexec`. */
export function makeBuildFolder() {
  const cache = join(root, 'node_modules', '.cache')
  mkdirSync(cache, {recursive: true})
  return mkdtempSync(join(cache, 'nats-executable-'))
}

/** Compiles the current build into an executable for this machine. */
export function compile(output, ...options) {
  run(fetchBun(), join(root, 'scripts', 'build', 'executable.mjs'), output, ...options)
}

/** Whether a nats-server is installed or can be downloaded. */
export function canStartServer() {
  try {
    runNats('server', 'exec', '--install', '--', process.execPath, '--version')
    return true
  } catch {
    return false
  }
}

/**
 * Compiles twice: a small executable records which functions short commands call on a temporary
 * server, and the complete one has them in one place. This saves a tenth of the start.
 *
 * @param {string} output
 * @param {(step: string) => void} onStep called before each step after the first
 */
export function compileOptimized(output, onStep = () => {}) {
  // Bun records the order only on Linux.
  if (SYSTEM !== 'linux') return compile(output)

  const folder = makeBuildFolder()
  const recorder = join(folder, PROGRAM)
  const records = join(folder, 'records')

  try {
    compile(recorder, '--record', '--small')
    onStep('Recording the start of common commands')
    const record = [
      process.execPath,
      join(root, 'scripts', 'build', 'record-start.mjs'),
      recorder,
      records,
    ]
    runNats('server', 'exec', '--jetstream', '--install', '--', ...record)

    onStep('Compiling the final executable')
    const files = readdirSync(records).sort()
    compile(output, ...files.map((name) => join(records, name)))
  } finally {
    rmSync(folder, {recursive: true, force: true})
  }
}
