import {execFileSync} from 'node:child_process'
import {join} from 'node:path'

/** Lets an installed `nats` start a temporary server, and runs its main commands there. */
export function tryProgram(program) {
  const commands = [process.execPath, join(import.meta.dirname, 'main-commands.mjs'), program]
  execFileSync(program, ['server', 'exec', '--jetstream', '--install', '--', ...commands], {
    stdio: 'inherit',
  })
}
