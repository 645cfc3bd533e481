// Loads the parts of the executable, in place of loader.ts. Bun has compiled them to machine code.
import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {type Part, parts} from './parts.ts'

/** scripts/build/executable.mjs writes this function. */
declare function importCommand(name: string): Promise<unknown>

/** Loads `commands/context/add`, or a part such as `help`. */
export const load = async (name: string): Promise<unknown> =>
  name in parts ? parts[name as Part]() : importCommand(name)

/** Reads a file of the build, such as `index.json`. */
export const readBuildFile = (name: string): string =>
  readFileSync(join(import.meta.dirname, '..', BUILD_ID, name), 'utf8')
