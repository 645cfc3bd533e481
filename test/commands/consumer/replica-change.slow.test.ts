import {expect, test} from 'vitest'
import {startVersionProxy} from '#support/proxies/version.ts'
import {connectTo} from '#support/servers/client.ts'
import {startCluster, startLeafNode, startServer} from '#support/servers/server.ts'

// As in the Helm chart, the cluster announces no servers.
const cluster = await startCluster(3, {args: ['--no_advertise']})
const {api, createStream, storeNumbers} = await connectTo(cluster.url)
await createStream('ORDERS', {subjects: ['orders'], num_replicas: 3})
await createStream('EMPTY', {subjects: ['empty']})
await storeNumbers('orders', 7)
for (const stream of ['ORDERS', 'EMPTY']) {
  const config = {durable_name: 'C', ack_policy: 'explicit', description: 'new'}
  await api(`CONSUMER.CREATE.${stream}.C`, {stream_name: stream, config})
}

/**
 * Runs a line. The first responses are those of a server that is removing its replica (without
 * `cluster`) or adding one (without a leader), in turns.
 */
async function runWithPlaceholders(count: number, line: string, stdin?: string) {
  let left = count
  const replace = (text: string) => {
    if (!text.includes('consumer_info_response') || left-- <= 0) return text
    const info = JSON.parse(text)
    return JSON.stringify({
      ...info,
      cluster: left % 2 === 0 ? undefined : {name: info.cluster.name},
      config: {...info.config, description: 'old'},
      num_pending: 0,
    })
  }
  const {url, requests} = await startVersionProxy(cluster[0]!, '2.15.0', replace)
  const result = await cluster.nats(line, {stdin, env: {NATS_URL: url}})
  return {...result, asked: requests.filter((one) => one.includes('.CONSUMER.INFO.')).length}
}

test('consumer info waits for the response of the leader', async () => {
  const {stdout} = await runWithPlaceholders(2, 'consumer info ORDERS C --json')
  expect(JSON.parse(stdout)).toMatchObject({num_pending: 7, config: {description: 'new'}})
})

test('consumer edit changes the configuration that the leader has', async () => {
  const line = 'consumer edit ORDERS C --max-pending 5 --force'
  expect(await runWithPlaceholders(1, line)).toMatchObject({code: 0})
  const {config} = await api('CONSUMER.INFO.ORDERS.C')
  expect(config).toMatchObject({description: 'new', max_ack_pending: 5})
})

test('diff compares with the configuration that the leader has', async () => {
  const manifest = 'streams: [{name: ORDERS, consumers: [{name: C, description: new}]}]'
  const result = await runWithPlaceholders(2, 'diff -f -', manifest)
  expect(result).toMatchObject({code: 0, stdout: 'No changes\n'})
})

test('shows the response of another server after the timeout', async () => {
  const line = 'consumer info ORDERS C --json --timeout 3s'
  const {stdout} = await runWithPlaceholders(Infinity, line)
  expect(JSON.parse(stdout).config.description).toBe('old')
})

test('asks once for a consumer that has had no messages', async () => {
  const result = await runWithPlaceholders(0, 'consumer info EMPTY C')
  expect(result).toMatchObject({code: 0, asked: 1})
})

test.each(['newest', '2.10'] as const)(
  'asks a single server or leaf node once: %s',
  async (version) => {
    const options = {jetstream: true, version}
    const {hub, leaf} = await startLeafNode(options)
    const named = await startServer({...options, args: ['--cluster_name', 'NATS']})
    for (const {nats} of [hub, leaf, named]) {
      await nats.json('stream add S --subjects s --defaults')
      await nats.json('consumer add S C --pull --defaults')
      const {stderr} = await nats('consumer info S C --trace')
      expect(stderr.match(/>>> \S+CONSUMER\.INFO/g)).toHaveLength(1)
    }
  },
)
