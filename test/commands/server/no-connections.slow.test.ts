import {expect, test} from 'vitest'
import {startSystem} from '#support/servers/system.ts'

const {nats, app} = await startSystem()
const GO = {env: {NATS_COMPAT: 'go'}}

test.each([
  ['server report connections --username nobody', nats],
  ['server report connections --account APP --username nobody', nats],
  ['server report connections --filter false --json', nats],
  ['server report accounts $G', nats],
  ['account report connections --username nobody', app],
])('%s exits with 0, and with 1 like the Go client', async (line, program) => {
  expect((await program(line)).code).toBe(0)
  expect(await program(line, GO)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('did not get results from any servers'),
  })
})

test.each([
  ['server report connections', nats],
  ['account report connections --json', app],
  ['server report leafnodes', nats],
])('%s still exits with 0 like the Go client', async (line, program) => {
  expect((await program(line, GO)).code).toBe(0)
})
