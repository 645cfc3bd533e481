import {describe, expect, test} from 'vitest'
import {refuseContradictions} from '#core/flags/usage.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {defaultStreamConfig} from '#core/jetstream/config/stream-fields.ts'
import {buildStream, contradictions, type StreamOptions} from '#topics/stream/config/flags.ts'

/** A configuration with an unknown field. */
const existing: StreamConfig = {
  name: 'ORDERS',
  subjects: ['orders.>'],
  retention: 'limits',
  max_msgs: -1,
  max_age: 3_600_000_000_000,
  num_replicas: 3,
  placement: {cluster: 'C1', tags: ['ssd']},
  republish: {src: 'a', dest: 'b'},
  metadata: {team: 'shop', '_nats.ver': '2.15.1', '_nats.level': '5'},
  from_the_future: {deep: [1, {x: null}]},
}
const edit = (options: StreamOptions) => {
  refuseContradictions(options, contradictions)
  return buildStream(existing, options)
}

describe('defaultStreamConfig', () => {
  test('has the defaults of the Go client', () => {
    expect(
      JSON.parse(JSON.stringify(buildStream(defaultStreamConfig('TMP'), {subjects: ['tmp.>']}))),
    ).toEqual({
      name: 'TMP',
      subjects: ['tmp.>'],
      retention: 'limits',
      max_consumers: -1,
      max_msgs_per_subject: -1,
      max_msgs: -1,
      max_bytes: -1,
      max_age: 0,
      max_msg_size: -1,
      storage: 'file',
      discard: 'old',
      num_replicas: 1,
      sealed: false,
      deny_delete: false,
      deny_purge: false,
      allow_rollup_hdrs: false,
      allow_direct: true,
      mirror_direct: false,
      consumer_limits: {},
    })
  })
})

describe('buildStream', () => {
  test.each<[StreamOptions, object]>([
    [{subjects: ['a,b', 'c d', ' e ,']}, {subjects: ['a', 'b', 'c', 'd', 'e']}],
    [{storage: 'm'}, {storage: 'memory'}],
    [{storage: 'f'}, {storage: 'file'}],
    [{retention: 'work'}, {retention: 'workqueue'}],
    [{retention: 'workq'}, {retention: 'workqueue'}],
    [{retention: 'interest'}, {retention: 'interest'}],
    [{ack: false}, {no_ack: true}],
    [{ack: true}, {no_ack: false}],
    [{'max-age': 5_400_000_000_000}, {max_age: 5_400_000_000_000}],
    [
      {'max-msgs': -1, 'max-bytes': 0},
      {max_msgs: -1, max_bytes: 0},
    ],
    [{'max-bytes': 2 ** 41}, {max_bytes: 2 ** 41}],
    [{'first-sequence': 100}, {first_seq: 100}],
    [
      {'allow-batch': true, 'allow-fast': false},
      {allow_atomic: true, allow_batched: false},
    ],
    [
      {'allow-counter': true, 'allow-schedules': true},
      {allow_msg_counter: true, allow_msg_schedules: true},
    ],
    [
      {'subject-del-markers-ttl': 1_000_000_000, 'allow-msg-ttl': true},
      {subject_delete_marker_ttl: 1e9, allow_msg_ttl: true},
    ],
    [
      {'persist-mode': 'async', compression: 's2'},
      {persist_mode: 'async', compression: 's2'},
    ],
    [{'limit-consumer-inactive': 1e9}, {consumer_limits: {inactive_threshold: 1e9}}],
    [{'limit-consumer-max-pending': 5}, {consumer_limits: {max_ack_pending: 5}}],
    [{tag: ['x', 'y']}, {placement: {cluster: 'C1', tags: ['x', 'y']}}],
    [
      {metadata: ['a=b=c', 'd:']},
      {metadata: {a: 'b=c', d: '', '_nats.ver': '2.15.1', '_nats.level': '5'}},
    ],
    [{'republish-headers': true}, {republish: {src: 'a', dest: 'b', headers_only: true}}],
    [{'republish-destination': 'c'}, {republish: {src: 'a', dest: 'c'}}],
    [
      {'transform-source': 'a.*', 'transform-destination': 'b.*'},
      {subject_transform: {src: 'a.*', dest: 'b.*'}},
    ],
    [
      {source: ['A', '{"name":"B","opt_start_seq":5}']},
      {sources: [{name: 'A'}, {name: 'B', opt_start_seq: 5}]},
    ],
  ])('%j changes %j and nothing else', (options, changes) => {
    expect(edit(options)).toEqual({...existing, ...changes})
  })

  test('removes settings', () => {
    const {republish: _, ...rest} = existing
    expect(edit({'no-republish': true})).toEqual(rest)
    expect(
      buildStream({...existing, subjects: [], mirror: {name: 'X'}}, {'no-mirror': true}),
    ).not.toHaveProperty('mirror')
  })

  test.each<[StreamOptions, string]>([
    [
      {'transform-source': 'a'},
      '--transform-source and --transform-destination must be used together',
    ],
    [
      {'transform-destination': 'a'},
      '--transform-source and --transform-destination must be used together',
    ],
    [{mirror: 'X', source: ['Y']}, '--mirror and --source contradict each other'],
    [{mirror: 'X', subjects: ['a']}, '--mirror and --subjects contradict each other'],
    [{mirror: 'X'}, 'a mirror cannot have subjects'],
    [{mirror: 'X', 'no-mirror': true}, '--mirror and --no-mirror contradict each other'],
    [
      {'no-transform': true, 'transform-source': 'a'},
      '--no-transform and --transform-source contradict each other',
    ],
    [
      {mirror: '{"nam":"X"}'},
      '--mirror: the JSON needs a "name" field with the name of the stream',
    ],
    [{source: ['{bad']}, '--source is not JSON'],
    [{metadata: ['a']}, '"a" is not KEY=VALUE'],
    [{subjects: [',', ' ']}, '--subjects: "," " " names nothing'],
  ])('refuses %j', (options, message) => expect(() => edit(options)).toThrow(message))
})
