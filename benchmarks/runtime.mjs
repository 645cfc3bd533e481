// Chooses how the measured programs run: compiled like the executable, or on Node with RUNTIME=node.
import {execFileSync} from 'node:child_process'
import {basename, join} from 'node:path'
import {fetchBun} from '../scripts/bun.mjs'
import {compileOptimized} from '../scripts/compile.mjs'

export const BIN = join(import.meta.dirname, '..', 'bin', 'nats.js')
export const IS_COMPILED = process.env.RUNTIME !== 'node'

const compiled = new Map()

/** Compiles this program or a plain loop into a folder, once. */
export function compileOnce(script, folder) {
  if (compiled.has(script)) return compiled.get(script)

  const output = join(folder, `compiled-${basename(script).replace(/\..*/, '')}`)
  if (script === BIN) compileOptimized(output)
  else execFileSync(fetchBun(), ['build', '--compile', '--aot', script, '--outfile', output])
  compiled.set(script, output)
  return output
}

/** The words that start a script. An executable, or a build given with COMPARE, runs as it is. */
export function commandFor(script, folder) {
  if (!/\.[cm]?js$/.test(script)) return [script]
  const isOwn = script === BIN || script.startsWith(import.meta.dirname)
  return IS_COMPILED && isOwn ? [compileOnce(script, folder)] : [process.execPath, script]
}
