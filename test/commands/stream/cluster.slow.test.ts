import {describe, expect, test, vi} from 'vitest'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import {countLeaders} from '#core/jetstream/cluster/leaders.ts'
import {stepDown, streamGroup} from '#core/jetstream/cluster/step-down.ts'
import {SILENT} from '#core/output/reporter.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startCluster} from '#support/servers/server.ts'

const STREAMS = ['B1', 'B2', 'B3', 'B4', 'B5', 'B6']
const WAIT = {timeout: 100_000}

const servers = await startCluster(3)
const {nc: connection, createStream} = await connectTo(servers.url)
const api = new JetStreamApi(await connectAsCommand(servers.url), {timeout: 10_000})
for (const name of [...STREAMS, 'R2', 'R1']) {
  const replicas = {R1: 1, R2: 2}[name] ?? 3
  await createStream(name, {
    subjects: [name],
    num_replicas: replicas,
    storage: 'memory',
  })
}
const {nats} = servers
const clusterOf = async (name: string) => (await streamInfo(api, name)).cluster!
const waitUntilHealthy = async (name: string) =>
  vi.waitFor(async () => {
    const {leader, replicas} = await clusterOf(name)
    expect(leader).toBeTruthy()
    for (const {current, offline, active} of replicas ?? []) {
      expect({current, offline: offline ?? false}).toEqual({current: true, offline: false})
      // A new leader passes the leadership only to a replica that has answered it.
      expect(active).toBeGreaterThan(0)
    }
  }, WAIT)

describe('in a cluster of three', () => {
  test('stream add and info show where the replicas are', async () => {
    const created = await nats('stream add R3 --subjects r3.> --replicas 3 --defaults')
    expect(created).toMatchObject({code: 0, stderr: ''})
    await waitUntilHealthy('R3')
    const {leader, replicas, name} = await clusterOf('R3')
    const {stdout} = await nats('stream info R3')

    expect(stdout).toMatch(
      new RegExp(`Cluster Information:

                         Name: ${name}
                Cluster Group: S-R3F-\\w+
                       Leader: ${leader} \\([\\d.]+(µs|ms|s)\\)
                      Replica: ${replicas![0]!.name}, current, (seen [\\d.]+(µs|ms|s) ago|not seen)
`),
    )
    await nats.fails('stream add R5 --subjects r5 --replicas 5 --defaults', 1, '(10005)')

    await nats.fails(
      'stream add TAGS --subjects t --tag nosuch --defaults',
      1,
      "tags not matched ['nosuch'] (10005)",
    )
  })

  test('stream edit changes the number of replicas and nothing else', async () => {
    const before = (await streamInfo(api, 'R3')).config
    const {code, stdout} = await nats('stream edit R3 --replicas 1 --force')
    expect(code).toBe(0)
    expect(stdout).toContain('- num_replicas: 3\n+ num_replicas: 1\nStream R3 was updated')
    expect((await streamInfo(api, 'R3')).config).toEqual({...before, num_replicas: 1})
  })

  test('stream cluster step-down elects another leader', async () => {
    await waitUntilHealthy('B1')
    const old = (await clusterOf('B1')).leader!
    const {stdout, stderr, code} = await nats('stream cluster step-down B1')
    expect(code).toBe(0)

    const [, now] = stderr.match(
      new RegExp(`^\\d\\d:\\d\\d:\\d\\d Requesting leader step down of "${old}" for stream "B1" in a 3 peer cluster group
\\d\\d:\\d\\d:\\d\\d New leader elected "(.*)"\n`),
    )!
    expect(now).not.toBe(old)
    expect(stdout).toContain(`Leader: ${now} (`)

    await waitUntilHealthy('B1')
    expect((await nats.json(`stream c sd B1 --preferred ${old}`)).cluster.leader).toBe(old)
    await nats.fails(
      `stream cluster step-down B1 --preferred ${old}`,
      1,
      `preferred server "${old}" is already leader (10005)`,
    )

    await nats.fails(
      'stream cluster step-down B1 --preferred nosuch',
      1,
      'preferred server "nosuch" not known (10005)',
    )
    await nats.fails('stream cluster step-down R1', 1, 'stream "R1" is not clustered')
    await nats.fails('stream cluster step-down NOSUCH', 3, 'stream not found (10059)')
  })

  // For missing streams and consumers, the servers of a cluster return an empty list or do not
  // respond at all.
  test.each([
    'stream backup NOSUCH folder',
    'consumer ls NOSUCH',
    'consumer ls NOSUCH -n',
    'consumer find NOSUCH',
    'consumer report NOSUCH',
    'consumer cluster balance NOSUCH',
    'consumer reset NOSUCH C -f',
    'consumer reset R1 NOSUCH -f',
    'consumer reset B1 NOSUCH',
    'stream rm NOSUCH',
    'stream purge NOSUCH',
    'stream rmm NOSUCH 1',
    'stream seal NOSUCH',
    'stream cluster peer-remove NOSUCH n1',
    'consumer rm R1 NOSUCH',
    'consumer pause R1 NOSUCH 1h',
    'consumer resume R1 NOSUCH',
    'consumer unpin R1 NOSUCH g',
    'consumer rm R1 NOSUCH -f',
    'consumer pause R1 NOSUCH 1h -f',
    'consumer copy R1 NOSUCH C',
    'consumer cluster step-down R1 NOSUCH',
    'consumer info R1 NOSUCH',
    'consumer edit R1 NOSUCH --max-deliver 5',
  ])('%s: not found, without asking for confirmation', async (line) => {
    const {stdout} = await nats.fails(line, 3, ' not found (100', {cwd: temporaryFolder()})
    expect(stdout).toBe('')
  })

  test('stream cluster balance distributes the leaders, and changes nothing the second time', async () => {
    for (const name of STREAMS) {
      await waitUntilHealthy(name)
      if ((await clusterOf(name)).leader === servers[0]!.name) continue
      await stepDown(api, streamGroup(api, name), {preferred: servers[0]!.name, reporter: SILENT})
    }

    for (const name of STREAMS) await waitUntilHealthy(name)
    const balance = 'stream cluster balance --replicas 3 --invert'
    const first = await nats(balance)
    const lines = first.stderr.split('\n').map((line) => line.slice('00:00:00 '.length))
    const leader = servers[0]!.name
    const {name: cluster} = await clusterOf('B1')
    expect(lines.slice(0, 2)).toEqual([
      `Found cluster ${cluster} with a balanced distribution of 2`,
      `Cluster ${cluster} has 3 available peers`,
    ])
    expect(lines).toContain(`Nats server '${leader}' is the lead of 6 entities with a offset of 4`)

    expect(lines.slice(5, 8)).toEqual([
      '',
      `Rebalancing server '${leader}' with offset of 4`,
      expect.stringMatching(/^Moving B\d to available server in cluster /),
    ])

    expect(lines[8]).toMatch(
      new RegExp(
        `^Requesting leader '${leader}' step down for stream 'B\\d'\\. New preferred leader is [\\w-]+\\.$`,
      ),
    )
    expect(lines[9]).toMatch(/^Successful step down for stream 'B\d'$/)
    expect(lines.filter((line) => line.startsWith('Rebalancing'))).toHaveLength(1)
    expect(first).toMatchObject({stdout: 'Balanced 4 streams.\n', code: 0})

    const infos = await Promise.all(STREAMS.map((name) => streamInfo(api, name)))
    expect(countLeaders(infos.map(({cluster}) => cluster)).map(({led}) => led)).toEqual([2, 2, 2])
    const second = await nats(balance)
    expect(second).toMatchObject({stdout: 'Balanced 0 streams.\n', code: 0})
  })

  test('stream report shows the leaders, and stream find selects by leader, server and cluster', async () => {
    // A replica that is behind after the balancing has a mark, which also widens the column.
    await waitUntilHealthy('B1')
    const {name, leader} = await clusterOf('B1')
    const {stdout} = await nats(`stream report --leaders --cluster ${name}`)
    expect(stdout).toMatch(/│ B1 .*│ ([\w-]+\*?, ){2}[\w-]+\*? +│/)
    expect(stdout).toContain('RAFT Leader Report')
    expect(await nats.json('stream report --cluster nope')).toMatchObject({streams: []})
    expect(await nats.json(`stream find --leader ${leader} --replicas 3 --invert`)).not.toContain(
      'B1',
    )
    expect(await nats.json('stream find --replicas 2')).toEqual(['R1', 'R2', 'R3'])
    expect(await nats.json('stream find --replicas 3 --invert')).toEqual(STREAMS)
    expect(await nats.json('stream find --replicas 0')).toHaveLength(9)
    expect(await nats.json(`stream find --leader ${leader}`)).toContain('B1')
    expect(await nats.json('stream find --server-name .')).toHaveLength(9)
    expect(await nats.json(`stream find --cluster ^${name}$`)).toHaveLength(9)
    expect(
      await nats.json('stream find --expression \'any(info.cluster.replicas,.name!="")\''),
    ).toHaveLength(7)
  })

  test('stream cluster peer-remove moves a replica to another server', async () => {
    await waitUntilHealthy('R2')
    const before = await clusterOf('R2')
    const peer = before.replicas![0]!.name
    const free = servers
      .map(({name}) => name)
      .find((name) => name !== peer && name !== before.leader)!
    await nats.fails('stream cluster peer-remove R2 nosuch --force', 3, 'peer not a member (10040)')
    await nats.fails('stream cluster peer-remove R2', 2, 'missing argument PEER')

    const {stderr, code} = await nats(`stream cluster pr R2 ${peer} --force`)
    expect(code).toBe(0)
    expect(stderr).toMatch(
      new RegExp(`Removing peer "${peer}"\n.* Requested removal of peer "${peer}"\n$`),
    )
    await vi.waitFor(async () => {
      const {leader, replicas} = await clusterOf('R2')
      expect([leader, ...replicas!.map(({name}) => name)]).toContain(free)
    }, WAIT)
  })

  test('reports a missing server, and a missing quorum', async () => {
    const {leader} = await clusterOf('B1')
    const down = servers.find(({name}) => name !== leader)!
    await down.kill()
    await vi.waitFor(async () => {
      // A replica that misses messages is reported as outdated long before it is reported as
      // offline.
      connection.publish('B1', 'more')
      const {stderr, code} = await nats('stream info B1')
      expect(code).toBe(0)
      expect(stderr).toMatch(
        new RegExp(`WARNING: B1 has an (offline|outdated) replica: ${down.name}, `),
      )
    }, WAIT)

    // The killed server may have been the meta leader. Streams are listed only after another one is
    // elected.
    await vi.waitFor(async () => {
      const {stderr} = await nats('stream report --timeout 10s')
      expect(stderr).toMatch(
        new RegExp(`WARNING: B1 has an (offline|outdated) replica: ${down.name}, `),
      )
    }, WAIT)

    const second = servers.find((server) => server !== down && server.name !== leader)!
    await second.kill()
    const lost = await vi.waitFor(async () => {
      const result = await nats('stream add QQ --subjects qq --replicas 3 --defaults --timeout 2s')
      expect(result.code).not.toBe(0)
      return result
    }, WAIT)
    expect([1, 6]).toContain(lost.code)
    expect(lost.stderr).toMatch(
      /temporarily unavailable \(10008\)|no answer to \$JS\.API\.STREAM\.CREATE\.QQ within 2s/,
    )
  })
})
