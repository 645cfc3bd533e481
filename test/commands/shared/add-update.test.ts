import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const config = `authorization {users: [
  {user: all, password: p}
  {user: few, password: p, permissions: {publish: {deny: "$JS.API.STREAM.INFO.HIDDEN"}}}
]}
no_auth_user: all`
const CHANGE = />>> \$JS\.API\.(STREAM\.(CREATE|UPDATE)|CONSUMER\.(DURABLE\.)?CREATE)/
const GO = {env: {NATS_COMPAT: 'go'}}

describe.each([undefined, '2.9'] as const)('on server %s', async (version) => {
  const {nats, url} = await startServer({jetstream: true, version, config})
  const client = await connectTo(url)
  await client.createStream('ORDERS')
  await client.storeNumbers('orders.new', 3)
  await nats('kv add ORIGIN --ttl 1h')

  test.each([
    ['stream add A --subjects a --storage memory --max-msgs 9', '--max-age 1h', {max_msgs: 9}],
    ['stream add B --subjects b --max-age 1m --defaults', '--description new', {max_age: 60e9}],
    ['stream add C --mirror ORDERS --defaults', '--max-msgs 9', {mirror: {name: 'ORDERS'}}],
    ['stream add D --subjects d --retention work', '--subjects e', {retention: 'workqueue'}],
    ['consumer add ORDERS A --pull --max-deliver 9', '--wait 5s', {max_deliver: 9}],
    [
      'consumer add ORDERS B --pull --deliver new --defaults',
      '--max-pending 9',
      {deliver_policy: 'new'},
    ],
    [
      'consumer add ORDERS C --target c --deliver 2 --ack all',
      '--description new',
      {opt_start_seq: 2, ack_policy: 'all'},
    ],
    ['consumer add ORDERS D --pull --backoff linear', '--description new', {max_deliver: 11}],
    ['kv add A --history 5 --storage memory', '--ttl 1h', {max_msgs_per_subject: 5}],
    ['kv add B --mirror ORIGIN', '--history 2', {max_age: 3600e9}],
    ['object add A --ttl 1h', '--description new', {max_age: 3600e9}],
  ])('%s runs twice, and then with %s', async (start, change, kept) => {
    const line = `${start} --update`
    expect((await nats(`${line} --dry-run`)).code).toBe(10)
    expect(await nats(line)).toMatchObject({code: 0})
    expect(await nats(`${line} --dry-run`)).toMatchObject({code: 0})
    const repeated = await nats(`${line} --trace`)
    expect([repeated.code, CHANGE.exec(repeated.stderr)]).toEqual([0, null])

    const [name] = start.split(' --')
    expect((await nats(`${name} ${change} --update --dry-run`)).code).toBe(10)
    const changed = await nats(`${name} ${change} --update --trace --json`)
    expect([changed.code, CHANGE.test(changed.stderr)]).toEqual([0, true])
    expect(JSON.parse(changed.stdout).config).toMatchObject(kept)
    expect((await nats(`${name} ${change} --update --dry-run`)).code).toBe(0)
  })

  test.each([
    ['stream add FIXED --subjects fixed', '--storage memory', 'stream info FIXED'],
    ['kv add FIXED', '--storage memory', 'kv info FIXED'],
    ['kv add PLAIN', '--mirror ORIGIN', 'kv info PLAIN'],
    ['object add FIXED', '--storage memory', 'object info FIXED'],
    ['consumer add ORDERS START --pull --deliver 1h', '--deliver 2h', 'consumer info ORDERS START'],
    ['consumer add ORDERS ACK --pull', '--ack all', 'consumer info ORDERS ACK'],
    ['consumer add ORDERS DISK --pull', '--memory', 'consumer info ORDERS DISK'],
    ['consumer add ORDERS PUSH --target push', '--pull', 'consumer info ORDERS PUSH'],
    ['consumer add ORDERS DURABLE --pull', '--ephemeral', 'consumer info ORDERS DURABLE'],
  ])('%s cannot get %s', async (line, change, info) => {
    await nats(line)
    const before = (await nats.json(info)).config
    const [name] = line.split(' --')
    for (const flag of ['--dry-run', '--force']) {
      const {code} = await nats(`${name} ${change} --description new --update ${flag}`)
      expect([flag, code]).toEqual([flag, 1])
    }
    expect((await nats.json(info)).config).toEqual(before)
  })

  test.each(["stream add AGAIN --subjects 'again.>' --republish-source 'again.>'", 'kv add AGAIN'])(
    '%s advises --update for another destination only if that works',
    async (start) => {
      await nats.each([`${start} --republish-destination 'one.>'`])
      const line = `${start} --republish-destination 'two.>'`
      await nats.fails(line, 8, version ? 'cannot be changed' : 'add --update')
      expect(await nats(`${line} --update`)).toMatchObject({code: version ? 1 : 0})
    },
  )

  test('a repeated --deliver 1h is no change', async () => {
    const line = 'consumer add ORDERS HOUR --pull --deliver 1h --update'
    await nats(line)
    expect(await nats(`${line} --dry-run`)).toMatchObject({code: 0})
  })

  test('a start time that was saved as a sequence is no change', async () => {
    await client.createStream('GAPS')
    await client.storeNumbers('gaps.a', 3)
    await nats('stream rmm GAPS 2 --force')
    const line = 'consumer add GAPS C --pull --deliver 1h --update'
    await nats.each([line, 'stream purge GAPS --keep 1 --force'])
    expect(await nats(`${line} --dry-run`)).toMatchObject({code: 0})
  })
})

const server = await startServer({jetstream: true, config})
const {nats} = server
const client = await connectTo(server.url)
const count = async (stream: string) => (await client.api(`STREAM.INFO.${stream}`)).state.messages

test.each([
  ['LOSS', 'stream add LOSS --subjects loss', '--max-msgs 1', 'loss'],
  ['KV_LOSS', 'kv add LOSS --history 5', '--history 1', '$KV.LOSS.key'],
])('a change that deletes from %s needs --force', async (stream, line, change, subject) => {
  await nats(line)
  await client.storeNumbers(subject, 3)
  const deleting = `${line.split(' --')[0]} ${change} --update`
  await nats.fails(deleting, 2, '--force')
  await nats.fails(deleting, 1, '--force', GO)
  expect(await count(stream)).toBe(3)
  await nats.fails(`${deleting} --force`, 0, 'deletes 2')
  expect(await count(stream)).toBe(1)
})

test('a filter that deletes unread messages needs --force', async () => {
  await client.createStream('WANTED', {retention: 'interest'})
  await nats('consumer add WANTED C --pull')
  await client.storeNumbers('wanted.a', 3)
  await nats.fails('consumer add WANTED C --filter wanted.b --update', 2, '--force')
  expect(await count('WANTED')).toBe(3)
})

test('a change whose loss cannot be checked needs --force', async () => {
  await nats.each(['stream add HIDDEN --subjects hidden', 'stream add BLIND --subjects blind'])
  const line = 'stream add BLIND --source HIDDEN --update --user few --password p'
  await nats.fails(line, 2, 'not checked')
  expect((await nats(`${line} --force`)).code).toBe(0)
})

test('a start that its source still needs is no change', async () => {
  const line = 'stream add EARLY --subjects early --source LATE --update'
  await nats.fails(line, 0, 'opt_start_seq 1 stays')
  expect((await nats(`${line} --dry-run`)).code).toBe(0)

  await nats.each(['stream add LATE --subjects late', 'pub late x --jetstream'])
  await server.restart()
  await expect.poll(() => count('EARLY')).toBe(1)
  expect((await nats(line)).code).toBe(0)
  expect((await nats.json('stream info EARLY')).config.sources).toEqual([{name: 'LATE'}])
})

test.each(['stream', 'kv'])('--source of %s add gives the whole list', async (topic) => {
  const toSubjects = (name: string) => (topic === 'kv' ? '' : `--subjects ${name}`)
  await nats.each(['A', 'B', 'C'].map((name) => `${topic} add ${name} ${toSubjects(name)}`.trim()))
  const update = async (flags: string) => {
    const {stdout} = await nats(`${topic} add LIST ${flags} --update --json`)
    return JSON.parse(stdout).config.sources.map(({name}: {name: string}) => name.at(-1))
  }
  await update('--source A --source B')
  expect(await update('--description new')).toEqual(['A', 'B'])

  const flags = '--description new --source C --source B'
  await nats.fails(`${topic} add LIST ${flags}`, 8, 'add --update')
  expect(await update(flags)).toEqual(['C', 'B'])
  expect(await nats(`${topic} add LIST ${flags} --update --dry-run`)).toMatchObject({code: 0})
  expect(await nats(`${topic} add LIST ${flags}`)).toMatchObject({code: 0})
})

test('a partial file changes its fields, and a whole one resets the rest', async () => {
  const cwd = temporaryFolder()
  const update = async (fields: object) => {
    writeFileSync(join(cwd, 'stream.json'), JSON.stringify({name: 'FILE', ...fields}))
    const line = 'stream add --config stream.json --update'
    expect(await nats(line, {cwd})).toMatchObject({code: 0})
    expect(await nats(`${line} --dry-run`, {cwd})).toMatchObject({code: 0})
    return (await nats.json('stream info FILE')).config
  }
  await update({subjects: ['file'], max_msgs: 9})
  expect(await update({description: 'new'})).toMatchObject({max_msgs: 9, description: 'new'})
  const whole = {subjects: ['file'], retention: 'limits', storage: 'file'}
  expect(await update(whole)).toMatchObject({max_msgs: -1})
})

test.each([
  ['stream add RACE --subjects race', 'STREAM.CREATE'],
  ['consumer add RACE C --pull --defaults', 'CONSUMER.CREATE'],
  ['kv add RACE', 'STREAM.CREATE'],
  ['object add RACE', 'STREAM.CREATE'],
])('%s edits what another job has created meanwhile', async (line, request) => {
  const proxy = await startProxy(server, async (socket, upstream) => {
    upstream.pipe(socket)
    let isFirst = true
    for await (const data of socket.iterator({destroyOnReturn: false})) {
      if (isFirst && data.includes(request)) {
        isFirst = false
        await nats(`${line} --description other --metadata job=other`)
      }
      upstream.write(data)
    }
  })
  const {code, stdout} = await nats(`${line} --description ours --update --json -s ${proxy.url}`)
  expect(code).toBe(0)
  expect(JSON.parse(stdout).config).toMatchObject({description: 'ours', metadata: {job: 'other'}})
})

test('the error of a conflict names the flag only where it helps', async () => {
  await nats.each(['stream add HINT --subjects hint', 'consumer add HINT C --pull', 'kv add HINT'])
  await nats.fails('stream add HINT --subjects hint --max-age 1h', 8, 'add --update')
  await nats.fails('consumer add HINT C --pull --wait 5s', 8, 'add --update')
  await nats.fails('kv add HINT --history 2', 8, 'add --update')

  for (const line of [
    'stream add HINT --subjects hint --storage memory',
    'stream copy HINT EARLY --subjects copy',
  ]) {
    const {code, stderr} = await nats(line)
    expect([code, stderr]).toEqual([8, expect.not.stringContaining('--update')])
  }
})

describe('settings that cannot be undone or changed', async () => {
  const {nats} = await startServer({jetstream: true})
  await nats.each([
    'stream add MEM --subjects mem --storage memory',
    'kv add MEM --storage memory',
    'consumer add MEM C --pull --deliver new',
  ])

  test.each([
    ['stream add MEM --subjects mem --max-age 1d', '--storage file'],
    ['kv add MEM --history 3', '--storage file'],
    ['consumer add MEM C --pull --max-deliver 3', '--deliver all'],
  ])('%s advises --update, unless it has %s', async (line, fixed) => {
    await nats.fails(`${line} ${fixed}`, 8, 'cannot be changed')
    await nats.fails(line, 8, 'add --update')
    expect(await nats(`${line} --update`)).toMatchObject({code: 0})
  })

  test('--update does not confirm a seal', async () => {
    await nats('stream add OPEN --subjects open')
    const file = join(temporaryFolder(), 'sealed.json')
    writeFileSync(file, '{"sealed": true}')
    await nats.fails(['stream', 'add', 'OPEN', '--config', file, '--update'], 2, '--force')
    expect((await nats.json('stream info OPEN')).config.sealed).toBe(false)
  })

  test('--pause pauses again', async () => {
    const pause = async (time: string) =>
      (await nats.json(`consumer add MEM P --pull --pause ${time} --defaults --update`)).config
        .pause_until
    const first = await pause('1ms')
    expect(Date.parse(await pause('30s')) - Date.parse(first)).toBeGreaterThan(29_000)
  })
})
