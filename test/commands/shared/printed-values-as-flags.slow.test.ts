// Each value that `info`, --json and `export` print for a setting is accepted by its flag.

import {expect, test} from 'vitest'
import type {Json} from '#core/base/json.ts'
import {formatNanoseconds} from '#core/base/units.ts'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import type {Field, Fields} from '#core/jetstream/config/fields.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {bytes, formatNumber, nanoDuration} from '#core/output/human.ts'
import {commandClasses, parseWith} from '#support/program/classes.ts'
import {startServer} from '#support/servers/server.ts'
import {PUSH_ONLY} from '#topics/consumer/config/flags.ts'
import {formatPolicy} from '#topics/consumer/info.ts'

const {nats} = await startServer({jetstream: true})
await nats.each(['stream add S --subjects s.* --defaults'])

type Sample = {flag: string; printed: string; expected: Json}

/** Values of a kind, each with the texts that are printed for it. Texts need no conversion. */
function listValues({kind, unset}: Field): [value: unknown, ...printed: string[]][] {
  const hours = 36 * 3600e9
  if (kind === 'flag') return [[true, 'true']]
  if (kind === 'duration') {
    return [[hours, String(hours), nanoDuration(hours), formatNanoseconds(hours)]]
  }
  if (typeof kind === 'string') return []
  if ('oneOf' in kind) return kind.oneOf.map((one) => [one, one, formatPolicy(one)])
  if (!('least' in kind)) return []

  const size = Math.min(2048, Number(kind.most ?? Infinity))
  const printed = [String(size), formatNumber(size), ...(kind.unit ? [bytes(size)] : [])]
  return unset === -1
    ? [
        [size, ...printed],
        [-1, '-1', 'unlimited'],
      ]
    : [[size, ...printed]]
}

const listSamples = (fields: Fields): Sample[] =>
  Object.entries(fields).flatMap(([name, field]) => {
    const {kind, flag} = field
    if (typeof kind === 'object' && 'fields' in kind) {
      return listSamples(kind.fields).map((one) => ({...one, expected: {[name]: one.expected}}))
    }
    if (!flag) return []
    return listValues(field).flatMap(([value, ...texts]) =>
      texts.map((printed) => ({flag, printed, expected: {[name]: value}})),
    )
  })

test.each(listSamples(STREAM_FIELDS))(
  'stream: $flag $printed',
  async ({flag, printed, expected}) => {
    const line = 'stream add A --subjects a --republish-source a --republish-destination b'
    expect(await nats.json(`${line} --${flag} '${printed}' --defaults --validate`)).toMatchObject(
      expected,
    )
  },
)

test.each(listSamples(CONSUMER_FIELDS))(
  'consumer: $flag $printed',
  async ({flag, printed, expected}) => {
    const mode = PUSH_ONLY.some((one) => one === flag) ? '--target out' : '--pull --pinned-groups g'
    expect(
      await nats.json(`consumer add S A ${mode} '--${flag}=${printed}' --defaults --validate`),
    ).toMatchObject(expected)
  },
)

test.each<[string, string, {[label: string]: string}]>([
  [
    'stream add B --subjects b --max-msgs-per-subject 1 --defaults',
    '--retention work --compression s2 --discard new --discard-per-subject --no-allow-direct',
    {
      Retention: 'retention',
      Compression: 'compression',
      'Discard Policy': 'discard',
      'Direct Get': 'allow-direct',
      'Maximum Age': 'max-age',
    },
  ],
  [
    'consumer add S B --target b.out --defaults',
    '--deliver 1h --bps 8192 --sample 50 --pause 2099-01-02T03:04:05Z',
    {
      'Deliver Policy': 'deliver',
      'Rate Limit': 'bps',
      'Sampling Rate': 'sample',
      'Paused Until Deadline': 'pause',
    },
  ],
  [
    'consumer add S C --pull --defaults',
    '--deliver 1 --max-pending=-1',
    {'Deliver Policy': 'deliver', 'Max Ack Pending': 'max-pending'},
  ],
  ['consumer add S D --pull --defaults', '--deliver subject', {'Deliver Policy': 'deliver'}],
  [
    'kv add K',
    '--compress --ttl 400d',
    {
      Storage: 'storage',
      'Maximum Age': 'ttl',
      Compressed: 'compress',
      'Maximum Value Size': 'max-value-size',
    },
  ],
  [
    'object add O',
    '--storage m --max-bucket-size 1MB',
    {TTL: 'ttl', Storage: 'storage', 'Maximum Bucket Size': 'max-bucket-size'},
  ],
])('%s %s can be repeated with the values of info', async (line, flags, rows) => {
  const {stdout} = await nats(`${line} ${flags}`)
  const {config} = await nats.json(line.replace(' add ', ' info ').replace(/ --.*/, ''))
  const printed = Object.entries(rows).map(
    ([label, flag]) => `--${flag} '${new RegExp(`^ *${label}: (.*)`, 'm').exec(stdout)?.[1]}'`,
  )
  expect((await nats.json(`${line} ${printed.join(' ')}`)).config).toEqual(config)
})

test.each([
  ['stream edit S --max-age 604800000', 'or 7d if it is milliseconds'],
  ['stream edit S --max-age 1000000000', 'write 1s if it is nanoseconds'],
  ['stream edit S --max-msgs 1,5', 'is not a count'],
  ["consumer add S E --pull --backoff '1m0s, 2m0s'", '--backoff-min'],
  ['consumer add S E --pull --wait unlimited', 'is not a duration'],
])('%s is refused', async (line, text) => {
  await nats.fails(line, 2, text)
})

test('a valid command line keeps its meaning', async () => {
  const {stdout, stderr} = await nats(
    'consumer add S --pull true --description unlimited --defaults --json',
  )
  expect(JSON.parse(stdout).config).toMatchObject({name: 'true', description: 'unlimited'})
  expect(stderr).toContain('write --pull=true')
})

test('false is not ignored for a setting that cannot be turned off', async () => {
  await nats.json('stream add TTL --subjects ttl --defaults --allow-msg-ttl true')
  const {code, stderr} = await nats('stream edit TTL --allow-msg-ttl false -f')
  expect(code).not.toBe(0)
  expect(stderr).toMatch(/can ?not be (disabled|changed|turned off)/)
})

test('false is the value of a switch that would contradict another flag', async () => {
  const Class = new Map(commandClasses).get('consumer edit')!
  const {args, flags} = await parseWith(Class, 'S --config c.json --interactive false'.split(' '))
  expect(args).toEqual({stream: 'S'})
  expect(flags.interactive).toBe(false)
})
