// The common part of the measurements: a temporary server, and commands next to plain loops that do
// the same work. The runs are interleaved and medians are compared, because machines differ and are
// noisy. The server shares the cores of the machine.
import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {
  closeSync,
  createReadStream,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
} from 'node:fs'
import {availableParallelism, cpus, homedir, tmpdir} from 'node:os'
import {join} from 'node:path'
import {performance} from 'node:perf_hooks'
import {setTimeout as sleep} from 'node:timers/promises'
import {connect} from '@nats-io/transport-node'
import {spawnOnLeash} from '../scripts/demo/leash.mjs'
import {BIN, commandFor, compileOnce, IS_COMPILED} from './runtime.mjs'

export {BIN}
export const ROUNDS = Number(process.env.ROUNDS ?? 3)
export const SCALE = Number(process.env.SCALE ?? 1)

/** A number of messages or bytes, times SCALE. Some loops need a whole batch, so 1,000 is the least. */
export const scaled = (amount) => Math.max(1000, Math.round(amount * SCALE))

export const folder = mkdtempSync(join(tmpdir(), 'nats-bench-'))
const cache = process.env.XDG_CACHE_HOME || join(homedir(), '.cache')
export const env = {...process.env, HOME: folder, XDG_CONFIG_HOME: '', XDG_CACHE_HOME: cache}
// Node reads these certificates at every start, which can take longer than a short command.
delete env.NODE_EXTRA_CA_CERTS

const running = new Set()
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL')
  rmSync(folder, {recursive: true, force: true})
})

export const compileExecutable = () => compileOnce(BIN, folder)

/** Starts a script. `ended` resolves to its exit code. */
export function run([script, ...args], options = {}) {
  const {stdin = 'ignore', stdout = 'ignore', stderr = 'inherit'} = options
  const [program, ...words] = [...commandFor(script, folder), ...args]
  return watch(spawn(program, words, {env, cwd: folder, stdio: [stdin, stdout, stderr]}))
}

function watch(child) {
  running.add(child)
  child.ended = once(child, 'close').then(([code]) => {
    running.delete(child)
    return code
  })
  return child
}

/**
 * Starts a server, and connects to it. Commands use it by default.
 *
 * @param settings the result of `prepareTls`, or the size of a `cluster`, whose first server is used
 */
export async function startServer({config, options, cluster} = {}) {
  const flags = [
    '--port',
    '0',
    '--http-port',
    '0',
    '--jetstream',
    '--store-dir',
    join(folder, 'store'),
    '--install',
  ]
  if (config) flags.push('--config', config)
  if (cluster) flags.push('--cluster', String(cluster))

  const args = [BIN, 'server', 'run', '--json', ...flags]
  const host = watch(spawnOnLeash(process.execPath, args, {env, cwd: folder, stderr: 'ignore'}))
  const server = JSON.parse(String(await once(host.stdout, 'data'))).servers[0]
  host.stdout.resume()
  env.NATS_URL = server.url

  const nc = await connect({servers: server.url, ...options})
  const monitor = async (page) => (await fetch(`${server.http_url}/${page}`)).json()
  return {
    url: server.url,
    pid: server.pid,
    nc,
    monitor,
    /** Sends a request to the JetStream API. */
    api: async (subject, payload = {}) =>
      (await nc.request(`$JS.API.${subject}`, JSON.stringify(payload), {timeout: 60_000})).json(),
    /** Resolves when a subject has a subscription. */
    async subscribed(subject) {
      for (;;) {
        const {subscriptions_list: list = []} = await monitor('subsz?subs=1&limit=10000')
        if (list.some((entry) => entry.subject === subject)) return
        await sleep(20)
      }
    },
    async close() {
      await nc.close()
      host.kill('SIGINT')
      await host.ended
    },
  }
}

/** Peak memory of a process in MB; 0 without /proc. */
export function peakMemory({pid}) {
  try {
    return Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) / 1024
  } catch {
    return 0
  }
}

/** Processor seconds of the child processes that have ended; NaN without /proc. */
function childSeconds() {
  try {
    const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1].split(' ')
    return (Number(fields[13]) + Number(fields[14])) / 100
  } catch {
    return Number.NaN
  }
}

/**
 * Runs a program, and measures its time, processor time and memory.
 *
 * @param amount the work for the rate
 * @param options files for stdin and stdout; with `enough`, the program is interrupted when stdout
 *   has so many bytes
 */
export async function timed(amount, args, {input, output, enough = Infinity} = {}) {
  const files = [input && openSync(input, 'r'), output && openSync(output, 'w')]
  // Compiling must not count.
  commandFor(args[0], folder)
  const cpuBefore = childSeconds()
  const start = performance.now()
  const elapsed = () => (performance.now() - start) / 1000
  const child = run(args, {stdin: files[0], stdout: files[1], stderr: 'ignore'})
  for (const file of files) if (file) closeSync(file)
  let memory = 0
  let seconds

  const timer = setInterval(() => {
    memory = Math.max(memory, peakMemory(child))
    if (seconds || !output || statSync(output).size < enough) return
    seconds = elapsed()
    child.kill('SIGINT')
  }, 10)

  const code = await child.ended
  clearInterval(timer)
  if (code !== 0) throw new Error(`${args.join(' ')} ended with exit code ${code}`)

  seconds ??= elapsed()
  return {rate: amount / seconds, seconds, cpu: childSeconds() - cpuBefore, memory}
}

export async function countLines(path) {
  let count = 0
  for await (const chunk of createReadStream(path, {highWaterMark: 1 << 20})) {
    for (let at = chunk.indexOf(10); at >= 0; at = chunk.indexOf(10, at + 1)) count++
  }
  return count
}

/** Compares the number of results of a program with the expected one. */
export function check(args, found, wanted) {
  if (found !== wanted) throw new Error(`${args.join(' ')} has ${found} of ${wanted} results`)
}

export const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1]
export const human = (value) => Math.round(value).toLocaleString('en-US')
const runtime = IS_COMPILED ? 'Executable' : `Node ${process.version}`
export const machine = `${runtime}, ${availableParallelism()} cores (${cpus()[0].model})`

function show(name, results, unit, base) {
  const rate = median(results.map((result) => result.rate))
  const most = (figure) => Math.max(...results.map((result) => result[figure] ?? 0))
  const facts = [`${human(rate).padStart(10)}${unit}`]
  if (results[0].seconds) facts.push(`${median(results.map(({seconds}) => seconds)).toFixed(2)} s`)
  if (base) facts.push(`${(rate / base).toFixed(2)}x`)
  if (results[0].lost !== undefined) facts.push(`lost ${most('lost')}`)
  if (most('memory') > 0) facts.push(`at most ${Math.round(most('memory'))} MB`)
  console.log(`  ${name.padEnd(14)} ${facts.join('   ')}`)
  return rate
}

/**
 * Runs each case: `nats` is the command, `bare` the plain loop. Both return a rate, and perhaps
 * further figures. Arguments of the script select cases by the start of their name.
 */
export async function compare(cases) {
  console.log(`${machine}, medians of ${ROUNDS} interleaved runs`)
  const wanted = process.argv.slice(2)
  for (const {name, unit = '/s', prepare, nats, bare, bareName = 'nats.js loop'} of cases) {
    if (wanted.length > 0 && !wanted.some((start) => name.startsWith(start))) continue

    await prepare?.()
    const results = {nats: [], bare: []}
    for (let round = 0; round < ROUNDS; round++) {
      results.bare.push(await bare())
      results.nats.push(await nats())
    }

    console.log(`\n${name}`)
    show('nats', results.nats, unit, show(bareName, results.bare, unit))
  }
}
