import {createHash} from 'node:crypto'
import {existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync} from 'node:fs'
import {homedir} from 'node:os'
import {join} from 'node:path'
import {extractSync} from 'tar'
import {pack} from '../lib/npm.mjs'
import {IS_MUSL, SYSTEM, TARGET} from '../lib/system.mjs'

/** The version of Bun, and the `dist.integrity` of its package for each system. */
export const BUN = JSON.parse(readFileSync(join(import.meta.dirname, 'bun.json'), 'utf8'))

const ARCHITECTURE = {arm64: 'aarch64'}[process.arch] ?? process.arch
const PACKAGE = `@oven/bun-${SYSTEM}-${ARCHITECTURE}${IS_MUSL ? '-musl' : ''}`
const BINARY = SYSTEM === 'windows' ? 'bun.exe' : 'bun'

/**
 * Downloads Bun from the npm registry once, into the cache. It is no dependency, because it is a
 * third of all dependencies in size and only the executable needs it.
 *
 * @returns {string} the path of the binary
 */
export function fetchBun() {
  const expected = BUN.integrity[PACKAGE]
  if (!expected) {
    throw new Error(`there is no executable for ${TARGET}; use \`npm install --global .\` instead`)
  }

  const cache = join(
    process.env.XDG_CACHE_HOME || join(homedir(), '.cache'),
    'nats',
    'bun',
    `${BUN.version}-${TARGET}`,
  )

  const binary = join(cache, BINARY)
  if (existsSync(binary)) return binary

  console.error(`Downloading Bun ${BUN.version}`)
  mkdirSync(cache, {recursive: true})

  const folder = mkdtempSync(join(cache, 'download-'))
  try {
    const file = join(folder, pack([`${PACKAGE}@${BUN.version}`], folder).filename)
    const actual = `sha512-${createHash('sha512').update(readFileSync(file)).digest('base64')}`
    if (actual !== expected) {
      throw new Error(
        `${PACKAGE} has the checksum ${actual}, but scripts/build/bun.json expects ${expected}`,
      )
    }

    extractSync({file, cwd: folder, preserveOwner: false})
    renameSync(join(folder, 'package', 'bin', BINARY), binary)
  } finally {
    rmSync(folder, {recursive: true, force: true})
  }

  return binary
}
