import {test} from 'vitest'

/** macOS does not send it. */
export const READER_EVENT = 'an event when the reader of a full named pipe exits'

/** `test` for what only Linux has. Elsewhere, the name of the skipped test says why. */
export function testOnLinux(needs: string, name: string, run: () => unknown): void {
  if (process.platform === 'linux') test(name, run)
  else test.skip(`${name} (needs ${needs})`, run)
}

export const isRoot = process.getuid?.() === 0

/**
 * `test` for commands that get a device as their output file. As root, broken code could replace
 * the device of the machine, also through a link. .ci/run uses another user.
 */
export const testWithDevice = test.skipIf(isRoot)

/** For a device that only Linux has, such as /dev/full. */
export const testWithLinuxDevice = test.skipIf(isRoot || process.platform !== 'linux')
