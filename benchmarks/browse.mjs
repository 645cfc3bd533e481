// How quickly `nats browse` reacts with many streams, next to a listing of all of them, and how
// much of a core it uses while nobody types.
//
//   npm run bench -- browse        STREAMS=5000 SECONDS=20 npm run bench -- browse
import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {readFileSync} from 'node:fs'
import {BIN, env, folder, median, ROUNDS, startServer, timed} from './lab.mjs'
import {commandFor} from './runtime.mjs'

const STREAMS = Number(process.env.STREAMS ?? 5000)
const SECONDS = Number(process.env.SECONDS ?? 20)
/** Length of a tick in /proc. */
const TICK_MS = 10

const {url, api, close} = await startServer()
const numbers = Array.from({length: STREAMS}, (_, i) => String(i).padStart(5, '0'))
for (const i of numbers) {
  await api(`STREAM.CREATE.S${i}`, {name: `S${i}`, subjects: [`s.${i}`], storage: 'memory'})
}
const last = `S${numbers.at(-1)}`

const program = `stty cols 200 rows 60; echo "PID $$"; exec '${commandFor(BIN, folder).join("' '")}' browse --server ${url}`
const figures = {'first picture': [], 'last streams': [], 'sorted by lag': [], 'stream ls': []}
let idle = {}
for (let round = 1; round <= ROUNDS; round++) {
  const started = performance.now()
  const child = spawn('script', ['-qefc', program, '/dev/null'], {
    env: {...env, TERM: 'xterm-256color'},
  })
  let output = ''
  child.stdout.on('data', (data) => {
    output += data
  })

  /** Milliseconds from a time until the output matches. */
  const until = async (pattern, from) => {
    while (!pattern.test(output)) await once(child.stdout, 'data')
    return performance.now() - from
  }

  const press = (key, pattern) => {
    output = ''
    child.stdin.write(key)
    return until(pattern, performance.now())
  }

  figures['first picture'].push(await until(/❯ S00000/, started))
  const pid = /PID (\d+)/.exec(output)[1]
  const isByProblem = output.includes('by problem')
  figures['last streams'].push(await press('\u001b[F', new RegExp(`❯ ${last}`)))
  // A short list begins in the order by problem, a long one by name. Lag comes after name.
  if (isByProblem) await press('s', /by name[\s\S]*❯ S00000/)
  figures['sorted by lag'].push(await press('s', /by lag[\s\S]*❯ S00000/))
  if (round === ROUNDS) idle = await measureIdle(pid)
  child.stdin.write('q')
  await once(child, 'exit')
  figures['stream ls'].push(1000 * (await timed(1, [BIN, 'stream', 'ls', '--server', url])).seconds)
}

async function measureIdle(pid) {
  const ticks = () => {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ')
    return Number(fields[11]) + Number(fields[12])
  }

  const before = ticks()
  await new Promise((resolve) => setTimeout(resolve, 1000 * SECONDS))
  const share = ((ticks() - before) * TICK_MS) / (1000 * SECONDS)
  const [, memory] = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))
  return {share, memory: memory / 1024}
}

const all = median(figures['stream ls'])
console.log(`${STREAMS} streams, 200x60, medians of ${ROUNDS} runs`)
for (const [what, times] of Object.entries(figures)) {
  console.log(
    `${what.padEnd(20)} ${Math.round(median(times))} ms  ${(median(times) / all).toFixed(2)}x`,
  )
}
console.log(
  `while nobody types   ${(100 * idle.share).toFixed(1)}% of a core, ${Math.round(idle.memory)} MB`,
)
await close()
