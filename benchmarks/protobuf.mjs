// The processor time of `stream cat --schema` for Protobuf bodies of several shapes.
//
//   npm run bench -- protobuf        COMPARE=other/bin/nats.js npm run bench -- protobuf
import {writeFileSync} from 'node:fs'
import {join, resolve} from 'node:path'
import {
  BIN,
  folder,
  human,
  machine,
  median,
  ROUNDS,
  run,
  scaled,
  startServer,
  timed,
} from './lab.mjs'

const PROGRAMS = [BIN, ...(process.env.COMPARE ? [resolve(process.env.COMPARE)] : [])]

const SCHEMA = ['--schema', 'order.proto:Order']
const PROTO = `syntax = "proto3";
import "google/protobuf/struct.proto";
import "google/protobuf/timestamp.proto";
enum State { OPEN = 0; PAID = 1; }
message Item { string sku = 1; int32 count = 2; double price = 3; }
message Order {
  int64 order_id = 1;
  string customer = 2;
  State state = 3;
  google.protobuf.Timestamp at = 4;
  repeated Item items = 5;
  map<string, string> labels = 6;
  google.protobuf.Struct details = 7;
  repeated float samples = 8;
  repeated int32 counts = 9;
}`

const repeat = (length, create) => Array.from({length}, (_, i) => create(i))
const small = {orderId: '1767225600000000123', customer: 'Kim', state: 'PAID'}
const items = repeat(10, (i) => ({sku: `sku-${i}`, count: i + 1, price: 9.99}))
const CASES = [
  {name: '3 fields', count: scaled(200_000), body: small},
  {
    name: '10 items',
    count: scaled(50_000),
    body: {...small, at: '2026-01-01T00:00:00.5Z', items, labels: {a: 'b', c: 'd'}},
  },
  {name: 'Struct', count: scaled(20_000), body: {details: {items}}},
  {
    name: '500 floats',
    count: scaled(10_000),
    body: {samples: repeat(500, (i) => Math.fround(Math.sin(i)))},
  },
  {name: '500 integers', count: scaled(20_000), body: {counts: repeat(500, (i) => i * 37)}},
]

async function runToEnd(args) {
  const code = await run(args, {stderr: 'ignore'}).ended
  if (code !== 0) throw new Error(`${args.join(' ')} ended with exit code ${code}`)
}

async function measure(program) {
  const {cpu} = await timed(1, [program, 'stream', 'cat', 'ORDERS', '--raw', ...SCHEMA])
  return cpu
}

const {api, close} = await startServer()
writeFileSync(join(folder, 'order.proto'), PROTO)
await api('STREAM.CREATE.ORDERS', {name: 'ORDERS', subjects: ['orders']})

console.log(`${machine}, medians of ${ROUNDS} interleaved runs`)
for (const {name, count, body} of CASES) {
  await api('STREAM.PURGE.ORDERS')
  const flags = [
    '--jetstream',
    '--no-templates',
    '--count',
    String(count),
    '--encode',
    'protobuf',
    ...SCHEMA,
  ]
  await runToEnd([BIN, 'publish', 'orders', JSON.stringify(body), ...flags])

  const times = PROGRAMS.map(() => [])
  for (let round = 0; round < ROUNDS; round++) {
    for (const [index, program] of PROGRAMS.entries()) times[index].push(await measure(program))
  }

  const [own, other] = times.map(median)
  const comparison = other
    ? `   COMPARE: ${other.toFixed(2)} s   ${(own / other).toFixed(2)}x the time`
    : ''
  console.log(`  ${name.padEnd(13)} ${human(count).padStart(8)}   ${own.toFixed(2)} s${comparison}`)
}
await close()
