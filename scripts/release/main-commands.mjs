// Runs the main commands, and checks their output. Together they reach each kind of file in an
// executable: commands, help, guides, JSON shapes and the threads of benchmarks.
//
//   PROGRAM server exec --jetstream -- node scripts/release/main-commands.mjs PROGRAM
import assert from 'node:assert/strict'
import {spawnSync} from 'node:child_process'
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

const {version} = JSON.parse(
  readFileSync(join(import.meta.dirname, '..', '..', 'package.json'), 'utf8'),
)

/** Each command with a text that it prints, and its exit code unless that is 0. */
const COMMANDS = [
  ['--version', `v${version}\n`],
  ['--help', 'stream'],
  ['stream add --help', '--subjects'],
  ['help --json', '"publish"'],
  ['completion bash', 'complete'],
  ['context add smoke --description saved', 'smoke'],
  ['context ls', 'saved'],
  ['pub greetings hello', 'Published 5 bytes'],
  ['request nobody hello', 'No responders', 7],
  ['stream add ORDERS --subjects orders --defaults', 'Stream ORDERS was created'],
  ['pub orders first-order --jetstream', 'Sequence: 1'],
  ['request orders second-order', '"seq":2'],
  ['sub orders --last --count 1', 'second-order'],
  ['stream info ORDERS --json', '"messages": 2'],
  ['consumer add ORDERS DISPATCH --pull --defaults', 'DISPATCH'],
  ['consumer next ORDERS DISPATCH', 'first-order'],
  ['kv add CONFIG', 'CONFIG'],
  ['kv put CONFIG theme dark', ''],
  ['kv get CONFIG theme --raw', 'dark'],
  ['object add FILES', 'FILES'],
  ['object put FILES note.txt', 'note.txt'],
  ['object cat FILES note.txt', 'a note'],
  ['export', 'ORDERS'],
  ['auth nkey gen user', 'SU'],
  ['bench pub load --clients 2 --msgs 10000 --no-progress', 'msgs/sec'],
]

const [program] = process.argv.slice(2)
assert(process.env.NATS_URL, 'run this script with `nats server exec`')
const home = mkdtempSync(join(tmpdir(), 'nats-smoke-home-'))
const env = {
  ...process.env,
  HOME: home,
  USERPROFILE: home,
  XDG_CONFIG_HOME: home,
  XDG_CACHE_HOME: home,
}
try {
  writeFileSync(join(home, 'note.txt'), 'a note')
  for (const [command, text, code = 0] of COMMANDS) {
    const result = spawnSync(program, command.split(' '), {
      cwd: home,
      env,
      timeout: 60_000,
      maxBuffer: 2 ** 26,
    })

    const output = `${result.stdout}${result.stderr}`
    assert.equal(
      result.status,
      code,
      `nats ${command} ended with ${result.status ?? result.signal}:\n${output}`,
    )
    assert(output.includes(text), `nats ${command} did not print "${text}":\n${output}`)
  }
  console.log(`${COMMANDS.length} commands work with ${program}`)
} finally {
  rmSync(home, {recursive: true, force: true})
}
