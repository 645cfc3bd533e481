import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, beforeEach, describe, expect, test} from 'vitest'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {streamNames} from '#core/jetstream/api/streams.ts'
import {SILENT} from '#core/output/reporter.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {generator} from '#support/random/random.ts'
import {applyPlanned} from '#support/run/apply.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startServer} from '#support/servers/server.ts'
import {predictProblems} from '#topics/apply/perform/predict.ts'
import {planChanges} from '#topics/apply/plan/plan.ts'
import {readManifests} from '#topics/apply/read/read.ts'
import {renderChange} from '#topics/apply/report/render.ts'

const PAIRS = 20
const MIB = 1024 * 1024
const CONFIG = `
  accounts {APP {jetstream {max_mem: ${8 * MIB}, max_streams: 3, max_consumers: 3}, users: [{user: app}]}}
  no_auth_user: app`

type Consumer = {name: string; filter_subjects: string[]; max_ack_pending: number}
type Stream = {
  name: string
  subjects: string[]
  max_bytes: number
  consumer_limits: {max_ack_pending: number}
  consumers: Consumer[]
}

const isUnique = (list: string[]) => new Set(list).size === list.length
const isValid = (streams: Stream[]) =>
  streams.length > 0 &&
  streams.length <= 3 &&
  streams.reduce((sum, one) => sum + one.max_bytes, 0) <= 8 * MIB &&
  isUnique(streams.flatMap((one) => one.subjects)) &&
  streams.every(
    ({consumers, consumer_limits: limits}) =>
      consumers.length <= 3 &&
      isUnique(consumers.flatMap((one) => one.filter_subjects)) &&
      consumers.every((one) => one.max_ack_pending <= limits.max_ack_pending),
  )

const replace = <T extends {name: string}>(list: T[], name: string, fresh: T[]) => [
  ...list.filter((one) => one.name !== name),
  ...fresh,
]

/**
 * Changes each stream and consumer at most once, and passes only through valid states. So an order
 * exists in which the result can be applied.
 */
function changeRandomly(start: Stream[], below: (limit: number) => number): Stream[] {
  const pick = (letters: string) => letters[below(letters.length)]!
  const changed = new Set<string>()
  let streams = start
  for (let step = 0; step < 150; step++) {
    const name = pick('ABCD')
    const old = streams.find((one) => one.name === name)
    const consumer = old && below(5) > 0 ? pick('WXYZ') : ''
    const isDeleted = below(12) === 0
    const limit = {max_ack_pending: 1 + below(4)}
    const filters = [...new Set([`*.${pick('abcde')}`, `*.${pick('abcde')}`])]
    const inner = isDeleted ? [] : [{name: consumer, filter_subjects: filters, ...limit}]
    const stream = consumer
      ? {...old!, consumers: replace(old!.consumers, consumer, inner)}
      : {
          name,
          subjects: [`${pick('pqrs')}.*`],
          max_bytes: (1 + below(5)) * MIB,
          consumer_limits: limit,
          consumers: old?.consumers ?? [],
        }

    const next = replace(streams, name, isDeleted && !consumer ? [] : [stream])
    if (changed.has(name + consumer) || !isValid(next)) continue
    changed.add(name + consumer)
    streams = next
  }
  return streams
}

describe.each(['2.10', 'newest'] as const)('with nats-server %s', (version) => {
  let api: JetStreamApi
  let client: Client
  beforeAll(async () => {
    const {url} = await startServer({jetstream: true, version, config: CONFIG})
    api = new JetStreamApi(await connectAsCommand(url), {timeout: 10_000})
    client = await connectTo(url)
  })
  beforeEach(async () => {
    for (const name of await streamNames(api)) await client.api(`STREAM.DELETE.${name}`)
  })

  /** Returns what the dry run refuses, what fails, and what still differs. */
  async function apply(streams: object[]) {
    const file = join(temporaryFolder(), 'all.json')
    writeFileSync(
      file,
      JSON.stringify({streams: streams.map((one) => ({storage: 'memory', ...one}))}),
    )
    const wanted = await readManifests([file], {env: {}, reporter: SILENT})
    const plan = async () => (await planChanges(api, wanted, {set: 'all', prune: true})).changes

    const checked = await plan()
    await predictProblems(api, checked)
    const outcomes = await applyPlanned(api, await plan())
    return {
      predicted: checked.flatMap(({problem}) => problem ?? []),
      failed: outcomes.flatMap(({error}) => error ?? []),
      remaining: (await plan()).map(renderChange),
    }
  }
  const COMPLETE = {predicted: [], failed: [], remaining: []}

  test('one run leads from each random file to the next', async () => {
    const {below} = generator(1)
    let before: Stream[] = []
    for (let pair = 0; pair <= PAIRS; pair++) {
      const after = changeRandomly(before, below)
      const result = await apply(after.map((one) => ({...one, retention: 'workqueue'})))
      expect(result, JSON.stringify({before, after})).toEqual(COMPLETE)
      before = after
    }
  })

  const queue = (...consumers: object[]) => [
    {name: 'Q', subjects: ['q.*'], retention: 'workqueue', consumers},
  ]
  const worker = (name: string, token: string) => ({name, filter_subject: `q.${token}`})

  test.each([
    [
      'a consumer without a filter is split',
      queue({name: 'Z'}),
      queue(worker('A', 'a'), worker('Z', 'z')),
    ],
    [
      'a consumer takes subjects from one that is created again',
      queue({name: 'Z'}),
      queue(worker('A', 'a'), {...worker('Z', 'z'), max_waiting: 5}),
    ],
    [
      'a new stream takes the last place, which a temporary stream needs first',
      [{name: 'X'}, {name: 'Y'}, {name: 'Z'}],
      [{name: 'A'}, {name: 'X', retention: 'workqueue'}, {name: 'Y'}],
    ],
    [
      'an origin needs the room of its mirror',
      [
        {name: 'A', max_bytes: MIB},
        {name: 'M', mirror: 'A', max_bytes: 7 * MIB},
      ],
      [
        {name: 'A', max_bytes: 7 * MIB},
        {name: 'M', mirror: 'A', max_bytes: MIB},
      ],
    ],
    [
      'a chain of sources gets another beginning',
      [{name: 'A'}, {name: 'B', sources: ['C']}, {name: 'C', sources: ['A']}],
      [
        {name: 'A', sources: ['B']},
        {name: 'B', sources: ['C']},
        {name: 'C', sources: null, subjects: ['c']},
      ],
    ],
  ])('%s', async (_, before, after) => {
    expect(await apply(before)).toEqual(COMPLETE)
    expect(await apply(after)).toEqual(COMPLETE)
  })

  test('consumers of a work queue cannot exchange subjects', async () => {
    await apply(queue(worker('A', 'a'), worker('B', 'b')))
    const {predicted, failed} = await apply(queue(worker('A', 'b'), worker('B', 'a')))
    const errors = [expect.stringContaining('10100'), 'it needs consumer Q > B']
    expect([predicted.sort(), failed]).toEqual([errors, errors])
  })

  test('a stream that fits in no order fails, and the others are created', async () => {
    const large = {name: 'A', max_bytes: 9 * MIB, consumers: [{name: 'C'}]}
    const errors = [expect.stringContaining('10028'), 'it needs stream A']
    expect(await apply([large, {name: 'B'}])).toMatchObject({predicted: errors, failed: errors})
    expect(await streamNames(api)).toEqual(['B'])
  })
})
