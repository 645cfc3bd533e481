// The executable beside a bare socket of its runtime, for the kinds that wait for each answer. Their
// rates depend on how processes are scheduled, so this makes many short runs in random order.
//
//   npm run bench -- bench-exchange        taskset -c 0 npm run bench -- bench-exchange
import {execFile} from 'node:child_process'
import {join} from 'node:path'
import {promisify} from 'node:util'
import {close, human, machine, makeStream, median, subscribed, url} from './bench-lab.mjs'
import {BIN, env, folder, scaled} from './lab.mjs'
import {commandFor} from './runtime.mjs'

const ROUNDS = Number(process.env.ROUNDS ?? 40)
const REQUESTS = scaled(5000)
const STORED = scaled(30_000)
const SIZE = 128

function run(script, args) {
  const [program, ...words] = [...commandFor(script, folder), ...args]
  return promisify(execFile)(program, words, {env})
}

const bare = (loop, ...args) =>
  run(join(import.meta.dirname, 'bare', `${loop}.mjs`), [url, ...args])
const nats = (line) => run(BIN, `bench ${line} --size ${SIZE} --json --server ${url}`.split(' '))

async function readRate(running) {
  const {rate} = JSON.parse((await running).stdout)
  return rate.median ?? rate
}

const RESPONDERS = {
  bare: () => bare('respond', 'work', SIZE),
  nats: () => nats('service serve work'),
}
const REQUESTERS = {
  bare: () => bare('request', 'request', 'work', REQUESTS, SIZE),
  nats: () => nats(`service request work --msgs ${REQUESTS}`),
}
const PUBLISHERS = {
  bare: () => bare('js-atomic', 'stored', STORED, SIZE),
  nats: () => nats(`js pub atomic stored --msgs ${STORED}`),
}

async function exchange(requester, responder) {
  const responding = RESPONDERS[responder]()
  await subscribed('work')
  const rate = await readRate(REQUESTERS[requester]())
  responding.child.kill()
  await responding.catch(() => {})
  return rate
}

const CASES = {
  'service request': (who) => exchange(who, 'bare'),
  'service serve': (who) => exchange('bare', who),
  async 'js pub atomic'(who) {
    await makeStream('benchstream', 'stored', 'file')
    return readRate(PUBLISHERS[who]())
  },
}

console.log(`${machine}, messages a second, medians of ${ROUNDS} pairs\n`)
for (const [name, measure] of Object.entries(CASES)) {
  if (!name.includes(process.argv[2] ?? '')) continue
  const rates = {nats: [], bare: []}
  for (let round = 0; round < ROUNDS; round++) {
    const order = Math.random() < 0.5 ? ['nats', 'bare'] : ['bare', 'nats']
    for (const who of order) rates[who].push(await measure(who))
  }
  const ratio = median(rates.nats.map((rate, i) => rate / rates.bare[i]))
  console.log(
    `${name}: nats ${human(median(rates.nats))}, bare ${human(median(rates.bare))}, ${ratio.toFixed(2)}x`,
  )
}
await close()
