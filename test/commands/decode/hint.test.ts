import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
await client.createStream('ORDERS')
await client.store([
  {subject: 'orders.text', body: 'a text\twith white space\n'},
  {subject: 'orders.binary', body: Buffer.from('0811', 'hex')},
  {subject: 'orders.binary', body: Buffer.from('81a26964ff', 'hex')},
])

const HINT = /This body is not text: --decode FORMAT/g

test.each([
  'stream cat ORDERS',
  'stream get ORDERS 2',
  'subscribe --stream ORDERS --all --count 3',
])('%s points to --decode once on a terminal, and never in a pipe', async (line) => {
  expect((await nats.shownInTerminal(line)).stdout.match(HINT)).toHaveLength(1)
  expect(await nats(line)).toMatchObject({
    stderr: expect.not.stringMatching(HINT.source),
    code: 0,
  })
})

test.each(['stream get ORDERS 1', 'stream cat ORDERS --decode hex', 'stream cat ORDERS --json'])(
  '%s has no hint',
  async (line) => {
    const {stdout, code} = await nats.shownInTerminal(line)
    expect(code).toBe(0)
    expect(stdout).not.toMatch(HINT)
  },
)
