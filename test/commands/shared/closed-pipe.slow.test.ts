import {existsSync, mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, expect, test} from 'vitest'
import {temporaryFolder, workerFolder} from '#support/lifetime.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const client = await connectTo(server.url)
const cwd = workerFolder('reader-')
const home = workerFolder('reader-home-')
/** Enough changes that a command notices its closed output before the last one. */
const MANY = 20
const lines = (line: (i: number) => string, count = MANY) =>
  Array.from({length: count}, (_, i) => line(i)).join('\n')

beforeAll(async () => {
  mkdirSync(join(cwd, 'site'))
  for (let i = 0; i < MANY; i++) writeFileSync(join(cwd, 'site', `${i}.txt`), 'text')
  writeFileSync(
    join(cwd, 'keys'),
    lines((i) => `{"key":"k${i}","value":"v"}`),
  )
  writeFileSync(join(cwd, 'lines'), lines(String, 5000))
  writeFileSync(
    join(cwd, 'records'),
    lines((i) => `{"subject":"${i === 9 ? 'none' : 'read.b'}","data":""}`),
  )
  for (let i = 0; i < MANY; i++) await client.createStream(`SAVED${i}`)
  expect((await nats('account backup backup --force', {cwd})).code).toBe(0)
  for (let i = 0; i < MANY; i++) await client.api(`STREAM.DELETE.SAVED${i}`)
  for (const name of ['LINES', 'DELETED', 'PURGED', 'READ']) await client.createStream(name)
  for (const name of ['purged', 'read']) await client.storeNumbers(`${name}.a`, 10)
  const config = {durable_name: 'C', ack_policy: 'explicit'}
  await client.api('CONSUMER.DURABLE.CREATE.READ.C', {stream_name: 'READ', config})

  const setUp = [
    'kv add KEYS',
    'kv add FEW',
    'kv put FEW a 1',
    'kv put FEW b.1 1',
    'kv put FEW b.2 1',
    'object add FILES',
  ]
  for (const {code} of await nats.each(setUp)) expect(code).toBe(0)
})

/** Runs a command after the reader of its stdout has exited. Removes status lines from stderr. */
async function withoutReader(command: string) {
  const pipe = join(temporaryFolder(), 'pipe')
  const script = `mkfifo ${pipe}; (exec 3< ${pipe}) & exec 4> ${pipe}; wait; exec nats ${command} >&4`
  const {stderr, code} = await nats.shell(script, {cwd, home})
  return {stderr: stderr.replace(/^\d\d:\d\d:\d\d .*\n/gm, ''), code}
}

const messages = async (stream: string) =>
  (await client.api(`STREAM.INFO.${stream}`)).state.messages
const streams = async (pattern: RegExp) =>
  (await client.api('STREAM.NAMES')).streams.filter((name: string) => pattern.test(name)).length

test.each<[command: string, result: () => unknown, expected: unknown]>([
  ['account restore backup', () => streams(/^SAVED/), MANY],
  [
    'account backup again --force',
    () => existsSync(join(cwd, 'again', 'SAVED9', 'backup.json')),
    true,
  ],
  ['stream backup READ saved', () => existsSync(join(cwd, 'saved', 'backup.json')), true],
  ['stream rm DELETED --force', () => streams(/^DELETED$/), 0],
  ['stream purge PURGED --force', () => messages('PURGED'), 0],
  [
    'stream edit READ --max-age 1h --force',
    async () => (await client.api('STREAM.INFO.READ')).config.max_age,
    3600e9,
  ],
  [
    'consumer pause READ C 1h --force',
    async () => (await client.api('CONSUMER.INFO.READ.C')).paused,
    true,
  ],
  ['publish lines.a --jetstream --json --send-on newline < lines', () => messages('LINES'), 5000],
  ['object sync site FILES', async () => (await nats.json('object ls FILES')).length, MANY],
  ['kv import KEYS keys', () => messages('KV_KEYS'), MANY],
  ['kv purge FEW "b.>" --force', async () => (await nats('kv ls FEW --names')).stdout, 'a\n'],
  ['context add lab --select', () => existsSync(join(home, '.config/nats/context/lab.json')), true],
  ['auth operator add FIRM', async () => (await nats.json('auth operator list', {home})).length, 1],
  ['bench pub x --msgs 10 --csv out.csv', () => existsSync(join(cwd, 'out.csv')), true],
])(
  '%s completes its work when the reader of stdout has exited',
  async (command, result, expected) => {
    expect(await withoutReader(command)).toEqual({stderr: '', code: 0})
    expect(await result()).toEqual(expected)
  },
)

test.each([
  ['stream rm NOSUCH --force', 3, 'stream not found'],
  ['publish --jetstream --json --ndjson --keep-going < records', 9, '1 of 20 records not stored'],
])('%s reports its failure without a reader', async (command, code, error) => {
  expect(await withoutReader(command)).toEqual({stderr: expect.stringContaining(error), code})
})

test.each([
  'stream cat READ',
  'stream cat READ --follow',
  'subscribe --stream READ',
  'kv watch FEW',
  'kv export FEW',
  'stream ls',
])('%s ends quietly without a reader', async (command) => {
  expect(await withoutReader(command)).toEqual({stderr: '', code: 0})
})

test('reply completes the commands that it has started', async () => {
  const running = nats.startShell(
    `nats reply charge --command "sh -c 'sleep 1; echo charged'" | head -1`,
    {cwd},
  )
  await until(async () =>
    (await (await fetch(`${server.httpUrl}/subsz?subs=1`)).text()).includes('"charge"'),
  )

  const answers = ['one', 'two', 'three'].map((body) =>
    client.nc.request('charge', body, {timeout: 10_000}),
  )
  expect((await Promise.all(answers)).map((answer) => answer.string())).toEqual(
    Array(3).fill('charged\n'),
  )
  expect(await running.done).toMatchObject({stdout: 'one\n', code: 0})
})
