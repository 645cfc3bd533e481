// Small bodies that expand, for `npm run bench -- decode` and the test of the limits.
import {deflateRawSync, gzipSync} from 'node:zlib'

const MIB = 1024 * 1024
const VALUES = 2_000_000
/** Each has a key and a value. */
const MAPS = Math.floor(VALUES / 3) - 1

const hex = (text) => Buffer.from(text.replaceAll(' ', ''), 'hex')
const repeat = (text, count) =>
  Buffer.alloc((text.replaceAll(' ', '').length / 2) * count, hex(text))
const join = (...parts) =>
  Buffer.concat(parts.map((part) => (typeof part === 'string' ? hex(part) : part)))
const uint32 = (value) => value.toString(16).padStart(8, '0')

function avroLong(value) {
  const bytes = []
  let rest = 2 * value
  for (; rest > 127; rest = Math.floor(rest / 128)) bytes.push(128 + (rest % 128))
  return Buffer.from([...bytes, rest])
}

const avroBytes = (bytes) => join(avroLong(Buffer.byteLength(bytes)), Buffer.from(bytes))

function container(schema, count, data) {
  const metadata = ['avro.schema', JSON.stringify(schema), 'avro.codec', 'deflate'].map(avroBytes)
  const sync = repeat('07', 16)
  const block = join(avroLong(count), avroBytes(deflateRawSync(data)), sync)
  return {type: 'application/avro', data: join('4f626a01 04', ...metadata, '00', sync, block)}
}

const compressed = (format, data) => ({
  type: `application/${format}`,
  encoding: 'gzip',
  data: gzipSync(data),
})
const json = (text) => compressed('json', text)
const list = (item, count, last = '0') => `[${`${item},`.repeat(count)}${last}]`
const record = (name, type) => ({type: 'record', name: 'R', fields: [{name, type}]})

/**
 * Bodies just below the limits. Each function returns its Content-Type, Content-Encoding and data.
 */
export const DECODED = {
  'JSON, empty objects': () => json(list('{}', VALUES - 2)),
  'JSON, objects and a bigint': () => json(list('{"a":1}', MAPS, '9007199254740993')),
  'JSON, numbers as keys': () => json(list('{"999":1}', MAPS)),
  'JSON, escaped numbers as keys': () => json(list('{"\\u003999":1}', MAPS)),
  'JSON, wide and deep': () =>
    json(`${'['.repeat(199)}${list('1', VALUES - 202, '9007199254740993')}${']'.repeat(199)}`),
  'JSON, one text': () => json(`["${'a'.repeat(60 * MIB)}",9007199254740993]`),
  'MessagePack, numbers as keys': () =>
    compressed('msgpack', join('dd', uint32(MAPS), repeat('81 cd03e7 01', MAPS))),
  'MessagePack, times': () =>
    compressed('msgpack', join('dd', uint32(VALUES - 1), repeat('d6ff514b67b0', VALUES - 1))),
  'CBOR, bytes': () => compressed('cbor', join('5a', uint32(63 * MIB), Buffer.alloc(63 * MIB))),
  'Avro, records': () => container(record('a', 'null'), VALUES / 2, Buffer.alloc(0)),
}

/** Bodies above a limit, with a part of their error. */
export const REFUSED = {
  'JSON, too wide': {
    error: 'more than 2,000,000 values',
    create: () => json(list('{}', 20_000_000)),
  },
  'JSON, too deep': {error: 'levels deep', create: () => json('['.repeat(60 * MIB))},
  'JSON, one number': {error: '2,500 digits', create: () => json('7'.repeat(60 * MIB))},
  'JSON, line breaks': {error: 'line 62914561', create: () => json(`${'\n'.repeat(60 * MIB)}x`)},
  'MessagePack, wrong count': {
    error: 'declares',
    create: () => compressed('msgpack', repeat('dd01ffffff', 1000)),
  },
  'MessagePack, too wide': {
    error: '2,000,000 values',
    create: () => compressed('msgpack', join('dd', uint32(60 * MIB), repeat('80', 60 * MIB))),
  },
  'MessagePack, too deep': {
    error: 'levels deep',
    create: () => compressed('msgpack', repeat('91', MIB)),
  },
  'MessagePack, zeros as text': {
    error: 'as JSON',
    create: () => compressed('msgpack', join('db', uint32(60 * MIB), Buffer.alloc(60 * MIB))),
  },
  'CBOR, too wide': {
    error: '2,000,000 values',
    create: () => compressed('cbor', join('9f', repeat('a0', 60 * MIB), 'ff')),
  },
  'CBOR, tags': {error: 'levels deep', create: () => compressed('cbor', repeat('c0', MIB))},
  'CBOR, one number': {
    error: '2,500 digits',
    create: () => compressed('cbor', join('c25a', uint32(60 * MIB), repeat('ff', 60 * MIB))),
  },
  'CBOR, keys of keys': {
    error: 'as a key',
    create: () => compressed('cbor', join(repeat('a1', 40), '6122', repeat('01', 40))),
  },
  'Avro, nulls': {
    error: '2,000,000 values',
    create: () => container('null', 2 ** 40, Buffer.alloc(0)),
  },
  'Avro, endless record': {
    error: 'levels deep',
    create: () => container(record('a', 'R'), 1, Buffer.alloc(0)),
  },
  'Avro, long names': {
    error: 'as JSON',
    create: () => container(record('a'.repeat(100_000), 'null'), 100_000, Buffer.alloc(0)),
  },
  'Avro, deflate': {error: 'too large', create: () => container('null', 1, Buffer.alloc(65 * MIB))},
  'zstd, repeated bytes': {
    error: 'too large',
    create: () => ({
      encoding: 'zstd',
      data: join('28b52ffd 0058', repeat('02001061', 100_000), '010000'),
    }),
  },
  'zstd, empty frames': {
    error: '10,000 frames',
    create: () => ({encoding: 'zstd', data: repeat('28b52ffd 2000 010000', 100_000)}),
  },
  // Each block has 98,047 copies of 65,539 bytes.
  'zstd, long copies': {
    error: 'as zstd',
    create: () => ({
      encoding: 'zstd',
      data: join('28b52ffd 0058', repeat('4c0000 00 ffffff 54 000034 01', 100), '010000'),
    }),
  },
}
