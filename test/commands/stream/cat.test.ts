import {expect, test} from 'vitest'
import {connectTo, numbers, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const client = () => connectTo(server.url)

const server = await startServer({jetstream: true})
const {nats} = server

test('cat selects by time', async () => {
  const {storeNumbers, createStream, api} = await client()
  await createStream('RANGE')
  await storeNumbers('range.old', 5)
  const {message} = await api('STREAM.MSG.GET.RANGE', {seq: 5})
  const between = new Date(Date.parse(message.time) + 1).toISOString()
  await until(() => Date.now() > Date.parse(between) + 1)
  await storeNumbers('range.new', 5, 5)

  const lines = async (range: string) => {
    const {stdout, code} = await nats(`stream cat RANGE --raw ${range}`)
    expect(code).toBe(0)
    return stdout
  }
  expect(await lines(`--from ${between}`)).toBe(numbers(5, 5))
  expect(await lines(`--to ${between}`)).toBe(numbers(5))
  expect(await lines(`--from ${between} --subject range.old`)).toBe('')
})

test('cat reads a work queue, and leaves its messages', async () => {
  const {storeNumbers, createStream, api} = await client()
  await createStream('QUEUE', {retention: 'workqueue'})
  await storeNumbers('queue.a', 5)
  await storeNumbers('queue.b', 5, 5)
  await api('STREAM.MSG.DELETE.QUEUE', {seq: 3})

  const lines = async (...args: string[]) =>
    (await nats(['stream', 'cat', 'QUEUE', '--raw', ...args])).stdout.split('\n').join(' ').trim()
  expect(await lines()).toBe('0 1 3 4 5 6 7 8 9')
  expect(await lines('--from', '2', '--to', '7', '--limit', '4')).toBe('1 3 4 5')
  expect(await lines('--subject', 'queue.b', '--from', '1h')).toBe('5 6 7 8 9')
  expect(await lines('--last', '2')).toBe('8 9')

  const following = nats.start('stream cat QUEUE --raw --follow --from 9 --limit 3')
  await following.waitFor('stdout', /^8\n9\n$/)
  await storeNumbers('queue.a', 1, 10)
  expect(await following.done).toMatchObject({stdout: '8\n9\n10\n', code: 0})
  expect((await api('STREAM.INFO.QUEUE')).state).toMatchObject({messages: 10, consumer_count: 0})
})

test('cat --follow prints new messages until it is interrupted or reaches --limit', async () => {
  const {storeNumbers, createStream, listen} = await client()
  await createStream('FOLLOW')
  const deletions = await listen('$JS.API.CONSUMER.DELETE.FOLLOW.*')
  await storeNumbers('follow.a', 10)
  const first = nats.start('stream cat FOLLOW --raw --follow --last 2')
  const second = nats.start('stream cat FOLLOW --raw --follow --last 0 --limit 3')
  await first.waitFor('stdout', /^8\n9\n$/)

  // `--last 0` prints only messages that are stored after its consumer was created.
  await until(() => consumers('FOLLOW').then((count) => count === 2))
  await storeNumbers('follow.a', 3, 10)
  expect(await second.done).toMatchObject({stdout: numbers(3, 10), code: 0})
  await first.waitFor('stdout', /12\n$/)
  first.kill('SIGINT')
  expect(await first.done).toMatchObject({stdout: numbers(5, 8), stderr: '', code: 0})

  // Without these requests, the server would remove the consumers by itself a little later.
  await expect.poll(() => deletions.messages).toHaveLength(2)
  await until(() => consumers('FOLLOW').then((count) => count === 0))
})

test('cat ends silently when the reader exits', async () => {
  const {storeNumbers, createStream} = await client()
  await createStream('PIPE')
  await storeNumbers('pipe.a', 20_000)
  const {stdout, stderr, code} = await nats.shell(
    `nats -s ${server.url} stream cat PIPE --raw | head -1; echo \${PIPESTATUS[0]}`,
  )
  expect({stdout, stderr, code}).toEqual({stdout: '0\n0\n', stderr: '', code: 0})
})

test('cat reports that the stream was deleted while it was read', async () => {
  const {storeNumbers, createStream, api} = await client()
  await createStream('GONE')
  await storeNumbers('gone.a', 3)
  const running = nats.start('stream cat GONE --raw --follow')
  await running.waitFor('stdout', /2\n$/)
  await api('STREAM.DELETE.GONE')

  const {stdout, stderr, code} = await running.done
  expect(stdout).toBe(numbers(3))
  expect(stderr).toMatch(
    /error: the stream GONE was deleted while it was being read\n.*up to sequence 3 was read/,
  )
  expect(code).toBe(3)
})

test('cat neither loses nor repeats a message when the server restarts', async () => {
  const own = await startServer({jetstream: true})
  const {storeNumbers, createStream} = await connectTo(own.url)
  await createStream('AGAIN')
  await storeNumbers('again.a', 5000)

  const running = own.nats.start('stream cat AGAIN --raw --follow --limit 6000')
  await running.waitFor('stdout', /4999\n$/)
  await own.kill()
  await own.restart()
  await (await connectTo(own.url)).storeNumbers('again.a', 1000, 5000)

  const {stdout, stderr, code} = await running.done
  expect(stdout).toBe(numbers(6000))
  expect(stderr).toContain('Reading resumes after sequence 5000')
  expect(code).toBe(0)
})

async function consumers(stream: string): Promise<number> {
  return (await (await client()).api(`CONSUMER.NAMES.${stream}`)).total
}
