import {describe, expect, test} from 'vitest'
import {refuseContradictions} from '#core/flags/usage.ts'
import type {ConsumerConfig} from '#core/jetstream/api/consumers.ts'
import {SILENT} from '#core/output/reporter.ts'
import {buildConsumer, defaultConsumerConfig} from '#topics/consumer/config/build.ts'
import {type ConsumerOptions, contradictions} from '#topics/consumer/config/flags.ts'

const NOW = new Date('2026-11-21T21:18:45.500Z')
const SECOND = 1e9
const add = (options: ConsumerOptions) => {
  refuseContradictions(options, contradictions)
  return buildConsumer(SILENT, defaultConsumerConfig(options), options, NOW)
}

/** Returns the fields of `config` that differ from `base`. Removed fields are undefined. */
function changes(base: ConsumerConfig, config: ConsumerConfig): ConsumerConfig {
  const fields = [...new Set([...Object.keys(base), ...Object.keys(config)])]
  const same = (field: string) => JSON.stringify(base[field]) === JSON.stringify(config[field])
  return Object.fromEntries(
    fields.filter((field) => !same(field)).map((field) => [field, config[field]]),
  )
}
const group = (policy: string, ...groups: string[]) => ({
  priority_policy: policy,
  priority_groups: groups,
})

describe('a new consumer', () => {
  test('is a pull consumer with acknowledgements, or a push consumer without', () => {
    const common = {
      deliver_policy: 'all',
      max_deliver: -1,
      replay_policy: 'instant',
      num_replicas: 0,
    }
    expect(add({pull: true})).toEqual({...common, ack_policy: 'explicit'})

    expect(add({target: 'my.target'})).toEqual({
      ...common,
      ack_policy: 'none',
      deliver_subject: 'my.target',
    })
  })

  test.each<[ConsumerOptions, ConsumerConfig]>([
    [{ack: 'none'}, {ack_policy: 'none'}],
    [{deliver: 'all'}, {}],
    [{deliver: 'new'}, {deliver_policy: 'new'}],
    [{deliver: 'next'}, {deliver_policy: 'new'}],
    [{deliver: 'last'}, {deliver_policy: 'last'}],
    [{deliver: 'subject'}, {deliver_policy: 'last_per_subject', filter_subject: '>'}],
    [
      {deliver: 'last_per_subject', filter: ['a', 'b']},
      {deliver_policy: 'last_per_subject', filter_subjects: ['a', 'b']},
    ],
    [{deliver: '5'}, {deliver_policy: 'by_start_sequence', opt_start_seq: 5}],
    [
      {deliver: '1h'},
      {deliver_policy: 'by_start_time', opt_start_time: '2026-11-21T20:18:45.500Z'},
    ],
    [
      {deliver: '1d'},
      {deliver_policy: 'by_start_time', opt_start_time: '2026-11-20T21:18:45.500Z'},
    ],
    [
      {deliver: '2026-01-02T03:04:05+01:00'},
      {deliver_policy: 'by_start_time', opt_start_time: '2026-01-02T02:04:05Z'},
    ],
    [{filter: ['orders.new']}, {filter_subject: 'orders.new'}],
    [{filter: ['orders.new', 'orders.old']}, {filter_subjects: ['orders.new', 'orders.old']}],
    [{filter: ['orders.new,orders.old']}, {filter_subjects: ['orders.new', 'orders.old']}],
    [{'max-deliver': 0}, {max_deliver: 0}],
    [{'max-pending': -1}, {max_ack_pending: -1}],
    [
      {'max-waiting': 10, 'max-pull-batch': 10},
      {max_waiting: 10, max_batch: 10},
    ],
    [
      {'max-pull-expire': 60 * SECOND, 'max-pull-bytes': 2 ** 33},
      {max_expires: 60 * SECOND, max_bytes: 8589934592},
    ],
    [{sample: 50}, {sample_freq: '50'}],
    [{wait: 90 * SECOND}, {ack_wait: 90 * SECOND}],
    [{metadata: ['a=b', 'c:d=e', 'f=']}, {metadata: {a: 'b', c: 'd=e', f: ''}}],
    [{pause: '1h'}, {pause_until: '2026-11-21T22:18:45.500Z'}],
    [{pause: '2030-01-01 00:00:00Z'}, {pause_until: '2030-01-01T00:00:00.000Z'}],
    [{'pinned-groups': ['g1', 'g2']}, group('pinned_client', 'g1', 'g2')],
    [
      {'pinned-groups': ['g1'], 'pinned-ttl': 60 * SECOND},
      {...group('pinned_client', 'g1'), priority_timeout: 60 * SECOND},
    ],
    [{'overflow-groups': ['g1']}, group('overflow', 'g1')],
    [{'prioritized-groups': ['g1']}, group('prioritized', 'g1')],
    [
      {backoff: 'linear', 'backoff-steps': 3, 'backoff-min': SECOND, 'backoff-max': 10 * SECOND},
      {max_deliver: 4, backoff: [SECOND, 4 * SECOND, 7 * SECOND]},
    ],
    [
      {backoff: 'linear', 'backoff-steps': 3, 'max-deliver': 9},
      {max_deliver: 9, backoff: [60 * SECOND, 440 * SECOND, 820 * SECOND]},
    ],
    [
      {
        backoff: 'linear',
        'backoff-steps': 2,
        'backoff-min': 600 * SECOND,
        'backoff-max': 60 * SECOND,
      },
      {max_deliver: 3, backoff: [60 * SECOND, 330 * SECOND]},
    ],
  ])('%j', (options, expected) => {
    expect(changes(add({}), add(options))).toEqual(expected)
  })

  test.each<[ConsumerOptions, string]>([
    [{pull: true, target: 'a'}, '--pull and --target contradict each other'],
    [{bps: 1000}, '--bps is for push consumers'],
    [{'deliver-group': 'g'}, '--deliver-group is for push consumers'],
    [{pull: true, 'deliver-group': 'g'}, '--pull and --deliver-group contradict each other'],
    [
      {pull: true, 'flow-control': true, heartbeat: SECOND},
      '--pull and --heartbeat contradict each other',
    ],
    [{target: 't', 'max-waiting': 5}, '--target and --max-waiting contradict each other'],
    [{target: 't', 'max-pull-batch': 5}, '--target and --max-pull-batch contradict each other'],
    [{target: 't', 'max-pull-bytes': 5}, '--target and --max-pull-bytes contradict each other'],
    [{target: 't', 'max-pull-expire': 5}, '--target and --max-pull-expire contradict each other'],
    [{target: 't', 'pinned-groups': ['g']}, '--target and --pinned-groups contradict each other'],
    [
      {target: 't', 'overflow-groups': ['g']},
      '--target and --overflow-groups contradict each other',
    ],
    [
      {target: 't', 'prioritized-groups': ['g']},
      '--target and --prioritized-groups contradict each other',
    ],
    [{heartbeat: 5 * SECOND}, '--heartbeat is for push consumers'],
    [{'flow-control': true}, '--flow-control is for push consumers'],
    [
      {'pinned-groups': ['a'], 'overflow-groups': ['b']},
      '--pinned-groups and --overflow-groups contradict each other',
    ],
    [{'pinned-ttl': SECOND}, '--pinned-ttl needs --pinned-groups'],
    [{backoff: 'linear', wait: SECOND}, '--wait and --backoff contradict each other'],
    [{'backoff-steps': 3}, '--backoff-steps needs --backoff linear'],
    [{backoff: 'linear', 'backoff-steps': 0}, '--backoff-steps must be at least 1'],
    [{deliver: '0'}, '--deliver: "0" is not a valid start position'],
    [{deliver: '-1'}, '--deliver: "-1" is not a valid start position'],
    [{deliver: 'foo'}, '--deliver: "foo" is not a valid start position'],
    [{metadata: ['a']}, '--metadata: "a" is not KEY=VALUE'],
    [{pause: '2030-02-30'}, '"2030-02-30" is not a valid duration or time for the pause'],
    [{pause: '-1h'}, '"-1h" is not a valid duration or time for the pause'],
    [{deliver: '-1h'}, '--deliver: "-1h" is not a valid start position'],
    [{filter: [',']}, '--filter: "," names nothing'],
    [{'pinned-groups': [' , ']}, '--pinned-groups: " , " names nothing'],
  ])('refuses %j', (options, message) => {
    expect(() => add(options)).toThrow(message)
  })
})

describe('a change of a consumer', () => {
  const present: ConsumerConfig = {
    durable_name: 'C',
    name: 'C',
    description: 'old',
    deliver_policy: 'by_start_sequence',
    opt_start_seq: 5,
    ack_policy: 'explicit',
    ack_wait: SECOND,
    max_deliver: 7,
    backoff: [SECOND, 2 * SECOND],
    max_ack_pending: 9,
    filter_subjects: ['a', 'b'],
    sample_freq: '7',
    headers_only: true,
    num_replicas: 3,
    metadata: {k: 'v', '_nats.level': '5'},
    a_field_of_the_future: {deep: [1]},
  }

  const edit = (options: ConsumerOptions) =>
    changes(present, buildConsumer(SILENT, present, options, NOW))

  test.each<[ConsumerOptions, ConsumerConfig]>([
    [{}, {}],
    [{description: ''}, {description: ''}],
    [{'max-deliver': -1}, {max_deliver: -1}],
    [{'max-pending': 0}, {max_ack_pending: 0}],
    [{'headers-only': false}, {headers_only: false}],
    [{sample: 0}, {sample_freq: ''}],
    [{filter: ['c']}, {filter_subject: 'c', filter_subjects: undefined}],
    [{metadata: ['z=1']}, {metadata: {'_nats.level': '5', z: '1'}}],
    [{backoff: 'none'}, {backoff: undefined}],
    [
      {backoff: 'none', wait: 5 * SECOND},
      {backoff: undefined, ack_wait: 5 * SECOND},
    ],
    [{backoff: 'linear', 'backoff-steps': 1}, {backoff: [60 * SECOND]}],
    [{deliver: 'new'}, {deliver_policy: 'new', opt_start_seq: undefined}],
  ])('%j changes nothing else', (options, expected) => {
    expect(edit(options)).toEqual(expected)
  })

  test('cannot change the wait of a backoff', () => {
    expect(() => edit({wait: 5 * SECOND})).toThrow(
      '--wait and the backoff of this consumer contradict each other',
    )
  })

  test('can turn a pull consumer into a push consumer, and back', () => {
    const pull = {...defaultConsumerConfig({}), max_waiting: 512}
    const options = {
      target: 't',
      'deliver-group': 'g',
      'flow-control': true,
      heartbeat: SECOND,
      bps: 9,
    }

    const push = buildConsumer(SILENT, pull, options, new Date())
    const fields = {
      deliver_subject: 't',
      deliver_group: 'g',
      flow_control: true,
      idle_heartbeat: SECOND,
    }
    expect(changes(pull, push)).toEqual({...fields, rate_limit_bps: 9, max_waiting: undefined})

    const {max_waiting: _, ...rest} = pull
    expect(buildConsumer(SILENT, push, {pull: true}, new Date())).toEqual(rest)
    expect(() => buildConsumer(SILENT, push, {'max-pull-batch': 5}, new Date())).toThrow(
      '--max-pull-batch is for pull consumers',
    )
  })
})
