import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {toJson} from '#core/base/json.ts'
import {cbor} from '#core/codecs/formats/cbor.ts'
import {json} from '#core/codecs/formats/json.ts'
import {encodeJson} from '#core/codecs/formats/json-input.ts'
import {msgpack} from '#core/codecs/formats/msgpack.ts'
import {Schemas} from '#core/codecs/schemas.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {generator} from '#support/random/random.ts'

const folder = temporaryFolder()
const file = (name: string, text: string) => {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}
const decode = (codec: typeof cbor, hex: string) =>
  toJson(codec.decode(Buffer.from(hex.replaceAll(' ', ''), 'hex')))

const PROTO = `
syntax = "proto3";
package shop;
import "google/protobuf/timestamp.proto";
message Order {
  int64 id = 1;
  uint64 count = 2;
  double price = 3;
  string customer = 4;
  bytes raw = 5;
  repeated Order parts = 6;
  map<int32, string> notes = 7;
  google.protobuf.Timestamp at = 8;
}`

const AVRO = {
  type: 'record',
  name: 'Order',
  fields: [
    {name: 'id', type: 'long'},
    {name: 'price', type: 'double'},
    {name: 'customer', type: ['null', 'string']},
    {name: 'raw', type: ['null', 'bytes']},
    {name: 'parts', type: {type: 'array', items: 'Order'}},
    {name: 'notes', type: {type: 'map', values: {type: 'fixed', name: 'Two', size: 2}}},
  ],
}

describe('formats', () => {
  test.each([
    ['json', json],
    ['msgpack', msgpack],
    ['cbor', cbor],
  ])('%s: random values stay the same', (_, codec) => {
    const random = generator(1)
    for (let i = 0; i < 300; i++) {
      const value = random.value(4)
      expect(toJson(codec.decode(Buffer.from(encodeJson(toJson(value), codec))))).toBe(
        toJson(value),
      )
    }
  })

  test('protobuf and avro: random values stay the same', async () => {
    const protobuf = (await Schemas.open({schema: [`${file('order.proto', PROTO)}:Order`]})).find({
      subject: 'a',
    })!
    const avro = (await Schemas.open({schema: [file('order.avsc', JSON.stringify(AVRO))]})).find({
      subject: 'a',
    })!
    const random = generator(2)

    const order = (depth: number): Record<string, unknown> => ({
      id: random.integer(),
      price: random.number(),
      customer: random.text(),
      raw: random.bytes(5).toString('base64'),
      parts: Array.from({length: depth && random.below(3)}, () => order(depth - 1)),
      notes: {1: random.bytes(2).toString('base64')},
    })

    for (let i = 0; i < 200; i++) {
      const value = order(2)
      expect(toJson(avro.decode(Buffer.from(avro.encode(value))))).toBe(toJson(value))
      const written = Buffer.from(encodeJson(toJson(value), protobuf))
      expect(protobuf.encode(protobuf.decode(written))).toEqual(written)
    }
  })

  test('bytes, times, large numbers, NaN and keys keep their value in JSON', () => {
    expect(
      decode(
        cbor,
        'a5 01 42ff00 6162 c11a514b67b0 6163 f97e00 6164 1bffffffffffffffff 6165 c249010000000000000000',
      ),
    ).toBe(
      '{"1":"/wA=","b":"2013-03-21T20:04:00.000Z","c":"NaN","d":18446744073709551615,"e":18446744073709551616}',
    )
    expect(decode(cbor, 'd820 6161')).toBe('{"tag":32,"contents":"a"}')
    expect(decode(cbor, 'a1 695f5f70726f746f5f5f 01')).toBe('{"__proto__":1}')

    expect(
      decode(
        msgpack,
        '84 01 c402ff00 a162 d6ff514b67b0 a163 cb7ff8000000000000 a164 cfffffffffffffffff',
      ),
    ).toBe('{"1":"/wA=","b":"2013-03-21T20:04:00Z","c":"NaN","d":18446744073709551615}')
    expect(decode(msgpack, 'd7ff 00000004514b67b0')).toBe('"2013-03-21T20:04:00.000000001Z"')
    expect(decode(msgpack, 'd4 05 07')).toBe('{"type":5,"data":"Bw=="}')
  })

  test('cbor: texts and bytes in several chunks are joined', () => {
    expect(decode(cbor, '9f 7f 6161 62c3a9 ff 5f 41ff 4100 ff 7f ff 1bffffffffffffffff ff')).toBe(
      '["aé","/wA=","",18446744073709551615]',
    )
    for (const wrong of ['7f 6161', '7f 4161 ff', '5f 5f 41ff ff ff']) {
      expect(() => decode(cbor, wrong)).toThrow()
    }
  })

  test('avro: times and decimals are text', async () => {
    const fields = [
      {name: 'millis', type: {type: 'long', logicalType: 'timestamp-millis'}},
      {name: 'micros', type: {type: 'long', logicalType: 'timestamp-micros'}},
      {name: 'day', type: {type: 'int', logicalType: 'date'}},
      {name: 'total', type: {type: 'bytes', logicalType: 'decimal', precision: 30, scale: 2}},
      {
        name: 'maybe',
        type: ['null', {type: 'fixed', name: 'F', size: 4, logicalType: 'decimal', precision: 9}],
      },
    ]

    const schema = file('times.avsc', JSON.stringify({type: 'record', name: 'Times', fields}))
    const avro = (await Schemas.open({schema: [schema]})).find({subject: 'a'})!
    const random = generator(5)

    for (let i = 0; i < 300; i++) {
      const time = new Date((random.below(2e9) - 1e9) * 1001).toISOString().replace('.000Z', 'Z')
      const value = {
        millis: time,
        micros: '1969-12-31T23:59:59.000001Z',
        day: time.slice(0, 10),
        total: `${random.integer()}.${10 + random.below(90)}`,
        maybe: random.below(2) ? null : String(random.below(1e9) - 5e8),
      }
      expect(avro.decode(Buffer.from(avro.encode(value)))).toEqual(value)
    }

    expect(() => avro.encode({millis: '2026-01-01T00:00:00.0001Z'})).toThrow(
      'millis does not match its type, timestamp-',
    )
    expect(() => avro.encode({millis: '2026-01-01'})).toThrow('micros is missing')
  })

  test('values that would lose information are refused', () => {
    expect(() => decode(cbor, 'a2 01 02 6131 03')).toThrow('two keys')
    expect(() => msgpack.encode(2n ** 64n + 1n)).toThrow('18446744073709551617')
  })
})

describe('schemas', () => {
  test('belong to subjects', async () => {
    const path = file(
      'one.proto',
      'syntax = "proto3"; message One { int32 a = 1; message Inner {} }',
    )
    const schemas = await Schemas.open({
      schema: [`orders.>=${path}`, `x.*=${file('x.avsc', '"string"')}`],
    })
    expect(schemas.find({subject: 'orders.new'})?.decode(Buffer.from([8, 1]))).toEqual({a: 1})
    expect(schemas.find({subject: 'orders.new'}, 'avro')).toBeUndefined()
    expect(schemas.find({subject: 'x.y'})?.decode(Buffer.from('\x02a'))).toBe('a')
    expect(schemas.find({subject: 'other'})).toBeUndefined()
  })

  test('find imports in the folders above, and all files of a folder', async () => {
    const {mkdirSync} = await import('node:fs')
    mkdirSync(join(folder, 'all/shop'), {recursive: true})
    file(
      'all/shop/a.proto',
      'syntax="proto3"; package shop; import "shop/b.proto"; import "google/api/annotations.proto"; message A { B b = 1; }',
    )
    file(
      'all/shop/b.proto',
      '\ufeffsyntax="proto3";\r\npackage shop;\r\nmessage B { int32 c = 1; }\r\n',
    )

    for (const path of ['all/shop/a.proto', 'all/shop/a.proto:A', 'all:shop.A', 'all:A']) {
      const codec = (await Schemas.open({schema: [join(folder, path)]})).find({subject: 'a'})!
      expect(codec.decode(Buffer.from([10, 2, 8, 7]))).toEqual({b: {c: 7}})
    }

    await expect(Schemas.open({schema: [join(folder, 'all')]})).rejects.toThrow(
      'needs the name of a message',
    )
  })

  test('a descriptor set of protoc works too', async () => {
    const {default: protobuf} = await import('protobufjs')
    const {default: descriptor} = await import('protobufjs/ext/descriptor.js')
    const {root} = protobuf.parse('syntax="proto3"; package shop; message A { int64 b = 1; }')
    const set = (root as unknown as {toDescriptor(edition: string): object}).toDescriptor('proto3')
    writeFileSync(join(folder, 'shop.binpb'), descriptor.FileDescriptorSet.encode(set).finish())

    const codec = (await Schemas.open({schema: [`${join(folder, 'shop.binpb')}:shop.A`]})).find({
      subject: 'a',
    })!
    expect(codec.decode(Buffer.from([8, 7]))).toEqual({b: '7'})
  })
})

test('JSON with thousands of numbers as keys has the same values and errors', () => {
  const value = Array.from({length: 2000}, (_, i) => ({[i]: `"${i}": text`}))
  const text = JSON.stringify(value)
  expect(json.decode(Buffer.from(text))).toEqual(value)
  expect(() => json.decode(Buffer.from(text.replace('{"1999":', '{"1999"')))).toThrow(
    'line 1, column 49763',
  )
})
