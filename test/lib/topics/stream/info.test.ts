import {describe, expect, test} from 'vitest'
import {readStreamInfo} from '#core/jetstream/api/streams.ts'
import {renderStreamInfo, renderStreamState} from '#topics/stream/info.ts'

const show = (config: object, rest: object = {}) =>
  renderStreamInfo(
    readStreamInfo({config: {name: 'A', ...config}, ts: '2026-11-21T12:00:00Z', ...rest} as never),
  )
/** The rows of a section, without its title and their indentation. */
const section = (text: string, title: string) =>
  text
    .split(`\n${title}:\n\n`)[1]!
    .split(/\n\n(?=\w)/)[0]!
    .split('\n')
    .map((line) => line.trim())

describe('renderStreamInfo', () => {
  test('has its sections and rows in the order of the Go client', () => {
    const full = show(
      {
        description: 'd',
        subjects: ['a1', 'a2'],
        storage: 'file',
        persist_mode: 'async',
        compression: 's2',
        sealed: true,
        first_seq: 7,
        placement: {cluster: 'C', tags: ['t', 'u']},
        metadata: {z: '1', a: '2'},
        mirror: {name: 'M'},
      },
      {
        cluster: {name: 'C', leader: 'n1'},
        mirror: {name: 'M', active: -1},
        sources: [{name: 'S', active: -1}],
      },
    )

    expect(full.match(/^[A-Z].*/gm)).toEqual([
      'Information for Stream A created unknown',
      'Options:',
      'Limits:',
      'Metadata:',
      'Replication:',
      'Cluster Information:',
      'Mirror Information:',
      'Source Information:',
      'State:',
    ])

    expect(
      full
        .split('\n\n')[1]!
        .split('\n')
        .map((line) => line.trim()),
    ).toEqual([
      'Description: d',
      'Subjects: a1, a2',
      'Replicas: 1',
      'Sealed: true',
      'Storage: File',
      'Persistence Mode: Async',
      'Compression: S2 Compression',
      'First Sequence: 7',
      'Placement Cluster: C',
      'Placement Tags: t, u',
    ])
    expect(section(full, 'Metadata')).toEqual(['a: 2', 'z: 1'])
    expect(full.endsWith('Active Consumers: 0')).toBe(true)
  })

  test('shows a duplicate window of a mirror as well', () => {
    expect(section(show({mirror: {name: 'M'}}), 'Options')).toContain('Duplicate Window: 0s')
    expect(section(show({duplicate_window: 90e9}), 'Options')).toContain('Duplicate Window: 1m30s')
  })

  test('shows sources sorted by name, with their start, filters and transforms', () => {
    const text = show(
      {
        sources: [
          {name: 'S3', external: {api: '$JS.x.API', deliver: 'dd'}},
          {name: 'S2', opt_start_time: '2026-01-02T04:04:05.123456789+01:00'},
          {name: 'S1', opt_start_seq: 1234},
        ],
      },
      {
        sources: [
          {
            name: 'S3',
            active: -1,
            external: {api: '$JS.x.API', deliver: 'dd'},
            error: {err_code: 10059, description: 'no route'},
          },
          {
            name: 'S2',
            lag: 1234,
            active: 1_500_000_000,
            subject_transforms: [{src: 'a', dest: 'x'}, {src: 'b'}],
          },
          {name: 'S1', lag: 0, active: 0, subject_transforms: [{src: '', dest: 'x.>'}]},
          {name: 'S0', filter_subject: 'a.*'},
        ],
      },
    )

    expect(section(text, 'Replication')).toEqual([
      'Sources: S1, Start Seq: 1,234',
      'S2, Start Time: 2026-01-02 03:04:05.123456789 +0000 UTC',
      'S3, API Prefix: $JS.x.API, Delivery Prefix: dd',
    ])

    expect(section(text, 'Source Information')).toEqual([
      'Stream Name: S0',
      'Subject Filter: a.*',
      'Lag: 0',
      'Last Seen: never',
      '',
      'Stream Name: S1',
      'Subject Filter and Transform: > to x.>',
      'Lag: 0',
      'Last Seen: never',
      '',
      'Stream Name: S2',
      'Subject Filters and Transforms: a to x',
      'b untransformed',
      'Lag: 1,234',
      'Last Seen: 1.50s',
      '',
      'Stream Name: S3',
      'Lag: 0',
      'Last Seen: never',
      'Ext. API Prefix: $JS.x.API',
      'Ext. Delivery Prefix: dd',
      'Error: no route (10059)',
    ])
  })

  test('shows the cluster with times relative to the clock of the server', () => {
    const replicas = [
      {name: 'n2', current: true, active: 123_400_000},
      {name: 'n3', current: false, lag: 1},
      {name: 'n4', current: false, offline: true, active: 9223372036854775807n, lag: 1234},
    ]

    const cluster = {
      name: 'C',
      raft_group: 'S-R3F',
      leader: 'n1',
      leader_since: '2026-11-21T11:59:58.5Z',
      replicas,
    }

    expect(section(show({}, {cluster}), 'Cluster Information')).toEqual([
      'Name: C',
      'Cluster Group: S-R3F',
      'Leader: n1 (1.50s)',
      'Replica: n2, current, seen 123ms ago',
      'Replica: n3, outdated, not seen, 1 operation behind',
      'Replica: n4, outdated, OFFLINE, not seen, 1,234 operations behind',
    ])
  })
})

describe('renderStreamState', () => {
  test('shows only the state, with lost messages before the sequences', () => {
    const state = {
      messages: 1234,
      bytes: 10_199,
      first_seq: 5,
      last_seq: 2000,
      num_deleted: 7,
      num_subjects: 3,
      consumer_count: 2,
      lost: {msgs: [1, 2], bytes: 20},
    }

    const metadata = {'_nats.ver': '2.15.1', '_nats.level': '5', '_nats.req.level': '2'}
    const alternates = [
      {name: 'LONG', cluster: 'C1'},
      {name: 'A', domain: 'D'},
    ]
    const text = renderStreamState(
      readStreamInfo({config: {name: 'A', metadata}, state, alternates} as never),
    )

    expect(text).toBe(`State for Stream A created unknown

State:

        Host Version: 2.15.1
  Required API Level: 2 hosted at level 5
            Messages: 1,234
               Bytes: 10 KiB
       Lost Messages: 2 (20 B)
      First Sequence: 5
       Last Sequence: 2,000
    Deleted Messages: 7
    Active Consumers: 2
  Number of Subjects: 3
          Alternates: LONG: Cluster: C1
                         A: Domain: D`)
  })
})
