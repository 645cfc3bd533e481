import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, describe, expect, test} from 'vitest'
import type {ServerInfo} from '#core/system-api/answer.ts'
import {Archive} from '#core/system-api/archive.ts'
import {writeArchive} from '#support/fixtures/archive.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startSystem} from '#support/servers/system.ts'
import {analyze} from '#topics/diagnosis/audit/analysis.ts'
import {CHECKS} from '#topics/diagnosis/audit/checks.ts'
import {readFacts} from '#topics/diagnosis/audit/facts.ts'

const folder = temporaryFolder()
const archive = join(folder, 'a.zip')
let answers: Archive

/** Checks that do not pass with the unmodified archive, and their outcomes. */
const PROBLEMS: {[code: string]: string} = {
  JETSTREAM_003:
    'WARN WORK in account APP: 10 of 10 (100%) messages; new messages are refused at the limit',
  JETSTREAM_004: 'FAIL ORDERS in account APP: 10 messages',
  JETSTREAM_005: 'FAIL NEW of ORDERS in account APP: Unprocessed Messages: 10',
  SERVER_008: 'SKIP the archive has no certificates',
}

beforeAll(async () => {
  const system = await startSystem()
  const app = await connectTo(system.appUrl)
  const metadata = {'io.nats.monitor.msgs-critical': '10'}
  await app.createStream('ORDERS', {num_replicas: 3, metadata})
  await app.createStream('WORK', {num_replicas: 1, max_msgs: 10, discard: 'new'})
  await app.createStream('RING', {num_replicas: 1, max_msgs: 10})
  for (const subject of ['orders.new', 'work.new', 'ring.new']) await app.storeNumbers(subject, 10)

  await app.api('CONSUMER.DURABLE.CREATE.ORDERS.NEW', {
    stream_name: 'ORDERS',
    config: {
      durable_name: 'NEW',
      ack_policy: 'explicit',
      metadata: {'io.nats.monitor.unprocessed-critical': '5'},
    },
  })
  await until(
    async () => (await system.nats('server doctor --skip full --skip thresholds')).code === 0,
  )
  await system.nats.json(['audit', 'gather', '--no-server-profiles', '--output', archive])
  answers = await Archive.open(archive)
})

// biome-ignore lint/suspicious/noExplicitAny: answers have different types
type Change = (data: any, server: ServerInfo) => void

/** Returns the outcome of each check with its first example, `WARN N1: …`, for modified answers. */
async function outcomes(change: Change = () => {}): Promise<{[code: string]: string}> {
  const changed: Pick<Archive, 'ask'> = {
    ask: (question, read) =>
      answers.ask(question, (answer) => {
        change(answer.data, answer.server)
        read(answer)
      }),
  }

  const {checks} = analyze(await readFacts(changed, answers.metadata), answers.metadata, [], 1)
  const lines = checks.map(({check, outcome_string: outcome, examples}) => {
    return [check.code, [outcome, ...(examples.examples ?? [])].join(' ')]
  })
  return Object.fromEntries(lines)
}

const expectedOutcomes = () =>
  Object.fromEntries(CHECKS.map(({code}) => [code, PROBLEMS[code] ?? 'PASS']))

test('reports the known problems of the archive, and no others', async () => {
  expect(await outcomes()).toEqual(expectedOutcomes())
})

/** Changes the answers of one server that have this field. */
const on =
  (name: string, field: string, change: Change): Change =>
  (data, server) => {
    if (server.name === name && field in data) change(data, server)
  }
const inDays = (days: number) => new Date(Date.now() + days * 86_400_000 + 60_000).toISOString()
const stream = (name: string, change: Change) =>
  on(name, 'account_details', ({account_details: [app]}, server) => {
    const orders = app.stream_detail.find((detail: {name: string}) => detail.name === 'ORDERS')
    change(orders, server)
  })

const CHANGES: [code: string, found: string, change: Change][] = [
  [
    'CLUSTER_001',
    'WARN N1: 9.3 GiB, the average of cluster C1 is',
    on('N1', 'mem', (data) => (data.mem = 1e10)),
  ],
  [
    'CLUSTER_002',
    'FAIL N1: C9',
    on('N1', 'gateway', (data) => (data.gateway.gateways = [{name: 'C9'}])),
  ],
  [
    'CLUSTER_003',
    'WARN N1: 1,001 HA assets',
    on('N1', 'mem', (data) => (data.jetstream.stats.ha_assets = 1001)),
  ],
  ['CLUSTER_004', 'FAIL Cluster "C 1"', (_, server) => (server.cluster = 'C 1')],
  [
    'JETSTREAM_001',
    'FAIL ORDERS in account APP: N3 is at sequence 8, others at 10',
    stream('N3', (data) => (data.state.last_seq = 8)),
  ],
  [
    'JETSTREAM_002',
    'WARN ORDERS in account APP: 1,000,001 subjects',
    (data, server) => {
      for (const detail of data.account_details?.[0].stream_detail ?? []) {
        if (detail.name === 'ORDERS' && detail.cluster.leader === server.name) {
          detail.state.num_subjects = 1_000_001
        }
      }
    },
  ],
  [
    'LEAF_001',
    'FAIL Leafnode "a b", connected to N1',
    on('N1', 'leafs', (data) => (data.leafs = [{name: 'a b'}])),
  ],
  [
    'META_001',
    'FAIL N',
    (data) => {
      for (const replica of data.jetstream?.meta.replicas ?? []) replica.offline = true
    },
  ],
  [
    'META_002',
    'FAIL N1 follows N',
    ({jetstream}, server) => {
      if (jetstream && jetstream.meta.leader !== server.name) jetstream.meta.leader = 'N9'
    },
  ],
  [
    'SERVER_001',
    'FAIL N2: 503 - unavailable: no',
    on('N2', 'status', (data) =>
      Object.assign(data, {status: 'unavailable', status_code: 503, error: 'no'}),
    ),
  ],
  [
    'SERVER_002',
    'FAIL N1 - 2.',
    (_, server) => {
      if (server.name === 'N3') server.ver = '2.10.27'
    },
  ],
  [
    'SERVER_003',
    'WARN N2: uses 95% of 2 cores',
    on('N2', 'mem', (data) => Object.assign(data, {cpu: 190, gomaxprocs: 2})),
  ],
  ['SERVER_004', 'WARN N2: 3 slow consumers', on('N2', 'mem', (data) => (data.slow_consumers = 3))],
  [
    'SERVER_005',
    'WARN N2: storage: 95 B of 100 B (95%)',
    on('N2', 'mem', ({jetstream}) => {
      jetstream.stats.storage = 95
      jetstream.config.max_storage = 100
    }),
  ],
  ['SERVER_006', 'FAIL N1: domain "a b"', (_, server) => (server.domain = 'a b')],
  ['SERVER_007', 'FAIL N3', on('N3', 'mem', (data) => (data.auth_required = false))],
  [
    'SERVER_008',
    'WARN N3: the certificate for clients expires in 20d0h',
    on('N3', 'mem', (data) => (data.tls_cert_not_after = inDays(20))),
  ],
  [
    'SERVER_008',
    'FAIL N3: the certificate for routes expires in 3d0h',
    on('N3', 'mem', (data) => (data.cluster.tls_cert_not_after = inDays(3))),
  ],
]

test.each(CHANGES)('%s: %s', async (code, found, change) => {
  expect(await outcomes(change)).toEqual({
    ...expectedOutcomes(),
    [code]: expect.stringMatching(new RegExp(`^${escaped(found)}`)),
  })
})
const escaped = (text: string) => text.replace(/[()[\].*+?|]/g, '\\$&')

describe('the report', () => {
  test('is text, with exit code 10 if a check fails', async () => {
    const {stdout, stderr, code} = await nats(['audit', 'analyze', archive, '--verbose'])
    expect(code).toBe(10)
    expect(stderr).toMatch(/^\S+ Read 3 servers, 3 accounts, 3 streams, 0 leaf nodes\n$/)
    expect(stdout).toMatch(
      /^NATS Audit Report "\S+a.zip" captured at 20[\d-]+ [\d:]+\n\n\[PASS\] \[ACCOUNTS_001\] Account usage/,
    )

    expect(stdout).toContain(`
[FAIL] [JETSTREAM_004] Stream health using the 'nats server check stream' metadata
 - ORDERS in account APP: 10 messages

[FAIL] [JETSTREAM_005]`)
    expect(stdout).toMatch(
      /\n {12}Creator: nats [\d.]+\n {15}User: sys\n\nSummary of Checks:\n\n {15}FAIL: 2\n {15}WARN: 1\n/,
    )
  })

  test('omits skipped checks, and limits the examples', async () => {
    const line = [
      'audit',
      'analyze',
      archive,
      '--skip',
      'JETSTREAM_004',
      '--skip',
      'server',
      '--max-examples',
      '0',
      '--json',
    ]

    const {stdout, code} = await nats(line)
    expect(code).toBe(10)
    const {skipped_checks, skipped_suites, checks, outcomes} = JSON.parse(stdout)
    expect(outcomes).toEqual({FAIL: 1, PASS: 10, SKIP: 9, WARN: 1})
    expect({skipped_checks, skipped_suites}).toEqual({
      skipped_checks: ['JETSTREAM_004'],
      skipped_suites: ['server'],
    })
    expect(checks.filter(({outcome}: {outcome: number}) => outcome === 3)).toHaveLength(9)

    expect(checks[9]).toMatchObject({
      check: {code: 'JETSTREAM_005'},
      outcome_string: 'FAIL',
      examples: {more: 1},
    })
  })

  test('can be saved and loaded', async () => {
    const save = (flags: string[] = []) =>
      nats(['audit', 'analyze', archive, '--save', 'report.json', ...flags], {cwd: folder})
    const first = await save()
    expect((await save()).stderr).toContain('--force')
    expect((await save(['--force'])).code).toBe(10)

    const loaded = await nats('audit analyze --load report.json', {cwd: folder})
    expect(loaded.code).toBe(10)
    expect(JSON.parse(readFileSync(join(folder, 'report.json'), 'utf8')).outcomes).toMatchObject({
      FAIL: 2,
      WARN: 1,
    })
    expect(loaded.stdout.split('\n').slice(1)).toEqual(first.stdout.split('\n').slice(1))
  })

  test('of the Go client can be loaded', async () => {
    const path = join(folder, 'go.json')
    const check = {
      code: 'SERVER_001',
      suite: 'server',
      name: 'Server Health',
      description: 'All known nodes are healthy',
    }

    const result = {
      check,
      outcome: 1,
      outcome_string: 'WARN',
      examples: {examples: ['N2: 503 - unavailable']},
    }

    const metadata = {
      capture_timestamp: '2026-11-25T09:24:18.8Z',
      connect_url: 'nats://127.0.0.1:18231',
    }

    const report = {
      type: 'io.nats.audit.v1.analysis',
      metadata,
      skipped_checks: null,
      checks: [result],
    }
    writeFileSync(path, JSON.stringify(report))

    const {stdout, code} = await nats(['audit', 'analyze', '--load', path])
    expect(code).toBe(0)
    expect(stdout).toContain(
      '\n[WARN] [SERVER_001] All known nodes are healthy\n - N2: 503 - unavailable\n\nReport',
    )
    writeFileSync(path, '{}')

    await nats.fails(['audit', 'analyze', '--load', path], 1, 'is not a saved audit report')
  })

  test('is Markdown, with escaped names', async () => {
    const answer = (data: object) =>
      JSON.stringify({server: {name: 'N|1', id: 'N1', cluster: '<b>C 1</b>'}, data})
    const path = await writeArchive({
      'clusters/C/N/variables/0001.json': answer({auth_required: true}),
      'misc/audit_gather_metadata.json': '{"connect_url":"nats://a"}',
    })
    const {stdout, code} = await nats(['audit', 'analyze', path, '--markdown'])
    expect(code).toBe(10)
    expect(stdout).toContain('|FAIL|1|\n|WARN|0|\n')
    expect(stdout).toContain(
      '#### Whitespace in cluster name\n\nOutcome: **FAIL**\n\n|#|Example|\n|-|-------|\n|1|Cluster "\\<b\\>C 1\\</b\\>"|\n',
    )
  })
})

test('reports a truncated, empty or missing archive', async () => {
  const path = await writeArchive({'misc/manifest.json': '{}'})
  await nats.fails(
    ['audit', 'analyze', path],
    9,
    'the archive is incomplete: the collection was interrupted',
  )

  const cut = join(folder, 'cut.zip')
  writeFileSync(cut, readFileSync(archive).subarray(0, 5000))
  await nats.fails(['audit', 'analyze', cut], 1, 'cannot read the archive')
  await nats.fails('audit analyze nosuch.zip', 3, 'there is no archive "nosuch.zip"')
  await nats.fails('audit analyze --load nosuch.json', 3, '"nosuch.json": there is no such file')
})
