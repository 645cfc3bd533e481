import {test} from 'vitest'

/** macOS does not send it. */
export const READER_EVENT = 'an event when the reader of a full named pipe exits'

/** `test` for what only Linux has. Elsewhere, the name of the skipped test says why. */
export function testOnLinux(needs: string, name: string, run: () => unknown): void {
  if (process.platform === 'linux') test(name, run)
  else test.skip(`${name} (needs ${needs})`, run)
}
