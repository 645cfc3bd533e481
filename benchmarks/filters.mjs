import {join, resolve} from 'node:path'
import {
  BIN,
  check,
  countLines,
  folder,
  human,
  machine,
  median,
  ROUNDS,
  startServer,
  timed,
} from './lab.mjs'

const MESSAGES = Number(process.env.MESSAGES ?? 200_000)
const PROGRAMS = [BIN, ...(process.env.COMPARE ? [resolve(process.env.COMPARE)] : [])]
const OUTPUT = join(folder, 'output')

/** Each expression, with the number of messages that it selects. */
const CASES = [
  ['', MESSAGES],
  ['subject == "orders.7"', 1],
  ['headers["Type"][0] == "t7"', 1],
  ['time < "2001-01-01T00:00:00Z"', 0],
  ['decoded.id > 5 and decoded.id < 8', 2],
  ['decoded.misspelled == 1', 0],
  ['any(decoded.items, .sku matches "^s7$" and .price * 2 > 1)', 1],
]

const {api, close} = await startServer()
await api('STREAM.CREATE.ORDERS', {name: 'ORDERS', subjects: ['orders.*'], storage: 'memory'})
const body =
  '{"id": {{Count}}, "items": [{"sku": "a", "price": 1.5}, {"sku": "s{{Count}}", "price": 19.99}]}'
await timed(MESSAGES, [
  BIN,
  'publish',
  '-J',
  'orders.{{Count}}',
  body,
  '-H',
  'Type:t{{Count}}',
  '--count',
  `${MESSAGES}`,
])

async function measure(program, expression, matches) {
  const args = [program, 'stream', 'cat', 'ORDERS', '--raw']
  if (expression) args.push('--expression', expression)
  if (expression.includes('decoded')) args.push('--decode', 'json')

  const {cpu} = await timed(MESSAGES, args, {output: OUTPUT})
  check(args, await countLines(OUTPUT), matches)
  return cpu
}

console.log(`${machine}, ${human(MESSAGES)} messages, medians of ${ROUNDS} interleaved runs`)
let unfiltered
for (const [expression, matches] of CASES) {
  const runs = PROGRAMS.map(() => [])
  for (let round = 0; round < ROUNDS; round++) {
    for (const [i, program] of PROGRAMS.entries()) {
      runs[i].push(await measure(program, expression, matches))
    }
  }

  const [own, other] = runs.map(median)
  unfiltered ??= own
  const compared = other ? `   ${(own / other).toFixed(2)}x of COMPARE` : ''
  console.log(
    `${(expression || 'no filter').padEnd(60)} ${own.toFixed(2)} s   ${(own / unfiltered).toFixed(2)}x${compared}`,
  )
}
await close()
