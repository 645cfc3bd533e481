import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {UsageError} from '#core/base/errors.ts'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import {
  convertFields,
  type FieldKind,
  type Fields,
  listDifferences,
} from '#core/jetstream/config/fields.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {SILENT} from '#core/output/reporter.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {toYaml} from '#topics/apply/export/export.ts'
import {readManifests} from '#topics/apply/read/read.ts'
import {withUnit} from '#topics/apply/read/values.ts'

/** Returns random whole numbers below a limit, which are the same in each run (mulberry32). */
function randomNumbers(seed: number) {
  let state = seed
  return (limit: number): number => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) % limit
  }
}

const file = join(temporaryFolder(), 'a.yaml')
const read = (text: string) => {
  writeFileSync(file, text)
  return readManifests([file], {env: {HOME: '/root'}, reporter: SILENT})
}

/** Parts that mean something in YAML, in this format or in its values. */
const PARTS = [
  'a',
  'S',
  '*',
  '>',
  '&a',
  '*a',
  '!x',
  '!!int',
  '%',
  '@',
  '`',
  '#',
  ' #',
  ':',
  ': ',
  '- ',
  '-',
  '? ',
  '|',
  '\n',
  '\r',
  '\t',
  '"',
  "'",
  '\\',
  '{',
  '}',
  '[',
  ']',
  ',',
  ' ',
  '  ',
  '\n  ',
  '\n    ',
  '---\n',
  '...\n',
  '<<: ',
  '~',
  'null',
  'true',
  '0',
  '010',
  '1e3',
  '-1',
  '1.5',
  '1d',
  '10GiB',
  '${HOME}',
  '$${',
  '${',
  '{{ .Values.x }}',
  'ü',
  '\u00a0',
  '\u2028',
  '\ufeff',
  '😀',
  'constructor',
  '__proto__',
  'streams:',
  'buckets: ',
  'objects:',
  'name: ',
  'consumers:',
  'subjects: ',
  'mirror: ',
  'config: ',
  'sources: ',
  'metadata: ',
  'filter_subject: ',
  'max_age: ',
  'placement: ',
  'apiVersion: jetstream.nats.io/v1beta2\n',
  'kind: Stream\n',
  'kind: List\n',
  'items: ',
  'spec: ',
  'account: ',
  'servers: ',
  'context: ',
  'stream_name: ',
  'x-a: ',
]

test('random text is read or refused, and never crashes', async () => {
  const random = randomNumbers(1)
  for (let i = 0; i < 1000; i++) {
    const text = Array.from({length: random(30)}, () => PARTS[random(PARTS.length)]).join('')
    await read(text).catch((error) => {
      if (!(error instanceof UsageError)) {
        throw new Error(`${JSON.stringify(text)} crashed`, {cause: error})
      }
    })
  }
})

test('changed files are read or refused, and never crash', async () => {
  const valid = `x-base: &base {max_age: 1d, metadata: {a: b}}
streams:
  - <<: *base
    name: S
    subjects: [a, "b.*"]
    sources: [UP, {name: DOWN, external: {api: x}}]
    placement: {cluster: c, tags: [t]}
    consumers:
      - {name: C, backoff: [1s, 5s], filter_subject: a}
buckets: [{name: B, mirror: {name: M, filter_subject: a}, history: 5}]
---
apiVersion: jetstream.nats.io/v1beta2
kind: Consumer
spec: {streamName: S, durableName: D, servers: [a], account: b}
`
  await read(valid)

  const random = randomNumbers(2)
  for (let i = 0; i < 1000; i++) {
    let text = valid
    for (let changes = 1 + random(3); changes > 0; changes--) {
      const at = random(text.length)
      text = text.slice(0, at) + PARTS[random(PARTS.length)] + text.slice(at + random(12))
    }

    await read(text).catch((error) => {
      if (!(error instanceof UsageError)) {
        throw new Error(`${JSON.stringify(text)} crashed`, {cause: error})
      }
    })
  }
})

test('exported files are read back without differences', async () => {
  const random = randomNumbers(3)
  const some = <T>(create: () => T, least = 0) => Array.from({length: least + random(3)}, create)
  const token = () => `t${random(1000)}`

  // The YAML library cannot read back texts with byte order marks, or with only line ends and
  // spaces.
  const parts = PARTS.filter((part) => part !== '\ufeff')
  const text = () => {
    const special = some(() => parts[random(parts.length)], 1).join('')
    return random(2) === 0 ? special + token() : token() + special
  }

  const randomValue = (kind: FieldKind, name: string): unknown => {
    if (kind === 'name') return token()
    if (kind === 'text') return name.startsWith('filter') ? `${token()}.>` : text()
    if (kind === 'flag') return random(2) === 0
    if (kind === 'duration') return random(1e6) * 10 ** random(10)
    if (kind === 'time') {
      // In the future, because a pause that is over is not exported.
      const time = new Date((2 ** 32 + random(2 ** 31)) * 1000)
      return time.toISOString().replace('.000Z', '.000000001Z')
    }
    if (kind === 'texts') return some(() => (/subjects/.test(name) ? `*.${token()}` : text()))
    if (kind === 'durations') return some(() => random(1e6) * 1000)
    if (kind === 'notes') return Object.fromEntries(some(() => [token(), text()]))
    if ('oneOf' in kind) return kind.oneOf[random(kind.oneOf.length)]
    if ('least' in kind) {
      return Math.min(
        Number(kind.least) + random(6) * 2 ** random(40),
        Number(kind.most ?? 2 ** 50),
      )
    }
    if ('each' in kind) return some(() => configOf(kind.each, {}))
    return configOf(kind.fields, {})
  }

  const configOf = (fields: Fields, given: object): {[name: string]: unknown} => {
    const chosen = Object.entries(fields).filter(
      ([name, {required}]) => !(name in given) && (required || random(3) === 0),
    )
    return {
      ...given,
      ...Object.fromEntries(chosen.map(([name, {kind}]) => [name, randomValue(kind, name)])),
    }
  }

  const written = (config: object, fields: Fields) => convertFields({...config}, fields, withUnit)
  for (let i = 0; i < 500; i++) {
    const config = configOf(STREAM_FIELDS, {name: 'S'})
    const consumer = configOf(CONSUMER_FIELDS, {
      name: 'C',
      durable_name: 'C',
      filter_subjects: undefined,
    })

    const consumers = [written(consumer, CONSUMER_FIELDS)]
    const yaml = toYaml({streams: [{...written(config, STREAM_FIELDS), consumers}]})
    const wanted = await read(yaml)
    const {name: _, ...rest} = config
    const {name: __, filter_subjects: ___, ...inner} = consumer
    const {config: stream, consumers: found} = wanted.get('S')!

    // `readManifests` omits empty values that contradict other fields. `differences` ignores these.
    expect(listDifferences(stream!, rest), yaml).toEqual([])
    expect(listDifferences(found.get('C')!.config, inner), yaml).toEqual([])
  }
})
