// Compares this program with another `nats`, such as the Go client or an earlier build, in
// interleaved runs against one server.
//
//   npm run bench -- compare /path/to/other/nats       ROUNDS=7 npm run bench -- compare ../before/bin/nats.js
import {execFileSync, spawn, spawnSync} from 'node:child_process'
import {once} from 'node:events'
import {closeSync, openSync, rmSync, writeFileSync} from 'node:fs'
import {join, resolve} from 'node:path'
import {performance} from 'node:perf_hooks'
import {
  BIN,
  compileExecutable,
  env,
  folder,
  human,
  machine,
  median,
  ROUNDS,
  startServer,
} from './lab.mjs'

const [path] = process.argv.slice(2)
if (!path) {
  throw new Error('name the program to compare with: npm run bench -- compare /path/to/other/nats')
}
const other = resolve(path)
/** By the title of its column. The other programs are compared with the first. */
const programs = new Map([
  ['other', /\.[cm]?js$/.test(other) ? [process.execPath, other] : [other]],
  ['npm package', [process.execPath, BIN]],
  ['executable', [compileExecutable()]],
])

/** Kinds of `nats bench` with their number of messages; `peer` runs at the same time. */
const BENCHMARKS = [
  {args: ['pub', 'b', '--size', '16'], msgs: 5_000_000},
  {args: ['pub', 'b'], msgs: 5_000_000},
  {args: ['pub', 'b', '--size', '1024'], msgs: 2_000_000},
  {args: ['sub', 'b'], msgs: 2_000_000, peer: ['pub', 'b']},
  {args: ['service', 'request', 's'], msgs: 20_000, peer: ['service', 'serve', 's'], endless: true},
  {args: ['js', 'pub', 'sync', 'j', '--purge'], msgs: 20_000},
  {args: ['js', 'pub', 'atomic', 'j', '--purge'], msgs: 300_000},
  {args: ['js', 'pub', 'fast', 'j', '--purge'], msgs: 300_000},
  {args: ['js', 'pub', 'async', 'j', '--purge'], msgs: 300_000},
  {args: ['js', 'ordered'], msgs: 300_000},
  {args: ['js', 'consume'], msgs: 300_000},
  {args: ['js', 'fetch'], msgs: 300_000},
  {args: ['js', 'get', 'sync'], msgs: 20_000},
  {args: ['js', 'get', 'batch'], msgs: 300_000},
  {args: ['kv', 'put'], msgs: 20_000},
  {args: ['kv', 'get'], msgs: 20_000},
]

/** Whole commands, including their start. */
const COMMANDS = [
  {args: ['--version']},
  {args: ['pub', 'orders', 'hello']},
  {args: ['stream', 'info', 'ORDERS']},
  {args: ['kv', 'get', 'CONFIG', 'k1', '--raw']},
  {args: ['pub', 'other', 'hello', '--count', '100000']},
  {args: ['pub', 'orders', '--jetstream', '--send-on', 'newline'], input: 'lines'},
  {args: ['sub', '--stream', 'ORDERS', '--all', '--raw', '--count', '100000']},
  {
    args: ['stream', 'backup', 'ORDERS', 'backup'],
    before: () => rmSync(join(folder, 'backup'), {recursive: true, force: true}),
  },
  {args: ['kv', 'ls', 'CONFIG']},
  {args: ['object', 'put', 'FILES', 'object', '--force', '--no-progress']},
  {args: ['object', 'get', 'FILES', 'object', '--output', 'copy', '--force', '--no-progress']},
]

const OBJECT_BYTES = 300 * 1024 * 1024
const run = ([program, ...first], args, options) =>
  spawnSync(program, [...first, ...args], {env, cwd: folder, ...options})

/** The rate that a benchmark prints, in messages per second. */
async function measureRate(program, {args, msgs, peer, endless}) {
  const count = ['--msgs', String(msgs), '--no-progress']
  const [name, ...first] = program
  const helper =
    peer && spawn(name, [...first, 'bench', ...peer, ...count], {env, cwd: folder, stdio: 'ignore'})
  const {stdout, stderr} = run(program, ['bench', ...args, ...count], {encoding: 'utf8'})
  if (endless) helper.kill('SIGINT')
  if (helper && helper.exitCode === null) await once(helper, 'exit')
  const [, rate] = /stats: ([\d,]+) msgs\/sec/.exec(stdout) ?? []
  if (!rate) throw new Error(`${name} bench ${args.join(' ')} printed no rate: ${stdout}${stderr}`)
  return Number(rate.replaceAll(',', ''))
}

/** Milliseconds of a whole command. */
function measureTime(program, {args, input, before}) {
  before?.()
  const stdin = input ? openSync(join(folder, input), 'r') : 'ignore'
  const start = performance.now()
  const {status, stderr} = run(program, args, {stdio: [stdin, 'ignore', 'pipe'], encoding: 'utf8'})
  const time = performance.now() - start
  if (input) closeSync(stdin)
  if (status !== 0) {
    throw new Error(`${program[0]} ${args.join(' ')} ended with exit code ${status}: ${stderr}`)
  }

  return time
}

/** @param ratio of two medians; above 1 the second program is better */
async function table(title, cases, measure, ratio) {
  const row = (cells) => `| ${cells.join(' | ')} |`
  console.log(
    `\n${row([title, ...programs.keys()])}\n${row(['---', ...[...programs].map(() => '---')])}`,
  )

  for (const each of cases) {
    const results = [...programs.values()].map((program) => ({program, values: []}))
    for (let round = 0; round < ROUNDS; round++) {
      for (const {program, values} of results) values.push(await measure(program, each))
    }
    const [theirs, ...ours] = results.map(({values}) => median(values))
    const cells = ours.map((value) => `${human(value)} (${ratio(theirs, value).toFixed(2)})`)
    console.log(row([`\`${each.args.join(' ')}\``, human(theirs), ...cells]))
  }
}

const {close} = await startServer()
const nats = (...args) =>
  execFileSync(process.execPath, [BIN, ...args], {
    env,
    cwd: folder,
    stdio: ['ignore', 'ignore', 'inherit'],
  })
nats('stream', 'add', 'ORDERS', '--subjects', 'orders', '--defaults')
nats(
  'stream',
  'add',
  'benchstream',
  '--subjects',
  'j',
  '--allow-batch',
  '--allow-fast',
  '--allow-direct',
  '--defaults',
)
nats('pub', 'orders', '--jetstream', '--quiet', '--count', '100000', 'x'.repeat(128))
nats('kv', 'add', 'CONFIG')
nats('kv', 'add', 'benchbucket')
nats('object', 'add', 'FILES')
writeFileSync(join(folder, 'lines'), 'hello\n'.repeat(5000))
writeFileSync(join(folder, 'object'), Buffer.alloc(OBJECT_BYTES, 'object'))
const entries = Array.from(
  {length: 100_000},
  (_, i) => `${JSON.stringify({key: `k${i}`, value: 'v'})}\n`,
)
writeFileSync(join(folder, 'entries'), entries.join(''))
nats('kv', 'import', 'CONFIG', 'entries')

console.log(`${machine}, medians of ${ROUNDS} interleaved runs`)
await table(
  '`nats bench`, messages per second',
  BENCHMARKS,
  measureRate,
  (theirs, ours) => ours / theirs,
)
await table('command, milliseconds', COMMANDS, measureTime, (theirs, ours) => theirs / ours)
await close()
