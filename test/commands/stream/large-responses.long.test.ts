import {describe, expect, test} from 'vitest'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo} from '#support/servers/client.ts'
import {startCluster, startServer, waitForMessages} from '#support/servers/server.ts'

// A low max_payload needs less data than the default of 1 MiB.
const MAX_PAYLOAD = 65_536
const ITEMS = 3000
const LIMIT = `max_payload: ${MAX_PAYLOAD}`
const USERS = `no_auth_user: admin
  authorization {users: [
    {user: admin, password: p},
    {user: viewer, password: p, permissions: {publish: ["$JS.hub.API.STREAM.INFO.*", "$JS.hub.API.INFO"]}}
  ]}`

const hub = await startCluster(2, {
  config: `${LIMIT}\njetstream {domain: hub}\nleafnodes {listen: "127.0.0.1:-1"}`,
})
const client = await connectTo(hub.url)

/** Each test has its own leaf node, whose log shows the disconnects. */
async function startLeaf() {
  const [, address] = /leafnode connections on (\S+)/.exec(hub[0]!.log())!
  const leaf = await startServer({
    config: `${LIMIT}\n${USERS}\nleafnodes {remotes: [{url: "nats-leaf://${address}"}]}`,
  })
  await waitForMessages(hub[0]!, leaf)
  return {
    leaf,
    nats: (line: string) => leaf.nats(`${line} --js-domain hub`),
    countDisconnects: () => leaf.log().match(/connection closed: Maximum/g)?.length ?? 0,
  }
}

const names = Array.from({length: ITEMS}, (_, i) => String(100_000 + i))
const twice = (prefix: string) =>
  [...names, ...names].map((name) => ({subject: prefix + name, body: 'x'}))

await client.createStream('ORDERS')
await client.store([...twice('orders.customer-of-the-shop.'), {subject: 'orders.new'}])
await client.store([{subject: 'orders.customer-of-the-shop.100000'}])
await client.createStream('JOBS', {retention: 'workqueue'})
await client.store([...twice('jobs.customer-of-the-shop.'), {subject: 'jobs.new'}])
await client.create('KV_KEYS', () => hub.nats('kv add KEYS --history 5'))
await client.store(twice('$KV.KEYS.session-of-a-user.'))
await hub.nats('kv del KEYS session-of-a-user.100000 --force')

for (const bucket of ['FILES', 'LEFT']) {
  await client.create(`OBJ_${bucket}`, () => hub.nats(`object add ${bucket}`))
  await client.store(
    names.flatMap((name) => {
      const nuid = name.padStart(22, 'A')
      const meta = JSON.stringify({name, bucket, nuid, size: 1, chunks: 1})
      return [
        {subject: `$O.${bucket}.C.${nuid}`, body: 'x'},
        {subject: `$O.${bucket}.M.${btoa(name)}`, body: meta},
      ]
    }),
  )
}
await client.store([{subject: '$O.LEFT.C.ORPHAN', body: 'x'}])

await client.createStream('UNEVEN')
await client.store(
  names
    .slice(0, 200)
    .map((name, i) => ({subject: `uneven.${name.padEnd(i < 180 ? 600 : 0, 'x')}`})),
)

const VIEWER = '--user viewer --password p'

describe('a list of subjects above max_payload', () => {
  test.each([
    ['object info FILES --json', 0, '"objects": 3000'],
    ['object info LEFT --json', 0, 'ORPHAN'],
    ['lint', 0, 'JOBS'],
    ['kv edit KEYS --history 1 --dry-run', 10, '3,001'],
    ['kv compact KEYS --dry-run --json', 10, '"purged": 2'],
    ['kv purge KEYS session-of-a-user.* --dry-run', 10, '6,001 revisions'],
    ['stream purge ORDERS --subject orders.> --dry-run', 10, '6,002 messages'],
    ['stream purge ORDERS --subject orders.*.* --dry-run', 10, '6,001 messages'],
    ['stream purge ORDERS --subject orders.* --dry-run', 10, ' 1 message'],
    ['stream purge JOBS --subject jobs.*.* --dry-run', 10, '6,000 messages'],
    ['stream edit ORDERS --max-msgs-per-subject 2 --dry-run', 10, ' 1 message'],
    ['stream subjects UNEVEN', 0, '200 Subjects'],
    ['stream subjects ORDERS', 0, '3,001 Subjects'],
    [`stream purge ORDERS --subject orders.*.* --dry-run ${VIEWER}`, 10, 'were not counted'],
    [`stream edit ORDERS --max-msgs-per-subject 2 --dry-run ${VIEWER}`, 10, 'not checked'],
  ])('is not requested by %s', async (line, exitCode, text) => {
    const {nats, countDisconnects} = await startLeaf()
    const {stdout, stderr, code} = await nats(line)
    expect(stdout + stderr).toContain(text)
    expect(code).toBe(exitCode)
    expect(countDisconnects()).toBe(0)
  })

  test('is requested once if there is no other way, and the error names the cause', async () => {
    const {nats, countDisconnects} = await startLeaf()
    const {stderr, code} = await nats(`stream subjects ORDERS --timeout 4s ${VIEWER}`)
    expect(stderr).toContain('may have exceeded max_payload (64 KiB)')
    expect(code).toBe(6)
    expect(countDisconnects()).toBe(1)
  })

  test('is listed by a server of the stream', async () => {
    expect(Object.keys(await hub.nats.json('stream subjects JOBS'))).toHaveLength(ITEMS + 1)
  })
})

describe('a message that is above max_payload in base64', () => {
  const SIZES = [0, 10, 50_000, MAX_PAYLOAD, 55_000, 20]

  test.each([1, 2])('is read from a bucket with %i replicas', async (replicas) => {
    const {nats, countDisconnects} = await startLeaf()
    const bucket = `R${replicas}`
    await client.create(`KV_${bucket}`, () => hub.nats(`kv add ${bucket} --replicas ${replicas}`))

    for (const size of SIZES) {
      await client.store([
        {subject: `$KV.${bucket}.list`, body: 'x'.repeat(size)},
        {subject: `$KV.${bucket}.other`, body: 'x'.repeat(MAX_PAYLOAD)},
      ])
      const {stdout, code} = await nats(`kv get ${bucket} list --raw`)
      expect([stdout.length, code]).toEqual([size, 0])
    }
    expect((await nats(`kv get ${bucket} absent`)).code).toBe(3)
    expect(countDisconnects()).toBe(0)
  })

  test.each([
    ['DIRECT', {allow_direct: true}],
    ['PLAIN', {}],
    ['QUEUE', {allow_direct: true, retention: 'workqueue', num_replicas: 2}],
  ])('is the same through a leaf node in the stream %s', async (name, config) => {
    const {nats, countDisconnects} = await startLeaf()
    await client.createStream(name, config)
    const subject = `${name.toLowerCase()}.a`
    const message = {subject, body: 'x'.repeat(55_000), headers: {Kind: 'large'}}
    await client.store([message, message, message, {subject: `${subject}.b`}])
    await client.api(`STREAM.MSG.DELETE.${name}`, {seq: 2})
    await hub.nats(`stream edit ${name} --max-msg-size 100 --force`)

    for (const line of [
      `stream get ${name} 1 --json`,
      `stream get ${name} 2 --json`,
      `stream get ${name} --last-for ${subject} --json`,
      `stream rmm ${name} 1 --dry-run`,
      `stream rmm ${name} 2 --dry-run`,
      `stream cat ${name}`,
    ]) {
      const {stdout, code} = await hub.nats(line)
      expect(await nats(line), line).toMatchObject({stdout, code})
    }
    expect(countDisconnects()).toBe(0)
  })

  test('is requested again if the new consumer has missed the request', async () => {
    const {leaf} = await startLeaf()
    await client.createStream('MISSED')
    await client.store([{subject: 'missed.a', body: 'x'.repeat(55_000)}, {subject: 'missed.b'}])

    let hasDropped = false
    const {url} = await startProxy(leaf, (socket, upstream) => {
      upstream.pipe(socket)
      socket.on('data', (data) => {
        const text = data.toString('latin1')
        const rest = hasDropped ? text : text.replace(/PUB \S+MSG\.NEXT.* 0\r\n\r\n/, '')
        hasDropped ||= rest !== text
        upstream.write(rest, 'latin1')
      })
    })
    const message = await leaf.nats.json(`stream get MISSED 1 --js-domain hub --server ${url}`)
    expect([message.seq, hasDropped]).toEqual([1, true])
  })

  test('ends a reader that has no other way to it', async () => {
    const {nats, countDisconnects} = await startLeaf()
    await client.createStream('CLOSED', {retention: 'workqueue'})
    await client.store([{subject: 'closed.a'}, {subject: 'closed.a', body: 'x'.repeat(55_000)}])

    expect((await nats('stream rmm CLOSED 2 --dry-run')).code).toBe(10)
    const {stderr, code} = await nats('stream cat CLOSED --timeout 3s')
    expect(stderr).toContain('give the user permission for direct gets')
    expect(code).toBe(6)
    expect(countDisconnects()).toBe(2)
  })
})

test('stream gaps does not request a list above max_payload', async () => {
  const {nats, countDisconnects} = await startLeaf()
  await client.createStream('GAPS', {max_msgs_per_subject: 1, first_seq: 1e12, storage: 'memory'})
  await client.storeNumbers('gaps.first', 1)
  await client.storeNumbers('gaps.other', 6000)

  const {stdout} = await nats('stream gaps GAPS --json')
  expect(JSON.parse(stdout)).toEqual([[1e12 + 1, 1e12 + 5999]])
  expect(countDisconnects()).toBe(0)
})

test('object get of a missing name reads no other object', async () => {
  await client.create('OBJ_FEW', () => hub.nats('object add FEW'))
  await client.store([{subject: '$O.FEW.M.YQ==', body: '{"name":"a"}'}])
  const {stderr, code} = await hub.nats('object get FEW absent --trace')
  expect(stderr).toContain('STREAM.INFO')
  expect(stderr).not.toContain('CONSUMER.CREATE')
  expect(code).toBe(3)
})
