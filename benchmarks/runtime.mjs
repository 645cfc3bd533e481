// Chooses how the measured programs run: compiled like the executable, or on Node with RUNTIME=node.
import {execFileSync} from 'node:child_process'
import {basename, join, resolve} from 'node:path'
import {fetchBun} from '../scripts/build/bun.mjs'
import {compile} from '../scripts/build/compile.mjs'

export const BIN = join(import.meta.dirname, '..', 'bin', 'nats.js')
export const IS_COMPILED = process.env.RUNTIME !== 'node'
/** With LOOPS=source, Bun runs the plain loops without compiling them. */
const COMPILES_LOOPS = process.env.LOOPS !== 'source'

/** NATS_PROGRAM names an executable that is compiled already. */
const {NATS_PROGRAM} = process.env
const compiled = new Map(NATS_PROGRAM ? [[BIN, resolve(NATS_PROGRAM)]] : [])

/** Compiles this program or a plain loop into a folder, once. */
export function compileOnce(script, folder) {
  if (compiled.has(script)) return compiled.get(script)

  const output = join(folder, `compiled-${basename(script).replace(/\..*/, '')}`)
  if (script === BIN) compile(output)
  else execFileSync(fetchBun(), ['build', '--compile', '--aot', script, '--outfile', output])
  compiled.set(script, output)
  return output
}

/** The words that start a script. An executable, or a build given with COMPARE, runs as it is. */
export function commandFor(script, folder) {
  if (!/\.[cm]?js$/.test(script)) return [script]
  const isOwn = script === BIN || script.startsWith(import.meta.dirname)
  if (!IS_COMPILED || !isOwn) return [process.execPath, script]
  return script === BIN || COMPILES_LOOPS ? [compileOnce(script, folder)] : [fetchBun(), script]
}
