// The flags of commands that edit or copy, compared with what the server has afterwards.

import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
const SECOND = 1e9

/** Flags, and the fields that they set. */
type Settings = Record<string, object>

async function expectSettings(line: string, info: string, settings: Settings): Promise<void> {
  const {code, stderr} = await nats([line, ...Object.keys(settings)].join(' '))
  expect(code, stderr).toBe(0)
  const {config} = await client.api(info)
  expect(config).toMatchObject(Object.assign({}, ...Object.values(settings)))
}

const LABELS: Settings = {
  '--description text': {description: 'text'},
  '--metadata team=shop': {metadata: {team: 'shop'}},
}
const STREAM: Settings = {
  ...LABELS,
  '--max-age 3h': {max_age: 10_800 * SECOND},
  '--max-bytes 2MiB': {max_bytes: 2_097_152},
  '--max-msgs 5k': {max_msgs: 5000},
  '--max-msgs-per-subject 7': {max_msgs_per_subject: 7},
  '--max-msg-size 3KiB': {max_msg_size: 3072},
  '--dupe-window 45s': {duplicate_window: 45 * SECOND},
  '--discard new': {discard: 'new'},
  '--discard-per-subject': {discard_new_per_subject: true},
  '--deny-delete': {deny_delete: true},
  '--deny-purge': {deny_purge: true},
  '--limit-consumer-inactive 1m --limit-consumer-max-pending 9': {
    consumer_limits: {inactive_threshold: 60 * SECOND, max_ack_pending: 9},
  },
}
const CONSUMER: Settings = {
  ...LABELS,
  '--wait 90s': {ack_wait: 90 * SECOND},
  '--max-deliver 4': {max_deliver: 4},
  '--max-pending 17': {max_ack_pending: 17},
  '--filter jobs.a --filter jobs.b': {filter_subjects: ['jobs.a', 'jobs.b']},
  '--inactive-threshold 2h': {inactive_threshold: 7200 * SECOND},
  '--max-pull-batch 11': {max_batch: 11},
  '--max-pull-bytes 4096': {max_bytes: 4096},
  '--max-pull-expire 20s': {max_expires: 20 * SECOND},
  '--sample 30': {sample_freq: '30'},
  '--replicas 1': {num_replicas: 1},
}
const BUCKET: Settings = {
  ...LABELS,
  '--ttl 2d': {max_age: 172_800 * SECOND},
  '--max-bucket-size 3MiB': {max_bytes: 3_145_728},
  '--compress': {compression: 's2'},
}

test('stream copy and edit', async () => {
  await client.createStream('ORDERS')
  await expectSettings('stream copy ORDERS COPY', 'STREAM.INFO.COPY', {
    ...STREAM,
    '--subjects copy': {subjects: ['copy']},
    '--storage memory': {storage: 'memory'},
  })
  await expectSettings('stream edit ORDERS -f', 'STREAM.INFO.ORDERS', {
    ...STREAM,
    '--republish-source orders.a --republish-destination seen --republish-headers': {
      republish: {src: 'orders.a', dest: 'seen', headers_only: true},
    },
    '--transform-source orders.b --transform-destination orders.c': {
      subject_transform: {src: 'orders.b', dest: 'orders.c'},
    },
  })
})

test('consumer copy and edit', async () => {
  await client.createStream('JOBS')
  await nats('consumer add JOBS C --pull --defaults')
  await expectSettings('consumer copy JOBS C COPY', 'CONSUMER.INFO.JOBS.COPY', {
    ...CONSUMER,
    '--deliver new': {deliver_policy: 'new'},
  })
  await expectSettings('consumer edit JOBS C -f', 'CONSUMER.INFO.JOBS.C', CONSUMER)
})

test('kv edit', async () => {
  await nats('kv add CONFIG')
  await expectSettings('kv edit CONFIG', 'STREAM.INFO.KV_CONFIG', {
    ...BUCKET,
    '--history 64': {max_msgs_per_subject: 64},
    '--max-value-size 2KiB': {max_msg_size: 2048},
  })
})

test('object edit', async () => {
  await nats('object add FILES')
  await expectSettings('object edit FILES', 'STREAM.INFO.OBJ_FILES', BUCKET)
})
