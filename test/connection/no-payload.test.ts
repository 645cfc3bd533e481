import {expect, test} from 'vitest'
import {startServer} from '#support/servers/server.ts'

const {nats} = await startServer({
  jetstream: true,
  config: `no_auth_user: admin, accounts { APP { jetstream: enabled, limits: {max_payload: 0}, users: [
    {user: admin, password: p}
  ] } }`,
})

test('an account with a payload limit of 0 sends and receives empty messages', async () => {
  const subscriber = nats.start('sub ping --count 1')
  await subscriber.waitFor('stderr', /Subscribing/)
  expect(await nats(['pub', 'ping', ''])).toMatchObject({code: 0})
  expect(await subscriber.done).toMatchObject({code: 0, stdout: expect.stringContaining('ping')})
  await nats.fails('pub ping x', 1, 'maximum payload')
})
