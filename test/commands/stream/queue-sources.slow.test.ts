// Before 2.15, a start that stays on a source of a queue brings back finished jobs at each restart.
import {describe, expect, test} from 'vitest'
import {startDelayingProxy} from '#support/proxies/delay.ts'
import {connectTo} from '#support/servers/client.ts'
import {startLeafNode, startServer} from '#support/servers/server.ts'

const config = `authorization {users: [
  {user: all, password: p}
  {user: few, password: p, permissions: {publish: {deny: "$JS.API.STREAM.INFO.US"}}}
]}
no_auth_user: all`
const fill = (name: string) => [
  `stream add ${name} --subjects ${name} --defaults`,
  `pub ${name} x --count 5 --jetstream`,
]
const ADD = 'stream add JOBS --subjects jobs --retention work --defaults'

async function start(version: '2.10' | undefined) {
  const server = await startServer({jetstream: true, version, config})
  const {nats} = server
  const read = (stream = 'JOBS') => nats.json(`stream info ${stream}`)
  const waitUntilStored = (count: number) =>
    expect.poll(async () => (await read()).state.last_seq).toBe(count)

  /** A job that returned would be stored before the new one of the same source. */
  const expectNoneToReturn = async (count: number) => {
    await waitUntilStored(count)
    await nats.each([
      'consumer add JOBS WORKER --pull --defaults',
      `consumer next JOBS WORKER --count ${count}`,
    ])
    await expect.poll(async () => (await read()).state.messages).toBe(0)
    await server.restart()
    await expect.poll(async () => (await read()).sources[0].active).toBeGreaterThan(0)
    await nats('pub US new --jetstream')
    const readLast = async () => (await nats('stream get JOBS --last-for US')).stdout
    await expect.poll(readLast).toContain('new')
    expect((await read()).state).toMatchObject({messages: 1, last_seq: count + 1})
  }
  return {server, nats, read, waitUntilStored, expectNoneToReturn}
}

describe('before 2.15', () => {
  test('a missing origin is refused, and the hint works once it exists', async () => {
    const {nats, read, expectNoneToReturn} = await start('2.10')
    for (const line of [ADD, `${ADD} --dry-run`, ADD.replace('work', 'interest')]) {
      await nats.fails(`${line} --source US`, 8, 'create that stream first')
    }
    expect((await nats('stream ls --names')).stdout).toBe('')

    await nats.each([...fill('US'), `${ADD} --source US`])
    expect((await read()).config.sources).toEqual([{name: 'US'}])
    await expectNoneToReturn(5)
  })

  test('the source of the hint can be pasted, and its start removed later', async () => {
    const {server, nats, read, waitUntilStored, expectNoneToReturn} = await start('2.10')
    const {stderr} = await nats(`${ADD} --source US`)
    await nats.each([`${ADD} ${/--source '.*'/.exec(stderr)![0]}`, ...fill('US')])
    // The server would wait for seconds before it tries the source again.
    await server.restart()
    await waitUntilStored(5)
    await nats.each([`${ADD} --source US`])
    expect((await read()).config.sources).toEqual([{name: 'US'}])
    await expectNoneToReturn(5)
  })

  test('the hint keeps the other sources', async () => {
    const {nats} = await start('2.10')
    await nats.each(fill('EU'))
    const hint = `--source EU --source '{"name":"US","opt_start_seq":1}'`
    await nats.fails(`${ADD} --source EU --source US`, 8, hint)
  })

  test('the hint has a start for each missing origin', async () => {
    const {nats, read} = await start('2.10')
    const {stderr} = await nats(`${ADD} --source EU --source US`)
    await nats.each([`${ADD} ${/--source '.*'/.exec(stderr)![0]}`])
    expect((await read()).config.sources).toMatchObject([{opt_start_seq: 1}, {opt_start_seq: 1}])
  })

  test('a second writer can be added at once if the origin exists', async () => {
    const {nats, read} = await start('2.10')
    await nats('stream add US --subjects US --defaults')
    const [, edited] = await nats.each([
      'stream add JOBS --source US --retention work --defaults',
      'stream edit JOBS --subjects jobs --force',
    ])
    expect(edited).toMatchObject({code: 0})
    expect((await read()).config.sources).toEqual([{name: 'US'}])
  })

  test('an edit and a second writer are refused too', async () => {
    const {nats} = await start('2.10')
    await nats.each([ADD, 'stream add LONE --source US --retention work --defaults'])
    await nats.fails('stream edit JOBS --source US --force', 8, 'does not exist')
    await nats.fails('stream edit LONE --subjects lone --force', 8, 'does not exist')
    await nats.fails(
      `stream edit JOBS --source '{"name":"US","domain":"edge"}' --force`,
      8,
      'does not answer',
    )
  })

  test('origins that cannot be checked pass, and so do streams with limits', async () => {
    const {nats, read, waitUntilStored} = await start('2.10')
    await nats.each([...fill('US'), `${ADD} --source US --user few --password p`])
    await waitUntilStored(5)
    expect((await read()).config.sources).toEqual([{name: 'US'}])

    const imported = {name: 'EU', external: {api: 'JS.acme.API', deliver: 'from.acme'}}
    const line = `stream edit JOBS --source US --source '${JSON.stringify(imported)}' --dry-run`
    await nats.fails(line, 8, 'needs a start: consumers may have handled')
    const other = ADD.replaceAll(/jobs/gi, 'OTHER')
    expect((await nats(`${other} --source '${JSON.stringify(imported)}' --dry-run`)).code).toBe(10)
    expect((await nats('stream add LOG --subjects log --source EU --defaults')).code).toBe(0)
  })

  test('NATS_COMPAT=go sends the source as given', async () => {
    const {nats, read} = await start('2.10')
    expect((await nats(`${ADD} --source US`, {env: {NATS_COMPAT: 'go'}})).code).toBe(0)
    expect((await read()).config.sources).toEqual([{name: 'US'}])
  })

  test('apply accepts the origins that it creates first', async () => {
    const {nats, read} = await start('2.10')
    const stdin =
      'streams: [{name: JOBS, retention: workqueue, sources: [US, EU]}, {name: US}, {name: EU}]'
    expect((await nats('apply -f - --yes', {stdin})).code).toBe(0)
    expect((await read()).config.sources).toEqual([{name: 'US'}, {name: 'EU'}])
  })

  test('apply refuses a cycle of queues, and applies the other changes', async () => {
    const {nats} = await start('2.10')
    const streams = ['AB', 'BC', 'CA'].map(([name, origin]) => ({
      name,
      retention: 'interest',
      subjects: [name],
      sources: [{name: origin, filter_subject: origin}],
    }))
    const stdin = JSON.stringify({streams: [...streams, {name: 'OTHER'}]})
    const hint = 'give it a start: {"name":"A","filter_subject":"A","opt_start_seq":1}'
    await nats.fails('apply -f - --yes', 9, hint, {stdin})
    expect((await nats('stream ls --names')).stdout).toBe('OTHER\n')
  })

  test('a missing origin is never taken for one that copies', async () => {
    const {nats} = await start('2.10')
    const stdin = 'streams: [{name: LOG, subjects: [log], sources: [US]}]'
    await nats.fails('apply -f - --yes', 0, 'opt_start_seq 1 stays', {stdin})
    expect((await nats('diff -f -', {stdin})).code).toBe(0)
    expect((await nats.json('lint --check leftover-start')).findings).toEqual([])
  })

  test('an origin in another domain has the whole timeout to answer', async () => {
    const {hub, leaf} = await startLeafNode({jetstream: true, version: '2.10'})
    await hub.nats.each(fill('US'))
    const proxy = await startDelayingProxy(
      leaf,
      (line, now) => now + (/^H?MSG/.test(line) ? 1200 : 0),
    )
    const line = `${ADD} --source '{"name":"US","domain":"hub"}' --timeout 1m --dry-run`
    expect((await leaf.nats(`${line} --server ${proxy.url}`)).code).toBe(10)
  })
})

test('since 2.15, a work queue can be added before its origin', async () => {
  const {server, nats, waitUntilStored} = await start(undefined)
  await nats.fails(`${ADD} --source US`, 0, 'opt_start_seq 1 stays')
  await nats.each([...fill('US'), 'pub jobs own --jetstream'])
  await server.restart()
  await waitUntilStored(6)
})

test('streams of the same name in two domains are two origins', async () => {
  const {hub, leaf} = await startLeafNode({jetstream: true})
  for (const [server, subject] of [
    [hub, 'far'],
    [leaf, 'near'],
  ] as const) {
    const client = await connectTo(server.url)
    await client.createStream('EVENTS', {subjects: [subject]})
    await client.storeNumbers(subject, 5)
  }
  const {nats} = leaf
  const count = async () => (await nats.json('stream info ALL')).state.messages
  const edit = (domain: string) =>
    `stream edit ALL --force --source '{"name":"EVENTS","domain":"${domain}"}'`

  await nats('stream add ALL --source EVENTS --defaults')
  await expect.poll(count).toBe(5)
  await nats.fails(edit('leaf'), 8, 'has copied some of its messages already')
  expect((await nats(edit('hub'))).code).toBe(0)
  await expect.poll(count).toBe(10)
})

test('a bucket accepts a mirror of the same name in another domain as its source', async () => {
  const {hub, leaf} = await startLeafNode({jetstream: true})
  await hub.nats.each(['kv add CONFIG', 'kv put CONFIG rate 7'])
  await leaf.nats.each([
    'kv add CONFIG --mirror CONFIG --mirror-domain hub',
    'kv add ALL --source CONFIG',
  ])
  await expect.poll(async () => (await leaf.nats('kv get ALL rate --raw')).stdout).toBe('7')
})
