import {writeSync} from 'node:fs'

/** Prints an error when stdout.ts cannot be loaded, for example because too many files are open. */
export function writePlainError(message: string): void {
  try {
    writeSync(2, `nats: error: ${message.replace(/(?!\n)\p{Cc}/gu, '?')}\n`)
  } catch {}
}
