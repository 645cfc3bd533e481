// The memory of `consumer watch` while a worker acknowledges 50,000 messages a second.
import {once} from 'node:events'
import {setTimeout as sleep} from 'node:timers/promises'
import {BIN, check, human, machine, peakMemory, run, startServer} from './lab.mjs'

const RATE = 50_000
const SECONDS = Number(process.env.SECONDS_PER_RUN ?? 30)
const BATCH = 1000

const {nc, api, subscribed, close} = await startServer()
await api('STREAM.CREATE.JOBS', {name: 'JOBS', subjects: ['jobs'], storage: 'memory'})
const total = RATE * SECONDS
await run([BIN, 'pub', 'jobs', 'x', '--count', String(total), '--jetstream', '--quiet']).ended

/** Fetches and acknowledges all messages at the rate. Calls `halfway` in the middle. */
async function work(consumer, halfway) {
  let count = 0
  let finishBatch
  const inbox = `worker.${consumer}`
  nc.subscribe(inbox, {
    callback(_, message) {
      message.respond('+ACK')
      if (++count % BATCH === 0) finishBatch()
    },
  })

  const start = performance.now()
  while (count < total) {
    await new Promise((resolve) => {
      finishBatch = resolve
      nc.publish(`$JS.API.CONSUMER.MSG.NEXT.JOBS.${consumer}`, String(BATCH), {reply: inbox})
    })
    if (count === total / 2) halfway()
    const ahead = start + (1000 * count) / RATE - performance.now()
    if (ahead > 0) await sleep(ahead)
  }
  await nc.flush()
  return (1000 * total) / (performance.now() - start)
}

console.log(`${machine}, ${SECONDS} s for each format`)
for (const [name, flags] of Object.entries({text: [], json: ['--json']})) {
  const config = {durable_name: name, ack_policy: 'explicit', max_ack_pending: 10 * BATCH}
  await api(`CONSUMER.CREATE.JOBS.${name}`, {stream_name: 'JOBS', config})

  const args = [BIN, 'consumer', 'watch', 'JOBS', name, ...flags]
  const watch = run(args, {stdout: 'pipe', stderr: 'ignore'})
  let end = ''
  let lastOutput = 0
  watch.stdout.on('data', (chunk) => {
    lastOutput = performance.now()
    end = (end + chunk.subarray(-1000)).slice(-1000)
  })
  await subscribed(`$JS.ACK.*.*.JOBS.${name}.*.*.*.*.>`)

  let half = 0
  const rate = await work(name, () => {
    half = peakMemory(watch)
  })
  const finished = performance.now()
  do await sleep(500)
  while (performance.now() - lastOutput < 500)
  const lag = `${Math.round(Math.max(0, lastOutput - finished))} ms behind`
  const whole = peakMemory(watch)
  watch.kill('SIGINT')
  await once(watch, 'close')

  const [, inText, inJson] = /([\d,]+) acknowledged|"acknowledged":(\d+)/.exec(end) ?? []
  check(args, Number(inJson ?? inText?.replaceAll(',', '')), total)
  const memory = `${Math.round(half)} MB after half of the time, ${Math.round(whole)} MB at the end`
  console.log(
    `  ${name.padEnd(5)} ${human(rate)} acks/sec   ${memory}   ${(whole / half).toFixed(2)}x   ${lag}`,
  )
}
await close()
