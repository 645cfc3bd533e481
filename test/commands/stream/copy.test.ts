import {expect, test} from 'vitest'
import {startServer} from '#support/servers/server.ts'

const NOTE = 'messages were not copied'

test('a terminal shows that a copy has no messages, unless it has a source', async () => {
  const {nats} = await startServer({jetstream: true})
  await nats.each(['stream add S --subjects s --defaults', 'pub s x --jetstream'])

  expect((await nats.shownInTerminal('stream copy S A --subjects a')).stdout).toContain(NOTE)
  const sourcing = await nats.shownInTerminal('stream copy S B --subjects b --source S')
  const piped = await nats('stream copy S C --subjects c')
  for (const {stdout, stderr, code} of [sourcing, piped]) {
    expect(stdout + stderr).not.toContain(NOTE)
    expect(code).toBe(0)
  }
})
