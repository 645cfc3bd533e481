// How the memory and time of the commands that read a backup grow from 100 MB to 1 GB.
//
//   npm run bench -- backup        MEGABYTES=10 ROUNDS=1 npm run bench -- backup
import {randomBytes} from 'node:crypto'
import {readFileSync, rmSync} from 'node:fs'
import {join} from 'node:path'
import {BIN, check, folder, machine, median, ROUNDS, run, startServer, timed} from './lab.mjs'

const SMALL = Number(process.env.MEGABYTES ?? 100)
const SIZES = [SMALL, SMALL * 10]
const BODY_BYTES = 10_000
const BATCH = 500
const SUBJECTS = 1000
const OUTPUT = join(folder, 'output.json')
const COMMANDS = [
  'validate SOURCE',
  'info SOURCE --subjects',
  'edit SOURCE copy',
  'edit SOURCE copy --last-per-subject 5',
  'edit SOURCE copy --obfuscate',
]

/** Backs up a stream at each size. Half of each body is random, and the rest can be compressed. */
async function createBackups() {
  const {nc, api, close} = await startServer()
  await api('STREAM.CREATE.DATA', {name: 'DATA', subjects: ['data.*']})

  let stored = 0
  for (const megabytes of SIZES) {
    while (stored < (megabytes * 1e6) / BODY_BYTES) {
      const store = () => {
        const body = Buffer.concat([randomBytes(BODY_BYTES / 2)], BODY_BYTES)
        return nc.request(`data.${stored++ % SUBJECTS}`, body, {timeout: 60_000})
      }
      await Promise.all(Array.from({length: BATCH}, store))
    }

    const args = [BIN, 'stream', 'backup', 'DATA', `backup-${megabytes}`]
    check(args, await run(args).ended, 0)
  }

  await api('STREAM.DELETE.DATA')
  await close()
}

async function measure(command, megabytes) {
  const words = command.replace('SOURCE', `backup-${megabytes}`).split(' ')
  const result = await timed(megabytes, [BIN, 'backup', ...words, '--json'], {output: OUTPUT})

  const {messages, source_messages} = JSON.parse(readFileSync(OUTPUT, 'utf8'))
  check(words, messages ?? source_messages, (megabytes * 1e6) / BODY_BYTES)
  for (const name of ['copy', 'copy.keys.json']) {
    rmSync(join(folder, name), {recursive: true, force: true})
  }
  return result
}

function compareSizes(runs, figure, unit) {
  const [small, large] = runs.map((results) => median(results.map((result) => result[figure])))
  return `${small.toFixed(1)} and ${large.toFixed(1)} ${unit} (${(large / small).toFixed(2)}x)`
}

await createBackups()
console.log(`${machine}, ${SIZES.join(' and ')} MB, medians of ${ROUNDS} interleaved runs`)
for (const command of COMMANDS) {
  const runs = SIZES.map(() => [])
  for (let round = 0; round < ROUNDS; round++) {
    for (const [i, megabytes] of SIZES.entries()) runs[i].push(await measure(command, megabytes))
  }

  const memory = compareSizes(runs, 'memory', 'MB')
  console.log(`${command.padEnd(40)} ${memory}   ${compareSizes(runs, 'seconds', 's')}`)
}
