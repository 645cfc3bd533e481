import {expect, test} from 'vitest'
import {Encoder} from '#core/codecs/encoder.ts'
import {cbor} from '#core/codecs/formats/cbor.ts'
import {msgpack} from '#core/codecs/formats/msgpack.ts'

const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex')

async function edit(format: 'msgpack' | 'cbor', original: string, from: string, to: string) {
  const json = JSON.stringify({msgpack, cbor}[format].decode(hex(original)))
  const encoder = await Encoder.open(format, {})
  return Buffer.from(encoder.encode(Buffer.from(json.replace(from, to)), 'a', [], hex(original)))
}

test.each([
  ['msgpack', 'bytes', '82 a163 a178 a162 c403 0102ff'],
  ['msgpack', 'a time', '82 a163 a178 a174 d6ff 00000001'],
  ['msgpack', 'a whole float', '82 a163 a178 a166 cb 4034000000000000'],
  ['msgpack', 'a number as a key', '82 01 a178 02 c401 00'],
  ['msgpack', 'the items of a list', '92 81 a163 a178 ca 41a00000'],
  ['cbor', 'bytes', 'a2 6163 6178 6162 43 0102ff'],
  ['cbor', 'a time', 'a2 6163 6178 6174 c1 01'],
  ['cbor', 'a whole float', 'a2 6163 6178 6166 f9 4d00'],
] as const)('an edit of %s keeps %s', async (format, _, original) => {
  expect(await edit(format, original, '"x"', '"y"')).toEqual(hex(original.replace('78', '79')))
})

test('items keep their type when they move', async () => {
  expect(await edit('msgpack', '92 a178 c401 00', '"x",', '')).toEqual(hex('91 c401 00'))
})

test('an edit inside of a tag is refused', async () => {
  await expect(edit('cbor', 'd8 20 6178', '"x"', '"y"')).rejects.toThrow('cannot be edited')
})
