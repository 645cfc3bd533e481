// How long commands take to start, on this Node, on the newest one, and as the executable, as
// ratios to `node -e 0`.
//
//   COMPARE=../before/bin/nats.js npm run bench -- startup      the same of another build, in the same run
import {execFileSync, spawnSync} from 'node:child_process'
import {resolve} from 'node:path'
import {performance} from 'node:perf_hooks'
import {newestNode} from '../scripts/build/newest-node.mjs'
import {BIN, compileExecutable, env as inherited, median, startServer} from './lab.mjs'
import {commandFor} from './runtime.mjs'

const ROUNDS = Number(process.env.ROUNDS ?? 60)
const OTHER = process.env.COMPARE && resolve(process.env.COMPARE)

const {url, close} = await startServer()
const env = {...inherited, XDG_CACHE_HOME: '', NATS_URL: url}
for (const line of [
  'stream add ORDERS --subjects orders --defaults',
  'kv add CONFIG',
  'kv put CONFIG theme dark',
]) {
  spawnSync(process.execPath, [BIN, ...line.split(' ')], {env})
}

const byName = url.replace('127.0.0.1', 'localhost')

/** Commands, and their maximum time as a multiple of `node -e 0`. */
const cases = [
  {name: '--version', args: ['--version'], goal: 1.3},
  {name: '--help', args: ['--help'], goal: 1.5},
  {name: 'pub --help', args: ['pub', '--help']},
  {name: 'completion', args: ['__complete', 'fish', 'stream', 'info', '--'], goal: 1.3},
  {name: 'of names', args: ['__complete', 'fish', 'stream', 'info', '']},
  {name: 'context ls', args: ['context', 'ls']},
  {name: 'pub', args: ['pub', 'bench.startup', 'hello'], goal: 1.6},
  {
    name: 'pub, cold',
    args: ['pub', 'bench.startup', 'hello'],
    more: {NODE_DISABLE_COMPILE_CACHE: '1'},
  },
  {name: 'pub, by name', args: ['pub', 'bench.startup', 'hello', '-s', byName]},
  {name: 'request', args: ['request', '$JS.API.INFO', '']},
  {name: 'kv get', args: ['kv', 'get', 'CONFIG', 'theme']},
  {name: 'kv put', args: ['kv', 'put', 'CONFIG', 'theme', 'dark']},
  {name: 'stream info', args: ['stream', 'info', 'ORDERS'], goal: 1.6},
  {name: 'stream ls', args: ['stream', 'ls'], goal: 1.6},
]

/** Builds of the program, and the Node that each is compared with. */
const newest = newestNode()
const programs = [
  {name: 'executable', node: process.execPath, program: [compileExecutable()]},
  {name: process.version, node: process.execPath, program: [process.execPath, BIN]},
  ...(OTHER ? [{name: 'compared', node: process.execPath, program: commandFor(OTHER)}] : []),
  {
    name: execFileSync(newest, ['--version'], {encoding: 'utf8'}).trim(),
    node: newest,
    program: [newest, BIN],
  },
]

function time([program, ...args], more) {
  const start = performance.now()
  const {status} = spawnSync(program, args, {env: {...env, ...more}, stdio: 'ignore'})
  if (status !== 0) throw new Error(`${program} ${args.join(' ')} ended with exit code ${status}`)
  return performance.now() - start
}

const bare = new Map([process.execPath, newest].map((node) => [node, []]))
const rows = cases.map((each) => ({...each, times: programs.map(() => [])}))
for (let round = -2; round < ROUNDS; round++) {
  // The first two rounds fill the code cache.
  const keep = (times, taken) => round >= 0 && times.push(taken)
  for (const [node, times] of bare) keep(times, time([node, '-e', '0']))
  for (const {args, more, times} of rows) {
    for (const [i, {program}] of programs.entries()) {
      keep(times[i], time([...program, ...args], more))
    }
  }
}
await close()

const cell = (times, node) => {
  const value = median(times)
  return `${value.toFixed(1)} ms ${(value / median(bare.get(node))).toFixed(2)}x`.padStart(17)
}
console.log(
  `${ROUNDS} interleaved runs of each, medians, and ratios to \`node -e 0\` of the same Node\n`,
)
console.log(`${' '.repeat(12)}${programs.map(({name}) => name.padStart(17)).join('')}`)
console.log(
  `${'node -e 0'.padEnd(12)}${programs.map(({node}) => cell(bare.get(node), node)).join('')}`,
)
for (const {name, goal, times} of rows) {
  const cells = programs.map(({node}, i) => cell(times[i], node))
  console.log(`${name.padEnd(12)}${cells.join('')}${goal ? `  (goal ${goal}x)` : ''}`)
}
