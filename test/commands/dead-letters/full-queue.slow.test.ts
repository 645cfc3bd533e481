import {expect, test} from 'vitest'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const ADVISORY = {stream: 'JOBS', consumer: 'W', stream_seq: 1, deliveries: 3}

/**
 * Replays a job to `retry`. Before the copy is read back, other jobs arrive, and a worker of the
 * queue RETRY does the first one that it finds.
 */
async function replayBeside(otherJobs: number, queues: string[]) {
  const server = await startServer({jetstream: true})
  const client = await connectTo(server.url)
  await server.nats.each([
    'dead-letters setup',
    'stream add JOBS --subjects jobs --retention work --defaults',
    'consumer add JOBS W --pull --defaults',
    ...queues.map((words) => `stream add ${words} --retention work --defaults`),
    'consumer add RETRY W --pull --defaults',
    'pub jobs precious --jetstream',
  ])
  const subject = '$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES.JOBS.W'
  await client.store([{subject, body: JSON.stringify({...ADVISORY, timestamp: new Date()})}])

  const readState = async (name: string) => (await client.api(`STREAM.INFO.${name}`)).state
  const work = async () => {
    await until(async () => (await readState('RETRY')).last_seq === 1)
    // A source acknowledges late, and until then the copy is still found in the first queue.
    if (queues.length > 1) await until(async () => (await readState('INBOX')).messages === 0)
    await client.storeNumbers('retry', otherJobs)
    await until(async () => (await readState('RETRY')).last_seq === 1 + otherJobs)
    await server.nats('consumer next RETRY W')
  }
  const proxy = await startProxy(server, (near, far) => {
    far.pipe(near)
    let sending = Promise.resolve()
    splitOperations(near, (_, bytes) => {
      sending = sending.then(() => {
        far.write(bytes)
        return bytes.includes('Nats-Msg-Id: dead-letter:') ? work() : undefined
      })
    })
  })

  const line = 'dead-letters replay --all --force --to retry --timeout 10s'
  const {code, stderr} = await server.nats.on(() => proxy.url)(line)
  const left = [(await readState('JOBS')).messages, (await readState('DEAD_LETTERS')).messages]
  return {code, stderr, left}
}

const DIRECT = ['RETRY --subjects retry --max-msgs 5']
const moved = (limit: string) => ['INBOX --subjects retry', `RETRY --source INBOX ${limit}`]

test.each([[DIRECT], [moved('--max-msgs 5')]])(
  'the delivery of another job is no proof of a copy that a limit has deleted: %s',
  async (queues) => {
    const {code, stderr, left} = await replayBeside(6, queues)
    expect(stderr).toContain('RETRY deletes its oldest jobs at its limit (max_msgs)')
    expect({code, left}).toEqual({code: 9, left: [1, 1]})
  },
)

test.each([[DIRECT], [moved('')]])(
  'a copy that a worker has done at once counts: %s',
  async (queues) => {
    expect(await replayBeside(2, queues)).toMatchObject({code: 0, left: [0, 0]})
  },
)
