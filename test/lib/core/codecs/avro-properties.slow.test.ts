import avsc from 'avsc'
import {expect, test} from 'vitest'
import {
  decode,
  encode,
  HARD_NUMBERS,
  normalizeNumber,
  openAvroSchema,
  parseExactly,
} from '#support/fixtures/codecs.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {createRandomTypes} from '#support/random/avro.ts'
import {generator} from '#support/random/random.ts'

const folder = temporaryFolder()

const BRANCH = /^(boolean|int|long|float|double|string|bytes|array|map|shop\.T\d+)$/

/** Removes the names of branches. */
function unwrap(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(unwrap)

  const entries = Object.entries(value).map(([key, member]): [string, unknown] => [
    key,
    unwrap(member),
  ])
  const [first] = entries
  return entries.length === 1 && first && BRANCH.test(first[0])
    ? first[1]
    : Object.fromEntries(entries)
}

/** Whether each part of a given value is in one of the forms in which it was read. */
function isAmong(given: unknown, forms: unknown[]): boolean {
  if (typeof given !== 'object' || given === null) {
    const asNumber = (value: unknown) =>
      typeof value === 'string' ? normalizeNumber(value.replace(/^#/, '')) : value
    return forms.some((form) => asNumber(form) === asNumber(given))
  }

  const objects = forms.filter((form) => typeof form === 'object' && form !== null) as Record<
    string,
    unknown
  >[]
  const hasKeys = objects.some(
    (form) => String(Object.keys(form).sort()) === String(Object.keys(given).sort()),
  )
  const readAll = (key: string) => objects.map((form) => form[key])
  return hasKeys && Object.entries(given).every(([key, member]) => isAmong(member, readAll(key)))
}

const OTHER_VALUES = [
  ...HARD_NUMBERS,
  ...[
    'null',
    'true',
    '[]',
    '[1]',
    '{}',
    '{"other":1}',
    '{"string":"a"}',
    '{"long":7}',
    '{"int":"7"}',
    '{"f0":1,"f9":2}',
  ],
  ...[
    '"two words!"',
    '"A"',
    '"a"',
    '"AAE=="',
    '"AAAA"',
    '"1.005"',
    '"NaN"',
    '"2026-02-30"',
    '"\\ud800"',
  ],
  '"2026-01-01T00:00:00.000001Z"',
]

test('what is encoded is what was given, or an error', () => {
  const random = generator(11)
  const createType = createRandomTypes(random)
  const counts = {encoded: 0, refused: 0}

  for (let i = 0; i < 250; i++) {
    const {schema, write} = createType(3)
    const codec = openAvroSchema(folder, schema)
    const withoutLogicalTypes = openAvroSchema(
      folder,
      JSON.parse(JSON.stringify(schema).replaceAll('logicalType', 'x')),
    )

    for (let j = 0; j < 20; j++) {
      const replace = (token: string) =>
        token.endsWith(':') || random.below(3) > 0
          ? token
          : String(OTHER_VALUES[random.below(OTHER_VALUES.length)])
      const given = decode(codec, write()).replace(
        /"(?:[^"\\]|\\.)*":?|-?\d[\d.e+-]*|null|true|\[\]|\{\}/g,
        replace,
      )

      let body: Buffer
      try {
        body = encode(codec, given)
      } catch (error) {
        expect((error as Error).message).toMatch(
          / does not match its type| is missing| is not a field| matches no type |surrogate/,
        )
        counts.refused++
        continue
      }

      counts.encoded++
      const forms = [decode(codec, body), decode(withoutLogicalTypes, body)]
      const [value, ...read] = [given, ...forms].map((json) => unwrap(parseExactly(json)))

      // A local time is given as text, and printed as a number.
      const isLocal = JSON.stringify(schema).includes('local-') && given.includes('2026-01-01')
      expect(
        isLocal || isAmong(value, read),
        `${JSON.stringify(schema)}: ${given} became ${forms[0]}`,
      ).toBe(true)
    }
  }

  expect(Math.min(counts.encoded, counts.refused)).toBeGreaterThan(1000)
})

/** Reads all 64 bits, as text. */
const long = avsc.types.LongType.__with({
  fromBuffer: (bytes: Buffer) => String(bytes.readBigInt64LE()),
  toBuffer: String,
  fromJSON: String,
  toJSON: String,
  isValid: () => true,
  compare: () => 0,
})

/**
 * How another implementation reads a body, with the branches of unions, except for those of
 * numbers.
 */
function readWithAvsc(schema: unknown): (body: Buffer) => unknown {
  const plain = JSON.stringify(schema).replace(
    /\{"type":"long","logicalType":"[\w-]+"\}/g,
    '"long"',
  )
  const type = avsc.Type.forSchema(JSON.parse(plain), {wrapUnions: true, registry: {long}})
  const isNumber = (key: string) => /^(int|long|float|double)$/.test(key)
  const simplify = (_: string, value: unknown) =>
    value && Object.keys(value).some(isNumber) ? 'number' : value
  return (body) => JSON.stringify(type.fromBuffer(body), simplify)
}

test('what is decoded can be encoded again to the same value', () => {
  const createType = createRandomTypes(generator(12))
  for (let i = 0; i < 400; i++) {
    const {schema, write} = createType(3)
    const codec = openAvroSchema(folder, schema)
    const read = readWithAvsc(schema)

    for (let j = 0; j < 6; j++) {
      const body = write()
      const printed = decode(codec, body)
      const again = encode(codec, printed)
      expect(decode(codec, again), JSON.stringify(schema)).toBe(printed)
      expect(read(again), `${JSON.stringify(schema)}: ${printed}`).toBe(read(body))
    }
  }
})

test('damaged bodies are refused, or are values that can be encoded', () => {
  const random = generator(13)
  const createType = createRandomTypes(random)
  let decoded = 0

  for (let i = 0; i < 300; i++) {
    const {schema, write} = createType(3)
    const codec = openAvroSchema(folder, schema)
    for (let j = 0; j < 10; j++) {
      const body = write()
      body[random.below(body.length || 1)] = random.below(256)

      const notes: string[] = []
      let printed: string
      try {
        printed = decode(codec, body, notes)
      } catch (error) {
        expect((error as Error).name).toBe('Error')
        continue
      }

      decoded++
      if (notes.length === 0) expect(decode(codec, encode(codec, printed))).toBe(printed)
    }
  }

  expect(decoded).toBeGreaterThan(500)
})
