import {describe, expect, test} from 'vitest'
import type {ConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {localTime} from '#core/output/human.ts'
import {renderConsumerInfo, renderConsumerState} from '#topics/consumer/info.ts'
import {renderConsumerReport} from '#topics/consumer/report.ts'
import {renderConsumers} from '#topics/consumer/table.ts'

const info = (config: object, rest: object = {}) =>
  ({name: 'C', stream_name: 'S', config, ts: '2026-11-21T12:00:00Z', ...rest}) as ConsumerInfo
/** Returns the text after a label, or undefined if the output does not contain the label. */
const value = (text: string, label: string) => new RegExp(`^ +${label}: (.*)$`, 'm').exec(text)?.[1]
const shown = (label: string, config: object, rest: object = {}) =>
  value(renderConsumerInfo(info(config, rest)), label)

describe('renderConsumerInfo', () => {
  test('shows a pause that has passed', () => {
    const pause_until = '2026-11-21T11:00:00Z'
    const passed = `${localTime(pause_until)} (passed)`
    expect(shown('Paused Until Deadline', {pause_until}, {pause_remaining: 0})).toBe(passed)
    expect(shown('Paused Until', {pause_until})).toBeUndefined()
    expect(shown('Paused Until Deadline', {pause_until: '0001-01-01T00:00:00Z'})).toBeUndefined()
  })

  test('shows a pause that lasts', () => {
    const paused = {paused: true, pause_remaining: 93_600e9}
    for (const label of ['Paused Until Deadline', 'Paused Until']) {
      expect(shown(label, {pause_until: '2026-11-22T14:00:00Z'}, paused)).toMatch(
        /^2026-11-2\d .* \(26h0m0s remaining\)$/,
      )
    }
  })

  test('shows the settings for pull requests, but not for a push consumer', () => {
    const config = {inactive_threshold: 129_600e9, max_waiting: 512}
    expect(shown('Inactive Threshold', config)).toBe('1d12h0m0s')
    expect(shown('Max Waiting Pulls', config)).toBe('512')
    expect(shown('Waiting Pulls', config)).toBe('0 of maximum 512')
    expect(shown('Waiting Pulls', {}, {num_waiting: 1234})).toBe('1,234 of unlimited')

    for (const label of ['Inactive Threshold', 'Max Waiting Pulls', 'Waiting Pulls']) {
      expect(shown(label, {...config, deliver_subject: 'x'})).toBeUndefined()
    }
  })

  test.each<[object, string]>([
    [{deliver_policy: 'last_per_subject'}, 'Last Per Subject'],
    [
      {deliver_policy: 'by_start_sequence', opt_start_seq: 9223372036854775807n},
      'From Sequence 9223372036854775807',
    ],
    [
      {deliver_policy: 'by_start_time', opt_start_time: '2026-11-21T20:19:28.581136498Z'},
      'Since 2026-11-21 20:19:28.581136498 +0000 UTC',
    ],
    [
      {deliver_policy: 'by_start_time', opt_start_time: '2026-11-21T20:19:28-05:00'},
      'Since 2026-11-22 01:19:28 +0000 UTC',
    ],
  ])('shows the start position: %#', (config, text) =>
    expect(shown('Deliver Policy', config)).toBe(text),
  )

  test('omits acknowledgements if the consumer does not use them', () => {
    const text = renderConsumerInfo(info({ack_policy: 'none', ack_wait: 30e9}))
    expect(text).not.toMatch(/Ack Wait|Acknowledgment Floor|Outstanding Acks|Redelivered/)
  })
})

test('renderConsumerState shows the progress, with times relative to the clock of the server', () => {
  const state = {
    delivered: {consumer_seq: 1234, stream_seq: 2000, last_active: '2026-11-21T11:59:59.5Z'},
    ack_floor: {consumer_seq: 1000, stream_seq: 1100},
    num_ack_pending: 7,
    num_redelivered: 1,
    num_pending: 12_345,
    push_bound: true,
  }

  const text = renderConsumerState(
    info({deliver_subject: 'x', deliver_group: 'g', max_ack_pending: 1000}, state),
  )
  expect(text).toBe(`State for Consumer S > C created unknown

State:

  Last Delivered Message: Consumer sequence: 1,234 Stream sequence: 2,000 Last delivery: 500ms ago
    Acknowledgment Floor: Consumer sequence: 1,000 Stream sequence: 1,100
        Outstanding Acks: 7 out of maximum 1,000
    Redelivered Messages: 1
    Unprocessed Messages: 12,345
         Active Interest: Active using Queue Group g`)
})

describe('tables of consumers', () => {
  const list = [
    info(
      {ack_policy: 'explicit', ack_wait: 75e9},
      {
        num_ack_pending: 3,
        num_pending: 12_345,
        ack_floor: {stream_seq: 1234},
        cluster: {name: 'c', leader: 'n2'},
      },
    ),
    info(
      {deliver_subject: 'x', ack_policy: 'none', metadata: {'_nats.req.level': '2'}},
      {name: 'D'},
    ),
  ]

  const messages = new Map([['S', 20_000]])
  const rows = (table: unknown) =>
    String(table)
      .split('\n')
      .filter((line) => /^│ [CD] /.test(line))
      .map((line) => line.split('│').slice(1, -1))

  test('right-align their numbers', () => {
    expect(rows(renderConsumers(list)).map((row) => row.slice(3, 5))).toEqual([
      ['           3 ', '      12,345 '],
      ['           0 ', '           0 '],
    ])

    const report = renderConsumerReport(list, {title: 'S', messages, raw: true})
    expect(rows(report).map((row) => row.slice(3, 9))).toEqual([
      [
        '    1m15s ',
        '           3 ',
        '           0 ',
        '       12345 ',
        '      1234 ',
        '         0 ',
      ],
      [
        '       0s ',
        '           0 ',
        '           0 ',
        '           0 ',
        '         0 ',
        '         2 ',
      ],
    ])
  })

  test('show percentages of the messages, except with raw numbers', () => {
    const report = renderConsumerReport(list, {title: 'S', messages})
    expect(rows(report).map((row) => row.slice(6, 10).map((cell) => cell.trim()))).toEqual([
      ['12,345 / 61%', '1,234', '0', 'n2*'],
      ['0', '0', '2', ''],
    ])
  })
})
