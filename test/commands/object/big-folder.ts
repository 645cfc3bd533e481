import {randomBytes} from 'node:crypto'
import {mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {temporaryFolder} from '#support/lifetime.ts'
import {sha256} from '#support/servers/objects.ts'

/** Creates a folder with the file `dir/big`, which is stored in 16 chunks. */
export function createFolder() {
  const cwd = temporaryFolder()
  const data = randomBytes(2_000_000)
  mkdirSync(join(cwd, 'dir'))
  writeFileSync(join(cwd, 'dir', 'big'), data)
  return {cwd, digest: sha256(data)}
}
