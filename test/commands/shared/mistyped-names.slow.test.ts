import {expect, test} from 'vitest'
import {plain, typist} from '../../support/run/typing.ts'
import {connectTo} from '../../support/servers/client.ts'
import {startServer} from '../../support/servers/server.ts'

const ENTER = '\r'
const DOWN = '\u001b[B'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
await client.createStream('JOBS')
await client.createStream('MAIL')
await client.storeNumbers('jobs.new', 3)
await client.storeNumbers('mail.new', 3)
await nats.each([
  'consumer add JOBS ARCHIVE --pull --defaults',
  'consumer add JOBS AUDIT --pull --defaults',
  'consumer add JOBS BILLING --pull --defaults',
  'consumer add MAIL WORKER1 --pull --defaults',
])

/** Waits for the list that follows a command line, and presses keys. */
async function choose(line: string, keys: string) {
  const running = nats.inTerminal(line, {cols: 120})
  await typist(running)('', /❯.*navigate/s)
  const list = plain(running.stdout())
  running.write(keys)
  const {code, stdout} = await running.done
  return {list, code, shown: plain(stdout)}
}

const countDelivered = async (names: string) =>
  (await nats.json(`consumer info ${names}`)).delivered.consumer_seq

test.each([
  [
    'consumer info JOBS AUDTI',
    /Consumer AUDTI was not found.*❯ \(cancel\)\s+AUDIT\s+ARCHIVE\s+BILL/s,
  ],
  ['consumer info JOBS biling', /biling was not found.*❯ \(cancel\)\s+BILLING\s+ARCHIVE\s+AUDIT/s],
  ['consumer info JOBS OTHER', /OTHER was not found.*❯ \(cancel\)\s+ARCHIVE\s+AUDIT\s+BILLING/s],
  ['stream purge MIAL', /Stream MIAL was not found.*❯ \(cancel\)\s+MAIL\s+JOBS/s],
])('%s names what is missing, and lists the most similar name first', async (line, expected) => {
  const {list, code} = await choose(line, ENTER)
  expect(list).toMatch(expected)
  expect(code).toBe(3)
})

test('Enter alone consumes nothing, even if the only consumer has a similar name', async () => {
  const {code, shown} = await choose('consumer next MAIL WORKER2', ENTER)
  expect(shown).toContain('consumer not found (10014)')
  expect(code).toBe(3)
  expect(await countDelivered('MAIL WORKER1')).toBe(0)
})

test('the command goes on with the name that the user moves to', async () => {
  const {code} = await choose('consumer next JOBS AUDTI', DOWN + ENTER)
  expect(code).toBe(0)
  expect(await countDelivered('JOBS AUDIT')).toBe(1)
  expect(await countDelivered('JOBS ARCHIVE')).toBe(0)
})

test('without a name, Enter selects the first entry', async () => {
  const {list, shown} = await choose('consumer info JOBS', ENTER)
  expect(list).not.toMatch(/not found|cancel/)
  expect(shown).toContain('Information for Consumer JOBS > ARCHIVE')
})

test.each(['kv info CONFGI', 'object info FILSE', 'context info prdo', 'auth operator info ACEM'])(
  '%s fails without a list',
  async (line) => {
    const {code, stdout} = await nats.inTerminal(line).done
    expect(stdout).toContain(line.split(' ').at(-1))
    expect(code).toBe(3)
  },
)

test('without a terminal, a mistyped name is an error', async () => {
  await nats.fails('consumer next JOBS AUDTI', 3, 'consumer not found (10014)')
})
