// The common part of the measurements of `nats bench`: programs that print one JSON document, and
// their cost.
import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {performance} from 'node:perf_hooks'
import {BIN, machine as machineOf, run, startServer} from './lab.mjs'

export {human, median} from './lab.mjs'
export const ROUNDS = Number(process.env.ROUNDS ?? 5)
const BARE = join(import.meta.dirname, 'bare')
const SAMPLE_MS = 50
/** Clock ticks per second in /proc, on all current Linux machines. */
const TICKS = 100

const server = await startServer()
export const {api, close, nc, subscribed, url} = server

/** Starts a program, and collects its output. */
function start(args) {
  const child = run(args, {stdout: 'pipe', stderr: 'pipe'})
  const output = {stdout: '', stderr: ''}
  for (const stream of ['stdout', 'stderr']) {
    child[stream].on('data', (bytes) => (output[stream] += bytes))
  }
  child.ended = child.ended.then((code) => ({code, ...output}))
  return child
}

/** Creates an empty stream that supports all ways of publishing and reading. */
export async function makeStream(name, subject, storage) {
  await api(`STREAM.DELETE.${name}`)
  const ways = {
    allow_direct: true,
    allow_atomic: true,
    allow_batched: true,
    allow_rollup_hdrs: true,
  }

  const limits = {
    retention: 'limits',
    discard: 'new',
    max_bytes: 2e9,
    max_msgs_per_subject: name.startsWith('KV_') ? 1 : -1,
  }

  const {error} = await api(`STREAM.CREATE.${name}`, {
    name,
    subjects: [subject],
    storage,
    ...limits,
    ...ways,
  })
  if (error) throw new Error(error.description)
}

/** A plain loop (bare/). */
export const bare = (loop, ...args) =>
  start([join(BARE, `${loop}.mjs`), server.url, ...args.map(String)])
export const nats = (...args) =>
  start([BIN, 'bench', ...args.map(String), '--json', '--no-progress'])

/** CPU seconds of a process (program and kernel), and bytes of memory; undefined without /proc. */
function sampleProcess(pid) {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ')
    const user = Number(fields[11]) / TICKS
    const kernel = Number(fields[12]) / TICKS
    const memory = (name) => Number(new RegExp(`${name}:\\s+(\\d+)`).exec(status)[1]) * 1024
    const status = readFileSync(`/proc/${pid}/status`, 'utf8')

    return {
      time: performance.now() / 1000,
      user,
      kernel,
      resident: memory('VmRSS'),
      peak: memory('VmHWM'),
    }
  } catch {
    return undefined
  }
}

/** CPU seconds of the machine. */
function sampleMachine() {
  try {
    const [user, nice, kernel, , , irq, softirq] = readFileSync('/proc/stat', 'utf8')
      .split('\n')[0]
      .split(/ +/)
      .slice(1)
      .map(Number)
    return {
      time: performance.now() / 1000,
      user: (user + nice) / TICKS,
      kernel: (kernel + irq + softirq) / TICKS,
    }
  } catch {
    return undefined
  }
}

/**
 * Waits until a program ends. Returns its result and rate, and samples of it, the server and
 * another program.
 */
export async function measured(child, beside = []) {
  const pids = {client: child.pid, server: server.pid, beside: beside[0]?.pid}
  const samples = {client: [], server: [], beside: [], all: []}
  const timer = setInterval(() => {
    for (const who of Object.keys(pids)) {
      const sample = pids[who] && sampleProcess(pids[who])
      if (sample) samples[who].push(sample)
    }
    const all = sampleMachine()
    if (all) samples.all.push(all)
  }, SAMPLE_MS)

  const {code, stdout, stderr} = await child.ended
  clearInterval(timer)
  const result = stdout.startsWith('{') ? JSON.parse(stdout) : undefined
  if (!result) {
    throw new Error(
      `${child.spawnargs.slice(1).join(' ')} ended with exit code ${code}\n${stdout}${stderr}`,
    )
  }

  return {
    result,
    rate: result.runs ? result.rate.median : result.rate,
    lost: (result.runs ? result.runs[0].lost : result.lost) ?? 0,
    warnings: result.warnings ?? [],
    samples,
    memory: Math.max(0, ...samples.client.map(({peak}) => peak)),
    busy: busyness(samples),
  }
}

/** The load of each process, as a share of one core. */
function busyness({client, server, beside, all}) {
  const of = (samples) => share(samples, client)
  const busy = {client: of(client), server: of(server), beside: of(beside)}
  const rest = (part) =>
    of(all)[part] - Object.values(busy).reduce((sum, shares) => sum + shares[part], 0)
  return {...busy, others: {user: Math.max(0, rest('user')), kernel: Math.max(0, rest('kernel'))}}
}

/** The load without the start and the end of the client. */
function share(samples, life) {
  if (samples.length < 10 || life.length < 10) return {user: 0, kernel: 0}

  const from = life[Math.floor(life.length * 0.3)].time
  const to = life[Math.floor(life.length * 0.9)].time
  const within = samples.filter(({time}) => time >= from && time <= to)
  const first = within[0]
  const last = within.at(-1)
  const seconds = last.time - first.time
  return {user: (last.user - first.user) / seconds, kernel: (last.kernel - first.kernel) / seconds}
}

export const megabytes = (bytes) => `${Math.round(bytes / 2 ** 20)} MB`
export const machine = `${machineOf}, nats-server ${server.nc.info.version}`
