// Copies the files of a release to packages/, with one file of checksums. FOLDER has a folder for
// each system, with the packages/ that were built there. install.sh gets the address of
// GITHUB_REPOSITORY.
//
//   npm run release -- gather FOLDER
//   npm run release -- gather FOLDER --require linux-amd64      instead of all Linux systems
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import {join} from 'node:path'
import {parseArgs} from 'node:util'
import {runScript} from '../lib/run-script.mjs'
import {hashFile, writeChecksums} from '../package/checksums.mjs'
import {fillInAddress} from './address.mjs'
import {listRequiredFiles, nameArchive, OPTIONAL_TARGETS} from './files.mjs'

/**
 * @returns the path of each file by its name. Every system builds the npm package; that of Linux is
 *   used.
 */
function findBuiltFiles(built) {
  const names = readdirSync(built).sort()
  const linuxFirst = new Set([...names.filter((name) => name.includes('linux')), ...names])
  const files = new Map()

  for (const system of linuxFirst) {
    const lines = readFileSync(join(built, system, 'SHA256SUMS'), 'utf8').trim()
    for (const line of lines.split('\n')) {
      const [checksum, name] = line.split('  ')
      const path = join(built, system, name)
      if (!existsSync(path) || hashFile(path) !== checksum) {
        throw new Error(`${path} is missing or damaged`)
      }
      if (!files.has(name)) files.set(name, path)
    }
  }

  return files
}

await runScript(() => {
  const {values, positionals} = parseArgs({
    options: {require: {type: 'string', multiple: true}},
    allowPositionals: true,
  })
  if (positionals.length !== 1) throw new Error('name the folder with the packages of all systems')
  const {version} = JSON.parse(readFileSync('package.json', 'utf8'))

  const files = findBuiltFiles(positionals[0])
  const required = listRequiredFiles(version, values.require)
  const missing = required.filter((name) => !files.has(name))
  if (missing.length > 0) throw new Error(`${positionals[0]} lacks ${missing.join(', ')}`)

  const optional = OPTIONAL_TARGETS.map((target) => nameArchive(version, target))
    .flatMap((name) => [name, name.replace(/tar\.gz$/, 'zip')])
    .filter((name) => files.has(name))
  const installer = fillInAddress(readFileSync('install.sh', 'utf8'))
  rmSync('packages', {recursive: true, force: true})
  mkdirSync('packages')
  for (const name of [...required, ...optional]) {
    copyFileSync(files.get(name), join('packages', name))
  }
  writeFileSync(join('packages', 'install.sh'), installer, {mode: 0o755})
  writeChecksums('packages')
  console.log(readFileSync(join('packages', 'SHA256SUMS'), 'utf8'))
})
