import {setTimeout as sleep} from 'node:timers/promises'
import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

/** The delay of a slow link: above the 50 ms that inquirer waits, and below the 500 ms of Node. */
const LINK_DELAY_MS = 150

const {url, nats} = await startServer({jetstream: true})
const client = await connectTo(url)
await client.createStream('FIRST')
await client.createStream('SECOND')

test('an arrow key that arrives in two parts does not cancel a prompt', async () => {
  const running = nats.inTerminal('stream info', {env: {NATS_URL: url}})
  await running.waitFor('stdout', /SECOND/)
  running.write('\u001b')
  await sleep(LINK_DELAY_MS)
  running.write('[B\r')

  expect(await running.done).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('Information for Stream SECOND'),
  })
})
