// What each patch of scripts/build/slim.mjs gains: the executable without it, next to the usual one.
//
//   npm run bench -- patches [NAME…]
import {execFileSync} from 'node:child_process'
import {join} from 'node:path'
import {compile} from '../scripts/build/compile.mjs'
import {env, folder, median, startServer} from './lab.mjs'

const ROUNDS = Number(process.env.ROUNDS ?? 200)

/** The command that gains most from each patch. */
const COMMANDS = {
  oclif: 'pub greetings hello',
  nacl: 'auth nkey gen user',
  histogram: 'bench pub greetings --msgs 1',
  nkeys: 'pub greetings hello',
}

function compileWithout(patch) {
  const file = join(folder, `without-${patch}`)
  process.env.WITHOUT_PATCH = patch
  compile(file)
  return file
}

const {url, close} = await startServer()
function time(program, line) {
  const start = performance.now()
  execFileSync(program, line.split(' '), {env: {...env, NATS_URL: url}, stdio: 'ignore'})
  return performance.now() - start
}

const usual = compileWithout('none')

console.log(`${ROUNDS} pairs of runs: the median time, and the median ratio without the patch\n`)
const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(COMMANDS)
for (const name of names) {
  const line = COMMANDS[name]
  const other = compileWithout(name)
  const pairs = Array.from({length: ROUNDS}, (_, round) => {
    const order = round % 2 === 0 ? [usual, other] : [other, usual]
    return new Map(order.map((program) => [program, time(program, line)]))
  })

  const ms = median(pairs.map((pair) => pair.get(usual)))
  const ratio = median(pairs.map((pair) => pair.get(other) / pair.get(usual)))
  console.log(`${name.padEnd(14)}${ms.toFixed(1).padStart(7)} ms  ${ratio.toFixed(3)}x  ${line}`)
}
await close()
