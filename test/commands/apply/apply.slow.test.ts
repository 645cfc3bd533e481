import {mkdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, describe, expect, test} from 'vitest'
import {parse} from 'yaml'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import type {Fields} from '#core/jetstream/config/fields.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {startHoldingProxy} from '#support/proxies/hold.ts'
import type {Client} from '#support/servers/client.ts'
import {connectTo} from '#support/servers/client.ts'
import {
  accountsConfig,
  createAccountPicker,
  startServer,
  type TestServer,
} from '#support/servers/server.ts'

const SECOND = 1e9

/**
 * Streams with all fields, by the version that introduced them, in the order in which they can be
 * created.
 */
const STREAMS: [since: string, config: object][] = [
  ['2.9', {name: 'PLAIN', subjects: ['plain', 'other']}],
  [
    '2.9',
    {
      name: 'LIMITS',
      subjects: ['a.>', 'b.*'],
      description: 'costs ${5}',
      storage: 'memory',
      discard: 'new',
      max_msgs: 10_000,
      max_msgs_per_subject: 5,
      max_bytes: 10 * 2 ** 30,
      max_age: 3600 * SECOND,
      max_msg_size: 1000,
      max_consumers: 5,
      duplicate_window: 7 * SECOND,
      discard_new_per_subject: true,
      no_ack: true,
      num_replicas: 1,
      deny_delete: true,
      deny_purge: true,
      allow_rollup_hdrs: false,
      allow_direct: false,
    },
  ],
  ['2.9', {name: 'QUEUE', subjects: ['queue'], retention: 'workqueue', allow_rollup_hdrs: true}],
  [
    '2.9',
    {
      name: 'INTEREST',
      subjects: ['interest'],
      retention: 'interest',
      republish: {src: 'interest', dest: 'again', headers_only: true},
    },
  ],
  ['2.9', {name: 'MIRROR', mirror: {name: 'PLAIN', opt_start_seq: 3}, mirror_direct: true}],
  [
    '2.9',
    {
      name: 'SOURCED',
      sources: [
        {name: 'PLAIN'},
        {name: 'LIMITS', filter_subject: 'a.x', opt_start_time: '2026-01-02T03:04:05.000000006Z'},
      ],
    },
  ],
  [
    '2.9',
    {
      name: 'FOREIGN',
      mirror: {name: 'OTHER', external: {api: '$JS.hub.API', deliver: 'hub.deliver'}},
    },
  ],
  [
    '2.10',
    {
      name: 'TEN',
      subjects: ['ten.>'],
      compression: 's2',
      first_seq: 1000,
      metadata: {owner: 'billing', version: '1.0'},
      subject_transform: {src: 'ten.*', dest: 'eleven.{{wildcard(1)}}'},
      placement: {cluster: 'east', tags: ['ssd']},
      consumer_limits: {inactive_threshold: 60 * SECOND, max_ack_pending: 50},
    },
  ],
  [
    '2.10',
    {
      name: 'MAPPED',
      sources: [{name: 'TEN', subject_transforms: [{src: 'eleven.>', dest: 'mapped.>'}]}],
    },
  ],
  ['2.10', {name: 'SEALED', subjects: ['sealed'], sealed: true}],
  [
    '2.11',
    {
      name: 'TTL',
      subjects: ['ttl'],
      allow_msg_ttl: true,
      subject_delete_marker_ttl: 60 * SECOND,
      allow_rollup_hdrs: true,
    },
  ],
  [
    '2.12',
    {
      name: 'BATCH',
      subjects: ['batch'],
      allow_atomic: true,
      allow_msg_schedules: true,
      allow_msg_ttl: true,
    },
  ],
  ['2.12', {name: 'COUNTER', subjects: ['counter'], allow_msg_counter: true}],
  ['2.12', {name: 'ASYNC', subjects: ['async'], persist_mode: 'async'}],
  ['2.14', {name: 'FAST', subjects: ['fast'], allow_batched: true}],
]

/** Consumers of the stream PLAIN. */
const CONSUMERS: [since: string, config: object][] = [
  ['2.9', {durable_name: 'PULL', ack_policy: 'explicit'}],
  [
    '2.9',
    {
      durable_name: 'ALL_OPTIONS',
      ack_policy: 'all',
      deliver_policy: 'by_start_sequence',
      opt_start_seq: 5,
      description: 'x',
      ack_wait: 90 * SECOND,
      max_deliver: 9,
      filter_subject: 'plain',
      replay_policy: 'original',
      sample_freq: '50',
      max_ack_pending: 7,
      max_waiting: 9,
      headers_only: true,
      max_batch: 3,
      max_expires: 5 * SECOND,
      max_bytes: 4096,
      inactive_threshold: 86_400 * SECOND,
      num_replicas: 1,
      mem_storage: true,
    },
  ],
  [
    '2.9',
    {
      durable_name: 'BACKOFF',
      ack_policy: 'explicit',
      backoff: [SECOND, 5 * SECOND],
      max_deliver: 3,
    },
  ],
  [
    '2.9',
    {
      durable_name: 'SINCE',
      ack_policy: 'none',
      deliver_policy: 'by_start_time',
      opt_start_time: '2026-01-02T03:04:05Z',
    },
  ],
  [
    '2.9',
    {
      durable_name: 'PUSH',
      ack_policy: 'none',
      deliver_subject: 'd',
      deliver_group: 'g',
      rate_limit_bps: 100_000,
    },
  ],
  [
    '2.9',
    {
      durable_name: 'FLOW',
      ack_policy: 'explicit',
      deliver_subject: 'e',
      flow_control: true,
      idle_heartbeat: 5 * SECOND,
    },
  ],
  [
    '2.10',
    {
      durable_name: 'FILTERS',
      ack_policy: 'explicit',
      filter_subjects: ['plain', 'other'],
      metadata: {a: 'b'},
    },
  ],
  ['2.11', {durable_name: 'PAUSED', ack_policy: 'explicit', pause_until: '2100-01-02T03:04:05Z'}],
  [
    '2.11',
    {
      durable_name: 'PINNED',
      ack_policy: 'explicit',
      priority_policy: 'pinned_client',
      priority_groups: ['a'],
      priority_timeout: 60 * SECOND,
    },
  ],
]

/** Names, and fields that users do not set. */
const NOT_COVERED = ['name', 'direct', 'sourcing']

test.each<[Fields, [string, object][]]>([
  [STREAM_FIELDS, STREAMS],
  [CONSUMER_FIELDS, CONSUMERS],
])('the configurations in this file have all fields', (fields, configs) => {
  const used = configs.flatMap(([, config]) => Object.keys(config))
  expect(
    Object.keys(fields).filter((name) => !used.includes(name) && !NOT_COVERED.includes(name)),
  ).toEqual([])
})

const SERIES = {'2.9': 9, '2.10': 10, newest: 15} as const

describe.each(['2.9', '2.10', 'newest'] as const)('with nats-server %s', (version) => {
  const isKnown = ([since]: [string, object]) => Number(since.slice(2)) <= SERIES[version]
  let server: TestServer
  let client: Client

  beforeAll(async () => {
    server = await startServer({jetstream: true, version})
    client = await connectTo(server.url)
    for (const [, config] of STREAMS.filter(isKnown)) {
      const {name, sealed, ...rest} = config as {name: string; sealed?: boolean}
      await client.api(`STREAM.CREATE.${name}`, {
        name,
        retention: 'limits',
        storage: 'file',
        discard: 'old',
        ...rest,
      })
      if (sealed) await client.api(`STREAM.UPDATE.${name}`, {name, ...rest, sealed})
    }

    for (const [, config] of CONSUMERS.filter(isKnown)) {
      const {durable_name: name, filter_subject: filter} = config as {
        durable_name: string
        filter_subject?: string
      }
      const subject = `CONSUMER.CREATE.PLAIN.${name}${filter ? `.${filter}` : ''}`
      await client.api(subject, {
        stream_name: 'PLAIN',
        config: {name, deliver_policy: 'all', ...config},
      })
    }

    await server.nats.each([
      'kv add SETTINGS --history 5 --ttl 1h --max-value-size 10k --max-bucket-size 1GB --storage memory',
      'kv add NEAR --mirror SETTINGS --ttl 1h',
      'object add FILES --ttl 30d --description files',
      ...(version === '2.9' ? [] : ['kv add BOTH --source SETTINGS --compress --metadata a=b']),
      ...(version === 'newest' ? ['kv add MARKED --marker-ttl 1h'] : []),
    ])
  })

  const configurations = async () => {
    const {streams} = await client.api('STREAM.LIST')
    const {consumers} = await client.api('CONSUMER.LIST.PLAIN')
    return {
      streams: streams.map(({config}: {config: object}) => config),
      consumers: consumers
        .map(({config}: {config: object}) => config)
        .sort((a: {name: string}, b: {name: string}) => (a.name < b.name ? -1 : 1)),
    }
  }

  test('diff finds no changes after an export, and apply creates identical configurations', async () => {
    const cwd = temporaryFolder()
    expect((await server.nats('export --output all.yaml', {cwd})).code).toBe(0)
    expect(await server.nats('diff -f all.yaml', {cwd})).toMatchObject({
      stdout: 'No changes\n',
      stderr: '',
      code: 0,
    })

    const before = await configurations()
    for (const {name} of before.streams) await client.api(`STREAM.DELETE.${name}`)
    const {stderr, code} = await server.nats('apply -f all.yaml --yes', {cwd})
    expect({stderr, code}).toEqual({stderr: '', code: 0})
    expect(await configurations()).toEqual(before)
  })
})

describe('apply', () => {
  let next: ReturnType<typeof createAccountPicker>
  beforeAll(async () => {
    next = createAccountPicker(
      await startServer({config: `jetstream: enabled\n${accountsConfig(30)}`}),
    )
  })

  /** An account, and a function that writes a file for it. */
  async function repository(files: {[name: string]: string} = {}) {
    const {nats, url} = next()
    const cwd = temporaryFolder()
    const write = (name: string, text: string) => {
      mkdirSync(join(cwd, name, '..'), {recursive: true})
      writeFileSync(join(cwd, name), text)
    }

    for (const [name, text] of Object.entries(files)) write(name, text)
    return {
      ...(await connectTo(url)),
      url,
      write,
      run: (line: string, env?: Record<string, string | undefined>) => nats(line, {cwd, env}),
      json: (line: string) => nats.json(line, {cwd}),
      fails: (
        line: string,
        code: number,
        error: string,
        env?: Record<string, string | undefined>,
      ) => nats.fails(line, code, error, {cwd, env}),
      terminal: (line: string) => nats.inTerminal(line, {cwd}),
      start: (line: string) => nats.start(line, {cwd}),
    }
  }

  const ORDERS = `streams:
  - name: ORDERS
    subjects: [orders.>]
    consumers:
      - name: BILLING
        ack_wait: 1m
`

  test('does not overwrite changes made during the confirmation', async () => {
    const {run, write, json, terminal} = await repository({'a.yaml': ORDERS})
    await run('apply -f a.yaml --yes')
    write('a.yaml', ORDERS.replace('subjects', 'max_age: 1d\n    subjects'))
    const running = terminal('apply -f a.yaml')
    await running.waitFor('stdout', /Apply 1 change\?/)
    await run('stream edit ORDERS --max-age 2d --force')
    running.write('y\r')

    const {stdout, code} = await running.done
    expect(stdout).toContain('it was changed meanwhile')
    expect(code).toBe(9)
    expect((await json('stream info ORDERS')).config.max_age).toBe(2 * 86_400 * SECOND)
  })

  test('an interrupt stops after the current changes, and another run completes them', async () => {
    const names = Array.from({length: 1000}, (_, i) => `{name: S${i}, storage: memory}`)
    const {run, json, start, url} = await repository({'a.yaml': `streams: [${names.join(', ')}]`})
    const link = new URL(url)

    // Enough bytes to create some of the streams.
    const dam = await startHoldingProxy({port: Number(link.port)}, 50_000)
    link.port = new URL(dam.url).port
    const running = start(`apply -f a.yaml --yes -s ${link}`)
    await dam.filledBy(running)
    running.kill('SIGINT')
    dam.open()
    expect(await running.done).toMatchObject({
      code: 130,
      stderr: expect.stringContaining('interrupted'),
    })

    const created = await json('stream ls --names')
    expect(created.length).toBeLessThan(1000)

    const [one, other] = await Promise.all([
      run('apply -f a.yaml --yes'),
      run('apply -f a.yaml --yes'),
    ])

    // Streams that one run has created are conflicts for the other.
    for (const {code} of [one, other]) expect([0, 9]).toContain(code)
    const lines = `${one.stderr}${other.stderr}`.split('\n').filter(Boolean)
    expect(
      lines.filter((line) => !/created meanwhile|not applied|run the command again/.test(line)),
    ).toEqual([])
    expect(await json('stream ls --names')).toHaveLength(1000)
  })

  test('needs a server with stream metadata for --set', async () => {
    const {nats} = await startServer({jetstream: true, version: '2.9'})
    await nats.fails('apply -f - --set one --yes', 1, 'is too old for: --set (2.10.0)', {
      stdin: 'streams: [{name: A}]',
    })
  })

  test('a file for a context is refused in others', async () => {
    const {run, write, url, fails} = await repository({
      'a.yaml': 'context: prod\nstreams: [{name: S}]',
    })
    const other = next().url
    const home = temporaryFolder()
    const env = {HOME: home, NATS_URL: undefined}
    await run(`context add prod --server ${url}`, env)
    await run(`context add test --server ${other} --select`, env)

    await fails(
      'apply -f a.yaml --yes',
      2,
      'a.yaml:1:10: this file is for the context "prod", but "test" is in use',
      env,
    )
    await fails('apply -f a.yaml --yes', 2, 'NATS_CONTEXT prod and NATS_URL disagree', {
      ...env,
      NATS_CONTEXT: 'prod',
      NATS_URL: other,
    })

    await fails(
      `apply -f a.yaml --yes --context prod --server ${other}`,
      2,
      'no context selects the server',
      env,
    )
    expect((await run('apply -f a.yaml --yes --context prod', env)).code).toBe(0)
    expect((await run('diff -f a.yaml --context prod', env)).stdout).toBe('No changes\n')
    write('a.yaml', 'context: prod\nstreams: [{name: T}]')
    await fails('apply -f a.yaml --context prod', 2, '[prod] Apply 1 change?', env)
  })

  test('the workflows in the manual show, apply and detect changes', async () => {
    const pages = ['guides/apply.md', 'contributing/install-from-release.md']
    const text = pages.map((page) => readFileSync(join(ROOT, 'docs', page), 'utf8')).join('\n')
    const blocks = [...text.matchAll(/```yaml\n(.*?)```/gs)].map(([, block]) => parse(block!))
    const github = blocks.find(({jobs}) => jobs)
    const gitlab = blocks.find(({drift}) => drift)
    const steps: {run?: string; if?: string}[] = github.jobs.nats.steps

    const stepOf = (event: string) => steps.find((step) => step.if?.includes(event))!.run!
    const {nats} = next()
    for (const lines of [
      ['pull_request', 'push', 'schedule'].map(stepOf),
      [gitlab.diff, gitlab.apply, gitlab.drift].map(({script}) => script.join('\n')),
    ]) {
      const cwd = temporaryFolder()
      mkdirSync(join(cwd, 'nats'))
      writeFileSync(join(cwd, 'nats', 'orders.yaml'), ORDERS)
      const shell = (line: string) => nats.shell(`set -e; ${line}`, {cwd})
      const [show, apply, check] = lines as [string, string, string]
      expect(await shell(show)).toMatchObject({
        code: 0,
        stdout: expect.stringContaining('+ stream ORDERS'),
      })
      expect((await shell(apply)).code).toBe(0)
      expect(await shell(check)).toMatchObject({code: 0, stdout: 'No changes\n'})
      await nats('consumer edit ORDERS BILLING --wait 5s --force')
      expect((await shell(check)).code).toBe(10)
      await nats('stream rm ORDERS --force')
    }
  })
})
