// Unpacks the archive that `npm run package` has built for this machine, and runs the main commands
// with it.
import {execFileSync} from 'node:child_process'
import {mkdtempSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {basename, join} from 'node:path'
import {extractSync} from 'tar'
import {runScript} from '../lib/run-script.mjs'
import {PROGRAM, SYSTEM, TARGET} from '../lib/system.mjs'
import {nameArchive} from './files.mjs'
import {tryProgram} from './try-program.mjs'

await runScript(() => {
  const {version} = JSON.parse(readFileSync('package.json', 'utf8'))
  const file = join('packages', nameArchive(version, TARGET))
  const folder = mkdtempSync(join(tmpdir(), 'nats-smoke-'))

  try {
    extractSync({file, cwd: folder})
    const program = join(folder, basename(file, '.tar.gz'), PROGRAM)
    // macOS kills a program whose signature is not valid.
    if (SYSTEM === 'darwin') execFileSync('codesign', ['--verify', '--strict', program])
    tryProgram(program)
  } finally {
    rmSync(folder, {recursive: true, force: true, maxRetries: 3})
  }
})
