import {execFileSync} from 'node:child_process'
import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {jetstreamManager} from '@nats-io/jetstream'
import {Kvm} from '@nats-io/kv'
import {describe, expect, test} from 'vitest'
import {operatorAuth, secretFile} from '#support/fixtures/auth.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo} from '#support/servers/client.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'
import {findProgram} from '#support/tools/programs.ts'

const as = (user: string, {url}: TestServer) => url.replace('://', `://${user}:p@`)

/** A server with a stream, a consumer, a bucket and a service in the account APP. */
async function furnished(version?: '2.9' | '2.10'): Promise<TestServer> {
  const server = await startServer({
    name: 'S1',
    version,
    jetstream: true,
    config: `${ACCOUNTS}\njetstream {domain: hub}`,
  })

  const {nc, createStream, store} = await connectTo(as('app', server))
  await createStream('CHK', {metadata: {'io.nats.monitor.subjects-critical': '5'}})
  await store([
    {subject: 'chk.1', body: 'one'},
    {subject: 'chk.1', body: 'two'},
  ])

  const {consumers} = await jetstreamManager(nc)
  await consumers.add('CHK', {durable_name: 'CC'})
  const pinned = {durable_name: 'PIN', metadata: {'io.nats.monitor.pinned': 'true'}}
  if (version !== '2.9') await consumers.add('CHK', pinned)
  const bucket = await new Kvm(nc).create('CKV')
  await bucket.put('k', 'v')
  await bucket.delete('gone')
  nc.subscribe('ck.svc', {callback: (_, message) => void message.respond('ok there')})
  return server
}

const server = await furnished()
const APP = as('app', server)
const SYS = as('sys', server)

/** Replaces measured times in the output with T. */
async function run(lines: string[]) {
  const words = lines.map(
    (line) => `server check ${line}${/^(meta|server) /.test(line) ? ` --server ${SYS}` : ''}`,
  )
  const results = await nats.each(words, {env: {NATS_URL: APP}})
  const masked = (text: string) => text.replace(/\b\d+(\.\d+)?(µs|ms|s)\b/g, 'T').trimEnd()
  return results.map(({stdout, stderr, code}) => ({stdout: masked(stdout), stderr, code}))
}

/** Each check without a problem. */
const GOOD = [
  'connection --connect-warn 10s --connect-critical 20s --rtt-warn 10s --rtt-critical 20s --req-warn 10s --req-critical 20s',
  'stream --stream CHK',
  'consumer --stream CHK --consumer CC',
  'message --stream CHK',
  'kv --bucket CKV --key k',
  'jetstream',
  'request --subject ck.svc',
  'server --name S1',
]

const TABLE: [line: string, code: number, stdout: string][] = [
  [
    GOOD[0]!,
    0,
    `OK Connection OK:connected to ${new URL(server.url).host} in T OK:rtt time T OK:round trip took T | connect_time=T;T;T rtt=T;T;T request_time=T;T;T`.replaceAll(
      'T;T;T',
      'T;10.0000;20.0000',
    ),
  ],
  ['stream --stream CHK', 0, 'OK CHK OK:1 subject | messages=2 subjects=1;;5 sources=0'],
  [
    'stream --stream CHK --msgs-warn 2 --subjects-critical 1',
    2,
    'CRITICAL CHK Crit:1 subject Warn:2 messages | messages=2;2: subjects=1;;1 sources=0',
  ],
  [
    'stream --stream CHK --msgs-warn 3 --msgs-critical 1',
    1,
    'WARNING CHK Warn:2 messages OK:1 subject | messages=2;3:;1: subjects=1;;5 sources=0',
  ],
  [
    'stream --stream CHK --msgs-critical 1',
    0,
    'OK CHK OK:2 messages OK:1 subject | messages=2;;1: subjects=1;;5 sources=0',
  ],
  ['stream --stream NOPE', 2, 'CRITICAL NOPE Crit:could not load info: stream not found (10059)'],
  [
    'consumer --stream CHK --consumer CC',
    0,
    'OK CHK_CC | ack_pending=0 pull_waiting=0 pending=2 redelivered=0',
  ],
  [
    'consumer --stream CHK --consumer CC --unprocessed-critical 1 --last-delivery-critical 1s --waiting-critical -1',
    2,
    'CRITICAL CHK_CC Crit:Unprocessed Messages: 2 Crit:No delivery yet | ack_pending=0 pull_waiting=0 pending=2;;1 redelivered=0',
  ],
  [
    'consumer --stream CHK --consumer PIN',
    2,
    'CRITICAL CHK_PIN Crit:the consumer does not pin clients | ack_pending=0 pull_waiting=0 pending=2 redelivered=0',
  ],
  [
    'consumer --stream CHK --consumer NOPE',
    2,
    'CRITICAL CHK_NOPE Crit:could not load info: consumer not found (10014)',
  ],
  ['message --stream CHK', 0, 'OK Stream Message OK:Valid message on CHK > chk.1 | age=T size=3B'],
  [
    'message --stream CHK --subject chk.* --content "(?i)^TWO$" --age-warn 1h --age-critical 2h',
    0,
    'OK Stream Message OK:Valid message on CHK > chk.1 OK:T old | age=T;3600.0000;7200.0000 size=3B',
  ],
  [
    'message --stream CHK --content ^z --age-warn 1ns --age-critical 2h',
    2,
    'CRITICAL Stream Message Crit:the body does not match ^z Warn:T old, more than 1ns | age=T;0.0000;7200.0000 size=3B',
  ],
  [
    'message --stream CHK --subject chk.none',
    2,
    'CRITICAL Stream Message Crit:no message on CHK > chk.none',
  ],
  [
    'message --stream CHK --body-timestamp',
    2,
    'CRITICAL Stream Message Crit:the body is not a time in seconds since 1970 | size=3B',
  ],
  ['message --stream NOPE', 2, 'CRITICAL Stream Message Crit:stream not found (10059)'],
  [
    'kv --bucket CKV --key k',
    0,
    'OK CKV OK:bucket CKV OK:key k found | values=2 bytes=BB replicas=1',
  ],
  [
    'kv --bucket CKV --key gone --values-warn 2 --values-critical 5',
    2,
    'CRITICAL CKV Crit:key gone not found Warn:2 values OK:bucket CKV | values=2;2;5 bytes=BB replicas=1',
  ],
  ['kv --bucket NOPE', 2, 'CRITICAL NOPE Crit:bucket not found: NOPE'],
  [
    'request --subject ck.svc --payload x --match-payload ^ok --response-critical 1m',
    0,
    'OK ck.svc OK:Valid response OK:reply took T | time=T;;60.0000',
  ],
  [
    'request --subject ck.svc --match-payload ^no --match-headers X:1',
    2,
    'CRITICAL ck.svc Crit:the reply does not match ^no Crit:no header X of the reply matches 1 OK:reply took T | time=T',
  ],
  ['request --subject nobody', 2, 'CRITICAL nobody Crit:No responders are available on "nobody"'],
  [
    'server --name S1 --conn-warn 1000 --js-required --auth-required --tls-required',
    2,
    'CRITICAL S1 Crit:TLS not required OK:JetStream enabled OK:Authentication required OK:2 connections | …',
  ],
  ['server --name NOPE', 2, 'CRITICAL NOPE Crit:there is no server with name NOPE'],
  [
    'meta --expect 3 --lag-critical 1 --seen-critical 1s',
    2,
    'CRITICAL JetStream Meta Cluster Crit:there is no JetStream cluster here',
  ],
  [
    'credential --credential nofile',
    2,
    'CRITICAL Credential Crit:--credential: cannot read nofile: there is no such file',
  ],
]

test('each check reports its problems', async () => {
  const results = await run(TABLE.map(([line]) => line))
  const stable = (text: string) =>
    text
      .replace(/bytes=\d+B/, 'bytes=BB')
      .replace(/uptime=.*/, '…')
      .replace(/\d+ connections?/, '2 connections')

  for (const [row, [line, code, stdout]] of TABLE.entries()) {
    expect({line, ...results[row], stdout: stable(results[row]!.stdout)}).toEqual({
      line,
      code,
      stdout,
      stderr: '',
    })
  }
})

test('supports all formats, --outfile and JetStream domains', async () => {
  const folder = temporaryFolder()
  // Only the metrics have different parts for each check.
  const others = ['nagios', 'json', 'text'].map((format) => ({line: 'stream --stream CHK', format}))
  const cases = [...GOOD.map((line) => ({line, format: 'prometheus'})), ...others]
  const fileOf = (i: number) => join(folder, `${i}.out`)
  const written = await run(
    cases.map(({line, format}, i) => `${line} --format ${format} --outfile ${fileOf(i)}`),
  )

  for (const [i, one] of cases.entries()) {
    expect({...one, ...written[i]}).toEqual({...one, stdout: '', stderr: '', code: 0})
    const text = readFileSync(fileOf(i), 'utf8')
    if (one.format === 'json') {
      expect(JSON.parse(text)).toMatchObject({status: 'OK', perf_data: expect.any(Array)})
    } else {
      expect(text).toMatch(
        {nagios: /^OK .*\n$/, text: /: OK\n\n/, prometheus: /^# HELP nats_/}[one.format]!,
      )
    }
  }

  const ways = ['--js-domain hub', '--js-api-prefix $JS.hub.API --trace']
  const lines = GOOD.map((line, i) => `${line} --json ${ways[i % 2]}`)
  for (const [i, {stdout, code}] of (await run(lines)).entries()) {
    expect({line: lines[i], code, ...JSON.parse(stdout)}).toMatchObject({
      line: lines[i],
      code: 0,
      status: 'OK',
    })
  }

  const promtool = findProgram('promtool')
  if (!promtool) return

  const metrics = cases.flatMap(({format}, i) =>
    format === 'prometheus' ? [readFileSync(fileOf(i))] : [],
  )
  expect(
    execFileSync(promtool, ['check', 'metrics'], {input: Buffer.concat(metrics), encoding: 'utf8'}),
  ).toBe('')
})

test('metrics contain the status, and have a configurable prefix', async () => {
  const [found] = await run(['stream --stream NOPE --format prometheus --namespace x'])
  expect(found).toEqual({
    stdout: `# HELP x_stream_status_code Nagios compatible status code for stream
# TYPE x_stream_status_code gauge
x_stream_status_code{item="NOPE",status="CRITICAL"} 2`,
    stderr: '',
    code: 0,
  })
})

test('an unwritable file raises no alert', async () => {
  const [found] = await run(['stream --stream CHK --outfile /nosuch/x'])
  expect(found).toMatchObject({
    stdout: '',
    code: 3,
    stderr: expect.stringContaining('--outfile: cannot write "/nosuch/x"'),
  })
})

test('check all runs the checks of a file', async () => {
  const file = join(temporaryFolder(), 'checks.yaml')
  const stream = (name: string, properties: object) => ({name, kind: 'stream', properties})
  const checks = [
    stream('good', {stream: 'CHK'}),
    stream('bad', {stream: 'CHK', 'msgs-critical': 2}),
    stream('none', {stream: 'X'}),
  ]
  writeFileSync(file, JSON.stringify({checks}))

  const [text, nagios, good] = await run([
    `all --config ${file}`,
    `all --config ${file} --format nagios`,
    `all --config ${file}x`,
  ])
  expect(text).toMatchObject({code: 2, stderr: ''})
  expect(text!.stdout).toContain('│ bad  │ CRITICAL │ CHK  │ 2 messages')
  expect(text!.stdout).toMatch(/\n\nCRITICAL: 3 checks: 2 critical, 1 ok$/)

  expect(nagios!.stdout.split('\n').slice(0, 3)).toEqual([
    'CRITICAL 3 checks: 2 critical, 1 ok',
    'OK good: CHK OK:1 subject',
    'CRITICAL bad: CHK Crit:2 messages OK:1 subject',
  ])

  expect(good).toMatchObject({
    code: 3,
    stdout: '',
    stderr: expect.stringContaining('there is no such file'),
  })
})

testRefusals('server check', [
  [
    'connection --connect-warn 2s --connect-critical 1s',
    '--connect-warn is above --connect-critical',
  ],
  [
    'server --name a --uptime-warn 1s --uptime-critical 2s',
    '--uptime-warn is below --uptime-critical',
  ],
  ['jetstream --mem-warn 101 --mem-critical 90', '--mem-warn is above --mem-critical'],
  ['jetstream --mem-warn much', '--mem-warn: "much" is not a percentage'],
  ['connection --connect-warn abc', '--connect-warn: "abc" is not a duration'],
  [
    'connection --format bogus',
    'Expected --format=bogus to be one of: nagios, json, prometheus, text',
  ],
  ['connection --format text --json', '--format and --json contradict each other'],
  ['connection --namespace a-b', '--namespace: "a-b" is not a valid prefix'],
  ['stream', 'required flag --stream not provided'],
  ['meta', 'required flags --expect, --lag-critical, --seen-critical not provided'],
  ['stream --stream a.b', '"a.b" is not a valid stream name'],
  ['message --stream S --content (', '--content: "(" is not a regular expression'],
  ['request --subject a.*', '--subject "a.*" has a wildcard'],
  ['request --subject a --match-headers X', 'header 1 has no colon'],
])

describe('an unavailable server is critical, with the cause', () => {
  test('stopped, hung, or with another password, which is not shown', async () => {
    const frozen = await startServer()
    await frozen.freeze()
    const {host} = new URL(server.url)
    const [away, stuck, both, refused] = await nats.each([
      `server check stream --stream S --server ${NOWHERE}`,
      `server check jetstream --timeout 500ms --server ${frozen.url}`,
      `server check connection --timeout 4s --server ${frozen.url},${APP}`,
      `server check connection --trace --server nats://app:s3cret@${host}`,
    ])
    expect(away).toMatchObject({
      code: 2,
      stdout: `CRITICAL S Crit:cannot connect to ${NOWHERE}: connection refused\n`,
    })
    expect(stuck).toMatchObject({
      code: 2,
      stdout: expect.stringMatching(/^CRITICAL JetStream Crit:cannot connect to .* within 500ms/),
    })
    expect(both).toMatchObject({
      code: expect.any(Number),
      stdout: expect.stringContaining(`connected to ${host}`),
    })
    expect(refused).toMatchObject({
      code: 2,
      stdout: expect.stringContaining('Authorization Violation'),
    })
    expect(refused!.stdout + refused!.stderr).not.toContain('s3cret')
  })

  test('--wait repeats the check until the server answers', async () => {
    const late = await startServer()
    await late.stop()
    const waiting = nats.start(
      `server check connection --wait 50s --server nats://127.0.0.1:${late.port}`,
    )
    await waiting.waitFor('stderr', /CRITICAL: cannot connect .*; trying again\n/)
    await late.restart()

    // On a busy machine, connecting may take long enough for a warning and another attempt.
    expect(await waiting.done).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^OK Connection /),
    })
  })
})

test('checks credentials that expire soon, later, never, or have expired', async () => {
  const {user} = operatorAuth()
  const days = (count: number) => ({expiresIn: count * 86_400})
  const [soon, late, never, over] = await Promise.all(
    [days(2), days(30), {}, days(-1)].map((options) =>
      secretFile('user.creds', user('u', options).creds),
    ),
  )

  const limits = '--validity-warn 7d --validity-critical 1d'
  const results = await run([
    `credential --credential ${soon} ${limits}`,
    `credential --credential ${late} ${limits}`,
    `credential --credential ${never}`,
    `credential --credential ${never} --no-require-expiry`,
    `credential --credential ${over}`,
  ])

  expect(
    results.map(({stdout, code}) => [
      code,
      stdout.replace(/, at .*?(?=,| \||$)/, '').split(' | ')[0],
    ]),
  ).toEqual([
    [
      1,
      expect.stringMatching(
        /^WARNING Credential Warn:expires in 1d23h59m\d+s, less than 7d0h0m0s$/,
      ),
    ],
    [0, expect.stringMatching(/^OK Credential OK:expires in 29d23h59m\d+s$/)],
    [2, 'CRITICAL Credential Crit:never expires'],
    [0, 'OK Credential OK:never expires'],
    [2, expect.stringMatching(/^CRITICAL Credential Crit:expired at /)],
  ])
})

test.each(['2.9', '2.10'] as const)('all checks support nats-server %s', async (version) => {
  const old = await furnished(version)
  const lines = GOOD.map(
    (line) => `server check ${line} --server ${as(line.startsWith('server') ? 'sys' : 'app', old)}`,
  )
  const results = await nats.each(lines)
  expect(
    results.map(({stdout, stderr, code}) => ({stdout: stdout.slice(0, 3), stderr, code})),
  ).toEqual(GOOD.map(() => ({stdout: 'OK ', stderr: '', code: 0})))
})
