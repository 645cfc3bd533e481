import {readdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {createOperator} from '@nats-io/nkeys'
import {expect, test} from 'vitest'
import {place, signOld} from '#support/fixtures/auth-store.ts'
import {nats} from '#support/run/cli.ts'

test('the application cannot be in the system account', async () => {
  const {home, run, fails} = place()
  for (const name of ['SYSTEM', 'system']) {
    await fails(`auth init O --account ${name}`, 2, `${name} is the system account`)
  }
  expect(readdirSync(home)).toEqual([])

  await run('auth init O')
  await fails('auth init O --account SYSTEM', 2, 'SYSTEM is the system account')
})

test('advises a push of the account for applications only if that is new', async () => {
  const {home, options, run} = place()
  const key = createOperator()
  const withoutSystemAccount = {name: 'O', sub: key.getPublicKey(), type: 'operator', nats: {}}
  writeFileSync(join(home, 'o.jwt'), signOld(withoutSystemAccount, key))
  writeFileSync(join(home, 'o.nk'), key.getSeed())
  await run('auth operator import o.jwt o.nk', 'auth account add APP --defaults')

  const {stdout, stderr} = await nats('auth init O', options)
  expect(stdout).toMatch(/Created:\s+Accounts: SYSTEM/)
  expect(stderr).not.toContain('account push')
  expect((await nats('auth init O --account NEW', options)).stderr).toContain('account push NEW')
})
