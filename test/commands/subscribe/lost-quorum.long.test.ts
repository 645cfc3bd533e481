import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, numbers, until} from '#support/servers/client.ts'
import {startDivisibleCluster} from '#support/servers/partition.ts'

const WARNING =
  'WARNING: stream ORDERS has no leader: the messages come from a replica, which may be behind\n'
const READ = 'sub --stream ORDERS --direct --raw'

test('--direct reads the last replica of a stream without a quorum, and warns once', async () => {
  const servers = await startDivisibleCluster(3)
  const last = servers[2]!
  const {nats} = last
  const client = await connectTo(last.url)
  await client.createStream('ORDERS', {num_replicas: 3, allow_direct: true})
  await client.storeDuringFailover('orders.old', 2)
  await client.storeDuringFailover('orders.new', 3, 2)
  await until(async () => {
    const jsz = await (await fetch(`${last.httpUrl}/jsz`)).json()
    return (jsz as {messages: number}).messages === 5
  })
  // A replica responds to direct gets only some time after it has caught up.
  await until(async () => {
    const subsz = await (await fetch(`${last.httpUrl}/subsz?subs=1`)).text()
    return subsz.includes('$JS.API.DIRECT.GET.ORDERS')
  })

  const healthy = await nats(`${READ} --all --terminate-at-end`)
  expect(healthy).toMatchObject({stdout: numbers(5), code: 0})
  expect(healthy.stderr).not.toContain('WARNING')

  const follower = nats.start(`${READ} --all --count 6`)
  await follower.waitFor('stdout', /4\n/)
  const heal = servers.cutOff([last])
  await follower.waitFor('stderr', /has no leader: the messages/)

  for (const [words, stdout] of [
    ['--all --count 5', numbers(5)],
    ['--all --terminate-at-end', numbers(5)],
    ['orders.old --all --terminate-at-end', numbers(2)],
    ['--start-sequence 4 --terminate-at-end', numbers(2, 3)],
    ['--since 1h --terminate-at-end', numbers(5)],
    ['--last --count 1', '4\n'],
    ['--last-per-subject --terminate-at-end', '1\n4\n'],
  ]) {
    const result = await nats(`${READ} ${words}`)
    expect(result, words).toMatchObject({stdout, code: 0})
    expect(result.stderr.split(WARNING), words).toHaveLength(2)
  }

  const folder = join(temporaryFolder(), 'saved')
  const saved = await nats(
    `sub --stream ORDERS --direct --all --terminate-at-end --backup ${folder}`,
  )
  expect(saved).toMatchObject({code: 0, stderr: expect.stringContaining(WARNING)})
  expect((await nats(`backup validate ${folder}`)).code).toBe(0)

  heal()
  await client.storeDuringFailover('orders.new', 1, 5)
  expect(await follower.done).toMatchObject({stdout: numbers(6), code: 0})
})
