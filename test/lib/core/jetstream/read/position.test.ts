import {describe, expect, test} from 'vitest'
import {toRfc3339} from '#core/base/units.ts'
import {readAsTime} from '#core/jetstream/read/check-sequence.ts'
import {findTime} from '#core/jetstream/read/find-time.ts'
import {formatStartTime, parsePosition} from '#core/jetstream/read/position.ts'
import {generator} from '#support/random/random.ts'

describe('a number that may be a time', () => {
  const now = Date.UTC(2026, 11, 27)

  test.for([
    ['1797709129', '@1797709129'],
    ['946684800', '@946684800'],
    ['1797709129123', '@1797709129.123'],
    ['1797709129123456', '@1797709129.123456'],
    ['1797709129123456789', '@1797709129.123456789'],
    ['20261121', '2026-11-21'],
    ['2026112121', '2026-11-21T21:00'],
    ['202611212116', '2026-11-21T21:16'],
    ['20261121211659', '2026-11-21T21:16:59'],
  ])('%s is written as %s', ([digits, time]) => {
    expect(readAsTime(digits!, now)).toBe(time)
  })

  test.for([
    '0',
    '2026',
    '20261321',
    '999999999',
    '1000000000',
    '2147483647',
    '4294967295',
    '9223372036854775807',
    '18446744073709551615',
  ])('%s is none', (digits) => {
    expect(readAsTime(digits, now)).toBeUndefined()
  })
})

test('a Unix time is exact', () => {
  const {below} = generator(59)
  for (let i = 0; i < 1000; i++) {
    const seconds = below(2_000_000_000)
    const fraction = String(below(1e6)).padStart(6, '0')
    const time = new Date(seconds * 1000).toISOString().replace('.000', `.${fraction}`)
    expect(toRfc3339(`@${seconds}.${fraction}`)).toBe(time)

    const position = parsePosition(`@${seconds}.${fraction}`, '--from') as {time: number}
    expect(formatStartTime(position.time)).toBe(time.replace('Z', '000Z'))
  }
})

test.for(['@', '@-1', '@1797709129123', '@1.', '@1e9', '@ 1'])('%s is no time', (text) => {
  expect(() => parsePosition(text, '--from')).toThrow('neither a sequence nor a time')
})

test('the search by time finds the first message, whether or not the end is known', async () => {
  const {below} = generator(60)
  for (let i = 0; i < 500; i++) {
    const last = below(40)
    const messages = Array.from({length: last}, (_, at) => ({sequence: at + 1, time: at >> 1}))
    const kept = messages.filter(() => below(4) > i % 4)
    const findNext = async (from: number | bigint) => kept.find(({sequence}) => sequence >= from)
    const time = below(22)

    const found = await findTime(findNext, time, i % 3 === 0 ? undefined : last)
    expect(await findNext(found)).toEqual(kept.find((message) => message.time >= time))
    expect(found).toBeLessThanOrEqual(last + 1)
  }
})
