import {expect, test} from 'vitest'
import {unwrap} from '#support/run/terminal.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {url, nats} = await startServer({jetstream: true})
const {api, createStream} = await connectTo(url)

/** Deletes T1, T2 and T3 in a terminal, and answers the question after `change`. */
async function removeAfter(change: () => Promise<unknown>, flags = '') {
  for (const name of ['T1', 'T2', 'T3']) await replace(name)
  const running = nats.inTerminal(`stream rm T* ${flags}`, {env: {NATS_URL: url}})
  await running.waitFor('stdout', (text) =>
    text.includes('Really delete 3 streams with 0 messages (0 B)?'),
  )
  await change()
  running.write('y\r')
  return running.done
}

const publish = (name: string) =>
  nats(['publish', '--jetstream', `${name.toLowerCase()}.a`, 'text'])

async function replace(name: string) {
  await nats(['stream', 'rm', name, '--force'])
  await createStream(name)
}

async function replaceConsumer() {
  await nats('consumer rm USED C --force')
  await nats('consumer add USED C --pull --defaults')
}

test('asks once, and deletes all streams', async () => {
  const {stdout, code} = await removeAfter(async () => {})
  expect(stdout.match(/Deleted Stream T\d with 0 messages/g)).toHaveLength(3)
  expect(stdout.match(/Really/g)!.length).toBe(stdout.match(/Really delete 3 streams/g)!.length)
  expect(code).toBe(0)
  expect(await nats.json('stream ls')).toEqual([])
})

test('stops at a stream that was replaced after the question', async () => {
  const {stdout, code} = await removeAfter(() => replace('T2'))
  expect(stdout).toContain('Deleted Stream T1 with 0 messages')
  expect(unwrap(stdout)).toContain(
    'stopped after 1 of 3: T2: it was deleted and created again meanwhile',
  )
  expect(code).toBe(9)
  expect(await nats.json('stream ls')).toEqual(['T2', 'T3'])
})

test('stops at a stream that is no longer empty', async () => {
  const {stdout, code} = await removeAfter(() => publish('T2'))
  expect(stdout).toContain('stopped after 1 of 3: T2: it received messages meanwhile')
  expect(stdout).toContain('Unchanged: T3')
  expect(code).toBe(9)
  expect(await nats.json('stream ls')).toEqual(['T2', 'T3'])
})

test('prints what was deleted before a failure with --json', async () => {
  const {stdout, code} = await removeAfter(() => api('STREAM.DELETE.T3'), '--json')
  // The list of streams must precede the question with --json, too.
  expect(stdout.indexOf('Selected Streams')).toBeLessThan(stdout.indexOf('Really delete'))
  expect(stdout).toMatch(/"stream": "T1",[\s\S]*"stream": "T2",/)
  expect(stdout).toContain('stopped after 2 of 3: T3: stream not found (10059)')
  expect(code).toBe(9)
})

test('has the exit code of the failure if nothing was deleted', async () => {
  expect(await removeAfter(() => replace('T1'))).toMatchObject({code: 8})
  expect(await nats.json('stream ls')).toEqual(['T1', 'T2', 'T3'])
})

// Other clients can change a stream while the command waits for an answer.
test.each([
  [
    'stream rm ONE',
    'Really delete Stream ONE',
    () => replace('ONE'),
    'was deleted and created again',
  ],
  ['stream rm ONE', 'Really delete Stream ONE', () => publish('ONE'), 'received messages'],
  ['stream purge ONE', 'Really purge 0 messages', () => publish('ONE'), 'received messages'],
  ['kv del ONE', 'Delete bucket ONE', () => replace('KV_ONE'), 'was deleted and created again'],
  [
    'object del ONE',
    'Delete bucket ONE',
    () => replace('OBJ_ONE'),
    'was deleted and created again',
  ],
  [
    'consumer rm USED C',
    'Really delete Consumer USED > C',
    replaceConsumer,
    'was deleted and created again',
  ],
  [
    'stream edit USED --max-age 1h',
    'Really edit Stream USED',
    () => nats('stream edit USED --max-msgs 9 -f'),
    'was changed',
  ],
])(
  '%s changes nothing if its question "%s?" is outdated',
  async (line, question, change, reason) => {
    for (const name of ['ONE', 'KV_ONE', 'OBJ_ONE']) await replace(name)
    await nats('stream add USED --subjects used --defaults')
    await replaceConsumer()
    const running = nats.inTerminal(line, {env: {NATS_URL: url}})
    await running.waitFor('stdout', (text) => text.includes(question))
    await change()
    running.write('y\r')
    expect(await running.done).toMatchObject({
      stdout: expect.stringContaining(`it ${reason} meanwhile`),
      code: 8,
    })
  },
)
