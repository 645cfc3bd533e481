// Creates packages/ from the current build: a folder with the executable, completion scripts, man
// pages and licences; an archive of that folder; on Linux a Debian package; the npm package; the
// bill of materials; and checksums.
import {execFileSync} from 'node:child_process'
import {readFileSync} from 'node:fs'
import {copyFile, cp, mkdir, readdir, readFile, rename, rm, writeFile} from 'node:fs/promises'
import {basename, dirname, join} from 'node:path'
import {create} from 'tar'
import {ZipFile} from 'yazl'
import {BUN} from '../build/bun.mjs'
import {compile} from '../build/compile.mjs'
import {IS_MUSL, PROGRAM, SYSTEM, TARGET} from '../lib/system.mjs'
import {writeChecksums} from './checksums.mjs'
import {makeDebianPackage} from './debian.mjs'
import {packNpm} from './pack.mjs'
import {renderSbom} from './sbom.mjs'

const root = join(import.meta.dirname, '..', '..')
const packages = join(root, 'packages')
const {version} = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'))
const run = (command, args, options) =>
  execFileSync(command, args, {cwd: root, encoding: 'utf8', ...options}).trim()
const [seconds, author] = run('git', ['log', '-1', '--format=%ct%n%an <%ae>']).split('\n')
/** dpkg-deb and others use this as the time of all files, which makes packages reproducible. */
process.env.SOURCE_DATE_EPOCH ??= seconds
const date = new Date(Number(process.env.SOURCE_DATE_EPOCH) * 1000)

/** The file names of the completion scripts. */
const COMPLETIONS = {bash: 'nats.bash', zsh: '_nats', fish: 'nats.fish', powershell: 'nats.ps1'}

/** Copies the files of an installation to a folder. */
async function stage(folder) {
  const program = join(folder, PROGRAM)
  await mkdir(join(folder, 'completions'), {recursive: true})
  compile(program)

  for (const [shell, file] of Object.entries(COMPLETIONS)) {
    await writeFile(join(folder, 'completions', file), `${run(program, ['completion', shell])}\n`)
  }

  await cp(join(root, 'man'), join(folder, 'man'), {recursive: true})
  for (const file of ['LICENSE', 'CHANGELOG.md']) {
    await copyFile(join(root, file), join(folder, file))
  }

  const bundledPackages = JSON.parse(readFileSync(join(root, 'dist', 'bundled.json'), 'utf8'))
  await writeFile(
    join(folder, 'nats.cdx.json'),
    renderSbom({version, date, bundledPackages, bunVersion: BUN.version}),
  )

  const licence = readFileSync(join(root, 'scripts', 'package', 'bun-licences.txt'), 'utf8')
  const bundled = readFileSync(join(root, 'dist', 'THIRD-PARTY.txt'), 'utf8')
  await writeFile(join(folder, 'THIRD-PARTY.txt'), `${licence}\n${'-'.repeat(80)}\n\n${bundled}`)
}

async function archive(folder) {
  const file = join(packages, `${basename(folder)}.tar.gz`)
  const entries = await readdir(folder, {recursive: true, withFileTypes: true})
  const files = entries
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
  const paths = files.sort().map((path) => path.slice(dirname(folder).length + 1))
  await create({file, cwd: dirname(folder), gzip: {level: 9}, portable: true, mtime: date}, paths)
  if (SYSTEM !== 'windows') return

  // PowerShell unpacks only zip files.
  const zip = new ZipFile()
  for (const path of paths) zip.addFile(join(dirname(folder), path), path, {mtime: date})
  zip.end()
  await writeFile(join(packages, `${basename(folder)}.zip`), zip.outputStream)
}

await rm(packages, {recursive: true, force: true})
const folder = join(packages, `nats-${version}-${TARGET}`)
await stage(folder)
await archive(folder)
if (SYSTEM === 'linux' && !IS_MUSL) {
  await makeDebianPackage({folder, version, date, author, output: packages})
}
await rename(join(packages, packNpm(packages).filename), join(packages, `nats-${version}-npm.tgz`))
await copyFile(join(folder, 'nats.cdx.json'), join(packages, `nats-${version}.cdx.json`))
writeChecksums(packages)
console.log(`${join(folder, PROGRAM)}\n\n${readFileSync(join(packages, 'SHA256SUMS'), 'utf8')}`)
