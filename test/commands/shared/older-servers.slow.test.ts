import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {startVersionProxy} from '#support/proxies/version.ts'
import {nats as program} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {startCluster, startLeafNode, startServer} from '#support/servers/server.ts'

const ADD = 'stream add S --subjects s.* --defaults'
const FILL = ['a', 'b', 'c'].map((name) => `publish s.${name} ${name} --jetstream`)

async function imitate(...args: Parameters<typeof startVersionProxy>) {
  const {url, requests} = await startVersionProxy(...args)
  const sent = (subject: string) => requests.filter((text) => text.includes(subject)).join('')
  return {nats: program.on(() => url), sent}
}

describe.each(['2.9', '2.10'] as const)('several replicas on a single server %s', (version) => {
  test('are refused, also on a leaf node and in another domain', async () => {
    const {hub, leaf} = await startLeafNode({jetstream: true, version})
    for (const {nats} of [hub, leaf]) {
      await nats.each([ADD, 'kv add K'])
      await nats.fails('stream edit S --replicas 3 --force', 1, '(10074)')
      await nats.fails('stream edit S --replicas 3 --dry-run', 1, '(10074)')
      await nats.fails('stream add T --subjects t --replicas 3 --defaults', 1, '(10074)')
      await nats.fails('kv edit K --replicas 2', 1, '--replicas 1')
    }
    await hub.nats.fails('stream edit S --replicas 3 --force --js-domain leaf', 1, '(10074)')
    expect((await leaf.nats.json('stream info S')).config.num_replicas).toBe(1)
    expect((await leaf.nats('lint S')).stdout).not.toContain('--replicas')
  })

  test('are found by lint, whose fix saves the stream', async () => {
    const {leaf} = await startLeafNode({jetstream: true, version})
    const {nats} = leaf
    await nats(ADD)
    const {config} = await nats.json('stream info S')
    const {api} = await connectTo(leaf.url)
    await api('STREAM.UPDATE.S', {...config, num_replicas: 3})

    for (const {stdout} of await nats.each(['lint', 'lint S'])) {
      expect(stdout).toContain('nats stream edit S --replicas 1')
    }
    await nats('stream edit S --replicas 1 --force')
    await leaf.restart()
    expect((await nats('stream info S')).code).toBe(0)
  })
})

test.each([
  ['2.10', 'INTEREST, QUEUE'],
  ['newest', 'INTEREST'],
] as const)('in a cluster of %s, dead-letters setup warns of %s', async (version, names) => {
  const {nats, url} = await startCluster(3, {version})
  const {createStream} = await connectTo(url)
  await createStream('ONE', {retention: 'interest'})
  expect((await nats('dead-letters setup')).stderr).not.toContain('with several replicas')

  await createStream('INTEREST', {retention: 'interest', num_replicas: 3})
  await createStream('QUEUE', {retention: 'workqueue', num_replicas: 3})
  const {code, stderr} = await nats('dead-letters setup')
  expect(stderr).toContain(`This affects ${names}. Use limits retention`)
  expect(code).toBe(0)
})

test('a cluster that announces no servers can still get more replicas', async () => {
  const {nats} = await startCluster(3, {version: '2.10', args: ['--no_advertise']})
  await nats(ADD)
  expect(await nats('stream edit S --replicas 3 --force')).toMatchObject({code: 0})
})

test('a backup sends a window only to a server that knows it', async () => {
  const server = await startServer({jetstream: true})
  await server.nats(ADD)
  for (const [version, flag, isSent, warns] of [
    ['2.12.4', '', false, false],
    ['2.12.4', '--window-size 1M', false, true],
    ['2.12.5', '--window-size 1M', true, false],
  ] as const) {
    const {nats, sent} = await imitate(server, version)
    const {code, stderr} = await nats(`backup stream S saved ${flag}`, {cwd: temporaryFolder()})
    expect(code).toBe(0)
    expect(sent('SNAPSHOT').includes('window_size')).toBe(isSent)
    expect(stderr.includes('needs nats-server 2.12.5')).toBe(warns)
  }
})

describe.each([
  ['does not respond', undefined],
  ['is missing', {code: 503, err_code: 10008, description: 'temporarily unavailable'}],
])('if the meta leader %s', (_, error) => {
  test.each([
    ['2.12.4', false],
    ['2.12.5', true],
  ])('a backup goes by the version of the connected server, %s', async (version, isSent) => {
    const {leaf} = await startLeafNode({jetstream: true})
    await leaf.nats.each([ADD])
    const {nc} = await connectTo(leaf.url)
    const meta = nc.subscribe('meta', {
      callback: (_, request) => void (error && request.respond(JSON.stringify({error}))),
    })
    const redirected = await startProxy(leaf, (client, upstream) => {
      splitOperations(client, (_, bytes) => {
        upstream.write(bytes.toString().replace('$JS.API.INFO', 'meta'))
      })
      upstream.pipe(client)
    })

    const {nats, sent} = await imitate({port: Number(new URL(redirected.url).port)}, version)
    const line = 'backup stream S saved --window-size 1M --timeout 1h'
    expect(await nats(line, {cwd: temporaryFolder()})).toMatchObject({code: 0})
    expect(meta.getReceived()).toBeGreaterThan(0)
    expect(sent('SNAPSHOT').includes('window_size')).toBe(isSent)
  })
})

test.each([
  ["failed to get consumer state for 'S > C'", true],
  ['input/output error', false],
])('a backup that is aborted with "%s" warns of the window once', async (reason, hasHint) => {
  const server = await startServer({jetstream: true})
  await server.nats(ADD)
  const status = `NATS/1.0 500 ${reason}\r\n\r\n`
  const aborting = await startProxy(server, (client, upstream) => {
    client.pipe(upstream)
    splitOperations(upstream, (line, bytes) => {
      // A short snapshot ends with an empty message.
      const target = /^MSG (.+?) +0$/.exec(line)?.[1]
      const abort = `HMSG ${target} ${status.length} ${status.length}\r\n${status}\r\n`
      client.write(target ? abort : bytes)
    })
  })

  const {nats} = await imitate({port: Number(new URL(aborting.url).port)}, '2.12.4')
  const line = 'backup stream S saved --window-size 1M'
  const {code, stderr} = await nats(line, {cwd: temporaryFolder()})
  expect(stderr.match(/Restarting the backup/g)).toHaveLength(2)
  expect(stderr.match(/--window-size needs/g)).toHaveLength(1)
  expect(stderr.includes('--no-consumers')).toBe(hasHint)
  expect(code).toBe(1)
})

test('a restore of settings that the server lacks is refused', async () => {
  const edit = 'stream edit S --compression s2 --force'
  const newer = await startServer({jetstream: true, version: '2.10'})
  const {nats} = await startServer({jetstream: true, version: '2.9'})
  const options = {cwd: temporaryFolder()}
  await newer.nats.each(
    [`${ADD} --metadata a=b`, 'backup stream S plain', edit, 'backup stream S saved'],
    options,
  )
  await nats.fails('backup restore stream saved', 1, '--compression (2.10.0)', options)
  expect(await nats('backup restore stream plain', options)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('metadata is left out'),
  })
})

test('an update of a restored consumer does not blame the version', async () => {
  const {nats} = await startServer({jetstream: true})
  const add = 'consumer add S C --pull --defaults --filter s.a'
  const lines = [ADD, add, 'stream backup S saved', 'stream rm S -f', 'stream restore saved']
  await nats.each(lines, {cwd: temporaryFolder()})
  expect(await nats(`${add} --filter s.b`)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('s.b'),
  })
})

test('several subjects select messages on 2.9, which ignores them', async () => {
  const {nats} = await startServer({jetstream: true, version: '2.9'})
  await nats.each([ADD, ...FILL])
  const line = 'stream cat S --raw --subject s.a --subject s.b'
  expect((await nats(line)).stdout).toBe('a\nb\n')
  expect((await nats(`${line} --last 1`)).stdout).toBe('b\n')
  expect((await nats(`${line} --last 2`)).stdout).toBe('a\nb\n')
  await nats.fails('bench js ordered --stream S --filter s.a --filter s.b', 1, '(2.10.0)')
  await nats.fails('bench js fetch --stream S --filter s.a --filter s.b', 1, '(2.10.0)')
})

test('--no-mirror names the version that it needs', async () => {
  const {nats} = await startServer({jetstream: true, version: '2.10'})
  await nats.each(['kv add K', 'kv add M --mirror K'])
  await nats.fails('kv edit M --no-mirror --force', 1, 'nats-server 2.12')
})

test('direct gets show the same pending messages on 2.11', async () => {
  const server = await startServer({jetstream: true})
  await server.nats.each([ADD, ...FILL])
  const older = await imitate(server, '2.11.17', (text) =>
    text.replace(/(?<=Nats-Sequence.*Num-Pending: )\d/s, (count) => String(Number(count) + 1)),
  )
  for (const {nats} of [server, older]) {
    const {stdout} = await nats('subscribe --stream S --direct --all --count 3 --json')
    expect(stdout.match(/(?<="pending":)\d/g)).toEqual(['2', '1', '0'])
  }
})

test('lint does not blame stopped servers for a stream that is too new', async () => {
  const offline = '"missing":["NEW"],"offline":{"NEW":"unsupported - config error"}'
  const {nats} = await imitate(await startServer({jetstream: true}), '2.11.17', (text) =>
    text.replace('stream_list_response",', `$&${offline},`),
  )
  const {stdout} = await nats('lint')
  expect(stdout).toContain('update nats-server')
  expect(stdout).not.toMatch(/doctor|are down|are online/)
})

test('the settings of a newer server block neither edits nor the apply of an export', async () => {
  const server = await startServer({jetstream: true})
  await server.nats.each([
    `${ADD} --compression s2 --republish-source s.a --republish-destination out`,
    'kv add K --compress',
  ])
  const known = '"compression":"s2"'
  const newer = '"compression":"zstd","tier":"cold"'
  const {nats, sent} = await imitate(
    server,
    '2.16.0',
    (text) => text.replaceAll(known, newer).replace('"dest":"out"', '$&,"delay":1'),
    (text) => text.replace(newer, known).replace(',"delay":1', ''),
  )

  const options = {cwd: temporaryFolder()}
  const {stderr} = await nats('export --output all.yaml', options)
  expect(stderr).toContain('compression, tier, republish.delay')
  expect(await nats('apply -f all.yaml --yes', options)).toMatchObject({code: 0})
  expect(sent('STREAM.UPDATE')).toBe('')

  expect(await nats('stream edit S --description new --force')).toMatchObject({code: 0})
  expect(await nats('kv edit K --history 2')).toMatchObject({code: 0})
  expect(sent('STREAM.UPDATE.S')).toContain(newer)
  expect(sent('STREAM.UPDATE.KV_K')).toContain(newer)
})
