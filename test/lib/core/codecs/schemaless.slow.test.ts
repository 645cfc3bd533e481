import * as msgpackLibrary from '@msgpack/msgpack'
import * as cborLibrary from 'cborg'
import {describe, expect, test} from 'vitest'
import {toJson} from '#core/base/json.ts'
import {cbor} from '#core/codecs/formats/cbor.ts'
import {json} from '#core/codecs/formats/json.ts'
import {msgpack} from '#core/codecs/formats/msgpack.ts'
import {MAX_DEPTH} from '#core/codecs/limits.ts'
import {REPEATED_KEY} from '#core/codecs/plain.ts'
import {printJson} from '#core/codecs/print-json.ts'
import {decode, encode, HARD_NUMBERS, parseExactly} from '#support/fixtures/codecs.ts'
import {generator} from '#support/random/random.ts'

type Random = ReturnType<typeof generator>

const KEYS = [
  'a',
  'b',
  '',
  '1',
  '1000',
  'é',
  '__proto__',
  'constructor',
  'toJSON',
  'isLosslessNumber',
  'type',
  'tag',
]

/** JSON with hard numbers and keys. `isLossy` says that it has a repeated key. */
function createJson(random: Random, depth: number, found: {isLossy: boolean}): string {
  const {below} = random
  const createInner = () => createJson(random, depth - 1, found)
  const kind = below(depth > 0 ? 8 : 4)
  if (kind === 0) return String(HARD_NUMBERS[below(HARD_NUMBERS.length)])
  if (kind < 4) return toJson(random.value(0))
  if (kind < 6) return `[${Array.from({length: below(4)}, createInner).join(' ,\n')}]`

  const keys = Array.from({length: below(4)}, () => KEYS[below(KEYS.length)])
  found.isLossy ||= new Set(keys).size < keys.length
  return `{${keys.map((key) => `"${key}": ${createInner()}`)}}`
}

describe.each([msgpack, cbor, json])('$name', (codec) => {
  test('what is encoded is what was given, or an error', () => {
    const random = generator(21)
    let encoded = 0
    for (let i = 0; i < 1000; i++) {
      const found = {isLossy: false}
      const given = createJson(random, 3, found)
      let body: Buffer

      try {
        body = encode(codec, given)
      } catch (error) {
        expect((error as Error).message).toMatch(
          /twice|does not fit a double|no whole number as large/,
        )
        continue
      }

      encoded++
      expect(found.isLossy).toBe(false)
      expect(toJson(parseExactly(decode(codec, body)))).toBe(toJson(parseExactly(given)))
    }

    expect(encoded).toBeGreaterThan(700)
  })

  test('what is decoded can be encoded again to the same value', () => {
    const random = generator(22)
    let decoded = 0
    for (let i = 0; i < 2000; i++) {
      // Changed bytes create the types that JSON lacks.
      const body = Buffer.from(codec.encode([random.value(2), random.bytes(8).readDoubleLE() || 1]))
      for (let left = random.below(3); left > 0; left--) {
        body[random.below(body.length)] = random.below(256)
      }

      let printed: string
      try {
        printed = decode(codec, body)
      } catch (error) {
        expect((error as Error).name).toMatch(/^(Cli)?Error$/)
        continue
      }

      decoded++
      expect(parseExactly(decode(codec, encode(codec, printed)))).toEqual(parseExactly(printed))
    }

    expect(decoded).toBeGreaterThan(600)
  })

  test('half of a surrogate pair is not encoded', () => {
    for (const given of ['"\\ud800"', '{"\\udc00": 1}']) {
      expect(() => encode(codec, given)).toThrow('surrogate')
    }
    expect(decode(codec, encode(codec, '"\\ud83d\\ude00"'))).toBe('"😀"')
  })
})

test('bodies of the libraries are read as they read them', () => {
  const random = generator(23)
  const long = [
    'x'.repeat(40),
    'x'.repeat(300),
    'é'.repeat(40_000),
    Array(20).fill(-200),
    Array(70_000).fill(-40_000),
  ]

  const wide = [20, 70_000].map((length) =>
    Object.fromEntries(Array.from({length}, (_, i) => [`k${i}`, i])),
  )

  for (const value of [...long, ...wide, ...Array.from({length: 500}, () => random.value(3))]) {
    const packed = Buffer.from(msgpackLibrary.encode(value, {useBigInt64: true}))
    expect(decode(msgpack, packed)).toBe(toJson(value))
    expect(decode(cbor, Buffer.from(cborLibrary.encode(value, {mapSorter: undefined})))).toBe(
      toJson(value),
    )
  }
})

test.each([
  ['1766687142000', 'cf0000019b56c27070'],
  ['4294967295', 'ceffffffff'],
  ['4294967296', 'cf0000000100000000'],
  ['-2147483649', 'd3ffffffff7fffffff'],
  ['9007199254740993.0', 'cf0020000000000001'],
  ['100000000000000000000', 'cb4415af1d78b58c40'],
  ['0.10000000000000001', 'cb3fb999999999999a'],
])('MessagePack writes %s as %s', (given, hex) => {
  expect(encode(msgpack, given).toString('hex')).toBe(hex)
})

test.each([
  [msgpack, '92 a4636166e9 a16e'],
  [msgpack, '81 a1ff 01'],
  [cbor, '82 64636166e9 616e'],
  [cbor, '7f 61c3 61a9 ff'],
])('text that is not UTF-8 is refused: %#', (codec, hex) => {
  expect(() => decode(codec, hex)).toThrow('is not UTF-8')
})

test('the replacement character and a byte order mark are text', () => {
  expect(decode(msgpack, 'a6 efbbbf efbfbd')).toBe('"\ufeff\ufffd"')
})

test.each([
  [msgpack, '82 a161 01 a161 02'],
  [cbor, 'bf 6161 01 6161 02 ff'],
  [json, Buffer.from('{"a": 1, "\\u0061": 2}')],
  [json, Buffer.from('{"a": {"b": ":"}, "a": 2}')],
])('a repeated key is reported: %#', (codec, body) => {
  const notes: string[] = []
  expect(decode(codec, body, notes)).toBe('{"a":2}')
  expect(notes).toEqual([REPEATED_KEY])
})

test('keys that differ only in their type are refused', () => {
  expect(() => decode(msgpack, '82 01 02 a131 03')).toThrow('two keys')
  expect(() => decode(cbor, 'a2 6131 02 01 03')).toThrow('two keys')
  expect(decode(cbor, 'a2 820102 03 41ff 04')).toBe('{"[1,2]":3,"\\"/w==\\"":4}')
})

test.each([
  ['c1 fb41d452d9ec200000', '"2013-03-21T20:04:00.500Z"'],
  ['c1 fb41d452d9ec07e6b4', '"2013-03-21T20:04:00.123456Z"'],
  ['c1 fbbff8000000000000', '"1969-12-31T23:59:58.500Z"'],
  ['c1 fb3ddb7cdfd9d7bdbb', '{"tag":1,"contents":1e-10}'],
  ['c1 1b7fffffffffffffff', '{"tag":1,"contents":9223372036854775807}'],
  ['c1 f6', '{"tag":1,"contents":null}'],
])('CBOR keeps the digits of the time %s', (hex, printed) => {
  expect(decode(cbor, hex)).toBe(printed)
})

test('a time of MessagePack that no date has is shown as an extension', () => {
  expect(decode(msgpack, 'c70cff 00000000 7fffffffffffffff')).toBe(
    '{"type":-1,"data":"AAAAAH//////////"}',
  )
})

test('values with bigints are printed like others', () => {
  const random = generator(24)
  for (let i = 0; i < 200; i++) {
    const value = [random.value(3), 2n ** 64n + 1n]
    for (const indent of [undefined, 2]) {
      expect(printJson(value, indent)).toBe(toJson(value, indent))
    }
  }
  expect(printJson({isLosslessNumber: true, n: 1n})).toBe('{"isLosslessNumber":true,"n":1}')
})

test.each([msgpack, cbor, json])(
  '$name: the deepest value can be encoded again, and no deeper one is read',
  (codec) => {
    const deepest = `${'['.repeat(MAX_DEPTH)}1${']'.repeat(MAX_DEPTH)}`
    const body = encode(codec, deepest)
    expect(decode(codec, body)).toBe(deepest)
    expect(() => decode(codec, Buffer.concat([body.subarray(0, 1), body]))).toThrow('levels deep')
  },
)

test('JSON keeps whole numbers, and reports others that a double rounds', () => {
  const notes: string[] = []
  const exact =
    '[9007199254740993,9007199254740993.0,0.30000000000000004,0.10000000000000001,{"__proto__":1e+300}]'
  expect(decode(json, Buffer.from(exact), notes)).toBe(
    '[9007199254740993,9007199254740993,0.30000000000000004,0.1,{"__proto__":1e+300}]',
  )
  expect(notes).toEqual([])

  expect(decode(json, Buffer.from('[1767225600.123456789, 1e-400]'), notes)).toBe(
    '[1767225600.1234567,0]',
  )
  expect(notes).toEqual(Array(2).fill(expect.stringContaining('exceeds double precision')))
  expect(() => decode(json, Buffer.from('-1e309'))).toThrow('too large for a double')
})
