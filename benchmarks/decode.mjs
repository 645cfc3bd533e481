// The processor time of `stream cat --decode` for each format, and time and memory for bodies at
// the limits.
//
//   npm run bench -- decode        COMPARE=other/bin/nats.js MESSAGES=50000 npm run bench -- decode speed
import {writeFileSync} from 'node:fs'
import {join, resolve} from 'node:path'
import {gzipSync} from 'node:zlib'
import {encode as toMsgpack} from '@msgpack/msgpack'
import {headers} from '@nats-io/transport-node'
import avsc from 'avsc'
import {encode as toCbor} from 'cborg'
import {BIN, folder, human, machine, ROUNDS, startServer, timed} from './lab.mjs'
import {DECODED, REFUSED} from './large-bodies.mjs'

const MESSAGES = Number(process.env.MESSAGES ?? 100_000)
const PROGRAMS = [BIN, ...(process.env.COMPARE ? [resolve(process.env.COMPARE)] : [])]
const PARTS = process.argv.length > 2 ? process.argv.slice(2) : ['speed', 'limits']

const ORDER = {
  note: null,
  id: 1_234_567,
  customer: 'Kim Müller',
  at: 1_767_225_600_123,
  weight: 0.3,
  items: [1, 2, 3].map((count) => ({sku: `sku-${count}`, count, price: 19.99})),
}
const record = (name, fields) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([name, type]) => ({name, type})),
})
const SCHEMA = record('Order', {
  note: ['null', 'string'],
  id: 'long',
  customer: 'string',
  at: {type: 'long', logicalType: 'timestamp-millis'},
  weight: 'float',
  items: {type: 'array', items: record('Item', {sku: 'string', count: 'int', price: 'double'})},
})
writeFileSync(join(folder, 'order.avsc'), JSON.stringify(SCHEMA))

const BODIES = {
  json: Buffer.from(JSON.stringify(ORDER)),
  msgpack: toMsgpack(ORDER),
  cbor: toCbor(ORDER),
  avro: avsc.Type.forSchema(SCHEMA).toBuffer(ORDER),
  'json,gzip': gzipSync(JSON.stringify(ORDER)),
  // Written by the zstd program from a file: with its size and a checksum.
  'json,zstd': Buffer.from(
    'KLUv/STVPQQAIogcIaCnOXNVVYEmP/bubLvJfH0R+9r6XyssbGpLsr0xyP4XIo9BqV19WkNa4rd7DOOqzMVdnwL8uWjuFPhNbPmuCkF8qUi8blzVJoRWsssWS3x5uJ5pCB0PAiC+wflMx0U2013ZSgRqEx/xrhBOhd9yUe4EBwCgC9gOMAY2YSleXtmNsYoZ89UfBA==',
    'base64',
  ),
}

const {nc, api, close} = await startServer()

async function store(count, data, options) {
  await api('STREAM.DELETE.S')
  await api('STREAM.CREATE.S', {name: 'S', subjects: ['s'], storage: 'memory'})
  for (let left = count; left > 0; left -= 1000) {
    const requests = Array.from({length: Math.min(1000, left)}, () =>
      nc.request('s', data, {timeout: 60_000, ...options}),
    )
    await Promise.all(requests)
  }
}

async function measure(program, flags) {
  const args = [program, 'stream', 'cat', 'S', ...flags]
  const {cpu, memory} = await timed(1, args)
  return {seconds: cpu, memory}
}

async function measureSpeed() {
  console.log(`\n${human(MESSAGES)} messages, the fastest of ${ROUNDS} interleaved runs`)
  for (const [format, body] of Object.entries(BODIES)) {
    await store(MESSAGES, body)
    const flags = [
      '--raw',
      '--decode',
      format,
      ...(format === 'avro' ? ['--schema', 'order.avsc'] : []),
    ]

    const times = PROGRAMS.map(() => [])
    for (let round = 0; round < ROUNDS; round++) {
      for (const [i, program] of PROGRAMS.entries()) {
        times[i].push((await measure(program, flags)).seconds)
      }
    }

    // Other programs on the machine only ever add to the time.
    const [own, other] = times.map((seconds) => Math.min(...seconds))
    const ratio = other ? `   ${(other / own).toFixed(2)}x as fast as the other` : ''
    console.log(`  ${format.padEnd(10)} ${human(MESSAGES / own).padStart(8)}/s${ratio}`)
  }
}

async function measureLimits() {
  console.log('\nOne body, printed with indentation')
  const refused = Object.entries(REFUSED).map(([name, {create}]) => [`${name} (refused)`, create])
  for (const [name, create] of [...Object.entries(DECODED), ...refused]) {
    const {type, encoding, data} = create()
    const header = headers()
    if (type) header.set('Content-Type', type)
    if (encoding) header.set('Content-Encoding', encoding)
    await store(1, data, {headers: header})

    const {seconds, memory} = await measure(BIN, [
      '--decode',
      'auto',
      ...(type?.endsWith('avro') ? ['--schema', 'order.avsc'] : []),
    ])
    console.log(
      `  ${name.padEnd(40)} ${seconds.toFixed(1).padStart(5)} s ${human(memory).padStart(6)} MB`,
    )
  }
}

console.log(machine)
if (PARTS.includes('speed')) await measureSpeed()
if (PARTS.includes('limits')) await measureLimits()
await close()
