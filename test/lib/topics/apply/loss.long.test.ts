import {expect, test} from 'vitest'
import {forEachConcurrently} from '#core/base/concurrent.ts'
import type {Json} from '#core/base/json.ts'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {createApi, JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {consumerInfo} from '#core/jetstream/api/consumers.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import {SILENT} from '#core/output/reporter.ts'
import {atEnd} from '#support/lifetime.ts'
import {applyPlanned} from '#support/run/apply.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {planChanges} from '#topics/apply/plan/plan.ts'

const CONFIGURATIONS = 1000
const CONCURRENT = 40
const MESSAGES = 12

/** Returns random functions with a seed, so that a failure can be reproduced. */
function seeded(seed: number) {
  let state = seed * 2_654_435_761
  const next = () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return state / 2 ** 32
  }

  return {
    below: (limit: number) => Math.floor(next() * limit),
    pick: <T>(list: readonly T[]): T => list[Math.floor(next() * list.length)]!,
    chance: (probability: number) => next() < probability,
  }
}

/** Values that a file may have for each field, including ones that servers refuse. */
const VALUES: {[field: string]: readonly unknown[]} = {
  max_msgs: [-1, 3, 20],
  max_msgs_per_subject: [-1, 1, 2, 20],
  max_bytes: [-1, 100, 1_000_000],
  max_age: [0, 1_000_000_000_000],
  max_msg_size: [-1, 10, 1000],
  max_consumers: [-1, 1, 5],
  discard: ['old', 'new'],
  retention: ['limits', 'interest', 'workqueue'],
  storage: ['file', 'memory'],
  num_replicas: [1, 1, 1, 3],
  first_seq: [5, 100],
  compression: ['none', 's2'],
  allow_direct: [true, false],
  allow_msg_ttl: [true, false],
  allow_msg_counter: [false, false, true],
  deny_delete: [true, false],
  deny_purge: [true, false],
  duplicate_window: [1_000_000_000, 120_000_000_000],
  consumer_limits: [{inactive_threshold: 3_600_000_000_000}],
  description: ['one', 'two'],
}

function randomConfig(random: ReturnType<typeof seeded>, probability: number): Json {
  const names = Object.keys(VALUES).filter(() => random.chance(probability))
  return Object.fromEntries(names.map((name) => [name, random.pick(VALUES[name]!)]))
}

/**
 * An API that fails at one request, or at all requests from then on, before or after the server has
 * received them. Its timeout only limits how often requests are repeated.
 */
class FaultyApi extends JetStreamApi {
  requests = 0
  fault = {at: 0, isLasting: false, isReceived: false}
  /** The temporary streams that were requested. */
  readonly temporary: string[] = []

  override async request<T extends object>(subject: string, payload?: object): Promise<T> {
    const {at, isLasting, isReceived} = this.fault
    const [, name] = /^STREAM\.CREATE\.(nats-apply-.*)/.exec(subject) ?? []
    if (name) this.temporary.push(name)
    const isFaulty = isLasting ? this.requests >= at : this.requests === at
    this.requests++
    if (!isFaulty) return super.request<T>(subject, payload, 10_000)

    if (isReceived) await super.request(subject, payload, 10_000).catch(() => {})
    throw new Error('injected fault')
  }
}

type Fault = FaultyApi['fault']

test('apply never deletes messages that its plan does not announce, whichever request fails', async () => {
  const {url} = await startServer({jetstream: true})
  const client = await connectTo(url)
  const settings = resolveSettings({server: url}, {})
  const connection = await openConnection(settings, {reporter: SILENT, lost: () => {}})
  atEnd(() => closeConnection(connection, 1000))

  const api = createApi(connection, settings)
  const stateOf = async (stream: string) => (await ifFound(streamInfo(api, stream)))?.state
  const positionOf = async (stream: string) =>
    (await ifFound(consumerInfo(api, stream, 'C')))?.ack_floor?.stream_seq

  const acknowledgeOne = async (stream: string) => {
    const message = await client.nc.request(`$JS.API.CONSUMER.MSG.NEXT.${stream}.C`, '', {
      timeout: 10_000,
      noMux: true,
    })
    await client.nc.request(message.reply!, '+ACK', {timeout: 10_000})
  }

  const results = {deleted: 0, kept: 0, forbidden: 0}
  async function check(seed: number) {
    const random = seeded(seed)
    const isBucket = random.chance(0.2)
    const [stream, prefix] = isBucket ? [`KV_B${seed}`, `$KV.B${seed}`] : [`S${seed}`, `s${seed}`]
    const other = `OTHER${seed}`
    const before = randomConfig(random, 0.15)
    const created = await api
      .request(`STREAM.CREATE.${stream}`, {name: stream, subjects: [`${prefix}.>`], ...before})
      .catch(() => undefined)
    if (!created) return

    await api.request(`STREAM.CREATE.${other}`, {name: other, subjects: [`other${seed}`]})
    const add = (name: string, config: object) => {
      const whole = {name, durable_name: name, ack_policy: 'explicit', ...config}
      return api
        .request(`CONSUMER.CREATE.${stream}.${name}`, {stream_name: stream, config: whole})
        .catch(() => undefined)
    }

    const consumer = await add('C', {})
    if (random.chance(0.3)) await add('D', {description: 'not in the files'})
    for (let i = 0; i < MESSAGES; i++) await client.nc.request(`${prefix}.${i % 4}`, `${i}`)
    await client.nc.request(`other${seed}`)
    if (consumer && (await stateOf(stream))!.messages > 0) await acknowledgeOne(stream)
    const stored = (await stateOf(stream))!
    const position = await positionOf(stream)

    const config = randomConfig(random, 0.15)
    if (random.chance(0.2)) {
      config.subjects = random.pick([[`${prefix}.0`], [`${prefix}.>`, `other${seed}`]])
    }

    const consumers = new Map<string, {config: Json}>()
    if (random.chance(0.3)) {
      const changed = [
        {max_deliver: 5},
        {deliver_policy: 'new'},
        {ack_policy: 'none'},
        {filter_subject: `${prefix}.1`},
      ]
      consumers.set('C', {config: random.pick<Json>(changed)})
    }

    const own = {preventUpdate: random.chance(0.1), preventDelete: random.chance(0.1)}
    const {changes: planned} = await planChanges(
      api,
      new Map([[stream, {...own, config, consumers}]]),
      {},
    ).catch(() => ({changes: []}))

    const recreate = random.chance(0.7)
    const possible = planned.filter(({action}) => recreate || action !== 'recreate')
    const fault: Fault = {
      at: random.below(30),
      isLasting: random.chance(0.3),
      isReceived: random.chance(0.5),
    }

    const faulty = Object.assign(new FaultyApi(connection, {timeout: 100}), {fault})
    await applyPlanned(faulty, possible)

    const announced = possible.filter(({forbidden}) => !forbidden)
    const most = announced.reduce((sum, {messages}) => sum + Number(messages), 0)
    const after = await stateOf(stream)
    const left = Number(after?.messages ?? 0)
    const context = JSON.stringify({seed, before, config, own, recreate, fault, planned})
    expect(left, context).toBeGreaterThanOrEqual(Number(stored.messages) - most)
    expect((await stateOf(other))?.messages, context).toBe(1)
    if (own.preventDelete) expect(left, context).toBe(stored.messages)

    // After a single failure, the stream, its consumers and their positions must still exist.
    if (!fault.isLasting) {
      expect(after?.consumer_count, context).toBe(stored.consumer_count)
      for (const name of faulty.temporary) expect(await stateOf(name), context).toBeUndefined()
    }

    const losesPosition = announced.some(({positions}) => positions > 0)
    if (!losesPosition) expect(await positionOf(stream), context).toEqual(position)
    results[left < stored.messages ? 'deleted' : 'kept']++
    if (announced.length < possible.length) results.forbidden++

    await Promise.all(
      [stream, other, ...faulty.temporary].map((name) =>
        ifFound(api.request(`STREAM.DELETE.${name}`)),
      ),
    )
  }

  const seeds = Array.from({length: CONFIGURATIONS}, (_, i) => i)
  await forEachConcurrently(seeds, CONCURRENT, check)

  // Each result must occur, or the test would prove nothing.
  for (const count of Object.values(results)) expect(count).toBeGreaterThan(20)
})
