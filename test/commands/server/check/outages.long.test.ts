import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {freePorts} from '#support/servers/server.ts'
import {startSystem} from '#support/servers/system.ts'

const STREAM = {stream: 'S'}
const CONSUMER = {stream: 'S', consumer: 'C'}

/** The exit codes with no, one and two of three servers down. */
const CHECKS: [codes: string, kind: string, properties: object][] = [
  ['002', 'stream', STREAM],
  ['022', 'stream', {...STREAM, 'peer-expect': 3}],
  ['022', 'stream', {...STREAM, 'peer-seen-critical': '3s'}],
  ['022', 'stream', {...STREAM, 'peer-lag-critical': 5}],
  ['022', 'stream', {stream: 'ON_N3'}],
  ['022', 'stream', {stream: 'MIRROR', 'seen-critical': '3s'}],
  ['002', 'consumer', CONSUMER],
  ['022', 'consumer', {...CONSUMER, 'peer-expect': 3}],
  ['022', 'consumer', {...CONSUMER, 'peer-seen-critical': '3s'}],
  ['022', 'consumer', {...CONSUMER, 'peer-lag-critical': 5}],
  ['002', 'kv', {bucket: 'K'}],
  ['002', 'message', STREAM],
  ['002', 'dead-letters', {}],
  ['022', 'jetstream', {}],
]

test.each([
  ['newest', 'kill'],
  ['2.10', 'freeze'],
] as const)('on server %s, checks notice a %s', async (version, fail) => {
  const {servers, appUrl, nats} = await startSystem({
    versions: {N1: version, N2: version, N3: version},
  })
  const [url = ''] = appUrl.split(',')
  const app = nats.on(() => url)
  const client = await connectTo(url)
  await client.createStream('S', {num_replicas: 3})
  await client.createStream('ON_N3', {placement: {tags: ['az:N3']}})
  await client.createStream('MIRROR', {
    subjects: [],
    mirror: {name: 'ON_N3'},
    placement: {tags: ['az:N1']},
  })
  await app.each([
    'consumer add S C --pull --defaults',
    'kv add K --replicas 3',
    'dead-letters setup --replicas 3',
  ])
  await client.storeNumbers('s.a', 1)

  const file = join(temporaryFolder(), 'checks.json')
  const checks = CHECKS.map(([, kind, properties], i) => ({name: `c${i}`, kind, properties}))
  writeFileSync(file, JSON.stringify({checks}))
  const [port] = await freePorts(1)
  app.start(
    [
      'server',
      'check',
      'exporter',
      '--config',
      file,
      `--port=${port}`,
      '--host=127.0.0.1',
      '--timeout=6s',
    ],
    {timeout: 300_000},
  )

  const readCodes = (metrics: string) =>
    checks.map(
      ({name}) => new RegExp(`_status_code{.*check="${name}".* (\\d)$`, 'm').exec(metrics)?.[1],
    )
  const scrape = async () =>
    readCodes(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text())
  const runFile = async () =>
    readCodes(
      (await app(`server check all --config '${file}' --format prometheus --timeout 6s`)).stdout,
    )
  const runEach = () =>
    Promise.all(
      checks.map(async ({kind, properties}) => {
        const flags = Object.entries(properties).map(([name, value]) => `--${name}=${value}`)
        return String((await app(['server', 'check', kind, ...flags, '--timeout=6s'])).code)
      }),
    )
  async function expectCodes(down: number) {
    const expected = CHECKS.map(([codes]) => codes[down])
    const wait = (read: () => Promise<unknown>) =>
      expect.poll(read, {timeout: 100_000, interval: 500}).toEqual(expected)
    await wait(scrape)
    await Promise.all([wait(runFile), wait(runEach)])
  }

  await expectCodes(0)
  await servers[2]![fail]()
  await client.storeDuringFailover('s.a', 100)
  // The lag counts Raft entries, and a leader puts deliveries at the same time into one entry.
  for (let entry = 0; entry < 6; entry++) {
    await expect.poll(() => app('consumer next S C')).toMatchObject({code: 0})
  }
  await expectCodes(1)
  await expect
    .poll(() => app('server check jetstream --replica-lag-critical 5'))
    .toMatchObject({stdout: expect.stringContaining('a replica that is behind')})
  await servers[1]![fail]()
  await expectCodes(2)
})
