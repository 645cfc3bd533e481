// Runs each benchmark at its smallest size, and fails if one fails or does not end. It checks no
// figure. Arguments select benchmarks, and TIME_LIMIT sets the seconds for each.
//
//   NATS_PROGRAM=path/to/nats node benchmarks/smallest.mjs [NAME…]
import {once} from 'node:events'
import {mkdtempSync} from 'node:fs'
import {join} from 'node:path'
import {spawnOnLeash} from '../scripts/demo/leash.mjs'
import {compileExecutable, folder} from './lab.mjs'
import {BENCHMARKS} from './list.mjs'

const TIME_LIMIT = Number(process.env.TIME_LIMIT ?? 240)
const program = compileExecutable()
const SHARED = {NATS_PROGRAM: program, LOOPS: 'source', ROUNDS: 1, SCALE: 0.0001}

/** The variables and arguments of each benchmark besides the shared ones, or why it is left out. */
const SMALLEST = {
  startup: {},
  patches: {leftOut: 'it compiles an executable for each patch'},
  messaging: {env: {MESSAGES: 1000}},
  jetstream: {env: {MESSAGES: 10, BYTES: 100_000}},
  'stores-kv': {env: {KEYS: 100, ENTRIES: 100}},
  'stores-object': {env: {BYTES: 1_000_000}},
  filters: {env: {MESSAGES: 10}},
  'dead-letters': {env: {LETTERS: 10}},
  'consumer-watch': {env: {SECONDS_PER_RUN: 0.04}},
  backup: {env: {MEGABYTES: 5}},
  protobuf: {},
  // The bodies of `limits` cannot be smaller. test/commands/decode/limits.long.test.ts decodes them.
  decode: {env: {MESSAGES: 10}, args: ['speed']},
  system: {env: {SERVERS: 3, BYTES: 2000}},
  auth: {env: {USERS: 3}},
  browse: {env: {STREAMS: 100, SECONDS: 0.1}},
  bench: {},
  'bench-exchange': {},
  'bench-steady': {env: {MESSAGES: 500_000}},
  // One case of each kind of system.
  'find-rate': {args: ['link', 'service', 'distant']},
  pipes: {args: [program]},
  // `plain` runs the same commands as `TLS`.
  compare: {args: [program, 'cluster', 'batches', 'tables', 'TLS']},
}

/** Returns why the benchmark failed, if it did. */
async function runSmallest(name) {
  if (!Object.hasOwn(BENCHMARKS, name)) return 'unknown name'
  if (!Object.hasOwn(SMALLEST, name)) return 'it has no entry in benchmarks/smallest.mjs'
  const {env, args = [], leftOut} = SMALLEST[name]
  if (leftOut) {
    console.log(`Left out: ${leftOut}`)
    return undefined
  }

  const [file] = BENCHMARKS[name]
  const child = spawnOnLeash(process.execPath, [join(import.meta.dirname, file), ...args], {
    // A benchmark that is killed cannot remove its own folder.
    env: {...process.env, ...SHARED, ...env, TMPDIR: mkdtempSync(join(folder, 'tmp-'))},
    stdout: 'inherit',
    stderr: 'inherit',
  })

  let isLate = false
  const timer = setTimeout(() => {
    isLate = true
    // The whole process group. Its servers have their own, which ends with the benchmark.
    process.kill(-child.pid, 'SIGKILL')
  }, 1000 * TIME_LIMIT)
  const [code, signal] = await once(child, 'exit')
  clearTimeout(timer)

  if (isLate) return `it did not end within ${TIME_LIMIT} s`
  return code === 0 ? undefined : (signal ?? `exit code ${code}`)
}

const failures = []
for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(BENCHMARKS)) {
  console.log(`\n-- ${name}`)
  const start = performance.now()
  const failure = await runSmallest(name)
  console.log(`-- ${name}: ${Math.round((performance.now() - start) / 1000)} s`)
  if (failure) failures.push(`FAILED ${name}: ${failure}`)
}

for (const failure of failures) console.error(failure)
if (failures.length > 0) process.exitCode = 1
