import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const PURGE = "kv purge TOKENS 'user.*' --force"

/** TOKENS has the mirror NEARBY, and is the source of the bucket ALL. */
async function setUp(version?: '2.10') {
  const {nats, url} = await startServer({jetstream: true, version})
  const {api} = await connectTo(url)
  await nats.each(['kv add TOKENS', 'kv add NEARBY --mirror TOKENS', 'kv add ALL --source TOKENS'])
  const waitForSequence = (stream: string, last: number) =>
    expect.poll(async () => (await api(`STREAM.INFO.${stream}`)).state.last_seq).toBe(last)
  return {nats, waitForSequence}
}

test.each([undefined, '2.10'] as const)('other buckets lose the values, on %s', async (version) => {
  const {nats, waitForSequence} = await setUp(version)
  await nats.each(['kv put TOKENS user.a x'])
  await waitForSequence('KV_ALL', 1)
  expect(await nats(PURGE)).toMatchObject({code: 0, stderr: expect.not.stringContaining('WARNING')})
  for (const copy of ['NEARBY', 'ALL']) {
    await waitForSequence(`KV_${copy}`, 2)
    expect((await nats(`kv ls ${copy} --names`)).stdout).toBe('')
  }
})

test('a plain copy, also that of a copy, is named, and the help has the way to purge it', async () => {
  const {nats, waitForSequence} = await setUp()
  await nats.each([
    'stream add AUDIT --source KV_NEARBY --defaults',
    'kv put TOKENS user.a x',
    'kv put TOKENS other.a y',
  ])
  await waitForSequence('AUDIT', 2)
  await nats.fails(PURGE, 0, 'any matching values stay in these copies: AUDIT;')

  await waitForSequence('AUDIT', 3)
  await nats.each(["stream purge AUDIT --subject '$KV.TOKENS.user.*' --force"])
  expect((await nats('stream subjects AUDIT --names')).stdout).toBe('$KV.TOKENS.other.a\n')
})

test('on an old server, a plain copy keeps running', async () => {
  const {nats, waitForSequence} = await setUp('2.10')
  await nats.each(['stream add AUDIT --source KV_TOKENS --defaults', 'kv put TOKENS user.a x'])
  await waitForSequence('AUDIT', 1)
  const {stderr} = await nats.fails(PURGE, 8, 'would stop these copies')

  expect(await nats.shell(`${/nats stream purge .*/.exec(stderr)![0]} --force`)).toMatchObject({
    code: 0,
  })
  await nats.each(['kv put TOKENS other.a y'])
  await waitForSequence('AUDIT', 2)
  expect((await nats('kv ls TOKENS --names')).stdout).toBe('other.a\n')
})
