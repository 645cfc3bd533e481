import {CliError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'

/** Runs a write to a descriptor, whose error would not name the file. */
export function withFileName(path: string, write: () => void): void {
  try {
    write()
  } catch (cause) {
    throw new CliError(`cannot write ${quote(path)}: ${(cause as Error).message}`, {cause})
  }
}
