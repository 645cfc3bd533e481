import {join} from 'node:path'
import {MAX_FILE_SIZE, readTextIfExists, writePrivateFile} from '#core/os/files.ts'
import {dataHome} from '#core/os/platform.ts'
import {mayHaveSecret} from './secret-lines.ts'

const MAX_LINES = 1000

/** The lines typed in a context, the newest last, in a file that only its owner can read. */
const getHistoryFile = (context = ''): string =>
  join(dataHome(), 'nats', 'history', context || '.default')

/**
 * The saved lines, the newest first. Earlier versions saved more secrets, which the next change
 * removes.
 *
 * @returns undefined if the file is too large or cannot be read
 */
export function readSavedLines(context: string | undefined): string[] | undefined {
  try {
    return (readTextIfExists(getHistoryFile(context)) ?? '')
      .split('\n')
      .filter((line) => line && !mayHaveSecret(line))
      .reverse()
  } catch {
    return undefined
  }
}

/**
 * A line as it is saved; undefined if it has a secret, begins with a space like in bash, or cannot
 * be written in one line.
 */
export function savedForm(line: string): string | undefined {
  const joined = line.replaceAll('\\\n', '').trimEnd()
  return joined === '' || /^\s|\n/.test(joined) || mayHaveSecret(joined) ? undefined : joined
}

/**
 * Adds a line, unless it repeats the last one, or such lines could make the file too large. A
 * history that cannot be read or written is left as it is.
 */
export function remember(context: string | undefined, line: string): void {
  const saved = savedForm(line)
  const lines = readSavedLines(context)
  if (saved === undefined || !lines || lines[0] === saved) return
  if (Buffer.byteLength(saved) >= MAX_FILE_SIZE / MAX_LINES) return
  try {
    writePrivateFile(
      getHistoryFile(context),
      `${[saved, ...lines].slice(0, MAX_LINES).reverse().join('\n')}\n`,
    )
  } catch {}
}
