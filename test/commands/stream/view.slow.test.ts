import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const {nc, createStream, store, storeNumbers} = await connectTo(server.url)
await createStream('ORDERS', {allow_direct: true})
await store([
  {subject: 'orders.new', body: 'hello 1'},
  {subject: 'orders.old', body: 'old', headers: {A: '1', B: '2'}},
  {subject: 'orders.bin', body: Uint8Array.of(97, 0xff, 10)},
])
await createStream('PAGES')
await storeNumbers('pages.a', 30)
await nc.close()

test('view shows page after page', async () => {
  const running = nats.inTerminal('stream view PAGES 2 --raw --id 26', {cols: 100})
  await running.waitFor('stdout', /25\r\n26\r\n.*Next Page\?/s)
  running.write('\r')
  await running.waitFor('stdout', /27\r\n28\r\n.*Next Page\?/s)
  running.write('y\r')

  const {stdout, code} = await running.done
  expect(stdout).toMatch(/29\r\n.*\d\d:\d\d:\d\d Reached apparent end of data/s)
  expect(code).toBe(0)
})

test('view ends when no further page is wanted', async () => {
  const running = nats.inTerminal('stream view PAGES', {cols: 100})
  await running.waitFor('stdout', /\[10\] Subject: pages.a Received: .*Next Page\?/s)
  running.write('n\r')
  const {stdout, code} = await running.done
  expect(stdout).not.toContain('[11]')
  expect(stdout).not.toContain('Reached apparent end')
  expect(code).toBe(0)
})

test('view accepts a subject, a start time and a translate program, and pages have at most 25 messages', async () => {
  const {stdout} = await nats.inTerminal(
    'stream view ORDERS --subject orders.old --since 1h --translate "tr od do"',
    {
      cols: 100,
    },
  ).done
  expect(stdout).toMatch(
    /^\[2\] Subject: orders.old Received: [-\d]+ [:\d]+\r\n {2}A: 1\r\n {2}B: 2\r\n\r\ndlo\r\n/,
  )

  const running = nats.inTerminal('stream view PAGES 26 --raw', {cols: 100})
  await running.waitFor('stdout', /Page size is limited to 25.*\n24\r\n.*Next Page/s)
  running.write('n\r')
  expect((await running.done).stdout).not.toContain('\n25\r\n')
})

test('messages shown by view cannot control the terminal', async () => {
  const {createStream, store} = await connectTo(server.url)
  await createStream('EVIL')
  await store([{subject: 'evil.a', body: '\u001b[2Jgone'}])
  expect((await nats.inTerminal('stream view EVIL --raw', {cols: 100}).done).stdout).toContain(
    '␛[2Jgone',
  )
})

test('without a terminal, view prints all messages, and a work queue keeps them', async () => {
  const {createStream, storeNumbers} = await connectTo(server.url)
  await createStream('QUEUE', {retention: 'workqueue', allow_direct: true})
  await storeNumbers('queue.a', 10_030)

  const {stdout, stderr, code} = await nats('stream view QUEUE --raw')
  expect(stdout).toBe(Array.from({length: 10_030}, (_, i) => `${i}\n`).join(''))
  expect({stderr, code}).toEqual({stderr: '', code: 0})
  expect((await nats.json('stream info QUEUE')).state.messages).toBe(10_030)
  expect((await nats('stream view ORDERS --subject orders.old')).stdout).toMatch(/^\[2\] .*old/)
})

test('get asks for the sequence in a terminal', async () => {
  const running = nats.inTerminal('stream get ORDERS')
  await running.waitFor('stdout', /Message sequence to retrieve/)
  running.write('1\r')
  expect((await running.done).stdout).toContain('hello 1')
})

test.each(['stream get', 'consumer add'])('%s asks nothing for a missing stream', async (line) => {
  const {stdout, code} = await nats.inTerminal(`${line} NOPE`).done
  expect({stdout, code}).toEqual({stdout: expect.stringContaining('stream not found'), code: 3})
})
