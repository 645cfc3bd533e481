// Whether `nats bench` keeps its speed and memory in long runs and with many subjects, next to the
// bare loop: the server can also become slower.
//
//   npm run bench -- bench-steady        MESSAGES=10000000 ROUNDS=3 npm run bench -- bench-steady memory|rate
import {
  bare,
  close,
  human,
  machine,
  measured,
  median,
  megabytes,
  nats,
  ROUNDS,
  subscribed,
} from './bench-lab.mjs'
import {scaled} from './lab.mjs'

const LONG = Number(process.env.MESSAGES ?? 50_000_000)
const SHORT = scaled(8_000_000)
const SIZE = 128
const SUBJECT = 'bench.steady'
/** The part of a run in which memory may grow. */
const BEGINNING = 0.2
/** More than the garbage collector causes. */
const GROWTH = 1.25

const many = (subjects) => (subjects > 1 ? ['--multisubject', '--multisubjectmax', subjects] : [])
const sizes = (messages, subjects) => [SUBJECT, messages, SIZE, ...(subjects > 1 ? [subjects] : [])]

const pub = (messages, subjects) =>
  measured(nats('pub', SUBJECT, '--msgs', messages, '--size', SIZE, ...many(subjects)))
const barePub = (messages, subjects) => measured(bare('pub', ...sizes(messages, subjects)))

async function sub(messages, subjects, of = nats) {
  const wanted = subjects > 1 ? `${SUBJECT}.*` : SUBJECT
  const child =
    of === nats
      ? nats(
          'sub',
          SUBJECT,
          '--msgs',
          messages,
          '--idle-timeout',
          '5s',
          ...(subjects > 1 ? ['--multisubject'] : []),
        )
      : bare('sub', wanted, messages)
  await subscribed(wanted)

  const flood = bare('pub', ...sizes(messages, subjects))
  const result = await measured(child, [flood])
  await flood.ended
  return result
}
const bareSub = (messages, subjects) => sub(messages, subjects, bare)

const parts = {memory, rate}
const wanted = process.argv.slice(2)
console.log(machine)
for (const [name, part] of Object.entries(parts)) {
  if (wanted.length === 0 || wanted.includes(name)) await part()
}
await close()

async function memory() {
  console.log(`\nMemory over ${human(LONG)} messages of ${SIZE} B`)
  for (const [name, work] of Object.entries({pub, sub})) {
    const {samples, rate, lost} = await work(LONG, 1)
    const sizes = samples.client.map(({resident}) => resident)
    const begun = Math.max(...sizes.slice(0, Math.ceil(sizes.length * BEGINNING)))
    const later = Math.max(...sizes.slice(Math.ceil(sizes.length * BEGINNING)))
    const tenths = Array.from({length: 10}, (_, i) =>
      megabytes(sizes[Math.floor(((i + 0.5) * sizes.length) / 10)]),
    )
    const verdict =
      later <= begun * GROWTH ? 'flat' : `GROWS: ${megabytes(begun)}, later ${megabytes(later)}`
    console.log(
      `  ${name}  ${human(rate)}/s, lost ${human(lost)}, by tenths of the run: ${tenths.join(', ')}: ${verdict}`,
    )
  }
}

async function rate() {
  console.log(`\nMessages a second by subjects and length, medians of ${ROUNDS} interleaved runs`)
  const shapes = [
    {name: `1 subject, ${human(SHORT)} messages`, messages: SHORT, subjects: 1},
    {name: '1,000 subjects', messages: SHORT, subjects: 1000},
    {name: '100,000 subjects', messages: SHORT, subjects: 100_000},
    {name: `1 subject, ${human(4 * SHORT)} messages`, messages: 4 * SHORT, subjects: 1},
  ]

  for (const [name, works] of Object.entries({pub: [pub, barePub], sub: [sub, bareSub]})) {
    const results = shapes.map(() => [[], []])
    for (let round = 0; round < ROUNDS; round++) {
      for (const [i, {messages, subjects}] of shapes.entries()) {
        for (const [j, work] of works.entries()) {
          results[i][j].push((await work(messages, subjects)).rate)
        }
      }
    }

    for (const [i, shape] of shapes.entries()) {
      const [own, base] = results[i].map(median)
      console.log(
        `  ${name}, ${shape.name.padEnd(32)} nats ${human(own).padStart(10)}   bare ${human(base).padStart(10)}   ${(own / base).toFixed(2)}x`,
      )
    }
  }
}
