import {readdirSync, readFileSync, statSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {buffer} from 'node:stream/consumers'
import {promisify} from 'node:util'
import {gunzipSync} from 'node:zlib'
import {beforeAll, expect, test} from 'vitest'
import yauzl, {type Entry, type ZipFile} from 'yauzl'
import {operatorAuth, secretFile, systemAccountAuth} from '#support/fixtures/auth.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {testOnLinux} from '#support/linux.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer} from '#support/servers/server.ts'
import {type System, startSystem} from '#support/servers/system.ts'

let system: System
const folder = temporaryFolder()
const archive = join(folder, 'whole.zip')

beforeAll(async () => {
  system = await startSystem()
  const app = await connectTo(system.appUrl, {name: 'hidden client'})
  await app.createStream('HIDDEN', {num_replicas: 3})
  await app.storeNumbers('hidden.new', 10)
  await app.api('CONSUMER.DURABLE.CREATE.HIDDEN.HIDDENC', {
    stream_name: 'HIDDEN',
    config: {durable_name: 'HIDDENC', ack_policy: 'explicit'},
  })
  await until(async () => (await system.nats('server doctor')).code === 0)

  const {stdout, stderr, code} = await system.nats([
    'audit',
    'gather',
    '--output',
    archive,
    '--cpu-profile-duration',
    '100ms',
  ])
  expect({stderr, code}).toEqual({
    stderr: expect.stringMatching(/^\S+ Collecting diagnostics from 3 servers\n$/),
    code: 0,
  })
  expect(stdout).toMatch(/^Archive created at: \S+whole\.zip \(123 files, \d+ KiB\)\n$/)
})

/** Reads the files of an archive, by their paths below `capture/`, and decompresses profiles. */
async function contents(path: string): Promise<Map<string, string>> {
  const zip = await promisify<string, yauzl.Options, ZipFile>(yauzl.open)(path, {
    lazyEntries: true,
    autoClose: false,
  })
  const entries: Entry[] = []

  await new Promise((resolve) => {
    zip.on('end', resolve).on('entry', (entry: Entry) => {
      entries.push(entry)
      zip.readEntry()
    })
    zip.readEntry()
  })

  const files = new Map<string, string>()
  for (const entry of entries) {
    const bytes = await buffer(
      await promisify<Entry, NodeJS.ReadableStream>(zip.openReadStream).call(zip, entry),
    )
    const isPacked = bytes[0] === 0x1f && bytes[1] === 0x8b
    files.set(
      entry.fileName.replace('capture/', ''),
      (isPacked ? gunzipSync(bytes) : bytes).toString('latin1'),
    )
  }

  expect(files.size).toBeGreaterThan(0)
  return files
}

test('an archive has the files of the Go client, with complete answers', async () => {
  const files = await contents(archive)
  const names = [...files.keys()].filter((name) => /N1|misc/.test(name) && !/\$G|SYS/.test(name))
  const profiles = [
    'goroutine_1',
    'goroutine_2',
    'heap',
    'allocs',
    'mutex',
    'threadcreate',
    'block',
    'cpu',
  ]

  const server = [
    'variables',
    'exp_variables',
    'connections',
    'routes',
    'gateways',
    'leafs',
    'subs',
  ]

  const more = ['jetstream_info', 'accounts', 'health', 'ipqueues', 'raftz']
  const account = ['connections', 'leafs', 'subs', 'info', 'jetstream_info', 'raftz', 'ipqueues']
  expect(names.toSorted()).toEqual(
    [
      ...[...server, ...more].map((name) => `clusters/C1/N1/${name}/0001.json`),
      ...profiles.map((name) => `profiles/C1/N1__${name}.prof`),
      ...account.map((name) => `accounts/APP/servers/C1__N1/account_${name}/0001.json`),
      'accounts/APP/streams/HIDDEN/replicas/C1__N1/stream_info/0001.json',
      ...['audit_gather_log.log', 'audit_gather_metadata.json', 'manifest.json'].map(
        (name) => `misc/${name}`,
      ),
    ].toSorted(),
  )

  expect(JSON.parse(files.get('misc/manifest.json')!)).toMatchObject({
    'capture/accounts/APP/servers/C1__N1/account_info/0001.json': [
      {Name: 'account', Value: 'APP'},
      {Name: 'server', Value: 'N1'},
      {Name: 'cluster', Value: 'C1'},
      {Name: 'artifact_type', Value: 'account_info'},
    ],
  })

  const answer = {
    server: {name: 'N1', time: expect.any(String)},
    data: {server_name: 'N1', cluster: {name: 'C1'}},
  }
  expect(JSON.parse(files.get('clusters/C1/N1/variables/0001.json')!)).toMatchObject(answer)
})

test('all commands accept --archive, and those with stable output print the same as for live servers', async () => {
  const lines = [
    'server account info APP',
    'server account info SYS',
    'server report jetstream --account APP --csv',
    'server report accounts --all',
    'server report cpu',
    'server report mem',
    'server report connections',
    'server report connections --account APP',
    'server report gateways',
    'server report leafnodes',
    'server report leafnodes --account APP',
    'server report routes',
    'server request raft --account APP',
    'server request ipqueue',
    'server request subscriptions',
    'server request profile cpu profiles',
    'server doctor',
  ]

  const stable = [
    'server report health',
    'server report downgrade 1 --all',
    'server stream-check',
    'server consumer-check',
  ]

  const options = {cwd: folder}
  const read = await system.nats.each(
    [...lines, ...stable].map((line) => `${line} --archive ${archive}`),
    options,
  )
  expect(read.filter(({code}) => code !== 0)).toEqual([])
  expect(read[0]!.stdout).toContain('JetStream: true')
  expect(read[1]!.stdout).toContain('System Account: true')
  expect(read[2]!.stdout).toContain('\nN3,C1,,1,1,10,410,')

  const live = await system.nats.each(stable)
  expect(read.slice(lines.length).map(({stdout}) => stdout)).toEqual(live.map(({stdout}) => stdout))
})

test('--no-details omits the names of accounts, clients, streams and subjects', async () => {
  const path = join(folder, 'plain.zip')
  const result = await system.nats.json(['audit', 'gather', '--no-details', '--output', path])
  expect(result).toMatchObject({archive: path, servers: 3, complete: true, problems: []})

  for (const [name, text] of await contents(path)) {
    expect(`${name} ${text}`).not.toMatch(/hidden/i)
    expect(text).not.toMatch(/"(APP|SYS|app|sys)"/)
  }

  expect(
    [...(await contents(archive)).values()].filter((text) => /hidden/i.test(text)).length,
  ).toBeGreaterThan(20)
  const {stdout, code} = await system.nats(['audit', 'analyze', path])
  expect(code).toBe(0)
  expect(stdout).toContain(
    '[SKIP] [JETSTREAM_001] All replicas of a stream are keeping up\n - the archive has no streams',
  )
})

test('--no-details omits operators and accounts with JWTs', async () => {
  const auth = operatorAuth()
  const server = await startServer({config: auth.config})
  const creds = await secretFile('sys.creds', auth.systemUser().creds)
  const path = join(folder, 'operator.zip')

  const gather = (...flags: string[]) =>
    server.nats([
      'audit',
      'gather',
      '--no-server-profiles',
      '--creds',
      creds,
      '--output',
      path,
      ...flags,
    ])

  const keysAndJwts = /\b[AOU][A-Z2-7]{55}\b|\beyJ/
  expect(await gather('--no-details')).toMatchObject({code: 0})
  for (const [name, text] of await contents(path)) {
    expect(`${name} ${text}`).not.toMatch(keysAndJwts)
  }

  expect(await gather()).toMatchObject({
    stderr: expect.stringContaining(`Replaced the existing file ${path}`),
    code: 0,
  })
  expect([...(await contents(path)).values()].join()).toMatch(keysAndJwts)
})

test('flags exclude parts of the archive', async () => {
  const names = async (flags: string) => {
    const path = join(folder, 'part.zip')
    await system.nats([
      'audit',
      'gather',
      '--cluster',
      'C1',
      '--output',
      path,
      '--no-server-profiles',
      ...flags.split(' '),
    ])
    return [...(await contents(path))].map(([name]) => name)
  }

  const plain = await names('--no-account-endpoints --no-consumers')
  expect(plain.some((name) => /profiles|account_/.test(name))).toBe(false)
  expect(plain).toContain('accounts/APP/streams/HIDDEN/replicas/C1__N2/stream_info/0001.json')
  const streams = await names('--no-account-endpoints --no-server-endpoints')
  expect(streams.filter((name) => name.includes('N1'))).toEqual([
    'clusters/C1/N1/jetstream_info/0001.json',
    'accounts/APP/streams/HIDDEN/replicas/C1__N1/stream_info/0001.json',
  ])
  await system.nats.fails('audit gather --cluster C2', 3, 'there is no server with cluster C2')
})

test('--write-config saves settings without connecting, and flags override them', async () => {
  const cwd = temporaryFolder()
  const flags = '--profile heap --profile block --cpu-profile-duration 2s --no-streams --cluster C2'
  const saved = await system.nats.json(
    `audit gather ${flags} --write-config g.json -s ${NOWHERE}`,
    {cwd},
  )
  const settings = {
    cluster: 'C2',
    server_endpoints: true,
    account_endpoints: true,
    streams: false,
    consumers: true,
    details: true,
    subsz_page_size: 4096,
    server_profiles: {enabled: true, cpu_duration: '2s', profiles: ['heap', 'block']},
  }
  expect(saved).toEqual({config: 'g.json', settings})
  expect(JSON.parse(readFileSync(join(cwd, 'g.json'), 'utf8'))).toEqual(settings)
  expect(statSync(join(cwd, 'g.json')).mode & 0o777).toBe(0o600)

  const options = {cwd, env: {NATS_AUDIT_GATHER_CONFIG: 'g.json'}}
  await system.nats.fails('audit gather', 3, 'there is no server with cluster C2', options)
  await system.nats.json("audit gather --cluster '' --skip-profile block -o a.zip", options)
  const names = [...(await contents(join(cwd, 'a.zip'))).keys()]
  expect(names.filter((name) => /N1/.test(name) && /profiles|HIDDEN/.test(name))).toEqual([
    'profiles/C1/N1__heap.prof',
  ])
})

test('with NATS_COMPAT=go, an unknown field of --config is a warning', async () => {
  const cwd = temporaryFolder()
  writeFileSync(join(cwd, 'old.json'), '{"stream": false, "details": false}')
  const line = 'audit gather --config old.json --write-config new.json --json'
  const {stdout, stderr, code} = await system.nats(line, {cwd, env: {NATS_COMPAT: 'go'}})

  expect(code).toBe(0)
  expect(stderr).toContain('unknown field "stream" is ignored')
  expect(JSON.parse(stdout).settings).toMatchObject({streams: true, details: false})
})

test.each([
  ['{', 'it is not valid JSON'],
  ['[]', 'the content must be an object'],
  ['{"stream": false}', 'unknown field "stream"'],
  ['{"streams": "no"}', 'streams must be a boolean'],
  ['{"subsz_page_size": 0.5}', 'subsz_page_size must be a whole number from 1 up'],
  [
    '{"server_profiles": {"cpu_duration": "1m"}}',
    'server_profiles.cpu_duration must be a duration',
  ],
  ['{"server_profiles": {"profiles": ["hep"]}}', 'the profile "hep" is not one of'],
])('--config refuses %s', async (content, problem) => {
  const cwd = temporaryFolder()
  writeFileSync(join(cwd, 'g.json'), content)
  await system.nats.fails('audit gather --config g.json', 2, `--config "g.json": ${problem}`, {cwd})
})

testRefusals('audit gather', [
  [['--cpu-profile-duration', '0s'], 'is not a duration above 0 and at most 15s'],
  [['--cpu-profile-duration', '16s'], 'is not a duration above 0 and at most 15s'],
  [['--subsz-page-size', '0'], 'is not a whole number from 1 up'],
  [['--profile', 'heap', '--skip-profile', 'cpu'], 'contradict each other'],
  [['--profile', 'heap', '--no-server-profiles'], 'contradict each other'],
  [['--profile', 'cpu', '--no-details'], '--profile cpu contains names'],
])

test.each(['2.10', undefined] as const)(
  '--subsz-page-size requests all pages (server %s)',
  async (version) => {
    const {nats, url} = await startServer({name: 'S1', version, config: systemAccountAuth()})
    const {nc} = await connectTo(url.replace('://', '://app:app@'))
    for (let i = 0; i < 100; i++) nc.subscribe(`s.${i}`)

    const path = join(temporaryFolder(), 'pages.zip')
    const sys = nats.on(() => url.replace('://', '://sys:sys@'))
    const {stderr, code} = await sys(
      `audit gather --no-server-profiles --subsz-page-size 10 -o ${path}`,
    )
    const pages = [...(await contents(path))]
      .filter(([name]) => /APP.*account_subs/.test(name))
      .map(([, text]) => JSON.parse(text).data.subscriptions_list as {subject: string}[])
    const subjects = pages.flat().map(({subject}) => subject)

    expect(code).toBe(0)
    expect(Math.max(...pages.map((page) => page.length))).toBe(10)
    expect(subjects.length).toBeGreaterThanOrEqual(100)
    // Before 2.15.4, the order of subscriptions differs from one response to the next.
    const hasRepeated = new Set(subjects).size < subjects.length
    if (version) expect(hasRepeated).toBe(true)
    expect(stderr.includes('S1 repeated subscriptions on several pages')).toBe(hasRepeated)
  },
)

test('an interruption leaves an incomplete archive', async () => {
  const path = join(folder, 'interrupted.zip')
  // The command may end before the signal arrives.
  await until(async () => {
    const running = system.nats.start(['audit', 'gather', '--output', path])
    await running.waitFor('stderr', /Collecting/)
    running.kill('SIGINT')
    const {stdout, code} = await running.done
    expect(stdout).toContain('interrupted.zip')
    return code === 130
  })
  await system.nats.fails(['audit', 'analyze', path], 9, 'N3: the gathering was interrupted')
  expect(readdirSync(folder).filter((name) => name.startsWith('.'))).toEqual([])
})

test('reports an unwritable file, and a user without the system account', async () => {
  const none = {cwd: temporaryFolder()}
  await system.app.fails('audit gather', 4, 'this command needs a system account user', none)
  await system.nats.fails(
    'audit gather --output .',
    1,
    'cannot write ".": it exists and is not a file',
    none,
  )

  await system.nats.fails(
    'audit gather --output no/such.zip',
    1,
    'cannot write "no/such.zip": ENOENT',
    none,
  )
  expect(readdirSync(none.cwd)).toEqual([])
})

test('supports an old server without a cluster, and an account name with slashes', async () => {
  const {nats, url} = await startServer({
    name: 'S1',
    version: '2.9',
    config: `
      system_account: SYS
      accounts { SYS { users: [{user: sys, password: p}] }, "../a" { users: [{user: app, password: p}] } }`,
  })

  const sys = nats.on(() => url.replace('://', '://sys:p@'))
  const path = join(folder, 'old.zip')
  expect(await sys.json(['audit', 'gather', '--output', path])).toMatchObject({
    servers: 1,
    complete: true,
  })

  const files = await contents(path)
  expect(files.get('misc/audit_gather_log.log')).toMatch(
    /S1, version 2\.9\.\d+, does not support RAFTZ\n/,
  )
  expect(files.has('accounts/..%2Fa/servers/unclustered__S1/account_info/0001.json')).toBe(true)
  const shown = await sys.json(['server', 'account', 'info', '../a', '--archive', path])
  expect(shown).toMatchObject({account_name: '../a'})
  expect(await sys(['audit', 'analyze', path])).toMatchObject({code: 0})
})

// This test is the last one, because a server hangs from here on.
test('commands report a server that is missing in the archive', async () => {
  const path = join(folder, 'partial.zip')
  await system.servers[2]!.freeze()
  const others = system.nats.on(() => system.url.split(',')[0]!)
  const gathered = await others([
    'audit',
    'gather',
    '--skip-profile',
    'cpu',
    '--timeout',
    '5s',
    '--json',
    '--output',
    path,
  ])
  expect(gathered).toMatchObject({
    code: 9,
    stderr: expect.stringContaining('the archive is incomplete'),
  })

  expect(JSON.parse(gathered.stdout)).toMatchObject({
    servers: 2,
    complete: false,
    problems: [{silent: true}],
  })

  await others.fails(
    ['server', 'list', '--archive', path],
    9,
    '2 of 3 servers answered: N3: it did not answer',
  )

  const {stdout, code} = await others(['audit', 'analyze', path])
  expect(code).toBe(10)
  expect(stdout).toContain(
    '[FAIL] [SERVER_001] All known nodes are healthy\n - N3: it did not answer\n',
  )
  expect(stdout).toMatch(/\[FAIL\] \[META_001\] .*\n - N3\b.*\n\n/)
})

testOnLinux('/proc', 'the shell closes an archive after a command', async () => {
  const stdin = `server list --archive ${archive}\n!ls -l /proc/$PPID/fd\n`
  const {stdout, code} = await system.nats('shell', {stdin})
  expect({stdout, code}).toEqual({stdout: expect.stringMatching(/N1.* 0 -> /s), code: 0})
  expect(stdout).not.toContain('whole.zip')
})
