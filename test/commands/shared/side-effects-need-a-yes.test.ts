import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)

/** `@` stands for a name that no other test has. `stream` is the one that the line changes. */
type Case = {setup: string[]; line: string; stream?: string}

let count = 0

async function prepare({setup, line, stream = '@'}: Case) {
  const name = `S${++count}`
  const cwd = temporaryFolder()
  for (const one of setup) {
    const result = await nats.shell(one.replaceAll('@', name), {cwd})
    expect(result).toMatchObject({code: 0})
  }
  const run = (flags = '', env = {}) => nats(`${line.replaceAll('@', name)} ${flags}`, {cwd, env})
  const countMessages = async () =>
    (await client.api(`STREAM.INFO.${stream.replace('@', name)}`)).state.messages
  return {run, countMessages}
}

const addStream = (flags = '') => `nats stream add @ --subjects '@.*' --defaults ${flags}`
const FILL = 'nats pub @.a x --count 3 --jetstream'
const BUCKET = ['nats kv add @ --history 5', 'nats kv put @ k 1', 'nats kv put @ k 2']
const INTEREST = [
  addStream('--retention interest'),
  'nats consumer add @ C --pull --defaults',
  FILL,
]
const QUEUE = [addStream('--retention work'), FILL]

describe.each<Case>([
  {setup: BUCKET, line: 'kv edit @ --history 1', stream: 'KV_@'},
  {
    setup: ['nats object add @', 'echo text | nats object put @ --name a', 'sleep 0.1'],
    line: 'object edit @ --ttl 100ms',
    stream: 'OBJ_@',
  },
  {setup: INTEREST, line: 'consumer add @ C --pull --filter @.b --defaults'},
  {setup: QUEUE, line: 'stream add @COPY --source @ --defaults'},
  {setup: QUEUE, line: 'stream copy @ @COPY --subjects @ --source @'},
  {
    setup: [
      addStream('--retention work'),
      'nats stream add @COPY --source @ --defaults',
      'nats backup stream @COPY saved',
      'nats stream rm @COPY --force',
      FILL,
    ],
    line: 'backup restore stream saved',
  },
])('$line', (one) => {
  test.each([
    ['--force', {}],
    ['', {NATS_COMPAT: 'go'}],
  ])('is refused, and then deletes with "%s" and %o', async (flag, env) => {
    const {run, countMessages} = await prepare(one)
    const before = await countMessages()
    const refused = await run()
    expect(refused.stderr).toMatch(/WARNING: .*deletes.*pass --force/s)
    expect(refused.code).toBe(2)
    expect(await countMessages()).toBe(before)

    expect(await run(flag, env)).toMatchObject({code: 0, stderr: expect.stringMatching('deletes')})
    await until(async () => (await countMessages()) < before)
  })
})

test('a restore that doubles messages needs a yes', async () => {
  const {run} = await prepare({
    setup: [
      addStream(),
      FILL,
      'nats stream add @ALL --source @ --defaults',
      'until nats stream info @ALL --json | grep -q \'"messages": 3\'; do :; done',
      'nats backup stream @ saved',
      'nats stream rm @ --force',
    ],
    line: 'backup restore stream saved',
  })
  expect(await run()).toMatchObject({code: 2, stderr: expect.stringMatching('a second time')})
  expect(await run('--force')).toMatchObject({code: 0})
})

test.each<Case & {says: string}>([
  {setup: BUCKET, line: 'kv edit @ --history 2', says: 'Differences'},
  {setup: BUCKET, line: 'kv edit @ --ttl 9m', says: 'deletes older messages'},
  {
    setup: INTEREST,
    line: 'consumer add @ C --pull --inactive-threshold 1h --defaults',
    says: 'deleted when inactive',
  },
  {
    setup: [addStream('--retention work')],
    line: 'stream add @COPY --source @ --defaults',
    says: '',
  },
  {
    setup: [
      addStream(),
      FILL,
      'nats backup stream @ saved',
      'nats stream rm @ --force',
      'echo \'{"name": "@", "subjects": ["@.*"], "max_msgs": 1}\' >small.json',
    ],
    line: 'backup restore stream saved --config small.json',
    says: 'deletes 2 messages of the backup',
  },
])('$line deletes no stored data at once, and needs no flag', async (one) => {
  const {run} = await prepare(one)
  expect(await run()).toMatchObject({code: 0, stderr: expect.stringContaining(one.says)})
})
