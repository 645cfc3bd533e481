import {describe, expect, test} from 'vitest'
import {half, type Integer, minus, parseInteger, plus, times} from '#core/base/integers.ts'
import {parseJson, toJson} from '#core/base/json.ts'
import {parseBytes, parseCount, parseNanoseconds} from '#core/base/units.ts'

const LARGEST = 9223372036854775807n

describe('JSON with whole numbers of any size', () => {
  test.each<[text: string, value: unknown]>([
    ['{"a":9223372036854775807}', {a: LARGEST}],
    ['[-9223372036854775808,18446744073709551615]', [-9223372036854775808n, 18446744073709551615n]],
    ['9007199254740993', 9007199254740993n],
  ])('%s is read and written exactly', (text, value) => {
    expect(parseJson(text)).toEqual(value)
    expect(toJson(value)).toBe(text)
  })

  test('is read exactly at any position in a text', () => {
    for (let i = 0; i < 32; i++) {
      expect(parseJson(`${' '.repeat(i)}9007199254740993`)).toBe(9007199254740993n)
    }
  })

  test('becomes a number if that has the same digits, otherwise a bigint', () => {
    // A year in nanoseconds, and the largest number that is exact.
    expect(parseJson('[31536000000000000,9007199254740991,9007199254740992,1]')).toEqual([
      31536000000000000, 9007199254740991, 9007199254740992, 1,
    ])
    expect(parseJson('[9007199254740993]')).toEqual([9007199254740993n])
  })

  test('leaves everything else as JSON.parse reads it', () => {
    const text =
      '{"big":9223372036854775807,"f":1.5e3,"s":"9223372036854775807","d":0.12345678901234567,"n":null,"t":[true]}'
    expect(parseJson(text)).toEqual({...JSON.parse(text), big: LARGEST})
    expect(parseJson('{"a":9223372036854775807,"a":1}')).toEqual({a: 1})
  })

  test.each(['', '{', '{"a":9223372036854775807', '01', '{"a":9223372036854775807}}'])(
    '%j is refused',
    (text) => {
      expect(() => parseJson(text)).toThrow(SyntaxError)
    },
  )

  test('is written with indentation, and without undefined members', () => {
    expect(toJson({a: [LARGEST], b: undefined}, 2)).toBe(
      '{\n  "a": [\n    9223372036854775807\n  ]\n}',
    )
  })
})

describe('whole numbers', () => {
  test.each<[what: string, result: Integer, expected: Integer]>([
    ['a sum within 2^53', plus(1, 2), 3],
    ['a sum beyond', plus(9007199254740991, 2), 9007199254740993n],
    ['a sum of bigints', plus(LARGEST, 1), 9223372036854775808n],
    ['a difference back within', minus(LARGEST, 9223372036854775806n), 1],
    ['a difference of neighbours', minus(9007199254740993n, 9007199254740992), 1],
    ['half, rounded down', half(7), 3],
    ['half of a bigint', half(LARGEST), 4611686018427387903n],
    ['a product', times(3037000500, 3037000501), 9223372040037250500n],
  ])('%s', (_, result, expected) => expect(result).toBe(expected))

  test.each<[text: string, value: Integer | undefined]>([
    ['42', 42],
    ['-1', -1],
    ['9223372036854775807', LARGEST],
    ['1.5', undefined],
    ['', undefined],
    ['0x10', undefined],
  ])('%j is read as %s', (text, value) => expect(parseInteger(text)).toBe(value))

  test('are exact in flags', () => {
    expect(parseCount('9223372036854775807')).toBe(LARGEST)
    expect(parseCount('9007199254740993')).toBe(9007199254740993n)
    expect(parseBytes('8191P')).toBe(9222246136947933184n)
    expect(parseBytes('9007199254740993')).toBe(9007199254740993n)
    expect(parseNanoseconds('9223372036854775807ns')).toBe(LARGEST)
    expect(parseNanoseconds('106751d23h47m16.854775807s')).toBe(LARGEST)
  })
})
