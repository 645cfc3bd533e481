import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import type {Codec} from '#core/codecs/codec.ts'
import {openProtobuf} from '#core/codecs/formats/protobuf.ts'
import {fromHex, writeProtos} from '#support/fixtures/protobuf.ts'

const ORDER = 'package shop; import "base/id.proto"; message Order { base.Id id = 1; }'
const ID = 'package base; message Id { int32 n = 1; }'

const decode = (codec: Codec | undefined, hex = '0a020801') => codec?.decode(fromHex(hex))
const openFile = (text: string | Buffer, name?: string) =>
  openProtobuf(join(writeProtos({'a.proto': text}), 'a.proto'), name)

describe('imports', () => {
  const folder = writeProtos({
    'api/shop/order.proto': ORDER,
    'types/base/id.proto': ID,
    'broken.proto': 'message {',
    'copy/id.proto': ID,
  })

  const order = join(folder, 'api/shop/order.proto')

  test('are found anywhere in a folder, even next to broken files and copies', async () => {
    expect(decode(await openProtobuf(folder, 'Order'))).toEqual({id: {n: 1}})
    expect(decode(await openProtobuf(folder, 'Id'), '0801')).toEqual({n: 1})
    await expect(openProtobuf(folder, 'Other')).rejects.toThrow('broken.proto, line 1')
  })

  test('are found in the import paths, like the file itself', async () => {
    const importPaths = [join(folder, 'api'), join(folder, 'types')]
    expect(decode(await openProtobuf(order, undefined, {importPaths}))).toEqual({id: {n: 1}})
    expect(decode(await openProtobuf('shop/order.proto', undefined, {importPaths}))).toEqual({
      id: {n: 1},
    })
    await expect(openProtobuf(order, undefined, {importPaths: [order]})).rejects.toThrow(
      /--import-path.*not a folder/,
    )
  })

  test('are named if the message needs them', async () => {
    await expect(openProtobuf(order)).rejects.toMatchObject({
      message:
        '--schema: the field shop.Order.id needs the type base.Id, but the import base/id.proto was not found',
      hint: expect.stringMatching(/--import-path.*descriptor set/),
      exitCode: 2,
    })
  })

  test('may be missing if only options, services, extensions or other messages need them', async () => {
    const text = `import "missing.proto";
      message A { int32 n = 1 [(rule) = {min: - 1, nested: <a: "}">}, (other).x = WORD];/* } */ B b = 2/**/; }
      message B {}
      message C { Missing m = 1; }
      extend B { Missing m = 100; }
      extend google.protobuf.FieldOptions { optional Missing other = 5000; }
      service S { rpc Call(A) returns (Missing); }`
    expect(decode(await openFile(text, 'A'), '0801')).toEqual({n: 1})
  })

  test('decide between types with the same name', async () => {
    const services = writeProtos({
      'a/main.proto': 'import "id.proto"; message A { Id id = 1; }',
      'a/id.proto': 'message Id { int32 first = 1; }',
      'b/main.proto': 'import "id.proto"; message B { Id id = 1; }',
      'b/id.proto': 'message Id { int32 second = 1; }',
    })
    expect(decode(await openProtobuf(services, 'A'))).toEqual({id: {first: 1}})
    expect(decode(await openProtobuf(services, 'B'))).toEqual({id: {second: 1}})
    await expect(openProtobuf(services, 'Id')).rejects.toThrow('has conflicting definitions of Id')
  })
})

describe('files', () => {
  const text =
    '\ufeff// é\r\nsyntax = "proto3";\r\npackage google.shop;\r\nmessage A { int32 n = 1; }\r\n'

  test.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-16 LE', Buffer.from(text, 'utf16le')],
    ['UTF-16 BE', Buffer.from(text, 'utf16le').swap16()],
  ])('can be %s with a byte order mark and CRLF', async (_, bytes) => {
    expect(decode(await openFile(bytes), '0801')).toEqual({n: 1})
  })

  test('errors have the line in the original text', async () => {
    const wrong =
      'syntax = "proto2"; /*\n*/ option (a) = {\n};\nmessage A { optional group G = 1\n{\n}\n wrong }'
    await expect(openFile(wrong)).rejects.toThrow('line 7')
  })

  test('a descriptor set needs only the imports of the message', async () => {
    // protoc -o, without the import that has B, for:
    //   message A { map<string, int64> m_n = 1; optional group G = 2 { repeated int32 p = 1 [packed = true]; } }
    //   message Needs { optional B b = 1; }
    const set =
      'CroBCghkcy5wcm90bxIBYRoHYi5wcm90byKGAQoBQRIdCgNtX24YASADKAsyDC5hLkEuTU5FbnRyeVICbU4SFAoBZxgCIAEoCjIGLmEuQS5HUgFnGjUKB01ORW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKANSBXZhbHVlOgI4ARoVCgFHEhAKAXAYASADKAVCAhABUgFwIhkKBU5lZWRzEhAKAWIYASABKAsyAi5CUgFi'
    const path = join(writeProtos({'set.binpb': Buffer.from(set, 'base64')}), 'set.binpb')
    const codec = await openProtobuf(path, 'A')
    const hex = '0a05 0a0161 1001 13 0a0101 14'
    expect(decode(codec, hex)).toEqual({mN: {a: '1'}, g: {p: [1]}})
    expect(codec.encode(decode(codec, hex))).toEqual(fromHex(hex))
    await expect(openProtobuf(path, 'Needs')).rejects.toThrow('the import b.proto was not found')
  })
})

describe('choosing the type later', () => {
  const folder = writeProtos({
    'a.proto': `package shop; import "missing.proto";
      message Paid { int32 cents = 1; } message Sent { bool fast = 1; }
      message Outer { Inner inner = 1; Missing m = 2; } message Inner { Outer outer = 1; }`,
  })

  test('without a name, only decoding and encoding fail', async () => {
    await expect(openProtobuf(folder)).rejects.toThrow('needs the name of a message')
    const codec = await openProtobuf(folder, undefined, {mayChooseLater: true})
    expect(() => decode(codec)).toThrow('known: shop.Paid, shop.Sent')
    expect(() => codec.encode({})).toThrow('needs the name of a message')
    await expect(openProtobuf(folder, 'Nope', {mayChooseLater: true})).rejects.toThrow(
      'has no message Nope',
    )
  })

  test('withType finds the other messages', async () => {
    const codec = await openProtobuf(folder, undefined, {mayChooseLater: true})
    expect(decode(codec.withType?.('shop.Paid'), '0801')).toEqual({cents: 1})
    expect(decode(codec.withType?.('type.googleapis.com/shop.Sent'), '0801')).toEqual({fast: true})
    expect(codec.withType?.('Paid')).toBe(codec.withType?.('shop.Paid'))
    expect(codec.withType?.('other.Paid')).toBeUndefined()

    for (const name of ['Outer', 'Inner']) {
      expect(() => decode(codec.withType?.(name))).toThrow('missing.proto')
    }
  })
})
