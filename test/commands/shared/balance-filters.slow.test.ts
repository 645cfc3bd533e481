// Each server leads one stream and one consumer, so nothing moves, and the notices about the servers
// show what a filter has selected.
import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startCluster} from '#support/servers/server.ts'

const servers = await startCluster(3)
const {nats} = servers
const client = await connectTo(servers.url)
const STREAMS = ['ORDERS', 'MIRROR', 'SOURCED']
const CONSUMERS = ['IDLE', 'BUSY', 'PUSHED']

await client.createStream('ORDERS', {num_replicas: 3})
await client.storeNumbers('orders.new', 5)
await nats.each([
  'stream add MIRROR --mirror ORDERS --replicas 3 --defaults',
  'stream add SOURCED --source \'{"name":"ORDERS","filter_subject":"orders.none"}\' --replicas 3 --defaults',
  'consumer add ORDERS IDLE --pull --deliver new --defaults',
  'consumer add ORDERS BUSY --pull --wait 1h --defaults',
  'consumer add ORDERS PUSHED --target pushed --defaults',
  'consumer next ORDERS BUSY --no-ack --count 2',
])
await until(async () => (await client.api('STREAM.INFO.MIRROR')).state.messages === 5)

/** @param group `STREAM.LEADER.STEPDOWN.ORDERS` */
async function moveLeader(group: string, getLeader: () => Promise<string>, preferred: string) {
  await until(async () => {
    if ((await getLeader()) === preferred) return true
    await client.api(group, {placement: {preferred}}).catch(() => {})
    return false
  })
}

for (const [i, {name}] of servers.entries()) {
  const [stream, consumer] = [STREAMS[i]!, CONSUMERS[i]!]
  await moveLeader(`STREAM.LEADER.STEPDOWN.${stream}`, () => client.leaderOf(stream), name)
  const getLeader = () => client.leaderOf('ORDERS', consumer)
  await moveLeader(`CONSUMER.LEADER.STEPDOWN.ORDERS.${consumer}`, getLeader, name)
}

async function listSelected(line: string, names: string[]): Promise<string[]> {
  const {stderr, code} = await nats(line)
  expect(code, stderr).toBe(0)
  return names.filter((_, i) => stderr.includes(`'${servers[i]!.name}' is the lead of 1 `))
}

test.each([
  ['', STREAMS],
  ['--empty', ['SOURCED']],
  ['--mirrored', ['MIRROR']],
  ['--sourced', ['SOURCED']],
  ['--mirrored --invert', ['ORDERS', 'SOURCED']],
  ['--subject orders.new', ['ORDERS']],
  ['--consumers 2 --invert', ['ORDERS']],
  ['--replicas 2', []],
  ['--idle 1h', ['SOURCED']],
  ['--created 1h', []],
  ['--server-name nobody', []],
  ['--cluster nowhere', []],
  [`--leader ${servers[1]!.name}`, ['MIRROR']],
  ["--expression 'state.messages == 5'", ['ORDERS', 'MIRROR']],
])('stream cluster balance %s', async (flags, selected) => {
  expect(await listSelected(`stream cluster balance ${flags}`, STREAMS)).toEqual(selected)
})

test.each([
  ['', CONSUMERS],
  ['--pull', ['IDLE', 'BUSY']],
  ['--push', ['PUSHED']],
  ['--pending 4', ['BUSY']],
  ['--ack-pending 3', ['BUSY']],
  ['--waiting 9', []],
  ['--bound', []],
  ['--pinned', []],
  ['--replicas 2', []],
  ['--idle 1h', []],
  ['--created 1h', []],
  [`--leader ${servers[0]!.name}`, ['IDLE']],
  ["--expression 'state.num_pending == 5'", ['PUSHED']],
])('consumer cluster balance %s', async (flags, selected) => {
  expect(await listSelected(`consumer cluster balance ORDERS ${flags}`, CONSUMERS)).toEqual(
    selected,
  )
})
