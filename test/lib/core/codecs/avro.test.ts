import {mkdirSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {crc32, deflateRawSync} from 'node:zlib'
import snappy from 'snappyjs'
import {describe, expect, test} from 'vitest'
import {openAvro, schemalessAvro} from '#core/codecs/formats/avro.ts'
import type {ValueType} from '#core/expression/types.ts'
import {
  avroContainer,
  avroLong,
  decode,
  encode,
  fromHex,
  openAvroSchema,
} from '#support/fixtures/codecs.ts'
import {temporaryFolder} from '#support/lifetime.ts'

const folder = temporaryFolder()
const open = (schema: unknown) => openAvroSchema(folder, schema)

const record = (name: string, fields: Record<string, unknown>) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([field, type]) => ({name: field, type})),
})
const logical = (type: string, logicalType: string, more?: object) => ({type, logicalType, ...more})
const fixed = (size: number, more?: object) => ({type: 'fixed', name: 'F', size, ...more})

const MONEY = logical('bytes', 'decimal', {precision: 4, scale: 2})
const MILLIS = logical('long', 'timestamp-millis')
const EVENTS = [
  record('shop.Paid', {id: 'int'}),
  record('shop.Sent', {id: 'int', to: ['null', 'string']}),
]
const UUID = '123e4567-e89b-12d3-a456-426614174000'

describe('values', () => {
  test.each<[unknown, string, string?]>([
    ['long', '9007199254740993.0', '9007199254740993'],
    ['long', '-9.223372036854775808e18', '-9223372036854775808'],
    ['long', '1e18', '1000000000000000000'],
    [{type: 'long', unit: 'ns'}, '1767225600000000123'],
    ['double', '100000000000000000'],
    ['double', '"-Infinity"'],
    ['float', '0.1'],
    ['float', '0.10000000149011612', '0.1'],
    ['float', '2147483648'],
    ['float', '3.4028235e+38'],
    ['bytes', '"_-8"', '"/+8="'],
    [['null', 'string'], '{"string":"urgent"}', '"urgent"'],
    [['int', 'long'], '1099511627776'],
    [['int', 'double'], '1.5', '{"double":1.5}'],
    [['float', 'double'], '0.1', '{"double":0.1}'],
    [['bytes', 'string'], '"paid"'],
    [['bytes', 'string'], '{"bytes":"paid"}'],
    [['string', MILLIS], '0', '{"long":"1970-01-01T00:00:00Z"}'],
    [['null', {type: 'map', values: 'string'}], '{"map":"a"}'],
    [['string', {type: 'map', values: 'string'}], '{"map":{"string":"a"}}'],
    [EVENTS, '{"id":1}', '{"shop.Paid":{"id":1}}'],
    [EVENTS, '{"Sent":{"id":1,"to":null}}', '{"shop.Sent":{"id":1,"to":null}}'],
    [MONEY, '-1.5', '"-1.50"'],
    [MONEY, '"99.990"', '"99.99"'],
    [
      logical('bytes', 'decimal', {precision: 30, scale: 17}),
      '0.10000000000000001',
      '"0.10000000000000001"',
    ],
    [MILLIS, '1767225600000', '"2026-01-01T00:00:00Z"'],
    [MILLIS, '"2026-01-01T01:00:00.5+01:00"', '"2026-01-01T00:00:00.500Z"'],
    [MILLIS, '9223372036854775807'],
    [logical('long', 'timestamp-nanos'), '1767225600000000100', '"2026-01-01T00:00:00.000000100Z"'],
    [logical('int', 'date'), '"+010000-02-29"'],
    [logical('int', 'time-millis'), '"00:01:00.5"', '60500'],
    [logical('long', 'local-timestamp-millis'), '"2026-01-01T00:00:00"', '1767225600000'],
    [logical('string', 'uuid'), `"${UUID}"`],
    [fixed(16, {logicalType: 'uuid'}), `"${UUID}"`, '"Ej5FZ+ibEtOkVkJmFBdAAA=="'],
    [
      fixed(12, {logicalType: 'duration'}),
      '{"months":1,"days":2,"milliseconds":3}',
      '"AQAAAAIAAAADAAAA"',
    ],
    [record('R', {['__proto__']: 'int', constructor: 'int'}), '{"__proto__":1,"constructor":2}'],
  ])('%j accepts %s', (schema, given, printed = given) => {
    const codec = open(schema)
    expect(decode(codec, encode(codec, given))).toBe(printed)
  })

  test.each<[unknown, string, string]>([
    ['int', '2147483648', 'does not fit into 32 bits'],
    ['long', '9223372036854775808', 'does not fit into 64 bits'],
    ['long', '1.0000000000000000001', 'does not match its type, long'],
    ['long', '"17"', 'does not match its type, long'],
    ['float', '16777217', 'it would become 16777216'],
    ['float', '1e39', 'it would become Infinity'],
    ['double', '9007199254740993', 'it would become 9007199254740992'],
    ['bytes', '"two words!"', 'not base64'],
    [fixed(2), '"AAAA"', 'needs 2 bytes, not 3'],
    [{type: 'enum', name: 'E', symbols: ['A', 'B']}, '"C"', 'write one of A, B'],
    [['null', 'string'], '17', 'does not match its type, null or string'],
    [['null', 'string'], '{"string":17}', 'string does not match its type'],
    [
      ['null', record('To', {city: 'string'})],
      '{"ctiy":"Oslo"}',
      'ctiy is not a field of To, which has city',
    ],
    [
      [record('A', {id: 'int'}), record('B', {id: 'int'})],
      '{"id":1}',
      'fits A and B: write {"A": …}',
    ],
    [record('R', {toString: ['null', 'int']}), '{}', 'toString is missing'],
    [
      {type: 'array', items: {type: 'map', values: 'int'}},
      '[{}, {"a": []}]',
      '1.a does not match its type',
    ],
    [MONEY, '"100.00"', 'at most 2 digits before the point and 2 after it'],
    [MONEY, '0.001', 'at most 2 digits'],
    [MONEY, '"free"', 'at most 2 digits'],
    [MILLIS, '"2026-01-01T00:00:00.0001Z"', 'timestamp-millis'],
    [logical('long', 'timestamp-nanos'), '"2300-01-01"', 'out of range'],
    [
      logical('long', 'local-timestamp-millis'),
      '"2026-01-01T00:00:00+01:00"',
      'local-timestamp-millis',
    ],
    [logical('string', 'uuid'), '"17"', 'does not match its type, uuid'],
  ])('%j refuses %s', (schema, given, error) => {
    expect(() => encode(open(schema), given)).toThrow(error)
  })

  test.each<[unknown, string, string]>([
    [logical('bytes', 'decimal', {scale: 2}), '0201', '"AQ=="'],
    [logical('bytes', 'decimal', {precision: 1, scale: 2}), '0201', '"AQ=="'],
    [fixed(1, {logicalType: 'decimal', precision: 3}), '01', '"AQ=="'],
    [logical('string', 'decimal', {precision: 3}), '0231', '"1"'],
    [logical('int', 'timestamp-millis'), '02', '1'],
    [logical('long', 'date'), '02', '1'],
  ])('the invalid logical type %j is ignored', (schema, hex, printed) => {
    expect(decode(open(schema), hex)).toBe(printed)
  })

  test('a value that its logical type does not allow is reported', () => {
    const notes: string[] = []
    expect([decode(open(MONEY), '04270f', notes), decode(open(MONEY), '042710', notes)]).toEqual([
      '"99.99"',
      '"100.00"',
    ])
    expect(notes).toEqual(['has a decimal that its schema does not allow'])
  })

  test.each<[unknown, string, string]>([
    ['boolean', '02', 'a boolean is 2'],
    ['int', '8080808010', 'more than 32 bits'],
    ['long', 'ffffffffffffffffff02', 'more than 64 bits'],
    ['string', '01', 'a length is -1'],
    ['string', '02e9', 'not UTF-8'],
    ['string', '0461', 'ends too early'],
    ['int', '0202', '1 byte after its value'],
    [['null', 'int'], '04', 'no branch with the index 2'],
    [{type: 'array', items: 'string'}, 'e0f8f5b20d 02 0261 00', 'values in the last 4 bytes'],
    [{type: 'array', items: 'null'}, 'e0f8f5b20d 00', 'more than 2,000,000 values'],
  ])('%j does not read %s', (schema, hex, error) => {
    expect(() => decode(open(schema), hex)).toThrow(error)
  })

  test('blocks with a size are read, and repeated keys reported', () => {
    const notes: string[] = []
    expect(decode(open({type: 'map', values: 'int'}), '01 06 026102 02 026104 00', notes)).toBe(
      '{"a":2}',
    )
    expect(notes).toEqual([expect.stringContaining('a duplicate key')])
  })

  test('defaults have the format of the specification, and are checked when they are used', () => {
    const fields = [
      {name: 'note', type: ['string', 'null'], default: null},
      {name: 'raw', type: 'bytes', default: 'ÿ'},
      {name: 'total', type: MONEY, default: '\u0001'},
      {name: 'at', type: MILLIS, default: 0},
      {name: 'id', type: 'long', default: 9007199254740993n},
      {name: 'pi', type: 'float', default: Math.PI},
      {name: 'wrong', type: 'string', default: null},
    ]

    const codec = open({type: 'record', name: 'R', fields})
    expect(decode(codec, encode(codec, '{"wrong":"a"}'))).toBe(
      '{"note":null,"raw":"/w==","total":"0.01","at":"1970-01-01T00:00:00Z","id":9007199254740993,"pi":3.1415927,"wrong":"a"}',
    )
    expect(() => encode(codec, '{}')).toThrow('wrong is missing, and its default does not match')
  })

  test('branches that differ only after their nested values are tried once', () => {
    const next = ['null', 'A', 'B']
    const codec = open([record('A', {next, last: 'int'}), record('B', {next, last: 'string'})])
    const given = `${'{"next":'.repeat(90)}null${',"last":"b"}'.repeat(90)}`
    expect(decode(codec, encode(codec, given)).match(/"B"/g)).toHaveLength(90)
  })
})

describe('headers and files', () => {
  const schema = record('shop.Order', {
    id: 'long',
    at: MILLIS,
    next: ['null', 'Order'],
    tag: fixed(0),
  })
  const value = fromHex('22 00 00')
  const printed = '{"id":17,"at":"1970-01-01T00:00:00Z","next":null,"tag":""}'

  test('a single object needs the fingerprint of the schema', () => {
    expect(decode(open('int'), 'c301 8f5c393f1ad57572 02')).toBe('1')
    expect(() => decode(open('long'), 'c301 8f5c393f1ad57572 02')).toThrow(
      'single object of another schema',
    )
    expect(decode(open(schema), `c301 f9363f22bf303496 ${value.toString('hex')}`)).toBe(printed)
  })

  test('the header of Confluent is skipped', () => {
    expect(decode(open(schema), '00 000186a1 220000')).toBe(printed)
    expect(() => decode(open(schema), '00 00000007 2200')).toThrow(
      'after a header of Confluent for schema 7, it ends',
    )
  })

  test('a plain value that begins like a header is read as it is', () => {
    for (const start of ['c301', '0000000001', '4f626a01']) {
      const body = Buffer.concat([fromHex(start), Buffer.alloc(12)]).subarray(0, 12)
      expect(decode(open(fixed(12)), body)).toBe(`"${body.toString('base64')}"`)
    }

    const notes: string[] = []
    const both = open(record('R', {a: 'int', b: 'int', c: 'int', d: 'int', e: 'bytes'}))
    expect(decode(both, '00 0000000a 0202020200', notes)).toBe(
      '{"a":0,"b":0,"c":0,"d":0,"e":"AgICAgA="}',
    )
    expect(notes).toEqual([expect.stringContaining('may begin with a Confluent header')])
  })

  const withCrc = (data: Buffer) =>
    Buffer.concat([snappy.compress(data), fromHex(crc32(data).toString(16).padStart(8, '0'))])

  test.each([
    ['null', value],
    ['deflate', deflateRawSync(value)],
    ['snappy', withCrc(value)],
    ['zstandard', fromHex('28b52ffd 2003 190000 220000')],
  ])('a container file with the codec %s is a list', (name, block) => {
    const body = avroContainer(schema, Array(2).fill([1, block]), name)
    expect(decode(schemalessAvro, body)).toBe(`[${printed},${printed}]`)
    expect(decode(open('string'), body)).toBe(`[${printed},${printed}]`)
    expect(() => decode(schemalessAvro, body.subarray(0, -1))).toThrow(
      'container file, but it ends too early',
    )
  })

  test('damaged container files are refused', () => {
    const read = (count: number, block: Buffer, codec?: string) => () =>
      decode(schemalessAvro, avroContainer('long', [[count, block]], codec))
    expect(read(1, fromHex('0202'))).toThrow('1 byte after its value')
    expect(read(3, fromHex('0202'))).toThrow('declares 3 values')
    expect(read(1, withCrc(avroLong(1)).fill(0, 3), 'snappy')).toThrow('checksum')
    expect(read(1, avroLong(1), 'xz')).toThrow('its codec "xz" is none of')
  })

  test('without a schema, only container files are read', () => {
    expect(() => decode(schemalessAvro, value)).toThrow('add --schema')
    expect(() => encode(schemalessAvro, '1')).toThrow('add --schema')
  })
})

describe('schemas', () => {
  /** Returns a function that gives the path of a file. */
  function createFiles(files: Record<string, unknown>): (name: string) => string {
    const root = temporaryFolder()
    for (const [name, schema] of Object.entries(files)) {
      mkdirSync(dirname(join(root, name)), {recursive: true})
      writeFileSync(join(root, name), typeof schema === 'string' ? schema : JSON.stringify(schema))
    }
    return (name) => join(root, name)
  }

  const order = record('shop.Order', {to: 'Address'})
  const address = (field: string) => record('shop.Address', {[field]: 'string'})

  test('types are found next to the file, in other files and in folders', () => {
    const path = createFiles({
      'near/order.avsc': order,
      'near/common.avsc': [address('city'), record('Unused', {a: 'Missing'})],
      'near/broken.avsc': '{',
      'far/orders/order.avsc': order,
      'far/types/address.avsc': address('town'),
      'far/types/other.proto': 'message A {}',
    })
    const read = (file: string, name?: string, ...others: string[]) =>
      decode(openAvro(path(file), name, {otherFiles: others.map(path)}), '0261')

    expect(read('near/order.avsc')).toBe('{"to":{"city":"a"}}')
    expect(read('near/order.avsc', undefined, 'far')).toBe('{"to":{"city":"a"}}')
    expect(read('near/order.avsc', undefined, 'far/types/address.avsc')).toBe('{"to":{"town":"a"}}')
    expect(read('near/common.avsc', 'Address')).toBe('{"city":"a"}')
    expect(read('far/orders/order.avsc', undefined, 'far/types/other.proto', 'far')).toBe(
      '{"to":{"town":"a"}}',
    )
    expect(read('far', 'shop.Order')).toBe('{"to":{"town":"a"}}')
    expect(read('far/types')).toBe('{"town":"a"}')

    expect(() => read('far/orders/order.avsc')).toThrow('the type "shop.Address" is not defined')
    expect(() => read('far')).toThrow('needs the name of a type')
    expect(() => read('far', 'Invoice')).toThrow('has no type Invoice')
    expect(() => read('.', 'shop.Address')).toThrow('define shop.Address differently')
  })

  test.each<[string, unknown]>([
    ['a type before its definition', record('shop.Order', {to: 'Address', from: address('city')})],
    [
      'a repeated definition',
      record('shop.Order', {to: address('city'), from: {...address('city'), doc: 'Again'}}),
    ],
    ['nested types', record('shop.Order', {to: {type: address('city')}, from: {type: 'Address'}})],
    [
      'a type without a namespace',
      record('a-b.Order', {to: {...record('A', {city: 'string'}), namespace: ''}, from: 'A'}),
    ],
    [
      'comments',
      `/* Licence */\n${JSON.stringify({...record('O', {to: address('city'), from: 'shop.Address'}), doc: '//'})} // End`,
    ],
  ])('%s can be used', (_, schema) => {
    const codec = openAvro(createFiles({'order.avsc': schema})('order.avsc'))
    expect(decode(codec, '0261 0262')).toBe('{"to":{"city":"a"},"from":{"city":"b"}}')
  })

  test.each<[unknown, string]>([
    [{}, 'a type is missing'],
    [['int', 'int'], 'has "int" twice'],
    [[null], 'needs quotes'],
    [{type: 'record', name: 'R'}, 'no list of fields'],
    [record('R', {a: address('city'), b: address('town')}), 'two different definitions'],
  ])('%j is refused', (schema, error) => {
    expect(() => open(schema)).toThrow(error)
  })

  test('filters get the types of the fields', () => {
    const state = {type: 'enum', name: 'State', symbols: ['PAID']}
    const {type} = open(
      record('R', {total: MONEY, at: MILLIS, state, next: ['null', 'R'], event: EVENTS}),
    )
    const listFields = (object?: ValueType) =>
      object?.kind === 'object' ? Object.fromEntries(object.fields()) : {}

    const {event, ...others} = listFields(type)
    expect(others).toEqual({
      total: {kind: 'number'},
      at: {kind: 'text', format: 'time'},
      state: {kind: 'enum', names: ['PAID']},
      next: {kind: 'union', options: [{kind: 'nil'}, type]},
    })
    expect(Object.keys(listFields(event?.kind === 'union' ? event.options[0] : event))).toEqual([
      'shop.Paid',
      'shop.Sent',
    ])
  })
})
