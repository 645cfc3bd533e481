// On macOS and Windows, only a write shows that the reader of a pipe has exited. The same holds on
// Linux for a socket, which is what a spawned process gets as its stdout.
import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const client = await connectTo(server.url)
let streams = 0

async function createQueue(config: object = {}, body = 'job', length = 100) {
  const stream = `W${++streams}`
  await client.createStream(stream, {retention: 'workqueue'})
  await client.store(Array.from({length}, () => ({subject: `w${streams}.a`, body})))
  await client.api(`CONSUMER.DURABLE.CREATE.${stream}.C`, {
    stream_name: stream,
    config: {durable_name: 'C', ack_policy: 'explicit', ...config},
  })
  const info = () => client.api(`CONSUMER.INFO.${stream}.C`)
  return {stream, info}
}

test('each message is printed and acknowledged if the reader stays', async () => {
  const {stream, info} = await createQueue()
  const running = server.nats.start(`sub --stream ${stream} --durable C --raw`, {alone: true})
  await until(async () => (await info()).ack_floor.stream_seq === 100)
  await running.waitFor('stdout', (text) => text === 'job\n'.repeat(100))
})

test('a reader that has exited gets no message acknowledged', async () => {
  const {stream, info} = await createQueue()
  const running = server.nats.start(`sub --stream ${stream} --durable C --raw`, {alone: true})
  await running.started
  running.child.stdout!.destroy()
  expect((await running.done).code).toBe(0)
  expect((await info()).ack_floor.stream_seq).toBe(0)
})

test('a worker stops when the reader has exited, whatever the exit code of its program', async () => {
  const {stream, info} = await createQueue({max_deliver: 1})
  const words = ['consumer', 'next', stream, 'C', '--count', '100', '--command', 'cat']
  const running = server.nats.start(words, {alone: true})
  await running.started
  running.child.stdout!.destroy()
  expect((await running.done).stderr).toContain('the pipe for the output of cat was closed')
  expect(await info()).toMatchObject({num_pending: 99, ack_floor: {stream_seq: 0}})
})

test('Ctrl+C ends a command whose reader stalls', async () => {
  // One message is more than fits into the pipe.
  const {stream, info} = await createQueue({}, 'x'.repeat(1_000_000), 5)
  const running = server.nats.start(`sub --stream ${stream} --durable C --raw`, {alone: true})
  await running.started
  running.child.stdout!.pause()
  await until(async () => (await info()).num_ack_pending > 0)

  const exited = new Promise((resolve) => running.child.once('exit', resolve))
  running.kill()
  await exited
  expect((await info()).ack_floor.stream_seq).toBe(0)
})
