import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'

test('a role without a limit of subscriptions is unlimited', async () => {
  const {run, json, rewrite} = place()
  await run('auth init O', 'auth account keys add APP r', 'auth user add u APP --key r')
  rewrite(({nats}) => delete nats.signing_keys[0].template.subs, 'APP')
  expect(await json('auth user ls APP')).toContainEqual(
    expect.objectContaining({name: 'u', subscriptions: -1}),
  )
})
