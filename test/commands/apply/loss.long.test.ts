import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import type {Msg} from '@nats-io/transport-node'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {accountsConfig, createAccountPicker, startServer} from '#support/servers/server.ts'

const config = `jetstream: enabled\n${accountsConfig(20)}`

/** A folder with `a.yaml`, and an account. */
async function repository(
  {url, nats}: ReturnType<ReturnType<typeof createAccountPicker>>,
  text = '',
) {
  const cwd = temporaryFolder()
  const write = (content: string) => writeFileSync(join(cwd, 'a.yaml'), content)
  write(text)
  const client = await connectTo(url)

  return {
    client,
    write,
    run: (line: string) => nats(line, {cwd}),
    terminal: (line: string) => nats.inTerminal(line, {cwd}),
    start: (line: string) => nats.start(line, {cwd}),
    json: (line: string) => nats.json(line, {cwd}),
    messages: async (stream = 'S') => (await client.api(`STREAM.INFO.${stream}`)).state.messages,
    consumers: async (stream = 'S') => (await client.api(`CONSUMER.NAMES.${stream}`)).consumers,
  }
}

/** Stores ten messages of 100 bytes on two subjects. */
async function fill({store}: Client, prefix = 's') {
  const body = 'x'.repeat(100)
  await store(Array.from({length: 10}, (_, i) => ({subject: `${prefix}.${i % 2}`, body})))
}

const OLDER = 'deletes older messages, at most 10'

/**
 * Updates of a stream with ten messages, and the announced loss; `loss29` if it differs with
 * nats-server 2.9.
 */
const UPDATES: [before: object, fields: string, loss: string | undefined, loss29?: string][] = [
  [{}, 'max_msgs: 4', 'deletes 6 messages'],
  [{}, 'max_msgs: 10', undefined],
  [{discard: 'new'}, 'max_msgs: 4', undefined, 'deletes 6 messages'],
  [{discard: 'new'}, 'max_bytes: 500', undefined, OLDER],
  [{discard: 'new'}, 'max_msgs_per_subject: 2', 'deletes 6 messages'],
  [{}, 'max_bytes: 500', OLDER],
  [{}, 'max_msgs_per_subject: 2', 'deletes 6 messages'],
  [{}, 'max_msgs_per_subject: 5', undefined],
  [{}, 'max_age: 2m', `${OLDER}, but not at once`],
  [{}, 'max_age: 1d', undefined],
  [{max_age: 3_600_000_000_000}, 'max_age: 1d', undefined],
  [{}, 'max_msgs: 4, max_msgs_per_subject: 2', OLDER],
]

describe.each(['2.9', '2.10', 'newest'] as const)('with nats-server %s', (version) => {
  test('announces what an update deletes, and requires --allow-delete', async () => {
    const {nats, url} = await startServer({jetstream: true, version})
    const {client, write, run, messages} = await repository({name: '', nats, url})
    const updates = [...UPDATES]
    if (version !== '2.9') updates.push([{}, 'retention: interest', 'deletes 10 messages'])

    for (const [before, fields, newer, older = newer] of updates) {
      const loss = version === '2.9' ? older : newer
      await client.api('STREAM.CREATE.S', {name: 'S', subjects: ['s.*'], ...before})
      await fill(client)
      write(`streams: [{name: S, ${fields}}]`)

      const {stdout} = await run('diff -f a.yaml')
      if (loss) expect(stdout).toContain(`; ${loss}\n`)
      else expect(stdout).not.toContain('deletes')

      const applied = await run('apply -f a.yaml --yes')
      expect(applied.code, fields).toBe(loss ? 2 : 0)
      expect(await messages(), fields).toBe(10)

      if (loss) {
        expect(applied.stderr).toContain('pass --allow-delete S instead')
        expect((await run('apply -f a.yaml --yes --allow-delete S')).code).toBe(0)
      }

      await client.api('STREAM.DELETE.S')
    }
  })
})

const next = createAccountPicker(await startServer({config}))

test('reports bucket settings with their names in files, and counts deleted values', async () => {
  const {write, run} = await repository(next())
  await run('kv add CONFIG --history 5')
  for (const value of ['1', '2', '3']) await run(`kv put CONFIG key ${value}`)
  write('buckets: [{name: CONFIG, history: 1, ttl: 1d}]')
  expect((await run('diff -f a.yaml')).stdout).toBe(
    '~ bucket CONFIG: ttl none → 1d, history 5 → 1; deletes 2 messages\n1 change: 1 bucket to update\n',
  )
})

test('announces messages that are deleted with the interest of a consumer, and lost positions', async () => {
  const {client, write, run, messages} = await repository(next())
  await client.api('STREAM.CREATE.S', {name: 'S', subjects: ['s.*'], retention: 'interest'})
  await run('consumer add S C --pull --defaults')
  await fill(client)
  write('streams: [{name: S, consumers: [{name: C, filter_subject: s.1}]}]')
  expect((await run('diff -f a.yaml')).stdout).toContain(
    '; deletes messages without interest, at most 5\n',
  )
  write('streams: [{name: S, consumers: [{name: C, deliver_policy: new}]}]')
  expect((await run('diff -f a.yaml')).stdout).toContain(
    '; deletes 10 messages; its position is lost\n',
  )
  expect((await run('apply -f a.yaml --yes --recreate')).code).toBe(2)
  expect(await messages()).toBe(10)
})

test('announces consumers that are deleted when they are inactive', async () => {
  const {client, write, run} = await repository(next())
  await client.createStream('S')
  await run('consumer add S C --pull --defaults')
  write('streams: [{name: S, consumer_limits: {inactive_threshold: 1h}}]')
  expect((await run('diff -f a.yaml')).stdout).toContain(
    '; deletes up to 1 consumer when inactive\n',
  )
  expect((await run('apply -f a.yaml --yes')).code).toBe(0)

  // The server gives the limit of the stream to a consumer without its own.
  write('streams: [{name: S, consumers: [{name: C, max_deliver: 5}]}]')
  expect((await run('diff -f a.yaml')).stdout).toContain('; it is deleted when inactive\n')
})

test('announces that a source deletes the messages from a work queue', async () => {
  const {client, write, run, messages} = await repository(next())
  await client.createStream('QUEUE', {subjects: ['queue'], retention: 'workqueue'})
  await client.storeNumbers('queue', 5)
  write('streams: [{name: S, sources: [QUEUE]}]')
  expect((await run('diff -f a.yaml')).stdout).toContain(
    '; deletes messages from work queue QUEUE, at most 5\n',
  )
  expect((await run('apply -f a.yaml --yes')).code).toBe(2)
  expect(await messages('QUEUE')).toBe(5)
})

test('counts the messages of every work queue from which a stream gets more', async () => {
  const {client, write, run, messages} = await repository(next())
  for (const name of ['A', 'B']) await client.createStream(name, {retention: 'workqueue'})
  await client.storeNumbers('a.1', 1)
  await client.storeNumbers('b.1', 1000)
  await client.storeNumbers('b.2', 5)

  const announced = async (fields: string) => {
    write(`streams: [{name: S, ${fields}}]`)
    return (await run('diff -f a.yaml')).stdout
  }

  expect(await announced('sources: [A, B]')).toContain(
    '; deletes messages from work queue A and messages from work queue B, at most 1,006\n',
  )
  const filters = (...subjects: string[]) =>
    `sources: [A, ${subjects.map((subject) => `{name: B, filter_subject: ${subject}}`).join(', ')}]`
  expect(await announced(filters('b.2', 'b.3'))).toContain(', at most 1,006\n')

  expect((await run('apply -f a.yaml --yes --allow-delete S')).code).toBe(0)
  await until(async () => (await messages('A')) + (await messages('B')) === 1000)
  expect(await announced(filters('b.1', 'b.2'))).toContain(
    '; deletes messages from work queue B, at most 1,000\n',
  )
  expect(await announced(`storage: memory, ${filters('b.1', 'b.2')}`)).toContain(
    '; deletes own messages and messages from work queue B, at most 1,006\n',
  )
})

describe('--recreate', () => {
  const line = 'apply -f a.yaml --yes --recreate --allow-delete S'

  test.each([
    [
      'subjects of another stream',
      'subjects: [s.*, other]',
      'other is already stored by stream OTHER',
    ],
    [
      'a combination that the server refuses',
      'retention: workqueue',
      'multiple non-filtered consumers not allowed',
    ],
    ['settings that the server does not support', 'replicas: 3', 'replicas > 1 not supported'],
  ])('deletes nothing with %s', async (_, fields, error) => {
    const {client, write, run, messages, consumers} = await repository(next())
    await client.createStream('OTHER', {subjects: ['other']})
    await client.createStream('S', {subjects: ['s.*']})
    await run('consumer add S C --pull --defaults')
    await run('consumer add S D --pull --defaults')
    await fill(client)
    write(`streams: [{name: S, storage: memory, ${fields}}]`)
    expect(await run(line)).toMatchObject({code: 9, stderr: expect.stringContaining(error)})
    expect(await messages()).toBe(10)
    expect(await consumers()).toEqual(['C', 'D'])
    expect(await run('stream ls --names')).toMatchObject({stdout: 'OTHER\nS\n'})
  })

  test('keeps the settings of consumers that are not in the files, and continues the sequence numbers', async () => {
    const {client, write, run, json} = await repository(next())
    await client.createStream('S', {subjects: ['s.*']})
    await run('consumer add S C --pull --max-deliver 7 --defaults')
    await fill(client)
    write('streams: [{name: S, storage: memory, consumers: [{name: C, ack_wait: 1m}, {name: D}]}]')
    expect(await run(line)).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(
        /^(.* has settings that .*\n){2}\S+ \[\S+] Recreated stream S\n$/,
      ),
    })
    expect(await run('diff -f a.yaml')).toMatchObject({code: 0, stdout: 'No changes\n'})
    expect((await json('consumer info S C')).config).toMatchObject({
      max_deliver: 7,
      ack_wait: 60_000_000_000,
    })

    // Mirrors of the stream skip messages with lower numbers than before.
    const {config, state} = await json('stream info S')
    expect(state).toMatchObject({messages: 0, first_seq: 11})
    expect(config.first_seq).toBeUndefined()
  })

  test('needs no storage for a copy, but room for another stream', async () => {
    const limits = (streams: number) => `{max_file: 10MB, max_streams: ${streams}}`
    const account = (name: string, streams: number) =>
      `${name} { jetstream: ${limits(streams)}, users: [{user: ${name}, password: p}] }`
    const server = await startServer({
      config: `jetstream: enabled\naccounts { ${account('A1', 2)}, ${account('A2', 1)} }`,
    })

    const nextLimited = createAccountPicker(server)
    for (const code of [0, 9]) {
      const {client, write, run} = await repository(nextLimited())
      await client.createStream('S', {max_bytes: 8_000_000})
      write('streams: [{name: S, retention: workqueue, max_bytes: 9000000}]')
      const {stderr, ...applied} = await run(line)
      expect(applied.code).toBe(code)

      if (code > 0) {
        expect(stderr).toMatch(
          /not deleted, because .* under a temporary name: .* maximum number of streams/,
        )
      }

      expect((await client.api('STREAM.INFO.S')).config.retention).toBe(
        code > 0 ? 'limits' : 'workqueue',
      )
    }
  })

  test('sends and receives nothing while it checks the configuration', async () => {
    const {client, write, run} = await repository(next())
    await client.createStream('QUEUE', {subjects: ['queue'], retention: 'workqueue'})
    await client.storeNumbers('queue', 5)
    await client.createStream('S', {subjects: ['s.*']})

    const pushed = await client.listen('target')
    write(`streams:
  - name: S
    storage: memory
    replicas: 3
    sources: [QUEUE]
    consumers: [{name: P, deliver_subject: target, idle_heartbeat: 100ms}]`)
    expect((await run(line)).code).toBe(9)
    expect((await client.api('STREAM.INFO.QUEUE')).state.messages).toBe(5)
    expect(pushed.messages).toEqual([])
  })
})

test('deletes no messages that arrived after the plan', async () => {
  const {client, write, run, terminal, messages} = await repository(next())
  await client.createStream('S', {subjects: ['s.*']})
  write('streams: [{name: S, max_msgs: 5}]')
  const running = terminal('apply -f a.yaml')
  await running.waitFor('stdout', /Apply 1 change\?/)
  await fill(client)
  running.write('y\r')
  expect(await running.done).toMatchObject({
    code: 9,
    stdout: expect.stringContaining('received messages meanwhile'),
  })
  expect(await messages()).toBe(10)
  expect((await run('apply -f a.yaml --yes')).code).toBe(2)
})

test('deletes no more than twice the announced number of messages', async () => {
  const {client, write, run, terminal, messages} = await repository(next())
  await client.createStream('S', {subjects: ['s.*']})
  await client.store([{subject: 's.0', body: ''}])
  write('streams: [{name: S, storage: memory}]')

  const running = terminal('apply -f a.yaml --recreate --allow-delete S')
  await running.waitFor('stdout', /Apply 1 change\?/)
  await fill(client)
  running.write('y\r')
  expect((await running.done).stdout).toContain(
    'it received messages meanwhile: this would delete 11, not 1',
  )
  expect(await messages()).toBe(11)
  expect((await run('apply -f a.yaml --recreate --allow-delete S --yes')).code).toBe(0)
})

test('reports a stream that another client created during the confirmation', async () => {
  const {client, write, terminal} = await repository(next())
  write('streams: [{name: S}]')
  const running = terminal('apply -f a.yaml')
  await running.waitFor('stdout', /Apply 1 change\?/)
  await client.createStream('S', {subjects: ['S']})
  running.write('y\r')

  const {stdout, code} = await running.done
  expect(stdout).toContain('stream S: it was created meanwhile')
  expect(stdout).toContain('run the command again')
  expect(code).toBe(9)
})

type Answer = {[key: string]: unknown}

/** Relays the JetStream API on the prefix RELAY. `act` can change each answer. */
async function relay(
  {nc}: Client,
  act: (subject: string, answer: Answer) => Answer,
): Promise<void> {
  const respond = async (request: Msg) => {
    const subject = request.subject.replace('RELAY', '$JS.API')
    const reply = await nc.request(subject, request.data, {timeout: 10_000})
    request.respond(JSON.stringify(act(subject, reply.json())))
  }
  nc.subscribe('RELAY.>', {callback: (_, request) => void respond(request)})
}

test('neither prunes nor creates a stream again if a listing is incomplete', async () => {
  const {client, write, run, consumers} = await repository(next())
  write('streams: [{name: S, consumers: [{name: C}]}, {name: OLD}]')
  expect((await run('apply -f a.yaml --yes --set team')).code).toBe(0)
  await relay(client, (subject, answer) => {
    // Like a cluster in which a server is down.
    if (subject.endsWith('.CONSUMER.INFO.S.C')) {
      return {error: {code: 500, err_code: 10119, description: 'consumer is offline'}}
    }
    if (!/\.LIST/.test(subject)) return answer
    if ('consumers' in answer) return {...answer, missing: ['C'], consumers: []}
    const streams = (answer.streams as {config: Answer}[]).filter(
      ({config}) => config.name !== 'OLD',
    )
    return {...answer, missing: ['OLD'], streams}
  })
  write('streams: [{name: S, storage: memory}]')
  expect(await run('apply -f a.yaml --yes --recreate --js-api-prefix RELAY')).toMatchObject({
    code: 9,
    stderr: expect.stringContaining('not deleted, because its consumer C cannot be reached'),
  })
  write('streams: [{name: S}]')

  expect(await run('apply -f a.yaml --yes --prune --set team --js-api-prefix RELAY')).toMatchObject(
    {
      code: 1,
      stderr: expect.stringContaining(
        'cannot prune, because the list of streams is incomplete: OLD cannot be reached',
      ),
    },
  )
  expect(await consumers()).toEqual(['C'])
  expect((await run('stream ls --names')).stdout).toBe('OLD\nS\n')
})

test('an interrupt while a stream is created again neither loses it nor leaves a temporary one', async () => {
  const {client, write, run, start, consumers} = await repository(next())
  await client.createStream('S', {subjects: ['s.*']})
  await run('consumer add S C --pull --defaults')
  write('streams: [{name: S, storage: memory}, {name: LATER, mirror: S}]')

  let interrupt = () => {}
  await relay(client, (subject, answer) => {
    if (subject.includes('STREAM.CREATE.nats-apply-')) interrupt()
    return answer
  })

  const running = start('apply -f a.yaml --yes --recreate --js-api-prefix RELAY')
  interrupt = () => running.kill('SIGINT')
  expect((await running.done).code).toBe(130)
  expect((await run('stream ls --names')).stdout).toBe('S\n')
  expect((await client.api('STREAM.INFO.S')).config.storage).toBe('memory')
  expect(await consumers()).toEqual(['C'])
})

test('an interrupt while a subject moves does not leave it without a stream', async () => {
  const {client, write, start, json} = await repository(next())
  await client.createStream('OLD', {subjects: ['a', 'b']})
  write(
    'streams: [{name: OLD, subjects: [a]}, {name: NEW, subjects: [b]}, {name: LATER, sources: [NEW]}]',
  )

  let interrupt = () => {}
  await relay(client, (subject, answer) => {
    if (subject.includes('STREAM.UPDATE.OLD')) interrupt()
    return answer
  })

  const running = start('apply -f a.yaml --yes --js-api-prefix RELAY')
  interrupt = () => running.kill('SIGINT')
  expect(await running.done).toMatchObject({
    code: 130,
    stderr: expect.stringContaining('interrupted: 1 of 3 changes'),
  })
  expect(await json('stream ls --names')).toEqual(['NEW', 'OLD'])
})

test('deletes the temporary stream of a run that was killed', async () => {
  const {client, write, start, run, json} = await repository(next())
  await client.createStream('S', {metadata: {'nats-cli-set': 'team'}})
  write('streams: [{name: S, storage: memory}]')
  let kill = () => {}
  let age = 0

  await relay(client, (subject, answer) => {
    if (subject.includes('STREAM.CREATE.nats-apply-')) kill()
    return subject.includes('INFO.nats-apply-')
      ? {...answer, created: new Date(Date.now() - age).toISOString()}
      : answer
  })

  const running = start('apply -f a.yaml --yes --recreate --js-api-prefix RELAY')
  kill = () => running.kill('SIGKILL')
  await running.done
  expect(await json('stream ls --names')).toEqual(['S', expect.stringMatching(/^nats-apply-/)])
  expect(await run('export')).toMatchObject({
    stdout: expect.not.stringContaining('nats-apply-'),
    code: 0,
  })

  write('streams: [{name: S}]')
  const apply = 'apply -f a.yaml --yes --set team --prune --js-api-prefix RELAY'

  // A new temporary stream may still be in use.
  expect((await run(apply)).stdout).toBe('No changes\n')
  age = 120_000
  expect((await run(apply)).stdout).toMatch(
    /^- stream nats-apply-\w+: left by a run of apply that was killed\n1 change: .*\nDeleted stream nats-apply-\w+\n$/,
  )
  expect(await json('stream ls --names')).toEqual(['S'])
})

describe('protection', () => {
  test('prevents updates, or only those that delete messages', async () => {
    const {client, write, run, messages} = await repository(next())
    await client.createStream('S', {subjects: ['s.*']})
    await fill(client)

    const apply = 'apply -f a.yaml --yes --recreate --allow-delete S'
    for (const [fields, reason] of [
      ['prevent_update: true, max_age: 1d', 'prevent_update is set'],
      ['prevent_delete: true, max_msgs: 1', 'prevent_delete is set'],
      ['prevent_delete: true, storage: memory', 'prevent_delete is set'],
    ]) {
      write(`streams: [{name: S, ${fields}}]`)
      expect(await run('diff -f a.yaml')).toMatchObject({
        code: 10,
        stdout: expect.stringContaining(`not applied, because ${reason}`),
      })
      expect(await run(apply)).toMatchObject({code: 9, stderr: expect.stringContaining(reason!)})
    }

    expect(await messages()).toBe(10)
    write('streams: [{name: S, prevent_delete: true, max_age: 1d}]')
    expect((await run(apply)).code).toBe(0)
  })

  test('prevents --prune from deleting a stream that is no longer in the files', async () => {
    const {write, run} = await repository(next())
    const prune = 'apply -f a.yaml --yes --set team --prune'
    write('streams: [{name: S, prevent_delete: true}, {name: OTHER}]')
    expect((await run(prune)).code).toBe(0)

    const {stdout} = await run('export S')
    expect(stdout).toContain('prevent_delete: true')
    expect(stdout).not.toContain('metadata')
    write('streams: [{name: OTHER}]')
    expect(await run(prune)).toMatchObject({
      code: 9,
      stderr: expect.stringContaining('prevent_delete is set'),
    })
    write('streams: [{name: S, prevent_delete: false}, {name: OTHER}]')
    expect(await run(prune)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('prevent_delete true → none'),
    })
    write('streams: [{name: OTHER}]')
    expect((await run(prune)).code).toBe(0)
    expect((await run('stream ls --names')).stdout).toBe('OTHER\n')
  })
})
