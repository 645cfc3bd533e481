import {describe, expect, test} from 'vitest'
import type {Integer} from '#core/base/integers.ts'
import {readConsumer} from '#core/jetstream/api/consumers.ts'
import {readStreamInfo} from '#core/jetstream/api/streams.ts'
import {
  type ConsumerThresholds,
  monitorConsumer,
  monitorStream,
  type StreamThresholds,
} from '#topics/diagnosis/thresholds/monitor.ts'
import {type CheckLimits, judge, type Level} from '#topics/diagnosis/thresholds/status.ts'

test.each<[CheckLimits, [value: Integer, level: Level | undefined][]]>([
  [
    {warn: 5, critical: 10},
    [
      [4, 'ok'],
      [5, 'warning'],
      [9, 'warning'],
      [10, 'critical'],
      [11, 'critical'],
    ],
  ],
  [
    {warn: 10, critical: 5},
    [
      [11, 'ok'],
      [10, 'warning'],
      [6, 'warning'],
      [5, 'critical'],
      [4, 'critical'],
    ],
  ],
  [
    {warn: 5, critical: 5},
    [
      [4, 'ok'],
      [5, 'critical'],
    ],
  ],
  [
    {critical: 9007199254740994n},
    [
      [9007199254740993n, 'ok'],
      [9007199254740994n, 'critical'],
    ],
  ],
  [{warn: 5, critical: 0}, [[5, 'warning']]],
  [{warn: 0, critical: 0}, [[0, undefined]]],
  [{}, [[7, undefined]]],
])('a value below, at and above %o', (limits, cases) => {
  for (const [value, level] of cases) expect(judge(value, limits), String(value)).toBe(level)
})

/** The statuses as `critical: 2 messages`, and the measures as `messages=2`. */
const summary = ({statuses, measures}: ReturnType<typeof monitorStream>) => ({
  statuses: statuses.map(({level, text}) => `${level}: ${text}`),
  measures: measures.map(({name, value}) => `${name}=${value}`).join(' '),
})

describe('monitorStream', () => {
  const second = 1e9
  const cluster = {
    name: 'C1',
    leader: 'n1',
    replicas: [
      {name: 'n2', current: true, active: second, lag: 0},
      {name: 'n3', current: true, active: 30 * second, lag: 200},
    ],
  }

  const sources = [
    {name: 'EU', lag: 5, active: second},
    {name: 'US', lag: 0, active: -1},
  ]

  const stream = (changes: object = {}, metadata?: object) =>
    readStreamInfo({
      config: {name: 'S', metadata},
      state: {messages: 2, num_subjects: 1},
      ...changes,
    })

  test('has no statuses without thresholds', () =>
    expect(summary(monitorStream(stream({cluster, sources})))).toEqual({
      statuses: [],
      measures: 'messages=2 subjects=1 sources=2',
    }))

  test.each<[StreamThresholds, object, string[]]>([
    [{'msgs-warn': 10, 'msgs-critical': 5}, {}, ['critical: 2 messages']],
    [{'msgs-warn': 3, 'msgs-critical': 1}, {}, ['warning: 2 messages']],
    [{'msgs-critical': 2}, {}, ['critical: 2 messages']],
    [{'msgs-critical': 1}, {}, ['ok: 2 messages']],
    [{'msgs-warn': 2}, {}, ['warning: 2 messages']],
    [{'msgs-warn': 1}, {}, ['ok: 2 messages']],
    [{'msgs-warn': 0, 'msgs-critical': 1}, {}, ['ok: 2 messages']],
    [
      {'msgs-warn': 1000, 'msgs-critical': 2000},
      {},
      [
        'unknown: msgs-warn 1,000 is below msgs-critical 2,000: both mean this many messages or fewer',
        'critical: 2 messages',
      ],
    ],
    [{'subjects-warn': 1, 'subjects-critical': 5}, {}, ['warning: 1 subject']],
    [{'subjects-critical': 2}, {}, ['ok: 1 subject']],
    [{'subjects-warn': 3, 'subjects-critical': 1}, {}, ['critical: 1 subject']],
    [{'subjects-critical': 0, 'msgs-critical': 0, 'lag-critical': 0, 'peer-expect': 0}, {}, []],
    [{'peer-expect': 3}, {}, ['critical: the stream is not clustered']],
    [{'peer-expect': 3}, {cluster: {leader: 'alone'}}, ['critical: the stream is not clustered']],
    [{'peer-expect': 3}, {cluster}, ['critical: n3 is down']],
    [
      {'peer-expect': 3, 'peer-seen-critical': 60_000},
      {cluster},
      ['ok: 3 peers', 'ok: replicas are active'],
    ],
    [{'peer-expect': 5}, {cluster}, ['critical: 3 peers of expected 5', 'critical: n3 is down']],
    [{'peer-expect': 3}, {cluster: {...cluster, leader: ''}}, ['critical: 2 peers of expected 3']],
    [{'peer-lag-critical': 200}, {cluster}, ['critical: 1 replica behind: n3 by 200']],
    [
      {'peer-lag-critical': 201, 'peer-seen-critical': 30_001},
      {cluster},
      ['ok: replicas are current', 'ok: replicas are active'],
    ],
    [{'peer-seen-critical': 30_000}, {cluster}, ['critical: 1 replica not seen: n3 for 30.00s']],
    // The lag of a lost replica is unknown, so there is no OK status.
    [
      {'peer-lag-critical': 1},
      {cluster: {...cluster, replicas: [{name: 'n2', current: false, lag: 0}]}},
      [],
    ],
    [
      {'peer-seen-critical': 1},
      {cluster: {...cluster, replicas: [{name: 'n2', current: false, active: 0}]}},
      ['critical: 1 replica not seen: n2 ever'],
    ],
    [{'min-sources': 1}, {}, ['critical: 0 sources, expected at least 1']],
    [{'min-sources': 1, 'max-sources': 2}, {sources}, ['ok: 2 sources']],
    [{'max-sources': 1}, {sources}, ['critical: 2 sources, expected at most 1']],
    [{'lag-critical': 1}, {}, ['critical: the stream has neither a mirror nor sources']],
    [{'lag-critical': 5}, {sources: [sources[0]]}, ['critical: 1 source behind: EU by 5']],
    [
      {'lag-critical': 6},
      {sources: [sources[0]]},
      ["ok: sources are current by the server's figure, which omits messages in transit"],
    ],
    [{'lag-critical': 6}, {sources}, ['critical: 1 source never connected: US']],
    [{'seen-critical': 5000}, {sources}, ['critical: 1 source not seen: US ever']],
    [
      {'lag-critical': 9},
      {mirror: {name: 'O', lag: 9, active: 0}},
      ['critical: 1 source behind: O by 9'],
    ],
  ])('%j', (thresholds, changes, statuses) =>
    expect(summary(monitorStream(stream(changes), thresholds)).statuses).toEqual(statuses),
  )

  test.each([
    [second, 1],
    [-1, -1],
  ])('measures the lag of a mirror that was active %i ns ago', (active, shown) => {
    const {measures} = monitorStream(stream({mirror: {name: 'O', lag: 9, active}}), {
      'seen-critical': 5000,
    })
    expect(measures).toContainEqual(expect.objectContaining({name: 'lag', value: 9}))
    expect(measures).toContainEqual(
      expect.objectContaining({name: 'active', value: shown, unit: 's', critical: 5}),
    )
  })

  test('lists five names at most', () => {
    const many = Array.from({length: 7}, (_, i) => ({name: `s${i}`, lag: 1, active: 0}))
    expect(summary(monitorStream(stream({sources: many}), {'lag-critical': 1})).statuses).toEqual([
      'critical: 7 sources behind: s0 by 1, s1 by 1, s2 by 1, s3 by 1, s4 by 1, and 2 more',
    ])
  })

  const saved = (entries: object) =>
    Object.fromEntries(
      Object.entries(entries).map(([key, value]) => [`io.nats.monitor.${key}`, value]),
    )

  test.each<[object, StreamThresholds, string[]]>([
    [{'msgs-critical': '2'}, {}, ['critical: 2 messages']],
    [{'msgs-critical': '2', enabled: 'true'}, {}, ['critical: 2 messages']],
    [{'msgs-critical': '2', enabled: 'false'}, {}, []],
    [{'msgs-critical': '1'}, {}, ['ok: 2 messages']],
    [{'msgs-critical': '2'}, {'msgs-critical': 1}, ['ok: 2 messages']],
    [{'msgs-critical': '2'}, {'msgs-critical': 0}, []],
    [{'msgs-critical': '-1'}, {}, []],
    [{'peer-seen-critical': '1m'}, {}, ['ok: replicas are active']],
    [
      {'msgs-warn': 'many', 'seen-critical': '5'},
      {},
      [
        'unknown: metadata io.nats.monitor.seen-critical: "5" is not a duration',
        'unknown: metadata io.nats.monitor.msgs-warn: "many" is not a count',
      ],
    ],
  ])('metadata %j with flags %j', (metadata, given, statuses) =>
    expect(summary(monitorStream(stream({cluster}, saved(metadata)), given)).statuses).toEqual(
      statuses,
    ),
  )
})

describe('monitorConsumer', () => {
  const ts = '2026-07-01T12:00:00Z'
  const consumer = (changes: object = {}, config: object = {}) =>
    readConsumer({
      stream_name: 'S',
      name: 'C',
      config,
      ts,
      num_pending: 2,
      num_waiting: 1,
      num_redelivered: 3,
      num_ack_pending: 4,
      delivered: {last_active: '2026-07-01T11:59:50Z'},
      ack_floor: {},
      ...changes,
    })

  test('has no statuses without thresholds', () =>
    expect(summary(monitorConsumer(consumer()))).toEqual({
      statuses: [],
      measures: 'ack_pending=4 pull_waiting=1 pending=2 redelivered=3 last_delivery=10',
    }))

  const pinning = {priority_policy: 'pinned_client'}
  test.each<[ConsumerThresholds, object, string[]]>([
    [{'outstanding-ack-critical': 4}, {}, ['critical: Ack Pending: 4']],
    [{'outstanding-ack-critical': 5}, {}, ['ok: Ack Pending: 4']],
    [{'waiting-critical': 1}, {}, ['critical: Waiting Pulls: 1']],
    [{'unprocessed-critical': 1}, {}, ['critical: Unprocessed Messages: 2']],
    [{'redelivery-critical': 3}, {}, ['critical: Redelivered Messages: 3']],
    [{'last-delivery-critical': 10_000}, {}, ['critical: Last delivery 10.00s ago']],
    [{'last-delivery-critical': 10_001}, {}, ['ok: Last delivery 10.00s ago']],
    [{'last-ack-critical': 1000}, {}, ['critical: No acknowledgement yet']],
    [{pinned: true}, {}, ['critical: the consumer does not pin clients']],
    [{pinned: true}, {config: pinning}, ['critical: no client is pinned']],
    [
      {pinned: true},
      {config: pinning, priority_groups: [{group: 'a', pinned_client_id: 'x'}, {group: 'b'}]},
      ['ok: group a has a pinned client', 'critical: group b has no pinned client'],
    ],
    [{pinned: false}, {}, []],
    [
      {},
      {config: {metadata: {'io.nats.monitor.pinned': 'yes'}}},
      ['unknown: metadata io.nats.monitor.pinned: "yes" is not true or false'],
    ],
    [
      {},
      {config: {metadata: {'io.nats.monitor.last-delivery-critical': '5s'}}},
      ['critical: Last delivery 10.00s ago'],
    ],
  ])('%j', (thresholds, changes, statuses) =>
    expect(summary(monitorConsumer(consumer(changes), thresholds)).statuses).toEqual(statuses),
  )
})
