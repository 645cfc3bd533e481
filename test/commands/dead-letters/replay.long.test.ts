import {beforeAll, beforeEach, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startDroppingProxy} from '#support/proxies/drop.ts'
import {RUNS_ALL} from '#support/random/seeds.ts'
import type {Nats} from '#support/run/cli.ts'
import {type Client, connectTo, type ToStore, until} from '#support/servers/client.ts'
import {freePorts, startCluster, startServer, waitForMessages} from '#support/servers/server.ts'

const REPLAY = 'dead-letters replay --all --force'
const ADVISORIES = '$JS.EVENT.ADVISORY.CONSUMER'

const limitedUser = (name: string, ...denied: string[]) =>
  `{user: ${name}, password: p, permissions: {publish: {deny: ${JSON.stringify(denied)}}}}`
const config = `
  accounts {APP {jetstream: enabled, users: [
    {user: app, password: p}
    ${limitedUser('keeper', '$JS.API.STREAM.MSG.DELETE.>')}
    ${limitedUser('narrow', '$JS.API.STREAM.LIST', '$JS.API.STREAM.NAMES', '$JS.API.CONSUMER.LIST.*')}
    ${limitedUser('mute', 'w.>')}
  ]}}
  no_auth_user: app`

/** Prepares and reads streams with nats.js. */
function createFixture(client: Client, replicas: number) {
  const readState = async (stream: string) => (await client.api(`STREAM.INFO.${stream}`)).state
  const addStream = (name: string, fields: object = {}) =>
    client.createStream(name, {num_replicas: replicas, ...fields})

  /** Adds a consumer that gives up after one delivery. */
  async function addConsumer(stream: string, name: string, fields: object = {}) {
    const config = {
      durable_name: name,
      ack_policy: 'explicit',
      max_deliver: 1,
      ack_wait: 600e9,
      ...fields,
    }
    await client.api(`CONSUMER.DURABLE.CREATE.${stream}.${name}`, {stream_name: stream, config})
  }

  /** The next message of a consumer, if one arrives soon. */
  async function pull(stream: string, consumer: string) {
    const asked = client.nc.request(
      `$JS.API.CONSUMER.MSG.NEXT.${stream}.${consumer}`,
      '{"batch":1,"expires":30000000}',
      {timeout: 2000, noMux: true},
    )
    const message = await asked.catch(() => undefined)
    return message?.reply ? message : undefined
  }

  /** Lets a consumer give up on its next messages. */
  async function giveUp(stream: string, consumer: string, count = 1) {
    const expected = (await readState('DEAD_LETTERS')).messages + count
    let left = count
    await until(async () => {
      // Some servers send the advisory only when a client requests more messages.
      const message = await pull(stream, consumer)
      if (message && left-- > 0) await client.nc.request(message.reply!, '-NAK')
      return (await readState('DEAD_LETTERS')).messages === expected
    })
  }

  async function readAll(stream: string) {
    const messages = []
    const {first_seq, last_seq} = await readState(stream)
    for (let seq = Math.max(1, first_seq); seq <= last_seq; seq++) {
      const answer = await client.api(`STREAM.MSG.GET.${stream}`, {seq}).catch(() => undefined)
      if (answer) messages.push(answer.message)
    }
    return messages
  }

  return {
    addStream,
    addConsumer,
    giveUp,
    countLetters: async () => (await readState('DEAD_LETTERS')).messages,
    /** `subject body` of each message. */
    read: async (stream: string) =>
      (await readAll(stream)).map(({subject, data = ''}) => `${subject} ${atob(data)}`),
    readHeaders: async (stream: string) => (await readAll(stream)).map(({hdrs = ''}) => atob(hdrs)),

    /** Creates the stream W, whose consumer C has given up on the messages. */
    async addDead(
      fields: object,
      messages: ToStore[] = ['1', '2'].map((body) => ({subject: 'w.a', body})),
    ) {
      await addStream('W', fields)
      await addConsumer('W', 'C')
      await client.store(messages)
      await giveUp('W', 'C', messages.length)
    },

    /** Acknowledges the messages of a push consumer at once, and collects their bodies. */
    async addWorker(stream: string) {
      const bodies: string[] = []
      const inbox = `_INBOX.worker${Math.random().toString(36).slice(2)}`
      client.nc.subscribe(inbox, {
        callback: (_, message) => {
          bodies.push(message.string())
          message.respond()
        },
      })
      await addConsumer(stream, 'WORKER', {deliver_subject: inbox})
      return bodies
    },
  }
}

const VERSIONS = ['2.9', '2.10', 'newest'] as const
/** Clusters of old servers take a minute, so they run only with RUNS=all. */
const CLUSTERS = RUNS_ALL ? VERSIONS : (['newest'] as const)

describe.each([
  ...VERSIONS.map((version) => [version, 1] as const),
  ...CLUSTERS.map((version) => [version, 3] as const),
])('server %s with %i replicas', (version, replicas) => {
  let nats: Nats
  let port: number
  let client: Client
  let fixture: ReturnType<typeof createFixture>
  const hasTransforms = version !== '2.9'

  beforeAll(async () => {
    const servers = await (replicas > 1
      ? startCluster(3, {version, config})
      : startServer({version, config, jetstream: true}))
    nats = servers.nats
    port = Number(new URL(servers.url.split(',')[0]!).port)
    client = await connectTo(servers.url)
    fixture = createFixture(client, replicas)
    await fixture.addStream('DEAD_LETTERS', {
      subjects: [`${ADVISORIES}.MAX_DELIVERIES.>`, `${ADVISORIES}.MSG_TERMINATED.>`],
    })
  })

  beforeEach(async () => {
    for (const name of (await client.api('STREAM.NAMES')).streams) {
      if (name !== 'DEAD_LETTERS') await client.api(`STREAM.DELETE.${name}`)
    }
    await client.api('STREAM.PURGE.DEAD_LETTERS')
  })

  test('targets that would not keep a copy are refused', async () => {
    const {addDead, addStream, addConsumer, read, countLetters} = fixture
    await addDead({retention: 'workqueue'})
    await addStream('MAIL', {retention: 'interest'})
    await addConsumer('MAIL', 'C', {filter_subject: 'mail.other'})
    await addStream('LAST', {max_msgs_per_subject: 1})
    await addStream('TINY', {max_bytes: 150})
    await addStream('SILENT', {no_ack: true})
    await addStream('KV_B', {subjects: ['$KV.B.>']})
    await addStream('OBJ_O', {subjects: ['$O.O.>']})
    await addStream('SMALL', {max_msg_size: 20})
    await addStream('FULL', {max_msgs: 1, discard: 'new'})
    await addStream('SEALED')
    await client.api('STREAM.UPDATE.SEALED', {
      ...(await client.api('STREAM.INFO.SEALED')).config,
      sealed: true,
    })

    for (const [subject, code, text] of [
      ['mail.x', 1, 'MAIL has interest retention and no consumer of that subject'],
      ['last.x', 1, 'stream LAST would not keep all copies, because of max_msgs_per_subject'],
      ['tiny.x', 1, 'stream TINY would not keep all copies, because of max_bytes'],
      ['silent.x', 1, 'stream SILENT does not acknowledge messages'],
      ['$KV.B.key', 1, 'stream KV_B stores values'],
      ['$O.O.C.x', 1, 'stream OBJ_O stores values'],
      [`${ADVISORIES}.MAX_DELIVERIES.W.C`, 1, 'stream DEAD_LETTERS is reserved for dead letters'],
      ['small.x', 9, '2 messages not published: message size exceeds maximum allowed'],
      ['full.x', 9, '2 messages not published: maximum messages exceeded'],
      ['sealed.x', 9, '2 messages not published: stream SEALED is sealed'],
    ] as const) {
      await nats.fails([...REPLAY.split(' '), '--to', subject], code, text)
    }

    expect(await read('W')).toEqual(['w.a 1', 'w.a 2'])
    expect(await countLetters()).toBe(2)
  })

  test.each([
    ['workqueue', {max_msgs: 2}],
    ['workqueue', {max_msgs: 2, discard: 'new'}],
    ['interest', {max_msgs_per_subject: 2, discard: 'new', discard_new_per_subject: true}],
  ])(
    'dead messages that fill a %s stream make room for their copies: %j',
    async (retention, limit) => {
      const {addDead, read, countLetters} = fixture
      await addDead({retention, ...limit})
      expect((await nats(REPLAY)).stderr).toMatch(
        /must move to stream DEAD_LETTERS_HELD[\s\S]*Deleted 2 originals from W/,
      )
      expect(await read('W')).toEqual(['w.a 1', 'w.a 2'])
      expect((await client.api('CONSUMER.INFO.W.C')).num_pending).toBe(2)
      expect([await read('DEAD_LETTERS_HELD'), await countLetters()]).toEqual([[], 0])
    },
  )

  test('a message that has left its full queue is shown and published by later runs', async () => {
    const {addDead, read, readHeaders} = fixture
    const messages = ['1', '2'].map((body) => ({subject: 'w.a', body, headers: {Customer: 'acme'}}))
    await addDead({retention: 'workqueue', max_msgs: 2, discard: 'new'}, messages)
    await nats.fails(
      `${REPLAY} --user mute --password p`,
      9,
      'are kept in stream DEAD_LETTERS_HELD',
    )
    expect(await read('W')).toEqual([])
    const [, second] = await nats.json('dead-letters ls')
    expect(second).toMatchObject({subject: 'w.a', stored: true})

    await nats(`dead-letters drop ${second.id} --messages --force`)
    await nats(REPLAY)
    expect([await read('W'), await read('DEAD_LETTERS_HELD')]).toEqual([['w.a 1'], []])
    expect(await readHeaders('W')).toEqual([expect.stringContaining('Customer: acme')])
  })

  test('waiting jobs are not deleted for copies, also in a queue that has the stream as its source', async () => {
    const {addDead, addStream, read} = fixture
    await addDead({})
    await addStream('JOBS', {retention: 'workqueue', max_msgs: 3})
    await addStream('NEXT', {
      retention: 'workqueue',
      max_msgs: 3,
      subjects: [],
      sources: [{name: 'W'}],
    })
    await client.storeNumbers('jobs.x', 2)
    await until(async () => (await read('NEXT')).length === 2)

    await nats.fails(
      `${REPLAY} --to jobs.x`,
      1,
      'stream JOBS would delete older, unprocessed messages',
    )
    await nats.fails(REPLAY, 1, 'stream NEXT would delete older, unprocessed messages')
    expect(await read('JOBS')).toEqual(['jobs.x 0', 'jobs.x 1'])
  })

  test('other consumers are named, and the older messages that limits delete', async () => {
    const {addDead, addStream, addConsumer, read} = fixture
    await addDead({max_msgs: 3})
    await addConsumer('W', 'SHIP')
    await addConsumer('W', 'ELSE', {filter_subject: 'w.b'})
    await addStream('COPY', {subjects: [], mirror: {name: 'W'}, max_msgs_per_subject: 2})
    await addConsumer('COPY', 'AUDIT')
    await until(async () => (await read('COPY')).length === 2)

    expect((await nats('dead-letters replay --all --dry-run')).stdout).toBe(
      'Would publish 2 messages again (also received by W > SHIP, COPY > AUDIT), ' +
        'and delete 1 older message from W (max_msgs) and 2 older messages from COPY (max_msgs_per_subject)\n',
    )

    const {stdout, stderr} = await nats(`${REPLAY} --json`)
    expect(stderr).toContain('WARNING: publishing deletes 1 older message from W')
    expect(JSON.parse(stdout).other_consumers).toContainEqual({
      stream: 'W',
      consumer: 'SHIP',
      messages: 2,
    })
    expect(await read('W')).toEqual(['w.a 2', 'w.a 1', 'w.a 2'])
  })

  test('a copy does not delete the original of a later one', async () => {
    await fixture.addDead(
      {max_bytes: 400},
      Array.from({length: 3}, () => ({subject: 'w.a', body: 'x'.repeat(9)})),
    )
    await nats.fails(
      REPLAY,
      1,
      'stream W could delete messages before they are replayed, because of max_bytes',
    )
  })

  test.each(['workqueue', 'interest'])(
    'copies that a worker takes at once from a %s stream count',
    async (retention) => {
      const {addDead, addStream, addWorker, read, countLetters} = fixture
      await addDead({retention: 'workqueue'})
      await addStream('RETRY', {retention})
      const bodies = await addWorker('RETRY')
      expect((await nats(`${REPLAY} --to retry.x`)).code).toBe(0)
      await expect.poll(() => bodies).toEqual(['1', '2'])
      expect([await read('W'), await countLetters()]).toEqual([[], 0])
    },
  )

  test('copies that a source takes out of a work queue count', async () => {
    const {addDead, addStream, read} = fixture
    await addDead({retention: 'workqueue'})
    await addStream('RETRY', {retention: 'workqueue'})
    await addStream('FINAL', {subjects: [], sources: [{name: 'RETRY'}]})
    await client.storeNumbers('retry.x', 1)
    await until(async () => (await read('FINAL')).length === 1)
    expect((await nats(`${REPLAY} --to retry.x`)).code).toBe(0)
    await expect.poll(() => read('FINAL')).toEqual(['retry.x 0', 'retry.x 1', 'retry.x 2'])
    expect(await read('W')).toEqual([])
  })

  test('an original stays if the stream acknowledges its copy as a duplicate, but does not have it', async () => {
    const {addDead, addStream, read, countLetters} = fixture
    await addDead({retention: 'workqueue'}, [{subject: 'w.a', body: '1'}])
    await addStream('RETRY')
    const [{time}] = await nats.json('dead-letters ls')

    await client.store([
      {
        subject: 'retry.x',
        body: '1',
        headers: {'Nats-Msg-Id': `dead-letter:1:${time}:w.a:retry.x`},
      },
    ])
    await client.api('STREAM.PURGE.RETRY')

    await nats.fails(
      `${REPLAY} --to retry.x`,
      9,
      'an earlier run has published a copy, which the stream no longer has',
    )
    expect([await read('W'), await countLetters()]).toEqual([['w.a 1'], 1])
  })

  test('after a failure the IDs are printed, and a run after the duplicate window doubles nothing', async () => {
    const {addDead, read, countLetters} = fixture
    await addDead({duplicate_window: 1e8})
    const ids = (await nats.json('dead-letters ls')).map(({id}: {id: number}) => id)
    const {stdout, stderr, code} = await nats(`${REPLAY} --user keeper --password p --json`)
    expect({stderr, code}).toEqual({
      stderr: expect.stringContaining(`(IDs ${ids.join(' ')})`),
      code: 9,
    })
    expect(JSON.parse(stdout).remaining).toMatchObject(
      ids.map((id: number) => ({id, published: 'yes'})),
    )

    // The window has passed when the stream stores a message ID for the second time.
    const probe = {subject: 'w.probe', headers: {'Nats-Msg-Id': 'probe'}}
    await until(async () => {
      await client.store([probe])
      return (await read('W')).length === 6
    })

    expect(await nats.json(REPLAY)).toMatchObject({
      published: 2,
      already_published: 2,
      remaining: [],
    })
    expect([(await read('W')).length, await countLetters()]).toEqual([6, 0])
  })

  test('a copy in a work queue is recognized, and none is published by a user who may not delete', async () => {
    const {addDead, read} = fixture
    await addDead({retention: 'workqueue', duplicate_window: 1e8})
    await nats.fails(
      `${REPLAY} --user keeper --password p`,
      4,
      'nothing was published: not permitted',
    )

    // A run was killed after it had published the first copy.
    const [{time}] = await nats.json('dead-letters ls')
    await client.store([
      {subject: 'w.a', body: '1', headers: {'Nats-Msg-Id': `dead-letter:1:${time}:w.a`}},
    ])
    expect(await nats.json(REPLAY)).toMatchObject({already_published: 1, originals_deleted: 2})
    expect(await read('W')).toEqual(['w.a 1', 'w.a 2'])
  })

  test.each(['workqueue', 'interest'])(
    'a terminated message is not called possibly published: %s',
    async (retention) => {
      const {addStream, addConsumer, read, countLetters} = fixture
      await addStream('W', {retention})
      await addConsumer('W', 'C', {max_deliver: 5})
      await client.store([{subject: 'w.a', body: '1'}])
      await nats('consumer next W C --term')
      await until(async () => (await countLetters()) === 1 && (await read('W')).length === 0)

      const {stdout} = await nats.fails(`${REPLAY} --json`, 9, '1 message not published')
      expect(JSON.parse(stdout)).toMatchObject({remaining: [{published: 'no'}]})
    },
  )

  test('a message is not called unpublished if an earlier run has deleted its original', async () => {
    const {addDead, read, countLetters} = fixture
    await addDead({retention: 'workqueue'})

    // A run has published both copies and deleted the originals. The second copy is processed.
    const letters: {sequence: number; time: string}[] = await nats.json('dead-letters ls')
    const {time} = letters.find(({sequence}) => sequence === 1)!
    await client.store([
      {subject: 'w.a', body: '1', headers: {'Nats-Msg-Id': `dead-letter:1:${time}:w.a`}},
      // The copy of a later message with this sequence.
      {
        subject: 'w.a',
        body: 'x',
        headers: {'Nats-Msg-Id': 'dead-letter:2:2100-01-01T00:00:00.000Z:w.a'},
      },
    ])
    for (const seq of [1, 2]) await client.api('STREAM.MSG.DELETE.W', {seq})

    const {stdout, stderr, code} = await nats(`${REPLAY} --json`)
    expect(code).toBe(9)
    expect(stderr).toContain(
      '1 message no longer stored: probably acknowledged too late by a slow worker, or else published by an earlier run',
    )
    expect(JSON.parse(stdout)).toMatchObject({
      already_published: 1,
      originals_deleted: 0,
      remaining: [{published: 'unknown'}],
    })
    expect([await read('W'), await countLetters()]).toEqual([['w.a 1', 'w.a x'], 1])
  })

  test.each(['W', 'DEAD_LETTERS'])(
    'a lost request to delete from %s is repeated',
    async (stream) => {
      const {addDead, read, countLetters} = fixture
      await addDead({retention: 'workqueue'})
      // The first request checks the permission.
      const proxy = await startDroppingProxy({port}, new RegExp(`MSG.DELETE.${stream} `), 2)

      const {stdout, stderr, code} = await nats(`${REPLAY} -s ${proxy.url} --timeout 3s --json`)
      expect([code, JSON.parse(stdout).published]).toEqual([0, 2])
      expect(stderr).toMatch(/^(\S+ Still waiting after the timeout of 3s: .*\n)?$/)
      expect([await read('W'), await countLetters()]).toEqual([['w.a 1', 'w.a 2'], 0])
    },
  )

  test('a copy that a worker has processed is not published again within the duplicate window', async () => {
    const {addDead, read, countLetters} = fixture
    await addDead({retention: 'workqueue'}, [{subject: 'w.a', body: '1'}])
    const [{time}] = await nats.json('dead-letters ls')
    await client.store([
      {subject: 'w.a', body: '1', headers: {'Nats-Msg-Id': `dead-letter:1:${time}:w.a`}},
    ])
    await nats('consumer next W C')
    await until(async () => (await read('W')).length === 1)
    expect((await nats(REPLAY)).code).toBe(0)
    expect([await read('W'), await countLetters()]).toEqual([[], 0])
  })

  test.each(['--all', '--stream W', '--stream ALL'])(
    'a message that failed in a stream and its source is published once: %s',
    async (selection) => {
      const {addDead, addStream, addConsumer, giveUp, read, countLetters} = fixture
      await addDead({}, [{subject: 'w.a', body: '1'}])
      await addStream('ALL', {retention: 'workqueue', subjects: [], sources: [{name: 'W'}]})
      await addConsumer('ALL', 'C')
      await giveUp('ALL', 'C')
      expect(await nats.json(`dead-letters replay ${selection} --force`)).toMatchObject({
        published: 1,
        other_consumers: [],
      })
      await expect.poll(() => read('ALL')).toEqual(['w.a 1'])
      expect([await read('W'), await countLetters()]).toEqual([['w.a 1', 'w.a 1'], 0])
    },
  )

  test.runIf(hasTransforms)('transforms of streams and sources are applied once', async () => {
    const {addStream, addConsumer, giveUp, read} = fixture
    await addStream('W', {
      max_msgs: 1,
      subject_transform: {src: 'w.*', dest: 'w.{{partition(1,1)}}.{{wildcard(1)}}'},
    })

    const sources = [{name: 'W', subject_transforms: [{src: 'w.>', dest: 'w.eu.>'}]}]
    await addStream('ALL', {subjects: [], sources, subject_transform: {src: '>', dest: 'all.>'}})
    await addConsumer('ALL', 'C')

    for (const body of ['1', '2']) {
      await client.store([{subject: 'w.a', body}])
      await giveUp('ALL', 'C')
    }

    // W has only the second message, and keeps only one copy at a time.
    const [first, second] = await nats.json('dead-letters ls')
    for (const {id} of [second, first]) {
      await nats(`dead-letters replay ${id} --force`)
      await until(async () => (await read('ALL')).length === (id === first.id ? 4 : 3))
    }

    expect(await read('ALL')).toEqual(['1', '2', '2', '1'].map((body) => `all.w.eu.0.a ${body}`))
  })

  test.runIf(hasTransforms)('a transform that drops a token needs --to', async () => {
    await fixture.addDead({subject_transform: {src: 'w.*', dest: 'w.all.x'}, subjects: ['w.*']}, [
      {subject: 'w.a'},
    ])
    await nats.fails(REPLAY, 1, 'cannot determine the original subject of "w.all.x"')
    await nats(`${REPLAY} --to w.a`)
    expect(await fixture.read('W')).toEqual(['w.all.x ', 'w.all.x '])
  })

  test.runIf(version === 'newest')(
    'headers that instruct the server are omitted, and schedules stay',
    async () => {
      const {addDead, addStream, readHeaders} = fixture
      const headers = {
        'Nats-TTL': '1h',
        'Nats-Schedule': '@at 2100-01-01T00:00:00Z',
        'Nats-Schedule-Target': 'w.b',
      }
      await addDead({allow_msg_ttl: true, allow_msg_schedules: true}, [{subject: 'w.a', headers}])
      await addStream('RETRY')
      await addStream('COUNT', {allow_msg_counter: true})
      await nats.fails(REPLAY, 1, 'a message on "w.a" would cancel the schedule in stream W')
      await nats.fails(`${REPLAY} --to count.x`, 1, 'stream COUNT stores values')
      expect((await nats(`${REPLAY} --to retry.x`)).stderr).toContain(
        'Omitting JetStream control headers: Nats-TTL',
      )
      expect(await readHeaders('RETRY')).toEqual([
        expect.stringMatching(/^NATS\/1.0\r\nNats-Msg-Id: \S+\r\n\r\n$/),
      ])
    },
  )

  test('messages of a stream that was created again at once are neither replayed nor dropped', async () => {
    const {addDead, addStream, read} = fixture
    await addDead({retention: 'workqueue'})
    await client.api('STREAM.DELETE.W')
    await addStream('W', {retention: 'workqueue'})
    await client.storeNumbers('w.a', 2)
    await nats.fails(REPLAY, 9, 'Skipping 2 messages: no longer stored')
    expect(await nats.json('dead-letters drop --all --messages --force')).toMatchObject({
      deleted: 2,
      messages_deleted: 0,
    })
    expect(await read('W')).toEqual(['w.a 0', 'w.a 1'])
  })

  describe('older messages of another stream', () => {
    /** Creates the stream W as a copy of A, and waits for its messages. */
    async function addCopy(fields: object) {
      await fixture.addStream('W', {subjects: undefined, ...fields})
      await until(async () => (await fixture.read('W')).length === 2)
    }

    beforeEach(async () => {
      await fixture.addStream('A')
      await client.storeNumbers('a.x', 2)
    })

    test.each([
      ['a mirror', {mirror: {name: 'A'}}, 'stream restored or created again'],
      ['a stream with a source', {sources: [{name: 'A'}]}, 'no longer stored'],
    ])('are not those of the letters if %s replaces the stream', async (_, fields, problem) => {
      await fixture.addDead({})
      await client.api('STREAM.DELETE.W')
      await addCopy(fields)

      const refused = {stored: false, problem}
      expect(await nats.json('dead-letters ls')).toMatchObject([refused, refused])
      await nats.fails(REPLAY, 9, `Skipping 2 messages: ${problem}`)
      expect(await nats.json('dead-letters drop --all --messages --force')).toMatchObject({
        messages_deleted: 0,
      })
      expect(await fixture.read('A')).toEqual(['a.x 0', 'a.x 1'])
      expect(await fixture.read('W')).toEqual(['a.x 0', 'a.x 1'])
    })

    async function addMirrorWithLetter() {
      await addCopy({mirror: {name: 'A'}})
      await fixture.addConsumer('W', 'C')
      await fixture.giveUp('W', 'C')
    }

    test('are those of the letters if the stream has always been a mirror', async () => {
      await addMirrorWithLetter()
      expect(await nats.json('dead-letters ls')).toMatchObject([{stored: true, subject: 'a.x'}])
    })

    // Older servers give a restored stream its former time of creation.
    test.runIf(version === 'newest')('are refused in a restored mirror', async () => {
      await addMirrorWithLetter()
      const cwd = temporaryFolder()
      expect(await nats('stream backup W saved', {cwd})).toMatchObject({code: 0})
      await client.api('STREAM.DELETE.W')
      expect(await nats('stream restore saved', {cwd})).toMatchObject({code: 0})
      await nats.fails(REPLAY, 9, 'Skipping 1 message: stream restored or created again')
    })
  })

  test('a user who may list neither streams nor consumers can list and replay the letters of a stream', async () => {
    const user = '--user narrow --password p'
    await fixture.addDead({retention: 'interest'})
    expect(await nats(`dead-letters ls W ${user}`)).toMatchObject({
      stdout: expect.stringContaining('w.a'),
      stderr: '',
    })
    expect((await nats(`server check dead-letters --stream W ${user}`)).stdout).toContain(
      '2 dead letters',
    )

    const {stderr, code} = await nats(`dead-letters replay --stream W --force ${user}`)
    expect({stderr, code}).toEqual({
      stderr: expect.stringContaining('Other consumers may receive the copies'),
      code: 0,
    })
    expect(await fixture.read('W')).toEqual(['w.a 1', 'w.a 2'])
  })

  test.runIf(replicas === 1)(
    'nothing is published if the stream has filled up during the question',
    async () => {
      await fixture.addDead({max_msgs: 4})
      const running = nats.inTerminal('dead-letters replay --all')
      await running.waitFor('stdout', /Publish 2 messages again\?/)
      await client.storeNumbers('w.b', 2)
      running.write('y\r')
      expect(await running.done).toMatchObject({
        stdout: expect.stringContaining('have changed meanwhile'),
        code: 8,
      })
      expect(await fixture.countLetters()).toBe(2)
    },
  )
})

describe.each(VERSIONS)('server %s', (version) => {
  test('a leaf node uses only its own messages for its dead letters', async () => {
    const [port] = await freePorts(1)
    const hub = await startServer({version, jetstream: true, config: `leafnodes { port: ${port} }`})
    const remotes = `leafnodes { remotes: [{url: "nats-leaf://127.0.0.1:${port}"}] }`
    const leaf = await startServer({
      version,
      jetstream: true,
      config: `${remotes}\njetstream { domain: edge }`,
    })
    expect(await leaf.nats.json('dead-letters setup')).toMatchObject({config: {num_replicas: 1}})

    await waitForMessages(hub, leaf)
    const atHub = await connectTo(hub.url)
    const atLeaf = await connectTo(leaf.url)

    const {addDead, read, countLetters} = createFixture(atLeaf, 1)
    await addDead({}, [{subject: 'w.a', body: 'leaf'}])
    await atHub.createStream('W', {subjects: ['hub']})
    await createFixture(atHub, 1).addConsumer('W', 'OF_HUB')
    await atHub.store([{subject: 'hub'}])
    await hub.nats('consumer next W OF_HUB --term')
    await until(async () => (await countLetters()) === 2)

    await leaf.nats.fails(
      'dead-letters drop --all --messages --force',
      1,
      'on a server without a domain, not in edge',
    )
    await leaf.nats.fails(REPLAY, 9, 'Published 1 message again')
    expect(await read('W')).toEqual(['w.a leaf', 'w.a leaf'])
  })

  test.runIf(CLUSTERS.some((one) => one === version))(
    'a stream with dead letters whose server is down is not taken for none',
    async () => {
      const servers = await startCluster(3, {version})
      const {cluster} = await servers.nats.json('dead-letters setup --replicas 1')
      const other = servers.find(({name}) => name !== cluster.leader)!
      await servers.find(({name}) => name === cluster.leader)!.stop()
      await until(async () => (await other.nats('stream ls --names --timeout 1s')).code === 0)

      const lines = [
        'dead-letters ls',
        REPLAY,
        'dead-letters drop --all --force',
        'dead-letters setup',
      ]

      const [check, ...results] = await Promise.all(
        ['server check dead-letters', ...lines].map((line) => other.nats(`${line} --timeout 20s`)),
      )
      const text = expect.stringContaining('cannot read the dead letters: stream DEAD_LETTERS')
      expect(check).toMatchObject({stdout: text, code: 2})
      expect(results).toMatchObject(lines.map(() => ({stdout: '', stderr: text, code: 9})))
    },
  )
})
