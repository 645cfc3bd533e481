import {readFile} from 'node:fs/promises'
import {basename} from 'node:path'

/** Small modules in one folder that nearly all commands load together. */
const PAIRS = [
  ['base/concurrent.ts', 'base/limits.ts'],
  ['base/integers.ts', 'base/json.ts'],
  ['wire/link.ts', 'wire/wait.ts'],
]

/**
 * esbuild makes a chunk for each set of commands that share code, and each chunk delays the start.
 * This plugin lets the modules of a pair import each other, which puts them into one chunk. So
 * neither may use the other while it is loaded.
 */
export const joinChunks = {
  name: 'join-chunks',
  setup(build) {
    for (const [one, other] of PAIRS.flatMap((pair) => [pair, pair.toReversed()])) {
      const filter = new RegExp(`/src/lib/core/${one}$`.replaceAll('/', '[\\\\/]'))
      build.onLoad({filter}, async ({path}) => ({
        contents: `${await readFile(path, 'utf8')}\nimport './${basename(other)}'`,
        loader: 'ts',
      }))
    }
  },
}
