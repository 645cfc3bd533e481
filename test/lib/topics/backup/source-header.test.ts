import {expect, test} from 'vitest'
import {generator} from '#support/random/random.ts'
import {changeSourceHeader, readSourceHeader} from '#topics/backup/archive/source-header.ts'

test('only the sequence and the identity of the given source change', () => {
  const {below, bytes} = generator(1)
  const changes = new Map([['A x.* >', {savedIdentity: 'old', newIdentity: 'new', originEnd: 50}]])
  for (let i = 0; i < 2000; i++) {
    const name = ['A', 'AB'][below(2)]
    const identity = ['old', 'older', undefined][below(3)]
    const sequence = below(100)
    const other = bytes(below(20))
    const encode = (sequence: number, identity?: string) => {
      const value = `${name} ${sequence} x.* > x.ä ${identity ?? ''}`.trim()
      const start = Buffer.from('NATS/1.0\r\nOther: ')
      return Buffer.concat([start, other, Buffer.from(`\r\nNats-Stream-Source: ${value}\r\n\r\n`)])
    }

    const headers = encode(sequence, identity)
    const isChanged = name === 'A' && identity !== 'older'
    const expected = isChanged ? encode(Math.min(sequence, 50), identity && 'new') : headers
    expect(readSourceHeader(headers)).toEqual({key: `${name} x.* >`, sequence, identity})
    expect(changeSourceHeader(headers, changes)).toEqual(expected)
  }
})
