import {randomBytes} from 'node:crypto'
import {describe, expect, test} from 'vitest'
import {UsageError} from '#core/base/errors.ts'
import {decodeHeaders, encodeHeaders, parseHeaders} from '#core/message/headers.ts'
import {compileHeaders} from '#core/message/templates/templates.ts'

describe('headers', () => {
  test('keep order and case, and lose the space around a value', () => {
    expect(
      parseHeaders(['A:1', 'B: two words ', 'a:2', 'A:3', 'Url: http://x:1', 'Empty:']),
    ).toEqual([
      ['A', '1'],
      ['B', 'two words'],
      ['a', '2'],
      ['A', '3'],
      ['Url', 'http://x:1'],
      ['Empty', ''],
    ])
    expect(parseHeaders()).toEqual([])
  })

  test.each([
    ['NoColon', 'has no colon'],
    ['', 'has no colon'],
    [':x', 'has no name'],
    ['a b:x', 'other than printable ASCII'],
    ['ü:x', 'other than printable ASCII'],
    ['A\r\nB:x', 'other than printable ASCII'],
    ['A:x\r\nB: y', 'line break'],
    ['A:x\ny', 'line break'],
  ])('refuse %j', (flag, problem) => {
    expect(() => parseHeaders([flag])).toThrow(UsageError)
    expect(() => parseHeaders([flag])).toThrow(problem)
  })

  test('render templates in values', () => {
    const compiled = compileHeaders(
      [
        ['N', '{{Count}}'],
        ['F', 'x'],
      ],
      {templates: true},
    )
    expect(compiled.dynamic).toBe(true)
    expect(compiled.render({count: 4})).toEqual([
      ['N', '4'],
      ['F', 'x'],
    ])
    expect(compileHeaders([['N', '{{Count}}']], {templates: false}).render({count: 4})).toEqual([
      ['N', '{{Count}}'],
    ])
    expect(compileHeaders([], {templates: true}).render({count: 1})).toBeUndefined()
    expect(() => compileHeaders([['A', '{{Nope}}']], {templates: true})).toThrow(
      'header A template',
    )
  })

  test('do not let a quoted request add headers', () => {
    const {render} = compileHeaders([['Q', 'was {{Request}}']], {templates: true, inReply: true})
    const request = {subject: 's', data: Buffer.from('one\r\nEvil: yes\n')}
    expect(render({count: 0, request})).toEqual([['Q', 'was one Evil: yes ']])
  })

  test('are encoded and decoded in their order and case', () => {
    const list: [string, string][] = [
      ['B', '1'],
      ['A', 'é'],
      ['a', ''],
      ['B', '2'],
      ['N', '\u00a0no-break spaces\u00a0'],
    ]

    const block = encodeHeaders(list)!
    expect(block.toString()).toBe(
      'NATS/1.0\r\nB: 1\r\nA: é\r\na: \r\nB: 2\r\nN: \u00a0no-break spaces\u00a0\r\n\r\n',
    )
    expect(decodeHeaders(block)).toEqual(list)
    expect(encodeHeaders([])).toBeUndefined()
    expect(encodeHeaders(undefined)).toBeUndefined()
  })

  test('keep all bytes', () => {
    const odd = [
      [0xff],
      [0xe9],
      [0x80, 0xbf],
      [0xc3],
      [0xc0, 0xaf],
      [0xe2, 0x82],
      [0xe0, 0x80, 0x80],
      [0xed, 0xa0, 0x80],
      [0xed, 0xb2, 0x80],
      [0xf0, 0x9f, 0x98],
      [0xf4, 0x90, 0x80, 0x80],
      [0xf5, 0x80, 0x80, 0x80],
      [0xfe, 0xa0],
      [...Buffer.from('é😀'), 0xff, ...Buffer.from('中')],
    ]
    for (const bytes of [...odd, ...Array.from({length: 200}, () => [...randomBytes(12)])]) {
      const text = Buffer.from(bytes.filter((byte) => byte !== 0x0d && byte !== 0x0a))
      const block = Buffer.concat([
        Buffer.from('NATS/1.0\r\nA:'),
        Buffer.from([0x20, 0x78]),
        text,
        Buffer.from('x\r\n'),
        Buffer.from('x'),
        Buffer.from(text.filter((byte) => byte !== 0x3a)),
        Buffer.from(': b\r\n\r\n'),
      ])
      expect(Buffer.compare(encodeHeaders(decodeHeaders(block))!, block)).toBe(0)
    }
  })

  test('show a status line as the headers Status and Description', () => {
    const expected = [
      ['Status', '503'],
      ['Description', 'No Responders'],
    ]
    expect(decodeHeaders(Buffer.from('NATS/1.0 503 No Responders\r\n\r\n'))).toEqual(expected)
    expect(decodeHeaders(Buffer.from('NATS/1.0 503\r\nA: b\r\n\r\n'))).toEqual([
      ['Status', '503'],
      ['A', 'b'],
    ])
  })

  test('are decoded even if they are invalid', () => {
    expect(decodeHeaders(Buffer.from('NATS/1.0\r\n: x\r\nnocolon\r\nA b:  c:d \r\n\r\n'))).toEqual([
      ['', 'x'],
      ['A b', 'c:d'],
    ])
  })
})
