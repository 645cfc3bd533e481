import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startCluster} from '#support/servers/server.ts'

const create = (name: string, config: object = {}, stream = 'R3') =>
  client.api(`CONSUMER.CREATE.${stream}.${name}`, {
    stream_name: stream,
    config: {name, durable_name: name, ack_policy: 'explicit', ...config},
  })
const info = (name: string, stream = 'R3') => client.api(`CONSUMER.INFO.${stream}.${name}`)
/** Leaders by consumer. The server responds to this request even while a consumer has no leader. */
const leaders = async (stream: string) => {
  const {consumers} = await client.api(`CONSUMER.LIST.${stream}`)
  return new Map<string, string>(
    consumers.map(({name, cluster}: {name: string; cluster: {leader: string}}) => [
      name,
      cluster.leader,
    ]),
  )
}
const leaderOf = (name: string) => client.leaderOf('R3', name)
/** A new leader passes the leadership only to a replica that has answered it. */
const waitForReplicas = (name: string) =>
  until(async () => {
    const {replicas} = (await info(name)).cluster
    return replicas.every(
      ({current, active}: {current: boolean; active: number}) => current && active > 0,
    )
  })
const serverOtherThan = (leader: string) => servers.find(({name}) => name !== leader)!.name

const servers = await startCluster(3)
const {nats} = servers
const client = await connectTo(servers.url)
await client.createStream('R3', {num_replicas: 3})
test('consumer info, report and find show the leader and the replicas', async () => {
  await create('SHOWN')
  await waitForReplicas('SHOWN')
  const leader = await leaderOf('SHOWN')
  const {stdout} = await nats('consumer info R3 SHOWN')
  expect(stdout).toMatch(/\nCluster Information:\n\n +Name: \S+\n +Raft Group: C-R3F-\w+\n/)
  expect(stdout).toContain(`Leader: ${leader} (`)
  expect(stdout.match(/Replica: \S+, current, (seen .* ago|not seen)/g)).toHaveLength(2)

  const report = await nats('consumer report R3 --leaders')
  expect(report.stdout).toContain(`${leader}*`)
  expect(report.stdout).toMatch(
    new RegExp(`RAFT Leader Report[\\s\\S]*│ ${leader} +│ \\S+ +│ +1 │ \\*+`),
  )
  expect((await nats(['consumer', 'find', 'R3', '--leader', leader])).stdout).toBe('SHOWN\n')
  expect(await nats('consumer find R3 --replicas 2')).toMatchObject({stdout: '', code: 0})
  expect((await nats('consumer find R3 --replicas 3')).stdout).toBe('SHOWN\n')
  expect((await nats('consumer find R3 --replicas 3 --invert')).stdout).toBe('SHOWN\n')
  expect(await nats('consumer find R3 --replicas 4 --invert')).toMatchObject({stdout: '', code: 0})
})

test('consumer cluster step-down elects another leader', async () => {
  await create('STEP')
  const before = await leaderOf('STEP')
  const {stdout, stderr, code} = await nats('consumer cluster step-down R3 STEP')
  const after = await leaderOf('STEP')
  expect(after).not.toBe(before)
  expect(stdout).toContain('Information for Consumer R3 > STEP')
  expect(stdout).toContain(`Leader: ${after} (`)
  expect(stderr.replace(/^\S+ /gm, '')).toBe(
    `Requesting leader step down of "${before}" in a 3 peer RAFT group\nNew leader elected "${after}"\n`,
  )
  expect(code).toBe(0)

  await waitForReplicas('STEP')
  const preferred = serverOtherThan(after)
  expect(
    (await nats(['consumer', 'c', 'elect', 'R3', 'STEP', '--preferred', preferred])).code,
  ).toBe(0)
  expect(await leaderOf('STEP')).toBe(preferred)

  const again = await nats([
    'consumer',
    'cluster',
    'step-down',
    'R3',
    'STEP',
    '--preferred',
    preferred,
  ])
  expect(again.stderr).toContain(`preferred server "${preferred}" is already leader (10005)`)
  expect(again.code).toBe(1)
  expect((await nats('consumer cluster step-down R3 NONE')).code).toBe(3)
})

test('consumer cluster balance distributes the leaders', async () => {
  await client.createStream('BAL', {num_replicas: 3})
  const names = ['B1', 'B2', 'B3']
  for (const name of names) {
    await create(name, {}, 'BAL')
    const move = {placement: {preferred: servers[0]!.name}}

    // Repeat the request, because there is no response while the consumer has no leader.
    await until(async () => {
      const leader = (await leaders('BAL')).get(name)
      if (leader === servers[0]!.name) return true
      if (leader) await client.api(`CONSUMER.LEADER.STEPDOWN.BAL.${name}`, move).catch(() => {})
      return false
    })
  }

  const {stdout, stderr, code} = await nats('consumer cluster balance BAL')
  expect(stderr).toMatch(
    /step down for consumer 'B\d'\. New preferred leader is \S+\.\n.* Successful step down for consumer 'B\d'\n/,
  )
  expect({stdout, code}).toEqual({stdout: 'Balanced 2 consumers on BAL\n', code: 0})
  expect(new Set((await leaders('BAL')).values()).size).toBe(3)

  const again = await nats('consumer cluster balance BAL --json')
  expect(JSON.parse(again.stdout)).toEqual({balanced: [], failed: []})
  expect((await nats('consumer cluster balance BAL --push')).stdout).toBe(
    'Balanced 0 consumers on BAL\n',
  )
})

test('consumer next continues when the leader changes, and when it is killed', async () => {
  await client.createStream('FAULT', {num_replicas: 3})
  await client.storeNumbers('fault.x', 500)
  await create('F', {}, 'FAULT')
  const args = 'consumer next FAULT F --count 1500 --raw --timeout 10s'
  const running = nats.start(args, {timeout: 90_000})
  const received = () => new Set(running.stdout().split('\n').filter(Boolean))
  await until(() => received().size === 500)

  await client.api('CONSUMER.LEADER.STEPDOWN.FAULT.F')
  await client.storeNumbers('fault.x', 500, 500)
  await until(() => received().size === 1000)

  const leader = await client.leaderOf('FAULT', 'F')
  await servers.find(({name}) => name === leader)!.kill()
  await until(async () => (await client.leaderOf('FAULT')) !== leader)
  await client.storeDuringFailover('fault.x', 700, 1000)
  const {stdout, code} = await running.done
  expect(code).toBe(0)
  // It printed exactly 1500 of the 1700 messages, and none of them twice.
  const lines = stdout.trimEnd().split('\n')
  expect([lines.length, new Set(lines).size]).toEqual([1500, 1500])
  // Only these are acknowledged: the other 200 are pending or will be redelivered.
  await until(async () => {
    const {num_pending, num_ack_pending} = await info('F', 'FAULT')
    return num_pending + num_ack_pending === 200
  })

  const warned = await nats('consumer info FAULT F')
  expect(warned.stdout).toMatch(new RegExp(`Replica: ${leader}, outdated`))
  expect(warned.stderr).toMatch(new RegExp(`F has an (offline|outdated) replica: ${leader}, `))
})
