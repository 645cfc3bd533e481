import {existsSync} from 'node:fs'
import type {KeyPair} from '@nats-io/nkeys'
import {CliError, ExitCode, NotFoundError} from '#core/base/errors.ts'
import {toId} from '#core/base/key-ids.ts'
import {MASK, mayBeSecret} from '#core/base/secrets.ts'
import {quote} from '#core/base/text.ts'
import {readInputBytes, readInputText} from '#core/message/stdin.ts'
import {findPipeOrDevice, writePrivateFile} from '#core/os/files.ts'
import {extractKey, getSeed, kindOfKey} from './jwt/nkeys.ts'
import {findKey, keyFile, type User} from './store/store.ts'

/*
 * Files that are named on the command line. A secret may be given there by mistake, so names are masked in errors.
 */

const MAX_SIZE = 1024 ** 3

/** The name of a file in errors. */
export function shownFile(file: string): string {
  if (file === '-') return 'stdin'
  return mayBeSecret(file) ? `${MASK} (give a secret in a file, or on stdin with -)` : quote(file)
}

/** Reads a file, or stdin for `-`. */
export const readInput = (
  file: string,
  signal?: AbortSignal,
  maxSize = MAX_SIZE,
): Promise<Buffer> => readInputBytes(file, {name: shownFile(file), maxSize, signal})

export const readText = (file: string, signal?: AbortSignal) =>
  readInputText(file, {name: shownFile(file), signal})

export const readKey = async (file: string, signal?: AbortSignal): Promise<KeyPair> =>
  extractKey(await readText(file, signal), shownFile(file))

/** Reads a key that is given as a public key or as a file. */
export const readPublicKey = async (keyOrFile: string): Promise<KeyPair> =>
  kindOfKey(toId(keyOrFile)) ? extractKey(keyOrFile, 'the key') : readKey(keyOrFile)

/** Refuses to replace a file, which may be the only copy of a key, without --force. */
export function refuseExisting(file: string, force = false): void {
  if (force || findPipeOrDevice(file) !== undefined || !existsSync(file)) return
  throw new CliError(`${quote(file)} exists`, {
    exitCode: ExitCode.Conflict,
    hint: '--force replaces it',
  })
}

/** Writes a private file (0600). */
export function writeNew(file: string, data: string | Uint8Array, force?: boolean): void {
  refuseExisting(file, force)
  writePrivateFile(file, data)
}

/**
 * Writes the credentials file of a user.
 *
 * @param jwt to use instead of the stored one
 */
export function writeCredentials(
  file: string,
  user: User,
  {jwt = user.jwt, force}: {jwt?: string; force?: boolean},
) {
  const key = findKey(user.claims.sub)
  if (!key) {
    throw new NotFoundError(
      `the seed of user ${user.name} is not in the store`,
      `credentials need the seed: save it in ${keyFile(user.claims.sub)}`,
    )
  }
  writeNew(file, credentials(jwt, key), force)
}

/** The text of a credentials file, in the format of all NATS clients. */
export const credentials = (jwt: string, key: KeyPair): string => `-----BEGIN NATS USER JWT-----
${jwt}
------END NATS USER JWT------

************************* IMPORTANT *************************
NKEY Seed printed below can be used to sign and prove identity.
NKEYs are sensitive and should be treated as secrets.

-----BEGIN USER NKEY SEED-----
${getSeed(key)}
------END USER NKEY SEED------

*************************************************************
`
