import {test} from 'vitest'

/** `test` for what only Linux has. Elsewhere, the name of the skipped test says why. */
export function testOnLinux(needs: string, name: string, run: () => unknown): void {
  if (process.platform === 'linux') test(name, run)
  else test.skip(`${name} (needs ${needs})`, run)
}
