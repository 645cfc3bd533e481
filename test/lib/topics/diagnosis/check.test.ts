import {expect, test} from 'vitest'
import {markOffline} from '#core/jetstream/api/offline.ts'
import type {AccountInfo} from '#core/jetstream/api/requirements.ts'
import {readStreamInfo, type StreamInfo} from '#core/jetstream/api/streams.ts'
import {readAnswer, type ServerResponse} from '#core/system-api/answer.ts'
import type {Servers} from '#core/system-api/servers.ts'
import {checkReplicas, checkUsage} from '#topics/diagnosis/check/jetstream.ts'
import {renderMetrics} from '#topics/diagnosis/check/prometheus.ts'
import {renderNagios, renderNagiosSummary} from '#topics/diagnosis/check/render.ts'
import {type CheckResult, type CheckTarget, findWorstLevel} from '#topics/diagnosis/check/run.ts'
import {
  checkServer,
  meta,
  type Requirements,
  type ServerLimits,
} from '#topics/diagnosis/check/servers.ts'
import {readVariables} from '#topics/diagnosis/server-facts.ts'
import {
  type CheckStatus,
  type CheckVerdict,
  judgeDuration,
  type Level,
  type Measure,
  measureInSeconds,
  readLimits,
} from '#topics/diagnosis/thresholds/status.ts'

const HALF = {defaults: {warn: 500, critical: 1000}, isLow: false}

test.each<[warn: number | undefined, critical: number | undefined, limits: object]>([
  [undefined, undefined, {warn: 500, critical: 1000}],
  [100, undefined, {warn: 100, critical: 1000}],
  [2000, undefined, {warn: 2000, critical: undefined}],
  [undefined, 100, {warn: undefined, critical: 100}],
  [0, undefined, {warn: 0, critical: 1000}],
  [7, 7, {warn: 7, critical: 7}],
])('--a %s --b %s override defaults that contradict them', (a, b, limits) =>
  expect(readLimits({a, b}, 'a', 'b', HALF)).toEqual({...limits, isLow: false}),
)

test('rejects an alert before its warning, unless low values can be bad', () => {
  expect(() => readLimits({a: 2, b: 1}, 'a', 'b')).toThrow(
    '--a is above --b: the warning would come after the critical alert',
  )
  expect(() => readLimits({a: 1, b: 2}, 'a', 'b', {isLow: true})).toThrow('--a is below --b')
  expect(readLimits({a: 2, b: 1}, 'a', 'b', {})).toMatchObject({warn: 2, critical: 1})
})

test.each([
  [10_001, 'ok', 'left'],
  [10_000, 'warning', 'left, less than 10.00s'],
  [5001, 'warning', 'left, less than 10.00s'],
  [5000, 'critical', 'left, less than 5.00s'],
])('%i ms left, with a warning at 10s and an alert at 5s', (left, level, text) =>
  expect(judgeDuration('left', left, {warn: 10_000, critical: 5000, isLow: true})).toEqual({
    level,
    text,
  }),
)

test('durations are measured in seconds, to the nanosecond', () =>
  expect(measureInSeconds('rtt', 0.1 + 0.2, {warn: 500}, 'Time')).toEqual({
    name: 'rtt',
    value: 0.0003,
    unit: 's',
    warn: 0.5,
    critical: undefined,
    help: 'Time',
  }))

const summary = ({statuses, measures}: CheckVerdict) => ({
  statuses: statuses.map(({level, text}) => `${level}: ${text}`),
  measures: Object.fromEntries(measures.map(({name, value}) => [name, value])),
})

const stream = (name: string, consumers: number, cluster?: object, config: object = {}) =>
  readStreamInfo({
    config: {name, num_replicas: 1, ...config},
    state: {consumer_count: consumers},
    cluster,
  })

const LIMITS = {
  memory: {},
  storage: {warn: 75, critical: 90},
  streams: {critical: 100},
  consumers: {warn: 50},
}

test('checks the usage of account limits', () => {
  const limits = {max_memory: -1, max_storage: 1000, max_streams: 2, max_consumers: 20}
  const streams = [stream('A', 1), stream('B', 5, undefined, {max_consumers: 10})]
  const usage = {memory: 5, storage: 750, streams: 2, consumers: 6, limits}
  expect(summary(checkUsage(usage, streams, LIMITS))).toEqual({
    statuses: [
      'warning: storage: 750 B of 1000 B (75%)',
      'critical: streams: 2 of 2 (100%)',
      'warning: consumers: 5 of 10 (50%)',
    ],
    measures: {
      memory: 5,
      memory_pct: 0,
      storage: 750,
      storage_pct: 75,
      streams: 2,
      streams_pct: 100,
      consumers: 6,
      consumers_pct: 50,
    },
  })
})

test('checks the tier with the highest usage', () => {
  const tier = (storage: number, max_storage: number) => ({
    storage,
    streams: 1,
    limits: {max_storage},
  })

  const usage = {storage: 190, tiers: {R1: tier(100, 1000), R3: tier(90, 100)}}
  expect(summary(checkUsage(usage, undefined, LIMITS)).statuses).toEqual([
    'critical: storage: 90 B of 100 B (90%)',
  ])
})

test('checks the consumers of each stream with the lowest of its limits', () => {
  const found = (info: AccountInfo, ...streams: StreamInfo[]) =>
    summary(checkUsage(info, streams, LIMITS)).statuses
  const tier = (max_consumers: number) => ({limits: {max_consumers}})
  const tiers = {R1: tier(4), R3: tier(20)}
  const one = stream('ONE', 2)
  const three = stream('THREE', 9, undefined, {num_replicas: 3})
  expect(found({tiers}, three)).toEqual(['ok: consumers: 9 of 20 (45%)'])
  expect(found({tiers}, three, one)).toEqual(['warning: consumers: 2 of 4 (50%)'])
  expect(found({tiers: {R1: tier(4)}}, three)).toEqual([])

  // The limit of the account can be lowered when there already are streams.
  expect(found(tier(4), stream('OWN', 3, undefined, {max_consumers: 8}))).toEqual([
    'warning: consumers: 3 of 4 (75%)',
  ])
})

test('checks the replicas of all streams', () => {
  const peer = (changes: object = {}) => ({
    name: 'n2',
    current: true,
    active: 1e9,
    lag: 0,
    ...changes,
  })

  const cluster = (...replicas: object[]) => ({name: 'C1', leader: 'n1', replicas})
  const items = [
    stream('GOOD', 0, cluster(peer(), peer()), {num_replicas: 3}),
    stream('ALONE', 0, {leader: 'n1'}),
    stream('FEW', 0, cluster(peer()), {num_replicas: 3}),
    stream('BEHIND', 0, cluster(peer({lag: 200})), {num_replicas: 2}),
    stream('SILENT', 0, cluster(peer({active: 5e9})), {num_replicas: 2}),
    stream('HEADLESS', 0, {name: 'C1', replicas: [peer()]}, {num_replicas: 2}),
  ]

  const verdict = checkReplicas({items, missing: ['GONE'], offline: {}}, {lag: 200, silence: 5000})
  const listedTwice = {
    items: items.with(-1, markOffline(items.at(-1)!) as never),
    missing: ['GONE', 'HEADLESS'],
    offline: {},
  }
  expect(checkReplicas(listedTwice, {lag: 200, silence: 5000})).toEqual(verdict)
  expect(summary(verdict)).toEqual({
    statuses: [
      'critical: 2 streams without a leader: GONE, HEADLESS',
      'critical: 1 stream with too few replicas: FEW',
      'critical: 1 stream with a replica that is behind: BEHIND',
      'critical: 1 stream with a replica that is silent: SILENT',
    ],
    measures: {
      replicas_ok: 2,
      replicas_no_leader: 2,
      replicas_missing_replicas: 1,
      replicas_lagged: 1,
      replicas_not_seen: 1,
      replicas_fail: 5,
    },
  })
  expect(verdict.measures.find(({name}) => name === 'replicas_lagged')).toMatchObject({
    critical: 200,
  })

  expect(verdict.measures.find(({name}) => name === 'replicas_not_seen')).toEqual({
    name: 'replicas_not_seen',
    value: 1,
    help: 'Streams with a replica not seen for too long',
  })
})

const DAY = 86_400_000
const NONE: ServerLimits = {
  cpu: {},
  mem: {},
  connections: {},
  subscriptions: {},
  uptime: {},
  certificates: {},
}
/** The clock of the server is an hour behind ours. */
const NOW = Date.now() - 3_600_000
const at = (time: number) => new Date(time).toISOString()

/** A shortened VARZ answer of a server 2.15. */
const answer = (changes: object = {}) =>
  readAnswer(
    JSON.stringify({
      server: {name: 'n1', id: 'N1', ver: '2.15.1', jetstream: true, time: at(NOW)},
      data: {
        cpu: 12.5,
        mem: 25_153_536,
        connections: 2,
        subscriptions: 93,
        auth_required: true,
        start: at(NOW - 14 * DAY),
        now: at(NOW),
        tls_cert_not_after: at(NOW + 6 * DAY),
        ...changes,
      },
    }),
  ) as ServerResponse
const facts = (changes?: object) => readVariables(answer(changes))

const found = (limits: Partial<ServerLimits>, demands: Requirements = {}, changes?: object) =>
  checkServer(facts(changes), {...NONE, ...limits}, demands).statuses.map(
    ({level, text}) => `${level}: ${text}`,
  )

test('the uptime uses the clock of the server', () => {
  const {measures} = checkServer(facts(), NONE, {})
  expect(measures[0]).toMatchObject({name: 'uptime', value: (14 * DAY) / 1000, unit: 's'})
  const limits = (days: number) => ({uptime: {warn: days * DAY, isLow: true}})
  expect(found(limits(13))).toEqual(['ok: up 14d0h0m0s'])
  expect(found(limits(14))).toEqual(['warning: up 14d0h0m0s, less than 14d0h0m0s'])
})

test('only limits and requirements have a status', () => {
  expect(found({})).toEqual([])
  expect(found({cpu: {warn: 12.5, critical: 20}, mem: {critical: 1e9}})).toEqual([
    'warning: CPU 12.5%',
    'ok: memory 24 MiB',
  ])

  expect(found({}, {'js-required': true, 'auth-required': true, 'tls-required': true})).toEqual([
    'ok: JetStream enabled',
    'ok: Authentication required',
    'critical: TLS not required',
  ])
})

test('checks certificates', () => {
  const certificates = {warn: 7 * DAY, critical: DAY, isLow: true}
  expect(found({certificates})).toEqual([
    'warning: the certificate for clients expires in 6d0h0m0s, less than 7d0h0m0s',
  ])
  expect(found({certificates}, {}, {tls_cert_not_after: at(NOW - 1)})).toEqual([
    'critical: the certificate for clients expired 1ms ago',
  ])
  expect(found({certificates}, {}, {tls_cert_not_after: undefined})).toEqual([
    'critical: the server does not report its certificates (version 2.15.1)',
  ])
})

const result = (changes: Partial<CheckResult> = {}): CheckResult => ({
  suite: 'stream',
  item: 'ORDERS',
  isReached: true,
  duration: 12.5,
  statuses: [
    {level: 'ok', text: '3 peers'},
    {level: 'critical', text: 'a | b\n  c'},
  ],
  measures: [
    {name: 'messages', value: 9007199254740993n, warn: 10, help: 'Messages'},
    {name: 'age', value: 1.5, unit: 's', critical: 60, help: 'Age'},
    {name: 'used', value: 7, unit: '%', help: 'Used'},
  ],
  ...changes,
})

test('Nagios output is one line with one bar', () =>
  expect(renderNagios(result())).toBe(
    'CRITICAL ORDERS Crit:a ¦ b c OK:3 peers | messages=9007199254740993;10 age=1.5000s;;60.0000 used=7%',
  ))

test('lower bounds end with a colon', () => {
  const shown = (measure: Partial<Measure>) =>
    renderNagios(
      result({statuses: [], measures: [{name: 'a', value: 1, help: '', ...measure}]}),
    ).split(' | ')[1]
  expect(shown({warn: 600, critical: 60, isLow: true, unit: 's'})).toBe(
    'a=1.0000s;600.0000:;60.0000:',
  )
  expect(shown({critical: 60, isLow: true})).toBe('a=1;;60:')
  expect(shown({warn: 6, critical: 5})).toBe('a=1;6:;5:')
  expect(shown({warn: 5, critical: 6})).toBe('a=1;5;6')
  expect(shown({warn: 1, critical: 3, isLow: 'warn'})).toBe('a=1;1:;3')
})

test('many Nagios results have one line each, followed by all measured values', () =>
  expect(
    renderNagiosSummary([
      result({name: 'one', statuses: [], measures: []}),
      result({name: "to's\n=|2", measures: result().measures.slice(2)}),
    ]),
  ).toBe(`CRITICAL 2 checks: 1 critical, 1 ok
OK one: ORDERS
CRITICAL to's =¦2: ORDERS Crit:a ¦ b c OK:3 peers | 'to''s _¦2::used'=7%`))

test('a metric of two checks is described once, with a series for each', async () => {
  const results = ['a"', 'b'].map((name) => result({name, measures: result().measures.slice(2)}))
  expect(
    (await renderMetrics(results, 'x')).split('\n').filter((line) => line.includes('_used')),
  ).toEqual([
    '# HELP x_stream_used Used',
    '# TYPE x_stream_used gauge',
    'x_stream_used{item="ORDERS",check="a\\""} 7',
    'x_stream_used{item="ORDERS",check="b"} 7',
  ])
})

test.each<[Level[], Level]>([
  [[], 'ok'],
  [['ok', 'unknown'], 'unknown'],
  [['unknown', 'warning', 'ok'], 'warning'],
  [['warning', 'critical', 'unknown'], 'critical'],
])('%j is %s', (levels, worst) =>
  expect(findWorstLevel(levels.map((level): CheckStatus => ({level, text: ''})))).toBe(worst),
)

/** A hub and a leaf node whose clusters share one system account. */
const servers: Pick<Servers, 'ask'> = {
  async ask(_question, read) {
    for (const name of ['hub', 'leaf']) {
      const meta_cluster = {name: name.toUpperCase(), leader: name}
      read(
        readAnswer(
          JSON.stringify({server: {name, domain: name}, data: {meta_cluster}}),
        ) as ServerResponse,
      )
    }
    return {faults: [], serverCount: 2}
  },
}

const look = (domain?: string) => {
  const settings = domain ? {'js-domain': {value: domain}} : {}
  const target = {settings, timeout: 1000, servers: async () => servers}
  const options = {expect: 1, 'lag-critical': 1, 'seen-critical': 1, json: undefined}
  return meta.prepare(options).run(target as unknown as CheckTarget)
}

test('explains several meta leaders, and --js-domain selects one', async () => {
  await expect(look()).rejects.toThrow(
    'there are 2 JetStream meta leaders: hub (cluster HUB), leaf (cluster LEAF); these clusters share one system account, choose one with --js-domain',
  )
  expect((await look('leaf')).statuses).toContainEqual({level: 'ok', text: '1 peer led by leaf'})
})
