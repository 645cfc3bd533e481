import {describe, expect, test} from 'vitest'
import {followHint, readHint} from '#support/run/hints.ts'
import {connectTo} from '#support/servers/client.ts'
import {startCluster, startServer, waitForPlacement} from '#support/servers/server.ts'

const VERSIONS = ['newest', '2.10', '2.9'] as const

describe.each(VERSIONS)('a cluster of servers %s', (version) => {
  test('says why a stream cannot be placed', async () => {
    const config = `
      jetstream: {max_file: 100MB}
      accounts {
        A {jetstream: enabled, users: [{user: a, password: p}]}
        B {jetstream: {max_file: 30MB}, users: [{user: b, password: p}]}
      }`
    const cluster = await startCluster(3, {version, config})
    const urlOf = (user: string) => cluster.url.replaceAll('://', `://${user}:p@`)
    await waitForPlacement(urlOf('a'), 3)
    const nats = cluster.nats.on(() => urlOf('a'))
    const add = (name: string, flags: string) =>
      `stream add ${name} --subjects ${name} --defaults ${flags}`

    expect(await followHint(nats, add('A', '--replicas 5'))).toContain('fewer than 5 servers')
    expect(await followHint(nats, add('B', '--cluster nope'))).toContain('in a cluster named nope')
    expect(await readHint(nats, add('C', '--tag ssd'))).toMatch(/tag ssd .*other --tag,/)
    expect(await readHint(nats, 'kv add C --tags ssd')).toContain('other --tags,')
    expect(await readHint(nats, add('C', '--max-bytes 1GB'))).toBe(
      'no server has 1.0 GiB of file storage left: lower --max-bytes, or raise max_file_store of the servers; even an empty stream reserves its whole size limit',
    )

    // Each replica counts for the limit of an account, in another way in each version.
    const limited = cluster.nats.on(() => urlOf('b'))
    await limited(add('A', '--replicas 3 --max-bytes 4MB'))
    await limited(add('B', '--replicas 3 --max-bytes 1MB'))
    await followHint(limited, 'stream edit B --max-bytes 40MB --force')
    await limited('stream rm B --force')
    await followHint(limited, add('C', '--max-bytes 40MB'))
  })
})

test('a response that is only late gets the hint to wait longer', async () => {
  const server = await startServer({config: 'cluster {name: C, listen: "127.0.0.1:-1"}'})
  const {nc} = await connectTo(server.url)
  const answer = (subject: string, body: object) =>
    nc.subscribe(`$JS.API.${subject}`, {
      callback: (_, msg) => void msg.respond(JSON.stringify(body)),
    })
  answer('STREAM.NAMES', {total: 1, streams: ['A']})
  answer('STREAM.INFO.A', {config: {name: 'A'}, state: {}, cluster: {leader: 'n1'}})
  nc.subscribe('$JS.API.STREAM.MSG.GET.A')

  // While this process is too busy to answer, the cluster looks silent.
  await expect
    .poll(() => readHint(server.nats, 'stream get A 1 --timeout 1s', 6))
    .toBe('raise --timeout to wait longer')
})
