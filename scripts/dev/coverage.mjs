// Runs the quick tests, and reports which lines of src/ the program has run.
import {spawnSync} from 'node:child_process'
import {mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {dirname, join, resolve} from 'node:path'
import {setTimeout} from 'node:timers/promises'

const root = join(import.meta.dirname, '..', '..')
const records = mkdtempSync(join(tmpdir(), 'nats-coverage-'))

function run(script, args, variables) {
  const options = {cwd: root, stdio: 'inherit', env: {...process.env, ...variables}}
  return spawnSync(process.execPath, [script, ...args], options).status ?? 1
}

/** c8 compares the paths in source maps with --include as they are, and counts others as covered. */
function makeSourcesAbsolute() {
  const build = dirname(realpathSync(join(root, 'dist', 'commands')))
  const names = readdirSync(build, {recursive: true}).filter((name) => name.endsWith('.cjs'))
  for (const file of [join(root, 'dist', 'main.cjs'), ...names.map((name) => join(build, name))]) {
    const replace = (encoded) => {
      const map = JSON.parse(Buffer.from(encoded, 'base64'))
      map.sources = map.sources.map((source) => resolve(dirname(file), source))
      return Buffer.from(JSON.stringify(map)).toString('base64')
    }
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace(/(?<=^\/\/# sourceMappingURL=\S+,)\S+/m, replace),
    )
  }
}

/** Node adds its own copy of some source maps, with URLs in place of those paths. */
function removeCopiedMaps() {
  for (const name of readdirSync(records)) {
    const file = join(records, name)
    try {
      writeFileSync(file, JSON.stringify({result: JSON.parse(readFileSync(file)).result}))
    } catch {
      // A test has killed the process while it wrote this.
      rmSync(file)
    }
  }
}

async function measure() {
  makeSourcesAbsolute()
  const tests = ['run', '--project', 'quick', ...process.argv.slice(2)]
  const status = run('node_modules/vitest/vitest.mjs', tests, {COVERAGE_RECORDS: records})
  // The processes of the tests save their records when they notice that vitest has ended.
  await setTimeout(5000)
  removeCopiedMaps()
  const report = run('node_modules/c8/bin/c8.js', [
    'report',
    `--temp-directory=${records}`,
    '--merge-async',
    '--exclude-after-remap',
    '--include=src/**/*.ts',
    '--all',
    ...['text-summary', 'html', 'json'].map((name) => `--reporter=${name}`),
  ])
  console.log('Each file is in coverage/index.html')
  return status || report
}

process.exitCode = run('scripts/build/build.mjs', [], {SOURCE_MAPS: '1'}) || (await measure())
rmSync(records, {recursive: true})
run('scripts/build/build.mjs', [])
