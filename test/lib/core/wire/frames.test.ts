import {describe, expect, test} from 'vitest'
import {frame} from '#core/wire/flood.ts'
import {Frames, layout, readDigits, writeDigits} from '#core/wire/frames.ts'

const DATA = Buffer.from('body')
const HEADERS = Buffer.from('NATS/1.0\r\nA: 1\r\n\r\n')

test('a message is a PUB or an HPUB operation', () => {
  expect(frame({subject: 'a', data: DATA}).toString()).toBe('PUB a 4\r\nbody\r\n')
  expect(frame({subject: 'a', reply: 'r', data: Buffer.alloc(0)}).toString()).toBe(
    'PUB a r 0\r\n\r\n',
  )
  expect(frame({subject: 'a', reply: 'r', headers: HEADERS, data: DATA}).toString()).toBe(
    'HPUB a r 18 22\r\nNATS/1.0\r\nA: 1\r\n\r\nbody\r\n',
  )
})

describe('layout', () => {
  test.each([
    {subject: 'a.b', data: DATA},
    {subject: 'a.b', reply: 'r.s', data: DATA},
    {subject: 'ä.b', headers: HEADERS, data: DATA},
    {subject: 'a.b', reply: 'r.ß', headers: HEADERS, data: Buffer.alloc(0)},
  ])('$subject, $reply', (message) => {
    const bytes = frame(message)
    const at = layout(message)
    expect(bytes.subarray(0, at.subjectEnd).toString().endsWith(` ${message.subject}`)).toBe(true)
    expect(
      bytes
        .subarray(0, at.replyEnd)
        .toString()
        .endsWith(` ${message.reply ?? message.subject}`),
    ).toBe(true)
    expect(bytes.subarray(at.body).equals(Buffer.concat([message.data, Buffer.from('\r\n')]))).toBe(
      true,
    )
    expect(bytes.subarray(at.headers, at.body).toString()).toBe(message.headers?.toString() ?? '')
  })
})

describe('digits', () => {
  test.each([0, 7, 42, 999_999, 1_000_000_000_000])('%d', (value) => {
    const bytes = Buffer.from('<0000000000000000>')
    writeDigits(bytes, 17, 16, value)
    expect(bytes.toString()).toBe(`<${String(value).padStart(16, '0')}>`)
    expect(readDigits(bytes, 1, 17)).toBe(value)
  })

  test('digits that do not fit are omitted at the front', () => {
    const bytes = Buffer.from('<000>')
    writeDigits(bytes, 4, 3, 12_345)
    expect(bytes.toString()).toBe('<345>')
  })
})

describe('Frames', () => {
  const message = {subject: 'a.00', data: DATA}
  const {subjectEnd} = layout(message)
  const vary = (block: Buffer, at: number, index: number) =>
    writeDigits(block, at + subjectEnd, 2, index)
  const operations = (from: number, count: number) =>
    Array.from(
      {length: count},
      (_, i) => `PUB a.${String(from + i).padStart(2, '0')} 4\r\nbody\r\n`,
    ).join('')

  test('creates any number of different messages in new memory', () => {
    const frames = new Frames(message, vary, 4)
    const first = frames.make(3, 10)
    expect(first.toString()).toBe(operations(3, 10))
    frames.make(50, 10)
    expect(first.toString()).toBe(operations(3, 10))
  })

  test('fills a block that is reused', () => {
    const frames = new Frames(message, vary, 4)
    const block = frames.copy()
    expect(frames.fill(block, 0, 4).toString()).toBe(operations(0, 4))
    expect(frames.fill(block, 4, 3).toString()).toBe(operations(4, 3))
    expect(frames.copy()).not.toBe(frames.copy())
  })

  test('messages without variation share one block', () => {
    const frames = new Frames(message)
    expect(frames.isConstant).toBe(true)
    expect(frames.copy()).toBe(frames.copy())
    expect(frames.make(0, 3).toString()).toBe('PUB a.00 4\r\nbody\r\n'.repeat(3))
  })

  test('a message that is larger than a block has its own block', () => {
    const frames = new Frames({subject: 'a', data: Buffer.alloc(1024 * 1024)})
    expect(frames.perBlock).toBe(1)
    expect(frames.make(0, 2).length).toBe(2 * frames.size)
  })
})
