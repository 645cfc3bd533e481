import {rmSync} from 'node:fs'
import {join} from 'node:path'
import {expect} from 'vitest'
import type {Nats} from '#support/run/cli.ts'
import {type Client, connectTo, numbers, until} from '#support/servers/client.ts'
import type {TestServer} from '#support/servers/server.ts'
import type {LintCheckName} from '#topics/diagnosis/lint/catalog.ts'
import {addConsumer, failMessage, startPublisher, startWorker} from './load.ts'

/** `old` stands for 2.9 and 2.10. */
type Generation = 'new' | 'old'

/** A server without streams, and a user of its account APP. */
export type Lab = {
  server: TestServer
  generation: Generation
  store: string
  url: string
  client: Client
  app: Nats
  inbox?: Awaited<ReturnType<Client['listen']>>
}

/** A way that a finding names. */
type Step = {
  /** Matches its command, or its text if it has none. */
  says: RegExp
  /** The servers that have it; by default all. */
  on?: Generation
  /** The manual step in its text, which follows its command. */
  act?(lab: Lab): unknown
  /** What else must hold when the finding is gone. */
  verify?(lab: Lab): Promise<void>
}

export type Case = {
  rule: LintCheckName
  name: string
  /** On 2.9 and 2.10, the problem cannot arise, or the advice is the same. */
  isOnlyNew?: boolean
  /** Only a user of the account sees the facts for these ways. */
  isOnlyLint?: boolean
  begin(lab: Lab): Promise<unknown>
  /** All ways of the finding in their order, or its command if it has none. */
  ways: Step[]
}

const QUEUE = {retention: 'workqueue'}
const HOUR = 3600e9

/** Creates the stream S with messages, and its consumer C. */
async function create({client}: Lab, count: number, stream = {}, consumer = {}) {
  await client.createStream('S', stream)
  await addConsumer(client, 'S', 'C', consumer)
  await client.storeNumbers('s.a', count)
}

const work = ({client}: Lab) => startWorker(client, 'S', 'C', 5000)

const pull = ({client}: Lab) =>
  client.nc.request('$JS.API.CONSUMER.MSG.NEXT.S.C', '1', {timeout: 60_000, noMux: true})

const delivers = (consumer: string, count: number, from = 0) =>
  async function verify({app}: Lab) {
    const {stdout} = await app(`consumer next S ${consumer} --count ${count} --raw`)
    expect(stdout).toBe(numbers(count, from))
  }

const blocked: Case = {
  rule: 'blocked',
  name: 'clients do not acknowledge',
  async begin(lab) {
    await create(lab, 20, {}, {max_ack_pending: 2, ack_wait: HOUR})
    await lab.app('consumer next S C --count 2 --no-ack')
  },
  ways: [
    {
      says: /^fix or restart its clients/,
      async act(lab) {
        // A test cannot wait for an hour.
        await lab.app('consumer edit S C --wait 100ms --force')
        work(lab)
      },
    },
    {says: /^nats consumer reset S C$/, on: 'new', verify: delivers('C', 20)},
  ],
}

/** Rejects the first message this many times. */
async function reject(lab: Lab, times: number) {
  for (let i = 0; i < times; i++) {
    await lab.client.nc.request((await pull(lab)).reply!, '-NAK', {timeout: 60_000})
  }
}

const poison: Case = {
  rule: 'redelivered',
  name: 'a client rejects a message before the ack wait can expire',
  async begin(lab) {
    await create(lab, 1, {}, {ack_wait: HOUR})
    await reject(lab, 2)
  },
  ways: [
    {says: /reject these messages .* fix the clients/, act: work},
    {
      says: /^--max-deliver gives up .* during an outage on all/,
      async act({app, client}) {
        await app('consumer edit S C --max-deliver 10 --force')
        await failMessage(client, 'S', 'C', 8)
      },
    },
  ],
}

const slow: Case = {
  rule: 'redelivered',
  name: 'a client needs longer than the ack wait',
  isOnlyNew: true,
  async begin(lab) {
    await create(lab, 1, {}, {ack_wait: 100e6, max_deliver: 1000})
    await pull(lab)
    await pull(lab)
    await reject(lab, 1)
  },
  ways: [
    {says: /fix the clients/, act: work},
    {says: /^nats consumer edit S C --wait 30s$/, act: work},
  ],
}

const behind: Case = {
  rule: 'behind',
  name: 'a limit deletes unread messages',
  isOnlyNew: true,
  async begin(lab) {
    await create(lab, 5000, {max_msgs: 5000})
    startPublisher(lab.client, 's.a', 10)
  },
  ways: [
    {says: /^start more clients/, act: work},
    {says: /^nats stream edit S --max-msgs 10000$/, act: work},
  ],
}

const skipped: Case = {
  rule: 'skipped',
  name: 'a burst deleted messages',
  isOnlyNew: true,
  begin: (lab) => create(lab, 30, {max_msgs: 10, max_age: HOUR}),
  ways: [
    {says: /^start or add clients/, act: work},
    {says: /^nats stream edit S --max-msgs 20 --max-age 2h$/, act: work},
  ],
}

/** Lets S lose the messages that C has acknowledged, as in a power cut. */
async function loseMessages(lab: Lab) {
  await lab.client.storeNumbers('s.a', 10)
  await lab.app('consumer next S C --count 10')
  await until(async () => (await lab.client.api('CONSUMER.INFO.S.C')).num_ack_pending === 0)
  await lab.server.stop()
  rmSync(join(lab.store, 'jetstream/APP/streams/S/msgs'), {recursive: true})
  await lab.server.restart()
  lab.client = await connectTo(lab.url)
}

/** C skips three new messages, which each way must bring back. */
const ahead = (name: string, stream: object, consumer: object, ways: Step[]): Case => ({
  rule: 'ahead',
  name,
  async begin(lab) {
    await create(lab, 0, stream, consumer)
    // With a new server, the consumer is not ahead after such a loss.
    if (lab.generation === 'old') await loseMessages(lab)
    else await lab.client.api('CONSUMER.RESET.S.C', {seq: 500})
    await lab.client.storeNumbers('s.a', 3)
  },
  ways: ways.map((way) => ({...way, verify: delivers('C', 3)})),
})

const FROM_FIRST = {deliver_policy: 'by_start_sequence', opt_start_seq: 1}
const COPY = /^nats consumer copy S C C_COPY --deliver \S+ && nats consumer rm S C && /

const full = (name: string, begin: Case['begin'], ...ways: Step[]): Case => ({
  rule: 'full',
  name,
  isOnlyNew: true,
  begin,
  ways,
})

const FULL: Case[] = [
  full(
    'a stream refuses messages',
    (lab) => create(lab, 10, {max_msgs: 10, discard: 'new'}),
    {says: /^nats stream edit S --max-msgs 20$/},
    {says: /^a purge makes room/, act: ({app}) => app('stream purge S --keep 5 --force')},
  ),
  full(
    'a work queue drops messages',
    (lab) => create(lab, 100, {...QUEUE, max_bytes: 2048}),
    {says: /^nats stream edit S --max-bytes 4KiB$/},
    {says: /^start or add clients/, act: work},
  ),
  full(
    'a bucket refuses values',
    ({app}) =>
      app.each([
        'kv add B --max-bucket-size 1024 --history 2',
        `kv put B k ${'x'.repeat(860)}`,
        'kv del B k --force',
      ]),
    {says: /^nats kv edit B --max-bucket-size 2KiB$/},
    {
      says: /`nats kv compact BUCKET --older-than 0s --dry-run`/,
      act: ({app}) => app('kv compact B --older-than 0s --force'),
    },
  ),
  full(
    'an object store refuses objects',
    async ({app, client}) => {
      await app('object add B --max-bucket-size 1024')
      await client.store([{subject: '$O.B.C.x', body: 'x'.repeat(920)}])
    },
    {says: /^nats object edit B --max-bucket-size 2KiB$/},
  ),
  {
    rule: 'full',
    name: 'a stream refuses consumers',
    begin: (lab) => create(lab, 0, {max_consumers: 1}),
    ways: [
      {says: /^nats stream edit S --max-consumers 2$/, on: 'new'},
      {says: /^remove consumers/, act: ({app}) => app('consumer rm S C --force')},
    ],
  },
]

async function exhaust(lab: Lab, stream: object) {
  await lab.app('dead-letters setup')
  await create(lab, 1, stream, {max_deliver: 2})
  await failMessage(lab.client, 'S', 'C', 2)
  await until(async () => (await lab.client.api('STREAM.INFO.DEAD_LETTERS')).state.messages === 1)
}

const STUCK: Case[] = [
  {
    rule: 'stuck-messages',
    name: 'a message had its last delivery',
    begin: (lab) => exhaust(lab, QUEUE),
    ways: [
      {says: /^nats consumer reset S C --sequence 1$/, on: 'new', verify: delivers('C', 1)},
      {says: /^nats dead-letters replay --stream S$/, on: 'old', verify: delivers('C', 1)},
      {
        says: /stream get.*publish it again.*stream rmm/,
        act: ({app}) => app.each(['pub s.a 0 --jetstream', 'stream rmm S 1 --force']),
      },
    ],
  },
  {
    rule: 'stuck-messages',
    name: 'no filter matches',
    isOnlyNew: true,
    isOnlyLint: true,
    begin: (lab) => create(lab, 3, QUEUE, {filter_subject: 's.b'}),
    ways: [
      {
        says: /^nats consumer add S S_A --pull --filter s\.a --defaults$/,
        verify: delivers('S_A', 3),
      },
      {says: /deletes them unprocessed/, act: ({app}) => app('stream purge S --force')},
    ],
  },
]

export const CASES: Case[] = [
  blocked,
  poison,
  slow,
  behind,
  skipped,
  ahead('it reads a stream', {}, {}, [
    {says: /^nats consumer reset S C --from \S+$/, on: 'new'},
    {says: COPY, on: 'old'},
  ]),
  {
    ...ahead('it has a start sequence', {}, FROM_FIRST, [{says: COPY}]),
    isOnlyNew: true,
  },
  {
    rule: 'ahead',
    name: 'it pushes to a running application',
    isOnlyNew: true,
    async begin(lab) {
      await create(lab, 0, {}, {...FROM_FIRST, deliver_subject: '_INBOX.application'})
      await lab.client.api('CONSUMER.RESET.S.C', {seq: 500})
      await lab.client.storeNumbers('s.a', 3)
      lab.inbox = await lab.client.listen('_INBOX.application')
    },
    ways: [
      {
        says: /^nats consumer copy S C C_COPY .* --target /,
        verify: ({inbox}) => expect.poll(inbox!.bodies).toEqual(['0', '1', '2']),
      },
    ],
  },
  ahead('it reads a work queue', QUEUE, {}, [
    {says: /^nats consumer reset S C --from \S+$/, on: 'new'},
    {says: /^nats consumer rm S C && nats consumer add S C --pull /, on: 'old'},
  ]),
  ...FULL,
  ...STUCK,
  {
    rule: 'dead-letters',
    name: 'a consumer gave up',
    isOnlyNew: true,
    begin: (lab) => exhaust(lab, {}),
    ways: [
      {says: /^nats dead-letters replay --all --store DEAD_LETTERS$/, verify: delivers('C', 1)},
      {says: /never processed/, act: ({app}) => app('dead-letters drop --all --force')},
    ],
  },
  {
    rule: 'paused',
    name: 'a consumer is paused',
    isOnlyNew: true,
    begin: (lab) => create(lab, 0, {}, {pause_until: '2200-01-01T00:00:00Z'}),
    ways: [{says: /^nats consumer resume S C$/}],
  },
  {
    rule: 'history',
    name: 'a bucket keeps many revisions',
    async begin({app, client}) {
      await app('kv add B --history 64')
      for (let key = 0; key < 17; key++) await client.storeNumbers(`$KV.B.${key}`, 64)
    },
    ways: [{says: /^a lower --history deletes/, act: ({app}) => app('kv edit B --history 5 -f')}],
  },
  {
    rule: 'ephemerals',
    name: 'clients leave their consumers behind',
    async begin({client}) {
      await client.createStream('S', {storage: 'memory'})
      const config = {ack_policy: 'explicit', inactive_threshold: HOUR}
      for (let i = 0; i < 100; i++) {
        await client.api(`CONSUMER.CREATE.S.E${i}`, {stream_name: 'S', config})
      }
    },
    ways: [{says: /reuse their consumers/, act: ({client}) => client.api('CONSUMER.DELETE.S.E0')}],
  },
]
