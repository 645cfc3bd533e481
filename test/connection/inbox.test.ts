import {beforeAll, expect, test} from 'vitest'
import type {Nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'

const config = `
  accounts { A { jetstream: enabled, users: [
    {user: all, password: p}
    {user: mine, password: p, permissions: {subscribe: {allow: ["mine.>", "t"]}}}
  ]}}
  no_auth_user: all`
let nats: Nats

beforeAll(async () => {
  ;({nats} = await startServer({config, jetstream: true}))
  await nats('stream add S --subjects s.> --defaults')
  await nats('consumer add S C --pull --defaults')
  for (const body of ['one', 'two', 'three']) await nats(['pub', '-J', 's.1', body])
})

test.each([
  'request t body',
  'stream info S',
  'stream ls',
  'stream cat S',
  'stream get S 1',
  'stream backup S folder',
  'sub --stream S --count 1',
  'sub t --match-replies',
  'pub s.2 body --jetstream',
  'consumer next S C',
  'context explain --connect',
])('%s reports a denied inbox, and how to use another', async (command) => {
  const {stderr, code} = await nats(`${command} --user mine --password p`)
  expect(code).toBe(4)
  expect(stderr).toMatch(/not permitted to subscribe to "_INBOX\./)
  expect(stderr).toContain('--inbox-prefix')
})

test.each([
  ['request t body --user mine --password p --inbox-prefix mine', 7],
  ['stream info S --user mine --password p --inbox-prefix mine', 0],
  ['stream cat S --user mine --password p --inbox-prefix mine', 0],
  ['sub --stream S --count 1 --user mine --password p --inbox-prefix mine', 0],
  ['pub s.2 body --jetstream --user mine --password p --inbox-prefix mine', 0],
  ['consumer next S C --user mine --password p --inbox-prefix mine', 0],
])('a permitted inbox prefix works: %s', async (command, code) => {
  expect((await nats(command)).code).toBe(code)
})
