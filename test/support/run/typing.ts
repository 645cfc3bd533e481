import type {Running} from './running.ts'

/** Removes escape sequences. */
export const plain = (text: string): string => text.replace(/\u001b\[[\d;?]*[a-zA-Z]/g, '')

/** Types into a terminal, and waits for new output. */
export function typist(running: Running): (keys: string, wanted: RegExp) => Promise<void> {
  let seen = 0
  return async (keys, wanted) => {
    running.write(keys)
    await running.waitFor('stdout', (text) => wanted.test(plain(text.slice(seen))))
    seen = running.stdout().length
  }
}
