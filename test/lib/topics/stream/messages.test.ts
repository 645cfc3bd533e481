import {describe, expect, test} from 'vitest'
import {UsageError} from '#core/base/errors.ts'
import {compileJsonPath} from '#core/documents/json-path.ts'
import {parsePosition} from '#core/jetstream/read/position.ts'
import {Delivery} from '#core/jetstream/read/protocol/delivery.ts'
import {Frame} from '#core/wire/scanner.ts'
import {compileMatcher, contextWindow, type MatchOptions} from '#topics/stream/grep.ts'
import type {StreamMessage} from '#topics/stream/messages.ts'

describe('the reply subject of a delivery', () => {
  const read = (reply: string) => {
    const frame = new Frame()
    frame.chunk = Buffer.from(`MSG a 1 ${reply} 5\r\n`)
    frame.replyStart = 8
    frame.replyEnd = 8 + reply.length

    const delivery = new Delivery()
    if (!delivery.read(frame)) return undefined

    const {sequence, consumerSequence, pending, time} = delivery
    return {sequence, consumerSequence, pending, time}
  }
  const expected = {sequence: 20, consumerSequence: 3, pending: 17, time: 1795298867527.242}

  test.each([
    ['the short form', '$JS.ACK.S.c.1.20.3.1795298867527242618.17'],
    ['with domain and account', '$JS.ACK.hub.AhAsH.S.c.1.20.3.1795298867527242618.17'],
    ['with a random token behind that', '$JS.ACK._.AhAsH.S.c.1.20.3.1795298867527242618.17.xYz1'],
  ])('%s', (_, reply) => expect(read(reply)).toEqual(expected))

  test.each(['', '$JS.FC.S.c.x1', '_INBOX.abc.1', '$JS.ACK.S.c.1'])(
    'is not recognized in %j',
    (reply) => expect(read(reply)).toBeUndefined(),
  )
})

describe('positions', () => {
  const now = Date.parse('2026-11-21T21:00:00Z')
  const parse = (text: string) => parsePosition(text, '--from', now)

  test('a number is a sequence', () => expect(parse('1042')).toMatchObject({sequence: 1042}))
  test('a duration is that long ago', () =>
    expect(parse('1h30m')).toEqual({age: 5_400_000, time: now - 5_400_000}))
  test('a time with its zone', () => {
    expect(parse('2026-11-21T21:16:59Z')).toEqual({time: Date.parse('2026-11-21T21:16:59Z')})
    expect(parse('2026-11-21T21:16:59.652847765+02:00')).toEqual({
      time: Date.parse('2026-11-21T19:16:59.652Z') + 0.847,
    })
  })
  test('a time without a zone is local', () => {
    expect(parse('2026-11-21 21:16')).toEqual({time: new Date(2026, 10, 21, 21, 16).getTime()})
    expect(parse('2026-11-21')).toEqual({time: new Date(2026, 10, 21).getTime()})
  })
  test.each(['', 'x', '-5', '1.5', '2026-13-41', '21:16', '-2h', '99999999999999999999'])(
    '%j is not a position',
    (text) => expect(() => parse(text)).toThrow(UsageError),
  )
})

describe('JSON paths', () => {
  const document = {
    order: {items: [{sku: 'a'}, {sku: 'b', 'odd.name': 1}], state: null},
    '': 7,
    'x y': {z: 2},
  }

  test.each<[string, unknown[]]>([
    ['.order.items[0].sku', ['a']],
    ['$.order.items[1].sku', ['b']],
    ['order.items[-1].sku', ['b']],
    ['.order.items[*].sku', ['a', 'b']],
    ['.order.items[1]["odd.name"]', [1]],
    ['["x y"].z', [2]],
    ['.order.state', [null]],
    ['.order.nothing.more', []],
    ['.order.items.sku', []],
    ['.order.items[9]', []],
    ['.constructor', []],
    ['["x\\u0020y"].z', [2]],
    ['.', [document]],
    ['.*.z', [2]],
    ['$', [document]],
  ])('%s', (path, found) => expect(compileJsonPath(path)(document)).toEqual(found))

  test.each(['a..b', '.a[', '.a[x]', '.a b', '[["a"]]', '.a.', '["\\q"]', '["a\nb"]'])(
    '%j is not a path',
    (path) => expect(() => compileJsonPath(path)).toThrow(/is not a valid path/),
  )
})

describe('matchers', () => {
  const message = {
    subject: 'orders.new',
    headers: [['Nats-Msg-Id', '17']] as [string, string][],
    data: Buffer.from('{"state":"paid","lines":[{"n":3}]}\nsecond line'),
  }

  const json = {...message, data: Buffer.from('{"state":"paid","lines":[{"n":3}]}')}
  const matches = (options: Partial<MatchOptions>, of = message) =>
    compileMatcher({places: ['body'], ...options})(of)

  test('search the body line by line', () => {
    expect(matches({pattern: '^second line$'})).toBe(true)
    expect(matches({pattern: 'orders'})).toBe(false)
  })

  test('search the subject and the headers', () => {
    expect(matches({pattern: '^orders\\.', places: ['subject']})).toBe(true)
    expect(matches({pattern: '^Nats-Msg-Id: 17$', places: ['headers']})).toBe(true)
    expect(matches({pattern: 'paid', places: ['headers', 'subject']})).toBe(false)
    expect(matches({pattern: 'paid', places: ['headers', 'body']})).toBe(true)
  })

  test('support plain text, any case and inversion', () => {
    expect(matches({pattern: '[{"N"', fixed: true})).toBe(false)
    expect(matches({pattern: '[{"N"', fixed: true, ignoreCase: true})).toBe(true)
    expect(matches({pattern: 'paid', invert: true})).toBe(false)
  })

  test('search the values at a JSON path', () => {
    expect(matches({pattern: '^paid$', jsonPath: '.state'}, json)).toBe(true)
    expect(matches({pattern: '^3$', jsonPath: '.lines[*].n'}, json)).toBe(true)
    expect(matches({jsonPath: '.lines'}, json)).toBe(true)
    expect(matches({jsonPath: '.other'}, json)).toBe(false)
    expect(matches({jsonPath: '.state'}, message)).toBe(false)
  })
  test('search bytes that are not text', () =>
    expect(matches({pattern: '\\xff\\x00'}, {...message, data: Buffer.from([1, 0xff, 0])})).toBe(
      true,
    ))
  test('report an invalid expression', () =>
    expect(() => matches({pattern: '(x'})).toThrow(
      '"(x" is not a regular expression: Unterminated group',
    ))
})

describe('context', () => {
  const show = (before: number, after: number, row: string) => {
    let shown = ''
    const window = contextWindow(before, after, ({stored, match, gap}) => {
      shown += `${gap ? '|' : ''}${match ? stored.sequence : `(${stored.sequence})`}`
    })

    for (const [i, mark] of [...row].entries()) {
      window.add({sequence: i} as StreamMessage, mark === 'x')
    }

    return shown
  }
  test.each([
    [0, 0, '-x--x', '1|4'],
    [1, 0, '---x-x', '(2)3(4)5'],
    [0, 1, 'x---x', '0(1)|4'],
    [1, 1, 'x--x', '0(1)(2)3'],
    [1, 1, 'x---x-', '0(1)|(3)4(5)'],
    [2, 2, 'xx---', '01(2)(3)'],
  ])('%i before and %i after in %s', (before, after, row, shown) =>
    expect(show(before, after, row)).toBe(shown),
  )
})
