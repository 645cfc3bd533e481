// Whether `nats bench --find-rate` finds a known capacity. Each search must be within 10%.
//
//   npm run bench -- find-rate        ROUNDS=2 npm run bench -- find-rate link|service
import {once} from 'node:events'
import {connect, createServer} from 'node:net'
import {setTimeout as sleep} from 'node:timers/promises'
import {close, human, machine, nats, nc, ROUNDS, url} from './bench-lab.mjs'

const TOLERANCE = 0.1
const BYTES_PER_SECOND = 2_000_000
const SIZE = 4096
/** The subject, the reply subject and the length of a message. */
const PROTOCOL_BYTES = 50
const SERVICE_MS = 4

/** A proxy that carries BYTES_PER_SECOND to the server. */
async function startLink() {
  const proxy = createServer(async (client) => {
    const server = connect(Number(new URL(url).port), '127.0.0.1').setNoDelay()
    server.on('error', () => {}).pipe(client.setNoDelay())
    let free = 0
    try {
      for await (const data of client) {
        // A late timer must not lower the bandwidth.
        free = Math.max(free, performance.now() - 10) + (1000 * data.length) / BYTES_PER_SECOND
        if (free > performance.now()) await sleep(free - performance.now())
        server.write(data)
      }
    } catch {
      // The client has closed its connection.
    }
    server.end()
  })
  await once(proxy.listen(0, '127.0.0.1').unref(), 'listening')
  return `nats://127.0.0.1:${proxy.address().port}`
}

/** A service that works on one request at a time. */
async function startService(subject) {
  let free = 0
  nc.subscribe(subject, {
    callback: (_error, request) => {
      free = Math.max(free, performance.now()) + SERVICE_MS
      setTimeout(() => request.respond(), free - performance.now())
    },
  })
  await nc.flush()
  return subject
}

const cases = {
  link: {
    truth: BYTES_PER_SECOND / (SIZE + PROTOCOL_BYTES),
    words: `js pub async link --create --size ${SIZE} --server ${await startLink()}`,
  },
  service: {
    truth: 1000 / SERVICE_MS,
    words: `latency ${await startService('slow')} --request`,
  },
}

console.log(machine)
const wanted = process.argv.slice(2)
for (const [name, {truth, words}] of Object.entries(cases)) {
  if (wanted.length > 0 && !wanted.includes(name)) continue
  for (let round = 0; round < ROUNDS; round++) {
    const started = performance.now()
    const {stdout} = await nats(...words.split(' '), '--find-rate').ended
    const {highest_rate: found, steps, limit} = JSON.parse(stdout)
    const seconds = Math.round((performance.now() - started) / 1000)
    const ratio = found / truth
    console.log(
      `${name}: ${human(found)} of ${human(truth)}/s, ${ratio.toFixed(2)}x; ${steps.length} steps in ${seconds} s, limited by ${limit.by}`,
    )
    if (Math.abs(ratio - 1) > TOLERANCE) process.exitCode = 1
  }
}
await close()
