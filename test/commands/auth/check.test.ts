import {chmodSync, mkdirSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'

test('the command for a readable seed quotes its path', async () => {
  const home = join(temporaryFolder(), 'my home')
  mkdirSync(home)
  const {run, options, seedFile, claimsOf} = place(home)
  await run('auth operator add O')
  const file = seedFile(claimsOf('SYSTEM').sub)
  chmodSync(file, 0o644)
  expect((await nats('auth check', options)).stdout).toContain(`chmod 600 '${file}'`)
})

test('default permissions that lock out the callout service are found', async () => {
  const {run, options} = place()
  await run('auth init O', 'auth account edit APP --callout-user app --sub-allow orders')
  const problem = 'user app may not subscribe to $SYS.REQ.USER.AUTH'
  expect((await nats('auth check', options)).stdout).toContain(problem)

  await run('auth user edit app APP --pub-deny orders')
  expect((await nats('auth check', options)).stdout).not.toContain(problem)
})

test('a JWT with an expiry of 0 does not expire, as for servers', async () => {
  const {run, json, options, file, rewrite} = place()
  await run('auth init O')
  rewrite((claims) => (claims.exp = 0), 'APP', 'app')
  expect((await nats('auth check', options)).stdout).not.toContain('expired')

  const explain = `auth explain ${file('stores', 'O', 'accounts', 'APP', 'users', 'app.jwt')}`
  expect(await json(explain)).toMatchObject({valid: true})
  expect((await run(explain))[0]).toContain('Valid: always')
  expect((await run('auth user credential - app APP'))[0]).toContain('BEGIN NATS USER JWT')
})
