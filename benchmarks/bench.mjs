// How fast each kind of `nats bench` is, next to a loop on a bare socket (bare/). Start-up does not
// count.
//
//   npm run bench -- bench        ROUNDS=3 npm run bench -- bench pub 'js pub async'
import {availableParallelism} from 'node:os'
import {cases} from './bench-cases.mjs'
import {close, human, machine, median, megabytes, ROUNDS} from './bench-lab.mjs'

/** From this share of a core, a process does not wait for others. */
const AT_WORK = 0.9
/** From this share of a core, other processes distort the figures. */
const OTHERS = 0.3
const CORES = availableParallelism()

const wanted = process.argv.slice(2)
const chosen = cases.filter(
  ({name}) => wanted.length === 0 || wanted.some((start) => name.startsWith(start)),
)
const HEADINGS = ['', 'nats', 'bare', 'ratio', 'goal', 'reference', 'to beat it', 'memory']
const WIDTHS = [26, 10, 10, 6, 10, 10, 10, 8]

const line = (cells) =>
  cells.map((cell, i) => (i === 0 ? cell.padEnd(WIDTHS[i]) : cell.padStart(WIDTHS[i]))).join('  ')
const nanoseconds = (seconds) => human(seconds * 1e9)
const percent = (share) => `${Math.round(100 * share)}`

console.log(`${machine}, messages a second, medians of ${ROUNDS} interleaved runs\n`)
console.log(line(HEADINGS))
for (const one of chosen) {
  const results = {nats: [], bare: []}
  await one.prepare?.()
  for (let round = 0; round < ROUNDS; round++) {
    for (const who of round % 2 === 0 ? ['bare', 'nats'] : ['nats', 'bare']) {
      await one.before?.()
      results[who].push(await one[who]())
    }
  }

  show(one, results)
}
await close()

function checkGoal({ratio, rate}, own, base) {
  if (ratio) return {goal: `${ratio}x`, reached: own / base >= ratio}
  if (rate) return {goal: human(rate), reached: own >= rate}
  return {goal: '', reached: true}
}

function show({name, ratio, rate, reference}, {nats, bare}) {
  const [own, base] = [nats, bare].map((results) => median(results.map((result) => result.rate)))
  const {goal, reached} = checkGoal({ratio, rate}, own, base)
  console.log(
    line([
      name,
      human(own),
      human(base),
      `${(own / base).toFixed(2)}x`,
      `${goal}${reached ? '' : ' !'}`,
      reference ? human(reference) : '',
      reference ? `${(reference / base).toFixed(2)}x` : '',
      megabytes(Math.max(...nats.map(({memory}) => memory))),
    ]),
  )
  console.log(`    nats: ${costs(nats)}\n    bare: ${costs(bare)}`)

  const lost = [nats, bare].map((results) => Math.max(...results.map((result) => result.lost)))
  if (lost.some((count) => count > 0)) {
    console.log(`    lost, at most: nats ${human(lost[0])}, bare ${human(lost[1])}`)
  }

  for (const warning of new Set(nats.flatMap(({warnings}) => warnings))) {
    console.log(`    warning of nats: ${warning}`)
  }
}

/**
 * The CPU time of each process per message (program+kernel), which hardly depends on other load;
 * and its share of a core.
 */
function costs(results) {
  const rate = median(results.map((result) => result.rate))
  const shares = ['client', 'server', 'beside', 'others'].map((who) => {
    const part = (name) => median(results.map(({busy}) => busy[who][name]))
    return {who, user: part('user'), kernel: part('kernel')}
  })

  const text = shares
    .filter(({user, kernel}) => user + kernel > 0.005)
    .map(({who, user, kernel}) => {
      const cost =
        who === 'others' ? '' : ` ${nanoseconds(user / rate)}+${nanoseconds(kernel / rate)} ns`
      return `${who}${cost} (${percent(user + kernel)} %)`
    })
  return `${text.join(', ')}: ${describeLimit(shares)}`
}

function describeLimit([client, server, beside, others]) {
  const sum = (...of) => of.reduce((total, {user, kernel}) => total + user + kernel, 0)
  if (sum(others) > OTHERS) return 'other work had a part of the machine'
  if (sum(client) > AT_WORK) {
    return client.user > client.kernel
      ? 'the client is the limit'
      : 'the kernel is, at work for the client'
  }

  if (sum(client, server, beside, others) > CORES * AT_WORK) {
    if (sum(server) > sum(client, beside)) return 'all cores are busy, mostly with the server'
    return 'all cores are busy, mostly with the clients'
  }

  return 'cores are idle at times: one waits for the other'
}
