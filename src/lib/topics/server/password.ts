import {isUtf8} from 'node:buffer'
import {randomInt} from 'node:crypto'
import {genSalt, hash} from 'bcryptjs'
import {UsageError} from '#core/base/errors.ts'
import {openStdin, readBody} from '#core/message/stdin.ts'

const MIN_LENGTH = 10
/** bcrypt ignores further bytes. */
const MAX_BYTES = 72
const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789'

export function findPasswordProblem(password: string): string | undefined {
  if ([...password].length < MIN_LENGTH) {
    return `the password must be at least ${MIN_LENGTH} characters long`
  }
  if (Buffer.byteLength(password) > MAX_BYTES) {
    return `the password must be at most ${MAX_BYTES} bytes long`
  }
  return undefined
}

/** 22 letters and digits have 130 bits of entropy. */
export const generatePassword = (): string =>
  Array.from({length: 22}, () => LETTERS[randomInt(LETTERS.length)]).join('')

/** @param cost 4 to 31; each step doubles the time */
export async function hashPassword(password: string, cost: number): Promise<string> {
  // Servers accept the older prefix without quotes.
  const salt = (await genSalt(cost)).replace('$2b$', '$2a$')
  return hash(password, salt)
}

/** Reads a password from stdin, without its final newline. */
export async function readPassword(): Promise<string> {
  const bytes = await readBody(openStdin(), 4096)
  if (!isUtf8(bytes)) throw new UsageError('--pass -: the password on stdin is not UTF-8 text')
  return bytes.toString().replace(/\r?\n$/, '')
}
