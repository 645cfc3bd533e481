import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startDivisibleCluster} from '#support/servers/partition.ts'

const USERS = `no_auth_user: all
  accounts { APP { jetstream: enabled, users: [
    {user: all, password: p}
    {user: leader, password: p, permissions: {publish: {deny: "$JS.API.DIRECT.>"}}}
  ] } }`

const FROM_REPLICA = 'the value comes from a replica, and may be outdated'

/** Each command, and a part of its output. */
const READS = [
  ['kv get CONFIG theme --raw', 'dark'],
  ['kv get CONFIG theme --revision 1 --raw', 'light'],
  ['object info FILES page', 'page'],
  ['counter get hits --stream HITS', '5'],
  ['counter view hits --stream HITS', '5'],
  ['stream get HITS 1', 'hits'],
  ['server check kv --bucket CONFIG --key theme', 'key theme found'],
  ['server check message --stream HITS --subject hits', 'OK'],
] as const

test('single messages of a stream with a leader are read without a meta leader', async () => {
  const tagsOf = (index: number) => [index < 2 ? 'near' : 'far']
  const cluster = await startDivisibleCluster(4, {tagsOf, config: USERS})
  const {nats, url} = cluster[0]!
  const client = await connectTo(url)
  const near = {num_replicas: 2, placement: {tags: ['near']}, allow_direct: true}
  await client.createStream('HITS', {...near, subjects: ['hits'], allow_msg_counter: true})
  await client.createStream('INDIRECT', {...near, allow_direct: false})
  await client.createStream('SPLIT', {num_replicas: 4, allow_direct: true})
  for (const line of [
    'kv add CONFIG --replicas 2 --tags near --history 5',
    'kv put CONFIG theme light',
    'kv put CONFIG theme dark',
    'object add FILES --replicas 2 --tags near',
    'object put FILES --name page',
    'counter incr hits 5',
    'pub indirect.a text --jetstream',
    'pub split.a text --jetstream',
  ]) {
    expect(await nats(line, {stdin: 'text'}), line).toMatchObject({code: 0})
  }

  // A command that waited for this timeout would be killed.
  const patient = {env: {NATS_TIMEOUT: '10m'}, timeout: 30_000}
  async function expectReads(warnings: number) {
    for (const [line, text] of READS) {
      const stdout = expect.stringContaining(text)
      const result = await nats(line, patient)
      expect(result, line).toMatchObject({code: 0, stdout})
      const isCheck = line.startsWith('server check')
      const shown = isCheck ? result.stdout : result.stderr
      expect(shown.split(FROM_REPLICA).length - 1, line).toBe(warnings)
      if (isCheck || warnings === 0) expect(result.stderr, line).toBe('')
    }
    await nats.fails('kv get CONFIG missing', 3, 'key not found', patient)
    await nats.fails('counter get missing --stream HITS', 3, 'not initialized', patient)
  }

  await expectReads(0)

  const heal = cluster.cutOff(cluster.slice(0, 2))
  const ask = async (subject: string, body = '') =>
    client.nc.request(`$JS.API.${subject}`, body).then(
      (reply) => reply.string(),
      () => '',
    )
  // Each server notices the lost leader by itself. Until then, it still answers for its streams,
  // although the other one already sends errors.
  for (const {httpUrl} of cluster.slice(0, 2)) {
    await until(async () => {
      const jsz = (await (await fetch(`${httpUrl}/jsz`)).json()) as {
        meta_cluster: {leader?: string}
      }
      return !jsz.meta_cluster.leader
    })
  }
  await until(async () => /"cluster":(?!.*"leader")/.test(await ask('STREAM.INFO.SPLIT')))
  for (const stream of ['HITS', 'INDIRECT', 'KV_CONFIG', 'OBJ_FILES']) {
    await until(async () => (await ask(`STREAM.MSG.GET.${stream}`, '{"seq": 1}')).includes('10008'))
  }

  await expectReads(1)
  expect(await nats('kv put CONFIG size large')).toMatchObject({code: 0})
  await until(async () => (await nats('kv get CONFIG size --raw')).stdout === 'large')

  await nats.fails('stream get INDIRECT 1 --timeout 2s', 1, '(10008)\n')
  await nats.fails('stream get SPLIT 1 --timeout 3s', 1, '(10008)\n')
  const restricted = 'kv get CONFIG theme --raw --user leader --password p'
  await nats.fails(`${restricted} --timeout 2s`, 1, '(10008)\n')

  const waiting = nats.start(`${restricted} --timeout 1m`)
  await waiting.started
  // With a filter, the search for the last message needs a consumer, and so the meta leader.
  const last = nats.start('stream cat INDIRECT --subject indirect.a --last 1 --raw --timeout 1s')
  await last.waitFor('stderr', /still trying/)
  heal()
  expect(await last.done).toMatchObject({code: 0, stdout: 'text\n'})
  expect(await waiting.done).toMatchObject({code: 0, stdout: 'dark'})
})
