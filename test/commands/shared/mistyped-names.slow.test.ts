import {expect, test} from 'vitest'
import {plain, typist} from '#support/run/typing.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const ENTER = '\r'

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

test.each([
  ['consumer info JOBS AUDTI', 'AUDIT'],
  ['consumer info JOBS biling', 'BILLING'],
  ['consumer next MAIL WORKER2', 'WORKER1'],
  ['consumer ls JOSB', 'JOBS'],
  ['consumer add JOSB NEW --pull --defaults', 'JOBS'],
  ['stream info MIAL', 'MAIL'],
  ['stream info MIAL --no-select', 'MAIL'],
  ['stream view MIAL', 'MAIL'],
  ['stream purge MIAL', 'MAIL'],
  ['stream rm MIAL', 'MAIL'],
  ['stream edit MIAL --max-age 1h', 'MAIL'],
])('%s fails without a list or a question, and suggests %s', async (line, similar) => {
  const {code, stdout} = await nats.inTerminal(line, {cols: 120}).done
  expect(plain(stdout)).toContain(`did you mean ${similar}?`)
  expect(code).toBe(3)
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
