import {createHash} from 'node:crypto'
import {join} from 'node:path'
import {nscFolder} from '#core/connection/credential-stores/nsc-folders.ts'
import {readTextIfExists, writePrivateFile} from '#core/os/files.ts'
import type {Account} from './store.ts'

/*
 * The versions from which an account was edited on this machine, as hashes, oldest first. They tell
 * a push of one's own changes from one that overwrites somebody else's. The time of issue cannot,
 * because any edit of an outdated account makes it the newest. The files are outside the folders
 * that nsc reads and teams share.
 */

const MAX_VERSIONS = 1000

const lineageFile = ({claims}: Account) => join(nscFolder(), 'lineage', claims.sub)
const hash = (jwt: string) => createHash('sha256').update(jwt).digest('hex')

/** Empty if something else wrote this version, such as nsc or git. */
function readLineage(account: Account): string[] {
  const versions = readTextIfExists(lineageFile(account))?.split('\n') ?? []
  return versions.at(-1) === hash(account.jwt) ? versions : []
}

/** Call this under the lock of the store. */
export function recordEdit(before: Account, after: Account): void {
  if (before.jwt === after.jwt) return
  const versions = [...readLineage(before).slice(0, -1), hash(before.jwt), hash(after.jwt)]
  writePrivateFile(lineageFile(after), versions.slice(-MAX_VERSIONS).join('\n'))
}

/** Whether the stored version of an account was written by an edit on this machine. */
export const isEditedHere = (account: Account): boolean => readLineage(account).length > 0

/** Whether an account is known to have been edited from this JWT. */
export function descendsFrom(account: Account, jwt: string): boolean {
  return readLineage(account).includes(hash(jwt))
}
