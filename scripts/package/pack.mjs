import {cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {pack} from '../lib/npm.mjs'
import {readAddress} from '../release/address.mjs'

const root = join(import.meta.dirname, '..', '..')

/**
 * Creates the npm package of the current build. Its package.json has no scripts, because npm warns
 * about them, and no dependencies, because they are bundled. It lists the man pages, because npm
 * links only listed ones. In a release, it has the address of the repository.
 *
 * @param {string} destination the folder for the package
 * @returns {{name: string, filename: string, files: {path: string}[]}} npm's description of it
 */
export function packNpm(destination) {
  const folder = mkdtempSync(join(tmpdir(), 'nats-pack-'))
  try {
    const {files} = pack(['--dry-run', '--ignore-scripts'], root)
    for (const {path} of files) cpSync(join(root, path), join(folder, path))
    const {scripts, dependencies, ...published} = JSON.parse(
      readFileSync(join(root, 'package.json'), 'utf8'),
    )
    const man = files.map(({path}) => path).filter((path) => path.startsWith('man/'))
    const manifest = {...published, repository: readAddress(), man}
    writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
    return pack(['--pack-destination', destination], folder)
  } finally {
    rmSync(folder, {recursive: true, force: true})
  }
}
