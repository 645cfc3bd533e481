// Runs the quick tests, or those that are named, and reports which lines of src/ the program has run.
import {spawnSync} from 'node:child_process'
import {mkdtempSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

const root = join(import.meta.dirname, '..', '..')
const records = mkdtempSync(join(tmpdir(), 'nats-coverage-'))

function run(script, args, variables) {
  const options = {cwd: root, stdio: 'inherit', env: {...process.env, ...variables}}
  return spawnSync(process.execPath, [script, ...args], options).status ?? 1
}

function measure() {
  const tests = ['run', ...process.argv.slice(2)]
  const status = run('node_modules/vitest/vitest.mjs', tests, {COVERAGE_RECORDS: records})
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

process.exitCode = run('scripts/build/build.mjs', [], {SOURCE_MAPS: '1'}) || measure()
rmSync(records, {recursive: true})
run('scripts/build/build.mjs', [])
