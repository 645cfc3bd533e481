// Loads the parts of the executable, in place of loader.ts. Bun has compiled them to machine code.
import {readFileSync} from 'node:fs'
import {join} from 'node:path'

/** scripts/build/executable.mjs writes this function. */
declare function importCommand(name: string): Promise<unknown>

const parts: {[name: string]: () => unknown} = {
  complete: () => import('./completion/complete.ts'),
  guide: () => import('./help/guide.ts'),
  help: () => import('./help/help.ts'),
  'help-json': () => import('./help/help-json.ts'),
  'help-llm': () => import('./help/help-llm.ts'),
  names: () => import('./completion/names.ts'),
  'old-form': () => import('./lib/topics/bench/old-form.ts'),
  plugins: () => import('./lib/topics/plugins/plugins.ts'),
  stdout: () => import('./lib/core/output/stdout.ts'),
}

/** Loads `commands/context/add`, or a part such as `help`. */
export const load = async (name: string): Promise<unknown> =>
  parts[name] ? parts[name]() : importCommand(name)

/** Reads a file of the build, such as `index.json`. */
export const readBuildFile = (name: string): string =>
  readFileSync(join(import.meta.dirname, BUILD_ID, name), 'utf8')
