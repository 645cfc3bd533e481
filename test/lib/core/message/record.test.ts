import {randomBytes} from 'node:crypto'
import {describe, expect, test} from 'vitest'
import {decodeRecord} from '#core/message/decode-record.ts'
import type {Message} from '#core/message/headers.ts'
import {decodeHeaders, encodeHeaders} from '#core/message/headers.ts'
import {encodeRecord, toRecord} from '#core/message/record.ts'

const TIME = Date.UTC(2026, 10, 21, 21, 13, 5, 7)
const message = (data: string | Buffer, more: Partial<Message> = {}): Message => ({
  subject: 'a.b',
  data: Buffer.from(data),
  ...more,
})

describe('records', () => {
  test('have no reply and no headers if the message has none', () => {
    expect(encodeRecord(message('hé'), TIME)).toBe(
      '{"subject":"a.b","data":"hé","encoding":"utf8","size":3,"time":"2026-11-21T21:13:05.007Z"}',
    )
  })

  test('gather the values of a header under its name', () => {
    const headers: [string, string][] = [
      ['K', 'v'],
      ['X', 'y'],
      ['K', 'v2'],
      ['__proto__', 'p'],
    ]

    const json = encodeRecord(message('', {reply: 're.ply', headers}), TIME, ',"rtt":12')
    expect(json).toBe(
      '{"subject":"a.b","reply":"re.ply","headers":{"K":["v","v2"],"X":["y"],"__proto__":["p"]},"data":"","encoding":"utf8","size":0,"time":"2026-11-21T21:13:05.007Z","rtt":12}',
    )

    expect(decodeRecord(json).headers).toEqual([
      ['K', 'v'],
      ['K', 'v2'],
      ['X', 'y'],
      ['__proto__', 'p'],
    ])
  })

  test('escape only characters that JSON or a line cannot contain', () => {
    const json = encodeRecord(message('a\nb\u0000"\\<>&', {subject: 'x"y'}), TIME)
    expect(json).not.toContain('\n')
    expect(json).toContain('"subject":"x\\"y"')
    expect(json).toContain('"data":"a\\nb\\u0000\\"\\\\<>&"')
  })

  test('contain bytes that are not text as base64', () => {
    expect(toRecord(message(Buffer.from([0xff, 0, 1])), new Date(TIME))).toEqual({
      subject: 'a.b',
      data: '/wAB',
      encoding: 'base64',
      size: 3,
      time: '2026-11-21T21:13:05.007Z',
    })
  })

  test('preserve every byte', () => {
    const bodies = [
      Buffer.from('\ufeffbom'),
      Buffer.from('\u2028\u2029\ud7ff\uffff😀'),
      Buffer.from([0xed, 0xa0, 0x80]),
    ]
    for (let size = 0; size < 300; size++) bodies.push(randomBytes(size))

    for (const body of bodies) {
      const back = decodeRecord(encodeRecord(message(body), TIME))
      expect(back.subject).toBe('a.b')
      expect(Buffer.compare(back.data, body)).toBe(0)
    }
  })

  describe('with headers that are not text', () => {
    const block = Buffer.from(
      'NATS/1.0\r\nPlain: 1\r\nÜber: x\r\nCafé: \r\nb: caf\xe9\r\nb: 2\r\n\r\n',
      'latin1',
    )
    const headers = decodeHeaders(block)
    const json = encodeRecord(message('', {headers}), TIME)
    const record = JSON.parse(json)

    test('include the header block if text cannot represent it', () => {
      expect(record.headers).toEqual({
        Plain: ['1'],
        '\ufffdber': ['x'],
        'Caf\ufffd': [''],
        b: ['caf\ufffd', '2'],
      })
      expect(Buffer.from(record.hdrs, 'base64')).toEqual(block)
      expect(json).not.toMatch(/\\ud/)
    })

    test('include it for invalid names and values in UTF-8, too', () => {
      for (const odd of [
        ['é', 'x'],
        ['a b', 'x'],
        ['', 'x'],
        ['A', 'two\nlines'],
      ] as [string, string][]) {
        const one = encodeRecord(message('', {headers: [odd]}), TIME)
        expect(JSON.parse(one).hdrs).toBeTypeOf('string')
        expect(decodeRecord(one).headers).toEqual([odd])
      }

      expect(record.headers).toBeDefined()
      expect(
        JSON.parse(encodeRecord(message('', {headers: [['A', 'é\t中']]}), TIME)).hdrs,
      ).toBeUndefined()
    })

    test('preserve every byte', () => {
      expect(encodeHeaders(decodeRecord(json).headers)).toEqual(block)
      const sorted = {
        ...record,
        headers: Object.fromEntries(Object.entries(record.headers).reverse()),
      }
      expect(encodeHeaders(decodeRecord(JSON.stringify(sorted)).headers)).toEqual(block)
    })

    test('use `headers` instead of the header block if `headers` was changed', () => {
      const {Plain, b} = record.headers
      const changed = [{Plain: ['2'], b}, {Plain}, {Plain, b: ['x'], New: ['y']}]
      for (const given of changed) {
        expect(decodeRecord(JSON.stringify({...record, headers: given})).headers).toEqual(
          Object.entries(given).flatMap(([name, values]) =>
            (values as string[]).map((value) => [name, value]),
          ),
        )
      }

      expect(decodeRecord(JSON.stringify({...record, headers: undefined})).headers).toBeUndefined()
    })
  })

  test('of other programs need only a body and a subject, which the command line can give', () => {
    expect(decodeRecord('{"data":"x"}', 's').subject).toBe('s')
    expect(decodeRecord('{"subject":"own","data":""}', 's').subject).toBe('own')
    expect(decodeRecord('{"subject":"s","data":"x"}')).toEqual({
      subject: 's',
      data: Buffer.from('x'),
    })
    expect(
      decodeRecord('{"subject":"s","data":"","headers":{"A":"1"},"reply":"","extra":1}').headers,
    ).toEqual([['A', '1']])

    // Events with a number are not messages of `stream get`, whose data is base64.
    expect(decodeRecord('{"subject":"s","seq":1,"data":"test"}').data.toString()).toBe('test')
    expect(
      decodeRecord(
        '{"subject":"s","seq":1,"time":"","data":"test","encoding":"utf8"}',
      ).data.toString(),
    ).toBe('test')
  })

  test('can be messages of the server, in base64', () => {
    const time = '2026-11-21T21:13:05.123Z'
    const hdrs = encodeHeaders([
      ['A', '1'],
      ['Nats-Expected-Stream', 'S'],
    ])!.toString('base64')
    const stored = {subject: 's', seq: 1, hdrs, data: Buffer.from('hello').toString('base64'), time}
    const message = {subject: 's', headers: [['A', '1']], data: Buffer.from('hello'), time}
    expect(decodeRecord(JSON.stringify(stored))).toEqual(message)

    const response = {type: 'io.nats.jetstream.api.v1.stream_msg_get_response', message: stored}
    expect(decodeRecord(JSON.stringify(response))).toEqual(message)
    const empty = {...response, message: {subject: 's', seq: 1, time}}
    expect(decodeRecord(JSON.stringify(empty))).toEqual({subject: 's', data: Buffer.alloc(0), time})

    const missing = {
      ...response,
      message: undefined,
      error: {code: 404, description: 'no message found'},
    }
    expect(() => decodeRecord(JSON.stringify(missing))).toThrow(
      'it is an error response from the server: no message found',
    )
  })

  test('can be entries of a bucket, which need a subject', () => {
    const entry = {
      bucket: 'B',
      key: 'k',
      revision: 1,
      operation: 'PUT',
      value: '/w==',
      encoding: 'base64',
    }
    expect(decodeRecord(JSON.stringify(entry), 's')).toEqual({subject: 's', data: Buffer.of(0xff)})
    expect(() => decodeRecord(JSON.stringify(entry))).toThrow('a key-value entry has no subject')

    const deleted = {...entry, operation: 'PURGE', value: '', headers: {A: ['1']}}
    expect(decodeRecord(JSON.stringify(deleted), 's').headers).toEqual([
      ['KV-Operation', 'PURGE'],
      ['A', '1'],
    ])
  })

  test.each([
    ['{"subject":', /JSON/],
    ['[]', 'not a JSON object'],
    ['{"data":"x"}', '"subject" is missing'],
    ['{"subject":1}', '"subject" is not a string'],
    ['{"subject":"s"}', 'it has no body: "data" is missing'],
    ['{"subject":"s","payload":"x"}', 'it has no body: "data" is missing'],
    ['{"subject":"s","seq":1,"time":"","data":"text!"}', '"data" is not base64'],
    ['{"subject":"s","data":{}}', '"data" is not a string'],
    ['{"subject":"s","reply":1}', '"reply" is not a string'],
    ['{"subject":"s","data":"","encoding":"hex"}', '"encoding" must be'],
    ['{"subject":"s","data":"*","encoding":"base64"}', '"data" is not base64'],
    ['{"subject":"s","data":"YWJjZ","encoding":"base64"}', '"data" is not base64'],
    ['{"subject":"s","data":"YWJjZ==","encoding":"base64"}', '"data" is not base64'],
    ['{"subject":"s","headers":[]}', '"headers" is not an object'],
    ['{"subject":"s","headers":{"A":[1]}}', 'header "A" is not a string'],
    ['{"subject":"s","headers":{},"hdrs":"*"}', '"hdrs" is not base64'],
  ])('refuse %s', (json, problem) => {
    expect(() => decodeRecord(json)).toThrow(problem)
  })

  test.each(['YWJjZA', 'YWJjZA=', 'YWJjZA=='])('read the base64 %s', (data) => {
    const record = decodeRecord(JSON.stringify({subject: 's', data, encoding: 'base64'}))
    expect(String(record.data)).toBe('abcd')
  })
})
