import {execFileSync} from 'node:child_process'
import {mkdirSync, mkdtempSync} from 'node:fs'
import {join} from 'node:path'
import {fetchBun} from './bun.mjs'

const root = join(import.meta.dirname, '..', '..')

/** A temporary folder whose programs can run. That of the system may be mounted with `noexec`. */
export function makeBuildFolder() {
  const cache = join(root, 'node_modules', '.cache')
  mkdirSync(cache, {recursive: true})
  return mkdtempSync(join(cache, 'nats-executable-'))
}

/** Compiles the current build into an executable for this machine. */
export function compile(output, ...options) {
  const args = [join(root, 'scripts', 'build', 'executable.mjs'), output, ...options]
  execFileSync(fetchBun(), args, {cwd: root, stdio: ['ignore', 'pipe', 'pipe']})
}
