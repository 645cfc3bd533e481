import {describe, expect, test} from 'vitest'
import {parseJson, toJson} from '#core/base/json.ts'
import type {Codec} from '#core/codecs/codec.ts'
import {openProtobuf} from '#core/codecs/formats/protobuf.ts'
import {rawProtobuf} from '#core/codecs/formats/protobuf-raw.ts'
import {MAX_DEPTH, MAX_VALUES} from '#core/codecs/limits.ts'
import type {ValueType} from '#core/expression/types.ts'
import {ALL_FIELDS, fromHex, wrap, writeProtos} from '#support/fixtures/protobuf.ts'
import {generator} from '#support/random/random.ts'

const folder = writeProtos(ALL_FIELDS)
const All = await openProtobuf(folder, 'All')
const Old = await openProtobuf(folder, 'Old')
const New = await openProtobuf(folder, 'New')
const Small = await openProtobuf(folder, 'Small')
const codecs = {All, Old, New}
type Name = keyof typeof codecs

const encode = (codec: Codec, json: string) => Buffer.from(codec.encode(parseJson(json)))

function decode(codec: Codec, body: Buffer): {json: string; note?: string} {
  const notes: string[] = []
  const json = toJson(codec.decode(body, (text) => notes.push(text)))
  return {json, note: notes[0]}
}

describe('values', () => {
  test.each<[Name, string, string]>([
    ['All', '{"i32":-1}', '08 ffffffffffffffffff01'],
    ['All', '{"i64":"-9223372036854775808"}', '10 80808080808080808001'],
    [
      'All',
      '{"u32":4294967295,"u64":"18446744073709551615"}',
      '18 ffffffff0f 20 ffffffffffffffffff01',
    ],
    ['All', '{"s32":-2,"s64":"-9223372036854775808"}', '28 03 30 ffffffffffffffffff01'],
    ['All', '{"float":0.1,"double":"NaN"}', '3d cdcccc3d 41 000000000000f87f'],
    ['All', '{"floats":[3.4028235e+38,1e-45,"-Infinity"]}', 'd201 0c ffff7f7f 01000000 000080ff'],
    ['All', '{"state":7}', '60 07'],
    [
      'All',
      '{"byName":{"__proto__":{}},"byFlag":{"false":""}}',
      'a2010d 0a095f5f70726f746f5f5f 1200 b20104 0800 1200',
    ],
    ['All', '{"count":0,"maybe":0}', 'c001 00 c801 00'],
    ['All', '{"at":"1969-12-31T23:59:59.500Z"}', 'e20111 08ffffffffffffffffff01 1080cab5ee01'],
    [
      'All',
      '{"took":"-0.000000001s","mask":"aB,c"}',
      'ea010b 10ffffffffffffffffff01 f20108 0a03615f62 0a0163',
    ],
    ['All', '{"struct":{"n":1000000000000000000}}', 'fa0110 0a0e 0a016e 1209 1100c84e676dc1ab43'],
    ['All', '{"value":null,"list":[],"wrapped":"0","empty":{}}', '8202020800 8a0200 920200 9a0200'],
    ['All', '{"any":{"@type":"t/Old","id":1}}', 'da010b 0a05742f4f6c64 12020801'],
    ['Old', '{"id":0,"name":"","numbers":[1,2],"packed":[1,2]}', '0800 1200 18011802 22020102'],
    ['Old', '{"id":0,"mygroup":{"a":1},"plain":{"a":1}}', '0800 33080134 3a020801'],
    ['Old', '{"id":0,"a_b":1,"aB":2,"[my_note]":"a"}', '0800 4001 4802 a2060161'],
    [
      'New',
      '{"explicit":0,"packed":[1],"expanded":[1],"delimited":{"implicit":1}}',
      '1000 1a0101 2001 2b08012c',
    ],
  ])('%s %s', (name, json, hex) => {
    expect(encode(codecs[name], json)).toEqual(fromHex(hex))
    expect(decode(codecs[name], fromHex(hex))).toEqual({json})
  })

  test.each([
    [
      '{"order_id":"a","i32":"1.5e3","state":"SETTLED"}',
      '{"i32":1500,"orderId":"a","state":"PAID"}',
    ],
    [
      '{"i64":"9.007199254740993e15","u64":1e19}',
      '{"i64":"9007199254740993","u64":"10000000000000000000"}',
    ],
    ['{"floats":[0.10000000149011612,0.123456791,"2"]}', '{"floats":[0.1,0.12345679,2]}'],
    [
      '{"bytes":"_-8","child":null,"numbers":null,"text":null,"count":1}',
      '{"bytes":"/+8=","count":1}',
    ],
    ['{"at":"2026-01-01T01:00:00.1+01:00"}', '{"at":"2026-01-01T00:00:00.100Z"}'],
  ])('%s is another spelling of %s', (given, printed) => {
    expect(decode(All, encode(All, given)).json).toBe(printed)
  })

  test.each<[Name, string, string]>([
    ['All', '[]', '[] is not an object'],
    ['All', '{"orderid":"a"}', 'All has no field "orderid"; did you mean orderId?'],
    ['All', '{"orderId":"a","order_id":"b"}', 'orderId and order_id are the same field'],
    ['All', '{"text":"","count":0}', 'only one of text and count can be set'],
    ['All', '{"children":[{},{"i32":1.5}]}', 'children[1].i32: 1.5 is not a whole number'],
    ['All', '{"i64":"1.0000000000000000001"}', 'is not a whole number'],
    ['All', '{"i32":2147483648}', 'is out of range for int32'],
    ['All', '{"u64":-1}', 'is out of range for uint64'],
    ['All', '{"i64":"1e999999999"}', 'is out of range for int64'],
    ['All', '{"float":16777217}', 'does not fit a float; the nearest value is 16777216'],
    ['All', '{"float":1e39}', 'is out of range for float'],
    ['All', '{"double":1e999}', 'is out of range for double'],
    [
      'All',
      '{"struct":{"n":9007199254740993}}',
      'struct["n"]: 9007199254740993 does not fit a double',
    ],
    ['All', '{"orderId":12345678901234567891}', 'is not text'],
    ['All', '{"orderId":"\\ud800"}', 'surrogate'],
    ['All', '{"bytes":"two words!"}', 'is not base64'],
    ['All', '{"state":"PAYD"}', 'did you mean PAID?'],
    ['All', '{"numbers":[null]}', 'numbers[0]: null is not a whole number'],
    ['All', '{"byId":{"1":0,"01":1}}', 'the key 1 is given twice'],
    ['All', '{"at":"2026-02-30T00:00:00Z"}', 'is not a time'],
    ['All', '{"took":"0.0000000001s"}', 'is not a duration'],
    ['All', '{"any":{"id":1}}', 'an Any needs "@type"'],
    ['All', '{"any":{"@type":"t/Nope","id":1}}', 'the schema lacks the type "t/Nope"'],
    [
      'All',
      '{"any":{"@type":"t/google.protobuf.Duration","value":"1s","id":1}}',
      'and nothing else',
    ],
    ['Old', '{}', 'the required field id is missing'],
    ['Old', '{"id":1,"color":2}', 'color: 2 is not a value of Color; known: RED'],
  ])('%s %s is refused', (name, json, problem) => {
    expect(() => encode(codecs[name], json)).toThrow(problem)
  })

  test.each([
    ['a default value on the wire', '0800', '{}'],
    ['fields in another order', '5801 0801', '{"i32":1,"bool":true}'],
    ['a message in two parts', '6a020801 6a025801', '{"child":{"i32":1,"bool":true}}'],
    ['two members of a oneof', 'ba010161 c00101', '{"count":1}'],
    ['a list in both forms', '7001 72020203', '{"numbers":[1,2,3]}'],
    ['an entry without key and value', 'aa0100', '{"byId":{"0":"OPEN"}}'],
  ])('reads %s', (_, hex, json) => {
    expect(decode(All, fromHex(hex))).toEqual({json})
  })

  test.each<[Name, string, string, string]>([
    [
      'All',
      '6a05 0801 a00605',
      '{"child":{"i32":1}}',
      'is shown without field 100, which All does not have',
    ],
    ['All', '5801 0a00', '{"bool":true}', 'without field 1, which has another type in All'],
    ['All', '08 8180808010', '{"i32":1}', 'only its lower 32 bits'],
    ['All', 'aa0100 aa01021001', '{"byId":{"0":"PAID"}}', 'has a duplicate key in the map by_id'],
    [
      'All',
      'da0109 0a03742f58 12020801',
      '{"any":{"@type":"t/X","@value":"CAE="}}',
      'an Any of the type "t/X"',
    ],
    ['Old', '0801 2802', '{"id":1}', 'without the value 2, which Color does not have'],
    ['Old', '0801 1201ff', '{"id":1,"name":"\ufffd"}', 'has text in name that is not UTF-8'],
  ])('%s %s has a note', (name, hex, json, note) => {
    expect(decode(codecs[name], fromHex(hex))).toEqual({json, note: expect.stringContaining(note)})
  })

  test.each<[Name, string, string]>([
    ['All', '4a01ff', 'the text in order_id is not UTF-8'],
    ['All', '6a01 0801', 'it ends in the middle of a field'],
    ['All', 'd20103 000000', 'it ends in the middle of a field'],
    ['All', 'e20107 08808080808010', 'is out of range'],
    ['All', '820209 11000000000000f87f', 'is NaN'],
    ['Old', '1200', 'the required field id of Old is missing'],
    ['Old', '0801 33', 'the group 6 has no end'],
  ])('%s %s cannot be read', (name, hex, problem) => {
    expect(() => decode(codecs[name], fromHex(hex))).toThrow(problem)
  })

  test('default values are printed on request', async () => {
    const codec = await openProtobuf(folder, 'Small', {printsDefaults: true})
    expect(decode(codec, fromHex('')).json).toBe(
      '{"orderId":"0","state":"OPEN","tags":[],"prices":{}}',
    )
  })
})

describe('filters', () => {
  test('see default values, both names and numbers', () => {
    const body = encode(
      Small,
      '{"prices":{"a":0.1},"next":{"orderId":"9007199254740993"},"at":"2026-01-01T00:00:00Z"}',
    )
    const value = Small.inspect?.(body) as {order_id: unknown; next: {order_id: unknown}}
    const defaults = {orderId: 0, state: 'OPEN', tags: [], prices: {}}
    const next = {...defaults, orderId: 9007199254740993n}
    expect(value).toStrictEqual({...defaults, prices: {a: 0.1}, next, at: '2026-01-01T00:00:00Z'})
    expect([value.order_id, value.next.order_id]).toEqual([0, 9007199254740993n])
  })

  test('know the types of the fields', () => {
    const fields = Small.type?.kind === 'object' ? Object.fromEntries(Small.type.fields()) : {}
    const optional = (type: ValueType) => ({kind: 'union', options: [type, {kind: 'nil'}]})
    expect(fields).toMatchObject({
      orderId: {kind: 'number'},
      order_id: {kind: 'number'},
      state: {kind: 'enum', names: ['OPEN', 'PAID']},
      tags: {kind: 'list', item: {kind: 'text'}},
      prices: {kind: 'map'},
      paid: optional({kind: 'boolean'}),
      next: optional({kind: 'object', fields: expect.any(Function)}),
      at: optional({kind: 'text'}),
    })
  })
})

describe('without a schema', () => {
  test('fields are shown by number', () => {
    const body = fromHex(
      '08ffffffffffffffffff01 12034b696d 1a020801 2001 2002 2003 2dcdcccc3d 310100000000000000',
    )
    expect(decode(rawProtobuf, body).json).toBe(
      '{"1":18446744073709551615,"2":"Kim","3":{"1":1},"4":[1,2,3],"5":"0x3dcccccd","6":"0x0000000000000001"}',
    )
    expect(decode(rawProtobuf, fromHex('0b08010c 1200 c23e02ff00')).json).toBe(
      '{"1":{"1":1},"2":"","1000":"/wA="}',
    )
  })

  test('text is shown also if each of its characters could begin a group', () => {
    const text = '3'.repeat(2 * MAX_DEPTH)
    expect(rawProtobuf.decode(wrap('0a', Buffer.from(text)))).toEqual({1: text})
  })

  test('other bodies and encoding are refused', () => {
    expect(() => rawProtobuf.decode(Buffer.from('text'))).toThrow('invalid wire type 4')
    expect(() => rawProtobuf.encode({})).toThrow('it needs a schema')
  })
})

describe.each([
  ['with a schema', All],
  ['without a schema', rawProtobuf],
])('limits %s', (_, codec) => {
  const nest = (depth: number): Buffer =>
    depth === 1 ? fromHex('0801') : wrap('6a', nest(depth - 1))

  test('a length above the remaining bytes', () => {
    expect(() => codec.decode(fromHex('72 ffffffff07 01'))).toThrow(
      'a field is longer than the remaining 1 byte',
    )
    expect(() => codec.decode(fromHex('72 8080808010'))).toThrow('a field is longer')
  })

  test('depth', () => {
    expect(decode(codec, nest(MAX_DEPTH)).json.match(/\{/g)).toHaveLength(MAX_DEPTH)
    expect(() => codec.decode(nest(MAX_DEPTH + 1))).toThrow('nested more than')
    expect(() => codec.decode(Buffer.alloc(100_000, '0b', 'hex'))).toThrow('nested more than')
  })

  test('values', () => {
    expect(() => codec.decode(Buffer.alloc(2 * MAX_VALUES + 2, '0801', 'hex'))).toThrow('values')
  })
})

test('the limits also hold for packed lists, and through Any', () => {
  expect(() => All.decode(wrap('72', Buffer.alloc(MAX_VALUES, 1)))).toThrow('values')

  const url = wrap('0a', Buffer.from('t/google.protobuf.Any'))
  let any = fromHex('')
  for (let i = 0; i < MAX_DEPTH; i++) any = Buffer.concat([url, wrap('12', any)])
  expect(() => All.decode(wrap('da01', any))).toThrow('nested more than')
})

describe('properties', () => {
  const random = generator(40)
  const pick = <T>(items: T[]) => items[random.below(items.length)] as T
  const repeat = <T>(create: () => T) => Array.from({length: 1 + random.below(3)}, create)
  const toFloat = () => Number(`${random.below(1e6) + 1}e${random.below(60) - 35}`)

  /** Values as they are printed, so that they have to come back unchanged. */
  function createMessage(depth: number): object {
    const signed = (bits: number) => BigInt.asIntN(bits, BigInt(random.integer())) || 1n
    const unsigned = (bits: number) => BigInt.asUintN(bits, signed(bits))
    const child = () => (depth > 0 ? createMessage(depth - 1) : {})
    const fields = {
      i32: () => Number(signed(32)),
      s32: () => Number(signed(32)),
      sf32: () => Number(signed(32)),
      u32: () => Number(unsigned(32)),
      f32: () => Number(unsigned(32)),
      i64: () => String(signed(64)),
      s64: () => String(signed(64)),
      sf64: () => String(signed(64)),
      u64: () => String(unsigned(64)),
      f64: () => String(unsigned(64)),
      wrapped: () => String(signed(64)),
      float: toFloat,
      floats: () => repeat(toFloat),
      double: () => 1 / (random.number() + 1),
      orderId: () => `${random.text()}.`,
      bytes: () => random.bytes(1 + random.below(5)).toString('base64'),
      state: () => pick(['PAID', 7, -1]),
      maybe: () => random.below(2),
      text: random.text,
      child,
      children: () => repeat(child),
      byName: () => Object.fromEntries(repeat(() => [random.text(), child()])),
      byId: () => Object.fromEntries(repeat(() => [signed(64), 'OPEN'])),
      at: () => new Date(random.below(2e9) * 1000 + 1).toISOString(),
      took: () => `${pick(['', '-'])}${random.below(3)}.000000001s`,
      struct: () => ({a: [random.number(), random.text(), null, {b: true}]}),
      any: () =>
        pick([
          {'@type': 't/All', ...child()},
          {'@type': 't/Unknown', '@value': 'CAE='},
        ]),
    }

    const chosen = Object.entries(fields).filter(() => random.below(5) === 0)
    return Object.fromEntries(chosen.map(([name, create]) => [name, create()]))
  }

  function attempt<T>(convert: () => T): T | undefined {
    try {
      return convert()
    } catch (error) {
      // A TypeError or RangeError would be a fault of the codec.
      expect((error as Error).name).toBe('Error')
      return undefined
    }
  }

  test('what is encoded is what was given, or an error', () => {
    for (let i = 0; i < 200; i++) {
      const value = createMessage(2)
      expect(All.decode(encode(All, toJson(value)))).toEqual(value)
    }

    // Any value in any field. Numbers may come back as text, and default values not at all.
    const names = [
      'i32',
      'u32',
      'i64',
      'u64',
      'float',
      'double',
      'orderId',
      'bool',
      'numbers',
      'struct',
      'value',
      'at',
    ]

    const unquote = (value: unknown) => toJson(value).replace(/^"(-?)0*(\d+)"$/, '$1$2')
    // A float or double that is given with all its digits is printed with fewer.
    const isExactBinary = (given: unknown, value: unknown) =>
      typeof value === 'number' &&
      [value, Math.fround(value)].some(
        (one) => one === given || (Number.isInteger(one) && BigInt(one) === given),
      )

    let accepted = 0
    for (let i = 0; i < 5000; i++) {
      const name = pick(names)
      const given = random.value(random.below(2))
      const body = attempt(() => encode(All, toJson({[name]: given})))
      if (!body) continue

      accepted++
      const value = (All.decode(body) as {[name: string]: unknown})[name]
      if (value === undefined) {
        expect(unquote(given)).toMatch(/^(null|false|0+|""|\[\])$/)
      } else if (!isExactBinary(given, value)) {
        expect(parseJson(unquote(value))).toEqual(parseJson(unquote(given)))
      }
    }

    expect(accepted).toBeGreaterThan(1000)
  })

  test('what is decoded can be encoded again to the same value', () => {
    let accepted = 0
    for (let i = 0; i < 1500; i++) {
      const body = encode(All, toJson(createMessage(1)))
      for (let changes = random.below(3); changes > 0; changes--) {
        body[random.below(body.length + 1)] = random.below(256)
      }
      attempt(() => rawProtobuf.decode(body))
      const json = attempt(() => decode(All, body).json)
      if (json === undefined) continue

      accepted++
      expect(decode(All, encode(All, json)).json).toBe(json)
    }
    expect(accepted).toBeGreaterThan(750)
  })
})
