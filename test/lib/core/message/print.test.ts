import {describe, expect, test} from 'vitest'
import type {Message} from '#core/message/headers.ts'
import {type PrintedParts, renderBody, renderMessage} from '#core/message/record.ts'

const plain: Message = {subject: 't.a', data: Buffer.from('one')}
const full: Message = {
  subject: 't.b',
  headers: [
    ['K', 'v'],
    ['K', 'v2'],
    ['X', 'y'],
  ],
  data: Buffer.from('two\n'),
}
const empty: Message = {subject: 't.a', data: Buffer.alloc(0)}
const print = (parts: PrintedParts, ...messages: Message[]) =>
  messages.map((message) => renderMessage(`On ${message.subject}`, message, parts)).join('')

describe('messages for people', () => {
  test('have one blank line between them', () => {
    expect(print({}, plain, full, empty)).toBe(
      ['On t.a\none\n\n', 'On t.b\nK: v\nK: v2\nX: y\n\ntwo\n\n', 'On t.a\nnil body\n\n'].join(''),
    )
  })

  test('can be shown with only their headers or subjects', () => {
    expect(print({headersOnly: true}, full, plain)).toBe('On t.b\nK: v\nK: v2\nX: y\n\nOn t.a\n')
    expect(print({subjectsOnly: true}, full)).toBe('On t.b\n')
  })

  test('end with one newline with --raw', () => {
    expect([plain, full, empty].map(({data}) => renderBody(data, {raw: true})).join('')).toBe(
      'one\ntwo\n\n',
    )
  })

  test('keep their bytes', () => {
    const bytes = Buffer.from([0x1b, 0x5b, 0x32, 0x4a, 0xff, 0x00, 0x0d])
    expect(Buffer.from(renderBody(bytes, {raw: true}))).toEqual(
      Buffer.concat([bytes, Buffer.from('\n')]),
    )
  })
})
