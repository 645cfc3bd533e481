import {describe, expect, test} from 'vitest'
import {readStreamInfo, type StreamInfo} from '#core/jetstream/api/streams.ts'
import {streamWarnings} from '#core/jetstream/health/stream.ts'
import {toDot} from '#topics/stream/dot.ts'
import {renderStreamInfo} from '#topics/stream/info.ts'
import {
  listReplications,
  renderReplication,
  renderReport,
  renderSubjects,
} from '#topics/stream/report.ts'

const stream = (config: object, rest: object = {}): StreamInfo =>
  readStreamInfo({config: {name: 'A', ...config}, ...rest} as never)
const cluster = {
  name: 'C1',
  leader: 'n2',
  replicas: [
    {name: 'n3', current: true, active: 1e6},
    {name: 'n1', current: false, offline: true, active: 18_100e6, lag: 7},
  ],
}

describe('readStreamInfo', () => {
  test.each([{}, {config: null}, {config: {}}, {config: 'x'}, {config: {name: 5}}])(
    'refuses %j',
    (answer) => {
      expect(() => readStreamInfo(answer as never)).toThrow('it has no configuration')
    },
  )

  test.each([
    {},
    {state: null, sources: null, mirror: null, cluster: null, alternates: null},
    {
      state: {messages: null, first_ts: null},
      sources: [null],
      cluster: {name: 'C', replicas: null},
    },
    {cluster: {name: 'C', replicas: [null, {}]}, sources: [{}], created: 'never', metadata: 5},
  ])('renders a stream with %j only', (rest) => {
    const info = stream({subjects: null, metadata: null, placement: null, sources: null}, rest)
    expect(renderStreamInfo(info)).toContain('Messages: 0')
    expect(String(renderReport([info], false))).toContain('A')
    expect(Array.isArray(streamWarnings(info))).toBe(true)
  })
})

describe('reports', () => {
  const cells = (table: unknown, name: string) =>
    String(table)
      .split('\n')
      .find((line) => line.includes(` ${name} `))
      ?.split('│')

  test('can have raw numbers, and align them to the right', () => {
    const big = stream({}, {state: {messages: 9223372036854775807n, bytes: 10_199, num_deleted: 1}})
    const small = stream({name: 'B'})
    const row = (raw: boolean, name: string) => cells(renderReport([big, small], raw), name)
    expect(row(false, 'A')?.slice(5, 9)).toEqual([
      ' 9,223,372,036,854,775,807 ',
      ' 10 KiB ',
      '    0 ',
      '       1 ',
    ])

    expect(row(true, 'A')?.slice(5, 9)).toEqual([
      ' 9223372036854775807 ',
      ' 10199 ',
      '    0 ',
      '       1 ',
    ])
    expect(row(true, 'B')?.slice(4, 7)).toEqual(['         0 ', '                   0 ', '     0 '])
  })

  test('list mirrors and sources by name, with their filters and transforms', () => {
    const sources = [
      {name: 'Z', active: -1, lag: 5},
      {name: 'B', active: 546_840_977, lag: 1234, filter_subject: 'b.*'},
    ]
    const list = listReplications([stream({}, {sources})])
    expect(list.map(({state}) => state.name)).toEqual(['B', 'Z'])

    const row = (raw: boolean, name: string) =>
      cells(renderReplication(list, raw), name)?.slice(5, 8)
    expect(row(false, 'B')).toEqual([' b.* untransformed      ', '  547ms ', ' 1,234 '])
    expect(row(true, 'B')?.slice(1)).toEqual([' 546.840977ms ', ' 1234 '])
    expect(row(true, 'Z')?.slice(1)).toEqual(['        never ', '    5 '])
  })

  test('draw the replication between streams as a graph', () => {
    const transforms = [{src: 'a', dest: 'x.a'}, {src: 'b'}]
    const list = listReplications([
      stream({name: 'MIR'}, {mirror: {name: 'A', lag: 0}}),
      stream(
        {name: 'AGG'},
        {
          sources: [
            {name: 'B', error: {description: 'gone'}},
            {name: 'A', filter_subject: 'a.*'},
            {name: 'C', subject_transforms: transforms},
          ],
        },
      ),
    ])

    expect(toDot(list)).toBe(`digraph  {
	label="Stream Replication Structure";
	n1[label="A"];
	n2[label="AGG"];
	n3[label="B"];
	n4[label="C"];
	n5[label="MIR"];
	n1->n5[color="blue",label="Mirror"];
	n1->n2[color="green",label="a.*"];
	n3->n2[color="red"];
	n4->n2[color="green",label="a to x.a, b untransformed"];
}
`)
  })
})

describe('streamWarnings', () => {
  const warnings = (config: object, rest: object = {}) => streamWarnings(stream(config, rest))

  test('returns no warnings for a healthy stream', () => {
    const healthy = {...cluster, replicas: [{name: 'n1', current: true, lag: 0}]}
    expect(
      warnings(
        {max_msgs: 10},
        {cluster: healthy, state: {messages: 10}, mirror: {name: 'X', active: 1e9}},
      ),
    ).toEqual([])
  })

  test.each<[object, object, string]>([
    [{}, {cluster: {name: 'C1', replicas: []}}, 'has no leader: nothing can be read or written'],
    [{}, {cluster}, 'has an offline replica: n1, seen 18.10s ago'],
    [
      {},
      {cluster: {name: 'C', leader: 'x', replicas: [{name: 'y', current: false, lag: 3}]}},
      'has an outdated replica: y, 3 operations behind',
    ],
    [
      {},
      {cluster: {name: 'C', leader: 'x', replicas: [{name: 'y', current: true, lag: 1}]}},
      'has a replica that lags: y, 1 operation behind',
    ],
    [
      {discard: 'new', max_msgs: 100},
      {state: {messages: 90}},
      'has 90% of its 100 messages; new messages are refused at the limit',
    ],
    [
      {retention: 'workqueue', max_bytes: 1024},
      {state: {bytes: 1024}},
      'has 100% of its 1.0 KiB; unprocessed messages are dropped at the limit',
    ],
    [
      {subjects: ['$JS.EVENT.ADVISORY.CONSUMER.MSG_TERMINATED.>'], max_msgs: 10},
      {state: {messages: 9}},
      'has 90% of its 10 messages; the oldest dead letters are dropped at the limit',
    ],
    [{max_consumers: 2}, {state: {consumer_count: 2}}, 'has all of the 2 consumers that it allows'],
    [
      {},
      {mirror: {name: 'X', active: 300e9, lag: 5}},
      'has not heard from X for 5m0s, 5 messages behind',
    ],
    [{}, {mirror: {name: 'X', active: -1, lag: 1}}, 'has never heard from X, 1 message behind'],
    [{}, {mirror: {name: 'X', error: {description: 'no route'}}}, 'cannot copy from X: no route'],
    [{}, {state: {lost: {msgs: [1, 2], bytes: 5}}}, 'has lost 2 messages from its storage'],
  ])('%j %j', (config, rest, warning) => expect(warnings(config, rest)).toEqual([`A ${warning}`]))
})

const subjects = (count: number) =>
  Array.from({length: count}, (_, i) => ({name: `s.${i}`, messages: i}))

describe('renderSubjects', () => {
  test('fills the columns downward', () => {
    const rows = String(renderSubjects('T', subjects(7), 80)).split('\n')
    const cells = rows.map((row) => [...row.matchAll(/s\.\d/g)].join(' ')).filter(Boolean)
    expect(cells).toEqual(['s.0 s.3 s.6', 's.1 s.4', 's.2 s.5'])
  })

  test('has as many columns as fit', () => {
    const wide = [
      {name: 'a'.repeat(30), messages: 1},
      {name: 'b', messages: 2},
    ]
    expect(String(renderSubjects('T', wide, 80)).match(/Count/g)).toHaveLength(1)
    expect(String(renderSubjects('T', wide, 90)).match(/Count/g)).toHaveLength(2)
  })

  test('shows a long list in one column', () => {
    const lines = String(renderSubjects('T', subjects(2000), 80)).split('\n')
    expect(lines.filter((line) => line.startsWith('s.'))).toHaveLength(2000)
  })
})
