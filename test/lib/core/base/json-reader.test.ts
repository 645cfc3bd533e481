import {describe, expect, test} from 'vitest'
import {
  isCostly,
  parseJson,
  parseJsonWith,
  parsePlainJson,
  toJson,
  toJsonWithBigInts,
} from '#core/base/json.ts'
import {copyDeeply, copyObject, toObject} from '#core/base/objects.ts'
import {generator} from '#support/random/random.ts'

const BIG = 9007199254740993n
const KEYS = [
  '"999"',
  '"\\u003999"',
  '"9\\u0039"',
  '"\\u0031\\u0030"',
  '"0"',
  '"1073741824"',
  '"012"',
]
const OTHER_KEYS = ['"a"', '"a\\"12"', '"__proto__"', '"toJSON"', '"isLosslessNumber"', '""']
const SCALARS = [
  '0',
  '-0',
  '1.5e3',
  '1e999',
  'true',
  'false',
  'null',
  '"\\\\"',
  '"\\"12\\":"',
  '"12"',
]

function createTexts(seed: number): string[] {
  const {below} = generator(seed)
  const choose = (options: string[]) => options[below(options.length)]
  const space = () => choose(['', '', ' ', '\r\n\t'])
  const repeat = (create: () => string) =>
    Array.from({length: below(4)}, create).join(`${space()},`)
  const write = (depth: number): string => {
    const member = () => `${choose([...KEYS, ...OTHER_KEYS])}${space()}:${write(depth - 1)}`
    const kind = depth > 0 ? below(4) : 0
    if (kind === 0) return `${space()}${choose(SCALARS)}`
    return kind === 1 ? `[${repeat(() => write(depth - 1))}]` : `{${repeat(member)}${space()}}`
  }
  return Array.from({length: 500}, () => write(4))
}

/** Also shows the order of keys. */
function describeResult(parse: (text: string) => unknown, text: string) {
  try {
    const value = parse(text)
    return {text, json: JSON.stringify(value), isNegativeZero: Object.is(value, -0)}
  } catch (error) {
    return {text, error: (error as Error).name}
  }
}

describe.each([
  ['parseJson', parseJson],
  ['parsePlainJson', parsePlainJson],
  ['parseJsonWith', (text: string) => parseJsonWith(text, {parseNumber: Number})],
])('%s', (_, parse) => {
  const expectSame = (text: string) =>
    expect(describeResult(parse, text)).toEqual(describeResult(JSON.parse, text))

  test('reads what JSON.parse reads', () => {
    for (const text of createTexts(1)) expectSame(text)
  })

  test('refuses what JSON.parse refuses', () => {
    const {below} = generator(2)
    for (const text of createTexts(3)) {
      const at = below(text.length)
      expectSame(text.slice(0, at))
      expectSame(text.slice(0, at) + text.slice(at + 1))
      expectSame(text.slice(0, at) + '"\\:,9]}'[below(7)] + text.slice(at))
    }
  })

  test('reads any number of levels', () => {
    expect(parse(`${'{"99":'.repeat(50_000)}0${'}'.repeat(50_000)}`)).toHaveProperty('99')
  })
})

describe('a text', () => {
  const list = (item: string, count = 1500) => `[${Array(count).fill(item).join()}]`

  test.each([
    list('{"999":0}'),
    list('{"99" \n:0}'),
    list('{"a":0,"\\u003999":0}'),
    list('{"\\u0039\\u0039\\u0039":0}'),
    list(`{"999":0}${' '.repeat(300)}`, 2000),
  ])('with many numbers as keys is kept from JSON.parse: %#', (text) => {
    expect([isCostly(text), isCostly(text, 'brief')]).toEqual([true, true])
  })

  test('that is small may have some only if its value is not kept', () => {
    const text = list('{"999":0}', 10)
    expect([isCostly(text), isCostly(text, 'brief')]).toEqual([true, false])
  })

  test.each([
    list('{"a":"999","line1":0,"2026":0,"1":0}'),
    JSON.stringify({...Array(1000).fill(0)}),
    JSON.stringify({text: 'a'.repeat(600), codes: {200: 1, 404: 2, 500: 3}}),
  ])('with few is not: %#', (text) => expect(isCostly(text)).toBe(false))
})

test.each(['__proto__', 'isLosslessNumber', 'toJSON', '999'])(
  'the key %s is kept beside a large number',
  (key) => {
    const text = `[{"${key}":{"a":1}},${BIG}]`
    expect(toJson(parseJson(text))).toBe(text)
  },
)

test('values with bigints are written as JSON.stringify writes others', () => {
  const special = [new Date(0), Buffer.from('a'), undefined, {a: undefined, b() {}}, Number.NaN]
  for (const value of [special, ...createTexts(4).map((text) => JSON.parse(text))]) {
    expect(toJsonWithBigInts(value)).toBe(JSON.stringify(value))
    expect(toJsonWithBigInts(value, 2)).toBe(JSON.stringify(value, undefined, 2))
  }
})

test('copies have the same keys and values', () => {
  for (const text of createTexts(5)) {
    const object = JSON.parse(`{"a":${text}}`)
    const inner = text.startsWith('{') ? object.a : object
    const copies = [copyDeeply(inner), copyObject(inner), toObject(Object.entries(inner))]
    for (const copy of copies) {
      expect(copy).not.toBe(inner)
      expect(JSON.stringify(copy)).toBe(JSON.stringify(inner))
    }
  }
})
