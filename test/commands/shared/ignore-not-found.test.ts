import {describe, expect, test} from 'vitest'
import {startProxy} from '#support/proxies/proxy.ts'
import {startServer} from '#support/servers/server.ts'

const FLAG = '--ignore-not-found'
const config = `authorization {users: [
  {user: all, password: p}
  {user: few, password: p, permissions: {publish: {deny: ">"}}}
]}
no_auth_user: all`
const MISSING = [
  'stream rm GONE',
  'consumer rm ORDERS GONE',
  'consumer rm GONE C',
  'kv del GONE',
  'kv del GONE key',
  'object del GONE',
  'object del GONE name',
  'object del FILES name',
  'object del FILES deleted',
]

describe.each([undefined, '2.9'] as const)('on server %s', async (version) => {
  const {nats} = await startServer({jetstream: true, version, config})
  await nats.each(['stream add ORDERS --subjects orders', 'kv add CONFIG', 'object add FILES'])
  await nats('object put FILES --name deleted', {stdin: 'x'})
  await nats('object del FILES deleted --force')

  test.each(MISSING)('%s succeeds, also without --force', async (line) => {
    for (const flag of ['', '--force', '--dry-run']) {
      await nats.fails(`${line} ${FLAG} ${flag}`.trim(), 0, 'Nothing to delete: ')
    }
    expect(await nats.json(`${line} ${FLAG} --force`)).toMatchObject({deleted: false})
  })

  test('missing names and patterns are skipped, and the rest is deleted', async () => {
    await nats.each(['A', 'TEST_1', 'KEEP'].map((name) => `stream add ${name} --subjects ${name}`))
    await nats.each(['A', 'TEST_1', 'KEEP'].map((name) => `consumer add KEEP ${name} --pull`))
    const names = `GONE A 'OLD_*' 'TEST_*' ${FLAG}`
    for (const command of ['consumer rm KEEP', 'stream rm']) {
      await nats.fails(`${command} ${names}`, 2, '--force')
      expect(await nats.json(`${command} ${names} --force`)).toMatchObject([
        {deleted: true},
        {deleted: true},
      ])
      expect(await nats.json(`${command} ${names}`)).toEqual([])
    }
    expect(await nats.json(`consumer rm GONE ${names} --force`)).toEqual([])
    expect((await nats('consumer ls KEEP --names')).stdout).toBe('KEEP\n')
  })
})

const server = await startServer({jetstream: true, config})
const {nats} = server
const withoutJetStream = await startServer()

test.each(MISSING)('%s still fails if the server does not say so', async (line) => {
  const run = async (flags: string) => (await nats(`${line} ${FLAG} --force ${flags}`)).code
  expect(await run('--context typo')).toBe(3)
  expect(await run('--user few --password p')).toBe(4)
  expect(await run('--js-domain typo')).toBe(7)
  expect(await run(`--server ${withoutJetStream.url}`)).toBe(7)
})

test('a missing key gets its marker', async () => {
  await nats('kv add MARKED')
  expect(await nats.json(`kv del MARKED key ${FLAG} --force`)).toMatchObject({revision: 1})
})

test.each([
  ['stream rm A', 'STREAM.DELETE.A', {deleted: false}],
  ['stream rm A B', 'STREAM.DELETE.A', [{stream: 'B', deleted: true}]],
  ['consumer rm A C', 'CONSUMER.DELETE', {deleted: false}],
  ['consumer rm A C D', 'CONSUMER.DELETE', [{consumer: 'D', deleted: true}]],
  ['kv del A', 'STREAM.DELETE', {deleted: false}],
  // Both jobs write the same marker, so each takes it for its own.
  ['object del A name', 'HPUB $O.A.M.', {deleted: true}],
])('%s succeeds if another job deletes first', async (line, request, result) => {
  await nats.each([
    'stream add A --subjects a',
    'stream add B --subjects b',
    'kv add A',
    'object add A',
  ])
  await nats.each(['consumer add A C --pull', 'consumer add A D --pull'])
  await nats('object put A --name name --force', {stdin: 'x'})
  const proxy = await startProxy(server, async (socket, upstream) => {
    upstream.pipe(socket)
    let isFirst = true
    for await (const data of socket.iterator({destroyOnReturn: false})) {
      if (isFirst && data.includes(request)) {
        isFirst = false
        await nats(`${line.replace(/ [BD]$/, '')} --force`)
      }
      upstream.write(data)
    }
  })
  expect(await nats.json(`${line} ${FLAG} --force --server ${proxy.url}`)).toMatchObject(result)
})

describe.each([
  ['kv del SOON key', 'HPUB $KV.SOON.'],
  ["kv del SOON --pattern '>'", 'CONSUMER.CREATE'],
  ["kv del SOON --pattern '>'", 'HPUB $KV.SOON.'],
  ['object del SOON name', 'HPUB $O.SOON.M.'],
  ['object del SOON name', 'STREAM.PURGE'],
])('%s, with another job before its %s', (line, request) => {
  const [topic] = line.split(' ')
  const stream = topic === 'kv' ? 'KV_SOON' : 'OBJ_SOON'

  async function runBeside(otherJob: string, flags: string) {
    await nats.each([`${topic} del SOON ${FLAG} --force`, `${topic} add SOON`])
    await nats(topic === 'kv' ? 'kv put SOON key' : 'object put SOON --name name', {stdin: 'x'})
    const proxy = await startProxy(server, async (socket, upstream) => {
      upstream.pipe(socket)
      let isFirst = true
      for await (const data of socket.iterator({destroyOnReturn: false})) {
        if (isFirst && data.includes(request)) {
          isFirst = false
          await nats(otherJob)
        }
        upstream.write(data)
      }
    })
    return nats(`${line} ${flags} --server ${proxy.url}`)
  }

  test('succeeds if that deletes the bucket', async () => {
    const {code, stdout} = await runBeside(`${topic} del SOON --force`, `${FLAG} --force --json`)
    expect([code, JSON.parse(stdout)]).toMatchObject([0, {deleted: false}])
  })

  test('fails if that only makes it refuse changes', async () => {
    const {code} = await runBeside(`stream seal ${stream} --force`, `${FLAG} --force`)
    expect(code).toBe(1)
  })
})
