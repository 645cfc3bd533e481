import {join} from 'node:path'
import {expect} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {until} from '#support/servers/client.ts'
import {type Scenario, type Setup, SILENT, testScenarios} from './harness.ts'
import {addConsumer, failMessage, startPublisher, startWorker} from './load.ts'

const QUEUE = {retention: 'workqueue', num_replicas: 3}

const healthy: Scenario = {
  name: 'a healthy, busy system',
  async begin({client}) {
    await client.createStream('ORDERS', {num_replicas: 3, max_msgs: 5000})
    await client.createStream('JOBS', QUEUE)
    await client.storeNumbers('orders.new', 5000)
    await addConsumer(client, 'ORDERS', 'ALL', {deliver_policy: 'new'})
    await addConsumer(client, 'ORDERS', 'RARE', {filter_subject: 'orders.rare'})
    await addConsumer(client, 'JOBS', 'WORK', {max_deliver: 3})

    startWorker(client, 'ORDERS', 'ALL', 2000)
    startWorker(client, 'ORDERS', 'RARE', 10)
    startWorker(client, 'JOBS', 'WORK', 200)
    startPublisher(client, 'orders.new', 300)
    // This worker always has a backlog, of about two seconds.
    await client.storeNumbers('jobs.new', 400)
    startPublisher(client, 'jobs.new', 200)

    // No consumer counts as behind in its first five seconds.
    await until(async () => (await client.api('STREAM.INFO.JOBS')).state.last_seq > 1600)
  },
  reports: SILENT,
  // The table waits for silence. Here, no single run may report anything.
  async verify({nats, app}) {
    const [doctor, lint, list] = await Promise.all([
      nats.json('server doctor --check behind --check stuck-messages'),
      app.json('lint --check behind --check stuck-messages'),
      app.json('consumer ls -A --unhealthy'),
    ])
    expect([doctor.findings, doctor.notes, lint.findings, list]).toEqual([[], [], [], []])
  },
}

const GROWING = /is [\d,]+ messages behind and growing by \d+\/s, the oldest undelivered is .*s old/

const behind: Scenario = {
  name: 'a consumer falls behind',
  async begin({client}) {
    await client.createStream('ORDERS', {num_replicas: 3})
    await addConsumer(client, 'ORDERS', 'SLOW', {filter_subject: 'orders.new'})
    await client.storeNumbers('orders.new', 3000)
    startPublisher(client, 'orders.new', 100)
    startWorker(client, 'ORDERS', 'SLOW', 10)
  },
  reports: {
    doctor: [
      /WARNING Consumers that are behind/,
      /SLOW of ORDERS/,
      GROWING,
      /→ nats stream cat ORDERS --consumer SLOW --limit 5\n +Run this as a user of account APP/,
    ],
    lint: [
      GROWING,
      /no limit deletes them at this rate\n {2}→ nats stream cat ORDERS --consumer SLOW/,
    ],
    unhealthy: [/ORDERS .* SLOW /, GROWING, /Run `nats lint`/],
    browse: [/WARNING: SLOW is [\d,]+ messages behind and growing/],
  },
  async verify({nats}) {
    const archive = join(temporaryFolder(), 'audit.zip')
    await nats(`audit gather --no-server-profiles --output ${archive}`)
    const {stdout} = await nats(`server doctor --check behind --archive ${archive}`)
    expect(stdout).toMatch(
      /NOTE .*\n.*\n {2}SLOW .*not checked: it has [\d,]+ unprocessed messages/,
    )
  },
  way: /^start more clients/,
  async end({client}) {
    startWorker(client, 'ORDERS', 'SLOW', 3000)
  },
}

/** A worker that is too slow for a limit of its stream. */
const overtaken = (name: string, limits: object, deletion: RegExp): Scenario => ({
  name,
  async begin({client}) {
    await client.createStream('ORDERS', limits)
    await addConsumer(client, 'ORDERS', 'SLOW')
    startPublisher(client, 'orders.new', 300)
    startWorker(client, 'ORDERS', 'SLOW', 10)
  },
  reports: {
    doctor: [/CRITICAL Consumers that are behind/, deletion],
    lint: [/CRITICAL Consumers that are behind/, deletion],
    unhealthy: [deletion],
    browse: [/CRITICAL: SLOW is [\d,]+ messages behind/, deletion],
  },
  way: /^nats stream edit ORDERS --max-(msgs \d+|age 20m)$/,
  async end({client}) {
    startWorker(client, 'ORDERS', 'SLOW', 3000)
  },
})

/** Leaves the first message of JOBS after its last delivery. */
async function exhaustJob({client}: Setup) {
  await client.createStream('JOBS', QUEUE)
  await addConsumer(client, 'JOBS', 'WORK', {max_deliver: 2})
  await client.storeNumbers('jobs.new', 1)
  await failMessage(client, 'JOBS', 'WORK', 2)
}

const EXHAUSTED = /has 1 message stuck in the work queue after the last delivery/

const exhausted = (version: '2.10' | undefined): Scenario => ({
  name: `a message is stuck after its last delivery, without advisories (${version ?? 'newest'})`,
  system: {versions: {N1: version, N2: version, N3: version}},
  begin: exhaustJob,
  reports: {
    doctor: [/WORK of JOBS in account APP/, EXHAUSTED, /0 critical, 1 warning/],
    lint: [/JOBS > WORK/, EXHAUSTED, /→ nats stream subjects JOBS/, /0 critical, 1 warning/],
    unhealthy: [/JOBS .* WORK /, EXHAUSTED],
    browse: [/WARNING: WORK has 1 message stuck/],
  },
  way: version ? /publish it again, and remove it/ : /^nats consumer reset JOBS WORK --sequence 1$/,
  async end({client, app}) {
    if (version) await app.each(['pub jobs.new 0 --jetstream', 'stream rmm JOBS 1 --force'])
    startWorker(client, 'JOBS', 'WORK', 10)
  },
})

const UNMATCHED = /JOBS:? has 3 messages on jobs\.typo that no consumer's filter matches/

const unmatched: Scenario = {
  name: "no consumer's filter matches some messages of a busy work queue",
  async begin({client}) {
    await client.createStream('JOBS', QUEUE)
    await addConsumer(client, 'JOBS', 'WORK', {filter_subject: 'jobs.new'})
    await client.storeNumbers('jobs.typo', 3)
    startPublisher(client, 'jobs.new', 50)
    startWorker(client, 'JOBS', 'WORK', 500)
  },
  reports: {
    doctor: [/JOBS in account APP: has at least \d messages? that no consumer's filter matches/],
    lint: [UNMATCHED],
    unhealthy: [UNMATCHED],
    browse: [/WARNING: has 3 messages on jobs\.typo/],
  },
  way: /^nats consumer add JOBS JOBS_TYPO /,
  async end({client}) {
    startWorker(client, 'JOBS', 'JOBS_TYPO', 10)
  },
}

const replayed: Scenario = {
  name: 'a dead letter is replayed, and its original stays in the stream',
  async begin({client, app}) {
    await app('dead-letters setup')
    await client.createStream('ORDERS', {num_replicas: 3})
    await addConsumer(client, 'ORDERS', 'NEW', {max_deliver: 2})
    await client.storeNumbers('orders.new', 1)
    await failMessage(client, 'ORDERS', 'NEW', 2)
  },
  reports: {
    doctor: [/has 1 dead letter/, /0 critical, 1 warning/],
    lint: [/has 1 dead letter/, /0 critical, 1 warning/],
    unhealthy: [],
    browse: [/WARNING: has 1 dead letter/],
  },
  way: /^nats dead-letters replay /,
  async end({client, app}) {
    expect(await app('consumer next ORDERS NEW')).toMatchObject({code: 0})
    await expect
      .poll(() => client.api('CONSUMER.INFO.ORDERS.NEW'))
      .toMatchObject({num_redelivered: 1, num_ack_pending: 0})
  },
}

const paused: Scenario = {
  name: 'a consumer is paused',
  async begin({client, app}) {
    await client.createStream('ORDERS', {num_replicas: 3})
    await addConsumer(client, 'ORDERS', 'NEW')
    await app('consumer pause ORDERS NEW 1h --force')
  },
  reports: {
    doctor: [/NEW of ORDERS in account APP.*is paused/],
    lint: [/ORDERS > NEW.*is paused/, /nats consumer resume ORDERS NEW/],
    unhealthy: [/ORDERS .* NEW .*is paused/],
    browse: [/WARNING: NEW is paused/],
  },
  way: /^nats consumer resume /,
}

const missed: Scenario = {
  name: 'a burst deleted messages before a consumer read them',
  async begin({client}) {
    await client.createStream('ORDERS', {max_msgs: 100})
    await addConsumer(client, 'ORDERS', 'NEW')
    await client.storeNumbers('orders.new', 1000)
  },
  reports: {
    doctor: [/CRITICAL Consumers that missed messages/, /has missed 900 messages/],
    lint: [/ORDERS > NEW: has missed 900 messages/],
    unhealthy: [/has missed 900 messages/],
    browse: [/NEW has missed 900 messages/],
  },
  way: /^start or add clients/,
  async end({client}) {
    startWorker(client, 'ORDERS', 'NEW', 3000)
  },
}

const AHEAD = /is at sequence 499, but the stream ends at 5/

const ahead: Scenario = {
  name: 'a consumer is ahead of its stream',
  async begin({client}) {
    await client.createStream('ORDERS')
    await addConsumer(client, 'ORDERS', 'NEW')
    await client.api('CONSUMER.RESET.ORDERS.NEW', {seq: 500})
    await client.storeNumbers('orders.new', 5)
  },
  reports: {
    doctor: [AHEAD],
    lint: [AHEAD, /→ nats consumer reset ORDERS NEW --from /],
    unhealthy: [AHEAD],
    browse: [AHEAD],
  },
  way: /^nats consumer reset /,
  async end({app}) {
    expect((await app('consumer next ORDERS NEW --count 5 --raw')).stdout).toBe('0\n1\n2\n3\n4\n')
  },
}

const unconnected: Scenario = {
  name: 'a source has never connected',
  async begin({client}) {
    await client.createStream('ALL', {sources: [{name: 'ORDERS', external: {api: '$JS.typo.API'}}]})
  },
  reports: {
    doctor: [/Mirrors and sources that do not receive/, /→ check the name, domain/],
    lint: [/ALL: (has never heard|cannot copy) from ORDERS/],
    unhealthy: [],
    browse: [/(has never heard|cannot copy) from ORDERS/],
  },
  async verify({app}) {
    const {stdout, code} = await app('server check stream --stream ALL --lag-critical 10')
    expect([code, stdout]).toEqual([2, expect.stringContaining('1 source never connected: ORDERS')])
  },
  async end({client, app}) {
    await client.createStream('ORDERS')
    expect(await app('stream edit ALL --source ORDERS --force')).toMatchObject({code: 0})
  },
}

testScenarios([
  healthy,
  missed,
  ahead,
  unconnected,
  behind,
  overtaken(
    'a message limit deletes unread messages',
    {max_msgs: 500},
    /limit of 500 messages deletes unread messages now/,
  ),
  overtaken(
    'the max age will delete unread messages',
    {max_age: 600e9},
    /max age of 10m0s deletes unread messages in about \d+m/,
  ),
  exhausted(undefined),
  exhausted('2.10'),
  unmatched,
  replayed,
  paused,
])
