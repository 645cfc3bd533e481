import {resolve} from 'node:path'
import {BIN, check, human, machine, median, ROUNDS, run, startServer, timed} from './lab.mjs'

const FEW = Number(process.env.LETTERS ?? 10_000)
const PROGRAMS = [BIN, ...(process.env.COMPARE ? [resolve(process.env.COMPARE)] : [])]
const COMMANDS = {ls: ['ls', '--json'], replay: ['replay', '--all', '--force']}

const {nc, api, close} = await startServer()

async function storeAll(count, subject, toBody) {
  for (let from = 1; from <= count; from += 1000) {
    const sequences = Array.from({length: Math.min(1000, count - from + 1)}, (_, i) => from + i)
    await Promise.all(
      sequences.map((sequence) => nc.request(subject, toBody(sequence), {timeout: 60_000})),
    )
  }
}

/**
 * Fills a work queue, and stores the advisories of a consumer that has given up on all of its
 * messages.
 */
async function prepare(count) {
  for (const name of ['JOBS', 'DEAD_LETTERS']) await api(`STREAM.DELETE.${name}`)
  await run([BIN, 'dead-letters', 'setup', '--max-bytes', '1GiB']).ended
  await api('STREAM.CREATE.JOBS', {name: 'JOBS', subjects: ['jobs'], retention: 'workqueue'})
  await api('CONSUMER.CREATE.JOBS.C', {
    stream_name: 'JOBS',
    config: {durable_name: 'C', ack_policy: 'explicit'},
  })
  await storeAll(count, 'jobs', () => 'x'.repeat(128))

  await storeAll(count, '$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES.JOBS.C', (stream_seq) =>
    JSON.stringify({
      stream: 'JOBS',
      consumer: 'C',
      stream_seq,
      deliveries: 1,
      timestamp: new Date(),
    }),
  )
}

async function measure(program, words) {
  const args = [program, 'dead-letters', ...words]
  const {cpu, memory} = await timed(1, args)
  return {seconds: cpu, memory}
}

console.log(`${machine}, medians of ${ROUNDS} interleaved runs`)
for (const program of PROGRAMS) {
  const results = []
  for (let round = 0; round < ROUNDS; round++) {
    for (const count of [FEW, 10 * FEW]) {
      await prepare(count)
      for (const [name, words] of Object.entries(COMMANDS)) {
        results.push({name, count, ...(await measure(program, words))})
      }
      const {state} = await api('STREAM.INFO.JOBS')
      check(COMMANDS.replay, state.first_seq - 1, count)
      check(COMMANDS.replay, state.messages, count)
    }
  }

  console.log(`\n${program}`)
  for (const name of Object.keys(COMMANDS)) {
    const own = results.filter((result) => result.name === name)
    const [few, many] = [FEW, 10 * FEW].map((count) =>
      median(own.filter((result) => result.count === count).map(({seconds}) => seconds)),
    )
    const memory = Math.max(...own.map((result) => result.memory))
    const times = `${human(FEW)}: ${few.toFixed(2)} s   ${human(10 * FEW)}: ${many.toFixed(2)} s`
    console.log(
      `  ${name.padEnd(7)} ${times}   ${(many / few).toFixed(1)}x   at most ${Math.round(memory)} MB`,
    )
  }
}
await close()
