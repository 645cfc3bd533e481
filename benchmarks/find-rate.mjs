// Whether `nats bench --find-rate` finds a known capacity. Each search must be within 10%.
//
//   npm run bench -- find-rate        ROUNDS=2 npm run bench -- find-rate link service
import {once} from 'node:events'
import {connect, createServer} from 'node:net'
import {setTimeout as sleep} from 'node:timers/promises'
import {close, human, machine, nats, nc, ROUNDS, url} from './bench-lab.mjs'
import {SCALE} from './lab.mjs'

const TOLERANCE = 0.1
/** Steps shorter than the default of 3 s show only that a search runs, not how exact it is. */
const IS_SHORTENED = SCALE < 1
const SEARCH = ['--find-rate', ...(IS_SHORTENED ? ['--duration', '100ms'] : [])]
const BYTES_PER_SECOND = 2_000_000
const SIZE = 4096
/** The subject, the reply subject and the length of a message. */
const PROTOCOL_BYTES = 50
const LINK_RATE = BYTES_PER_SECOND / (SIZE + PROTOCOL_BYTES)

/** @param carry passes the data of a client on to the server */
async function startProxy(carry) {
  const proxy = createServer(async (client) => {
    const server = connect(Number(new URL(url).port), '127.0.0.1').setNoDelay()
    server.on('error', () => {}).pipe(client.setNoDelay())
    try {
      for await (const data of client) await carry(data, server)
    } catch {
      // The client has closed its connection.
    }
    server.end()
  })
  await once(proxy.listen(0, '127.0.0.1').unref(), 'listening')
  return `nats://127.0.0.1:${proxy.address().port}`
}

/** @param credit the milliseconds of bandwidth that an idle link saves up; timers need a few */
function startLink(credit = 10) {
  let free = 0
  return startProxy(async (data, server) => {
    free = Math.max(free, performance.now() - credit) + (1000 * data.length) / BYTES_PER_SECOND
    if (free > performance.now()) await sleep(free - performance.now())
    server.write(data)
  })
}

const startDistantLink = (ms) =>
  startProxy((data, server) => void setTimeout(() => server.writable && server.write(data), ms))

let services = 0

/**
 * Returns the words of a benchmark for a new service.
 *
 * @param takes gets the milliseconds since the first request, and returns those for this one
 */
async function startService(workers, takes) {
  const subject = `service.${++services}`
  const free = Array(workers).fill(0)
  let first
  nc.subscribe(subject, {
    callback: (_error, request) => {
      const now = performance.now()
      first ??= now
      const worker = free.indexOf(Math.min(...free))
      free[worker] = Math.max(free[worker], now) + takes(now - first)
      setTimeout(() => request.respond(), free[worker] - now)
    },
  })
  await nc.flush()
  return `latency ${subject} --request`
}

const publishOver = (link) => `js pub async link --create --size ${SIZE} --server ${link}`
const MANY = 1000

/** The true rate, and a function that starts the system and returns the words of its benchmark. */
const cases = {
  link: [LINK_RATE, async () => publishOver(await startLink())],
  burst: [LINK_RATE, async () => publishOver(await startLink(1500))],
  service: [250, () => startService(1, () => 4)],
  random: [500, () => startService(50, () => -100 * Math.log(Math.random()))],
  tail: [1020, () => startService(25, () => (Math.random() < 0.05 ? 300 : 10))],
  distant: [
    2000,
    async () =>
      `latency far --clients 2 --rate 2000 --server ${url},${await startDistantLink(150)}`,
  ],
  disturbance: [
    800,
    async () =>
      `${await startService(MANY, (ms) => (ms > 1500 && ms < 7000 ? 1000 : 5))} --rate 800 --assert p99<800ms`,
  ],
  stalls: [
    0,
    async () =>
      `${await startService(MANY, (ms) => Math.max(1, 300 - (ms % 5000)))} --assert p99<50ms`,
  ],
}

console.log(machine)
const wanted = process.argv.slice(2)
for (const [name, [truth, start]] of Object.entries(cases)) {
  if (wanted.length > 0 && !wanted.includes(name)) continue
  for (let round = 0; round < ROUNDS; round++) {
    const words = await start()
    const started = performance.now()
    const {stdout} = await nats(...words.split(' '), ...SEARCH).ended
    const {highest_rate: found, steps, limit, unsteady} = JSON.parse(stdout)
    const seconds = Math.round((performance.now() - started) / 1000)
    console.log(
      `${name}: ${human(found)} of ${human(truth)}/s; ${steps.length} steps in ${seconds} s, limited by ${limit.by}${unsteady ? ', unsteady' : ''}`,
    )
    if (!IS_SHORTENED && Math.abs(found - truth) > TOLERANCE * truth) process.exitCode = 1
  }
}
await close()
