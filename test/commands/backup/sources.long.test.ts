// Since 2.15, a server takes a restored origin for a new stream, and would copy it again.

import {readFileSync, rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import type {ConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startCluster, startServer} from '#support/servers/server.ts'
import type {ServerVersion} from '#support/servers/versions.ts'

const ADD_ORIGIN = 'stream add ORDERS --subjects orders.* --defaults'

async function start(version: ServerVersion, cwd = temporaryFolder()) {
  const server = await startServer({jetstream: true, version})
  const client = await connectTo(server.url)
  const read = async () => (await server.nats('stream cat ALL --raw')).stdout.replaceAll('\n', '')
  const store = (bodies: string) =>
    client.store([...bodies].map((body) => ({subject: 'orders.new', body})))

  /** Publishes each letter, and returns all that ALL has when the last one has arrived. */
  const readAfter = async (bodies: string) => {
    await store(bodies)
    await until(async () => (await read()).endsWith(bodies.at(-1)!))
    return read()
  }
  /** Returns the warnings of command lines, which must succeed. */
  const run = async (...lines: string[]) => {
    const results = await server.nats.each(lines, {cwd})
    expect(results.map(({code}) => code)).toEqual(
      lines.map((line) => (/dry-run/.test(line) ? 10 : 0)),
    )
    return results.flatMap(({stderr}) => stderr.match(/WARNING.*/g) ?? []).join('\n')
  }
  const waitForSource = () =>
    until(async () => {
      const {mirror, sources} = await client.api('STREAM.INFO.ALL')
      return (mirror ?? sources[0]).active >= 0
    })
  return {...server, cwd, client, store, readAfter, run, waitForSource}
}

/** A server with a backup in which ALL has copied `ab`, and an empty one. */
async function startBoth(version: ServerVersion, flags = '--source ORDERS', next = version) {
  const server = await start(version)
  await server.run(ADD_ORIGIN, `stream add ALL ${flags} --defaults`)
  await server.readAfter('ab')
  await server.run('backup account . --force')
  return {server, target: await start(next, server.cwd)}
}

/** The same, but ALL was saved again when it had `abcd`. */
async function startAhead(...options: Parameters<typeof startBoth>) {
  const {server, target} = await startBoth(...options)
  await server.readAfter('cd')
  await server.run('backup stream ALL ALL')
  // Later messages must be newer by more than the clocks of servers may differ.
  const saved = Date.now()
  await until(() => Date.now() > saved + 50)
  return target
}

const ACCOUNT = 'backup restore account .'
const ORIGIN = 'backup restore stream ORDERS'
const COPY = 'backup restore stream ALL'

describe.each(['2.10', 'newest'] as const)('on server %s', (version) => {
  test.each([
    ['ORDERS', [ACCOUNT]],
    ['{"name": "ORDERS", "filter_subject": "orders.new"}', [`${ACCOUNT} --dry-run`, ACCOUNT]],
    ['{"name": "ORDERS", "subject_transforms": [{"src": "orders.*", "dest": "ä.$1"}]}', [ACCOUNT]],
    ['ORDERS', [ORIGIN, COPY]],
  ])('the source %s continues after %s, with its configuration', async (source, lines) => {
    const {target} = await startBoth(version, `--source '${source}'`)
    expect(await target.run(...lines, `stream add ALL --source '${source}' --defaults`)).toBe('')
    expect(await target.readAfter('c')).toBe('abc')
  })

  test('a source continues with an origin that has stayed', async () => {
    const {server} = await startBoth(version)
    await server.readAfter('c')
    expect(await server.run('stream rm ALL --force', COPY)).toBe('')
    expect(await server.readAfter('d')).toBe('abcd')
  })

  test('a source continues at the end of an origin that was saved earlier', async () => {
    const target = await startAhead(version)
    // An older archive cannot be changed, and servers since 2.12.8 would skip.
    expect(await target.run(ACCOUNT)).toMatch(version === 'newest' ? /^$/ : /may skip messages/)
    await target.waitForSource()
    expect(await target.readAfter('efg')).toBe('abcdefg')
  })

  test('deleting older copies is no reason for a warning', async () => {
    const {server, target} = await startBoth(version)
    await server.run('stream purge ALL --keep 1 --force', 'backup account . --force')
    expect(await target.run(ACCOUNT)).toBe('')
    expect(await target.readAfter('c')).toBe('bc')
  })

  test('a mirror that is ahead gets a warning, also if its origin has caught up', async () => {
    const target = await startAhead(version, '--mirror ORDERS')
    const warning = 'the mirror is at sequence 4, and its origin ORDERS ended at 2'
    expect(await target.run(`${ACCOUNT} --dry-run`, ORIGIN)).toContain(
      `${warning}: it will skip the next 2 messages of ORDERS. A new mirror would get them, but deleting this one loses about 2 messages`,
    )
    await target.store('efg')
    expect(await target.run(COPY)).toContain(warning)
  })

  test.each(['--source ORDERS', '--mirror ORDERS'])(
    'an origin that has moved on leaves a hole in its copy: %s',
    async (flags) => {
      const {server, target} = await startBoth(version, flags)
      await server.store('cde')
      await server.run('stream purge ORDERS --keep 1 --force', 'backup stream ORDERS ORDERS')
      expect(await target.run(ACCOUNT)).toContain('will lack the sequences 3 to 4 of ORDERS')
    },
  )

  test('with a filter, a later first sequence is no hole', async () => {
    const source = '{"name": "ORDERS", "filter_subject": "orders.new"}'
    const {server, target} = await startBoth(version, `--source '${source}'`)
    await server.run('pub orders.other x -J --count 3', 'stream purge ORDERS --keep 1 --force')
    await server.run('backup account . --force')
    expect(await target.run(ACCOUNT)).toBe('')
  })

  test('finished jobs can come back', async () => {
    const {server, target} = await startBoth(version, '--source ORDERS --retention work')
    await server.run('consumer add ALL W --pull --defaults', 'consumer next ALL W --count 2')
    await until(async () => (await server.client.api('STREAM.INFO.ALL')).state.messages === 0)
    await server.run('backup account . --force')
    expect(await target.run(ACCOUNT)).toContain('consumed or deleted messages may come back')
  })

  test('in the backup of a busy account, no copy is ahead of its origin', async () => {
    const {server, target} = await startBoth(version)
    await server.run('stream add SPARE --mirror ORDERS --defaults')
    const publisher = server.nats.start('publish orders.new x --count 1000000 --sleep 1ms')
    await until(async () => (await server.client.api('STREAM.INFO.SPARE')).state.messages > 2)
    await server.run('backup account . --force')
    publisher.kill('SIGINT')
    expect(await target.run(ACCOUNT)).toBe('')
  })
})

test('messages that an origin gets before its copy is restored are copied once', async () => {
  const target = await startAhead('newest')
  await target.run(ORIGIN)
  await target.store('efg')
  expect(await target.run(COPY)).toBe('')
  expect(await target.readAfter('h')).toBe('abcdefgh')
})

test('an older backup cannot be changed, so the restore warns of such messages', async () => {
  const target = await startAhead('2.10')
  await target.run(ORIGIN)
  await target.store('efg')
  expect(await target.run(COPY)).toContain(
    'may skip messages of its source ORDERS up to sequence 4',
  )
})

test('the advice for an older backup that is ahead prevents skipped messages', async () => {
  const target = await startAhead('2.10', '--source ORDERS', 'newest')
  expect(await target.run(ACCOUNT)).toContain('back up the restored account before')
  await target.run('backup account . --force', 'stream rm ALL -f', 'stream rm ORDERS -f')
  expect(await target.run(ACCOUNT)).toBe('')
  expect(await target.readAfter('efg')).toBe('abcdefg')
})

test('a new origin is copied from its start', async () => {
  const {target} = await startBoth('newest')
  await target.run(ADD_ORIGIN)
  await target.store('xy')
  expect(await target.run(COPY)).toBe('')
  expect(await target.readAfter('z')).toBe('abxyz')
})

test.each(['x', 'ab', 'xyw'])(
  'nothing of another saved origin with %s is skipped',
  async (bodies) => {
    const {server, target} = await startBoth('newest')
    await server.run('stream rm ORDERS --force', ADD_ORIGIN)
    await server.store(bodies)
    await server.run('backup stream ORDERS ORDERS')
    expect(await target.run(ACCOUNT)).toContain('they differ from those that were copied')
    expect(await target.readAfter('z')).toBe(`ab${bodies}z`)
  },
)

test.each([
  ['stream purge ALL --force', 'abc'],
  ['stream rmm ALL 2 --force', 'abc'],
])('after %s, the restore warns that messages come back', async (line, bodies) => {
  const {server, target} = await startBoth('newest')
  await server.run(line, 'stream add NEXT --source ALL --defaults', 'backup account . --force')
  const warning = /Stream ALL: .* messages may come back. This also affects NEXT/
  expect(await target.run(`${ACCOUNT} --dry-run`)).toMatch(warning)
  expect(await target.run(ACCOUNT)).toMatch(warning)
  expect(await target.readAfter('c')).toBe(bodies)
})

test('a start sequence of --config applies', async () => {
  const {server, target} = await startBoth('newest')
  await server.run('stream rmm ALL 2 --force', 'backup account . --force')
  const {config} = JSON.parse(readFileSync(join(server.cwd, 'ALL', 'backup.json'), 'utf8'))
  config.sources[0].opt_start_seq = 3
  writeFileSync(join(server.cwd, 'changed.json'), JSON.stringify(config))
  expect(await target.run(ORIGIN, `${COPY} --config changed.json`)).toBe('')
  expect(await target.readAfter('c')).toBe('ac')
})

test('a restore before that of the origin warns', async () => {
  const {target} = await startBoth('newest')
  expect(await target.run(`${COPY} --dry-run`)).toContain('restore ORDERS first')
})

test('the restore of an origin warns, and its advice prevents the second copy', async () => {
  const {server} = await startBoth('newest')
  const warning = await server.run('stream rm ORDERS --force', `${ORIGIN} --dry-run`)
  expect(warning).toContain('A stream that is restored after its source does not')
  expect(await server.run('backup stream ALL ALL', 'stream rm ALL -f', ORIGIN, COPY)).toBe('')
  expect(await server.readAfter('c')).toBe('abc')
})

test('lint reports a start sequence that skips messages, and its advice copies them', async () => {
  const server = await start('newest')
  const lint = 'lint --check source-start --fail-on warning'
  await server.run(ADD_ORIGIN)
  await server.store('a')
  await server.run(`stream add ALL --source '{"name": "ORDERS", "opt_start_seq": 3}' --defaults`)
  const {code, stdout} = await server.nats(lint)
  expect(stdout).toContain('at sequence 3 (opt_start_seq), but that stream ends at 1')
  expect(code).toBe(10)

  await server.store('b')
  await server.run(lint, 'stream edit ALL --source ORDERS -f')
  await server.restart()
  await until(() =>
    server.client.nc.flush().then(
      () => true,
      () => false,
    ),
  )
  expect(await server.readAfter('c')).toBe('abc')
})

describe('an origin that fails to restore', () => {
  async function prepare() {
    const {server, target} = await startBoth('newest')
    await server.run(
      'stream add NEXT --source ALL --defaults',
      'stream add SPARE --mirror ORDERS --defaults',
      'backup account . --force',
    )
    const restore = async (flags = '') => {
      const {stdout} = await target.nats(`${ACCOUNT} --json ${flags}`, {cwd: server.cwd})
      return JSON.parse(stdout).failed.map(({stream}: {stream: string}) => stream)
    }
    return {target, restore}
  }

  test('leaves out the streams that source it, so that a second run doubles nothing', async () => {
    const {target, restore} = await prepare()
    await target.run('stream add STOPGAP --subjects orders.* --defaults')
    expect(await restore('--dry-run')).toEqual(['ORDERS', 'ALL', 'NEXT'])
    expect(await restore()).toEqual(['ORDERS', 'ALL', 'NEXT'])
    expect(await target.nats.json('stream ls')).toEqual(['SPARE', 'STOPGAP'])

    await target.run('stream rm STOPGAP --force')
    expect(await restore('--skip-existing')).toEqual([])
    expect(await target.readAfter('c')).toBe('abc')
  })

  test('says how to restore a copy if its archive is lost', async () => {
    const {target} = await prepare()
    rmSync(join(target.cwd, 'ORDERS', 'backup.json'))
    const {stdout} = await target.nats(ACCOUNT, {cwd: target.cwd})
    const [, line] = /Restore of ALL failed.*alone: nats (.*)/.exec(stdout)!
    await target.run(line!)
    expect((await target.client.api('STREAM.INFO.ALL')).state.messages).toBe(2)
  })
})

describe('a mirror that is ahead of a work queue', () => {
  /** The mirror ALL has `saved` and then `cd`, which the backup of ORDERS lacks. */
  async function prepare(saved: string, retention = 'work') {
    const server = await start('newest')
    await server.run(`${ADD_ORIGIN} --retention ${retention}`)
    await server.run('stream add ALL --mirror ORDERS --defaults --force')
    await server.waitForSource()
    if (saved) await server.readAfter(saved)
    await server.run('backup stream ORDERS ORDERS')
    await server.readAfter('cd')
    await server.run('backup stream ALL ALL')
    return {server, target: await start('newest', server.cwd)}
  }

  test.each([
    ['ab', 'work', '3 to 4'],
    ['ab', 'interest', '3 to 4'],
    ['', 'work', '1 to 2'],
  ])('gets all new messages after "%s", with %s retention', async (saved, retention, sequences) => {
    const {target} = await prepare(saved, retention)
    const {stderr} = await target.nats(ACCOUNT, {cwd: target.cwd})
    expect(stderr).toContain(`the sequences ${sequences} are only in its mirror ALL`)
    expect(stderr).not.toContain('WARNING')
    await target.restart()
    await until(() =>
      target.client.nc.flush().then(
        () => true,
        () => false,
      ),
    )
    expect(await target.readAfter('efg')).toBe(`${saved}cdefg`)
  })

  test('also raises the origin in a second run that skips the mirror', async () => {
    const {target} = await prepare('ab')
    await target.run(`${ACCOUNT} --stream ALL`)
    expect(await target.run(`${ACCOUNT} --skip-existing`)).toBe('')
    expect((await target.client.api('STREAM.INFO.ORDERS')).state.last_seq).toBe(4)
  })

  test('does not raise an origin that was created again', async () => {
    const {server, target} = await prepare('ab')
    await server.run('stream rm ORDERS --force', `${ADD_ORIGIN} --retention work --force`)
    await server.run('stream rm ALL --force')
    await server.store('x')
    await server.run('backup stream ORDERS ORDERS')
    expect(await target.run(ACCOUNT)).toContain('it will skip the next 3 messages')
    expect((await target.client.api('STREAM.INFO.ORDERS')).state.last_seq).toBe(1)
  })
})

test('a user who may not read the origin learns which permission is missing', async () => {
  const {server} = await startBoth('newest')
  const deny = '{publish: {deny: "$JS.API.STREAM.MSG.GET.>"}}'
  const config = `authorization {users: [{user: u, password: p, permissions: ${deny}}]}`
  const {nats} = await startServer({jetstream: true, config})
  const [, copy] = await nats.each(
    [ORIGIN, COPY].map((line) => `${line} --user u --password p`),
    {cwd: server.cwd},
  )
  expect(copy!.stderr).toMatch(/a second time: this user may not .*STREAM\.MSG\.GET\.ORDERS/)
})

test('an older backup is not restored to memory', async () => {
  const {server, target} = await startBoth('2.10', '--source ORDERS', 'newest')
  const {config} = JSON.parse(readFileSync(join(server.cwd, 'ORDERS', 'backup.json'), 'utf8'))
  writeFileSync(join(server.cwd, 'changed.json'), JSON.stringify({...config, storage: 'memory'}))
  await target.nats.fails(`${ORIGIN} --config changed.json`, 1, 'memory', {cwd: server.cwd})
  expect(await target.nats.json('stream ls')).toEqual([])
})

describe('on a terminal', () => {
  test('an account has a line for each stream, and ends with its warnings', async () => {
    const {server, target} = await startBoth('newest')
    await server.run('stream purge ALL --force', 'backup account . --force')
    const {stdout} = await target.nats.shownInTerminal(ACCOUNT, {cwd: server.cwd, cols: 300})
    const lines = stdout.trim().split('\n')
    expect(stdout).toContain('Restored Stream ORDERS: 2 messages, 0 consumers, 1 replica')
    expect(lines.length).toBeLessThan(10)
    expect(lines.at(-1)).toContain('may come back')
  })

  test('a restore that doubles messages can be stopped', async () => {
    const {server} = await startBoth('newest')
    await server.run('stream rm ORDERS --force')
    const running = server.nats.inTerminal(ORIGIN, {cwd: server.cwd})
    await running.waitFor('stdout', /Really restore/)
    running.write('n\r')
    expect((await running.done).code).toBe(1)
    expect(await server.nats.json('stream ls')).toEqual(['ALL'])
  })
})

// When this fails, the server is fixed: limit the check `restart-loss` to the versions before it.
test('a restart still deletes the messages that lint warns of', async () => {
  const server = await start('newest')
  await server.run(
    `${ADD_ORIGIN} --retention interest`,
    'stream add ALL --mirror ORDERS --defaults -f',
  )
  await server.waitForSource()
  await server.run('consumer add ORDERS billing --pull --defaults')
  await server.readAfter('ab')
  await until(async () => {
    const {consumers} = await server.client.api('CONSUMER.LIST.ORDERS')
    return consumers.some((one: ConsumerInfo) => one.ack_floor?.stream_seq === 2)
  })
  const lint = await server.nats('lint --check restart-loss')
  expect(lint).toMatchObject({code: 0, stdout: expect.stringContaining('ORDERS > billing')})

  await server.restart()
  await until(async () => (await server.nats.json('stream state ORDERS')).state.messages === 0)
})

// When this fails, the server is fixed: limit `adviseOneReplica` to the versions before it.
test('the replicas of a restored stream still differ in their time of creation', async () => {
  const {server} = await startBoth('newest')
  const cluster = await startCluster(3)
  await cluster.nats.fails(`${ORIGIN} --replicas 3`, 0, '--replicas 1', {cwd: server.cwd})

  const times = new Map<string, string>()
  await until(async () => {
    const {code, stdout} = await cluster.nats('stream info ORDERS --json')
    const info = code === 0 ? JSON.parse(stdout) : undefined
    if (info?.cluster.leader) times.set(info.cluster.leader, info.created)
    const next = cluster.find(({name}) => !times.has(name))
    if (next) await cluster.nats(`stream cluster step-down ORDERS --preferred ${next.name} --force`)
    return !next
  })
  expect(new Set(times.values()).size).toBeGreaterThan(1)
})
