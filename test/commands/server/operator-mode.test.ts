import {expect, test} from 'vitest'
import {operatorAuth, secretFile} from '#support/fixtures/auth.ts'
import {startServer} from '#support/servers/server.ts'

test('accounts of an operator are found by their names', async () => {
  const auth = operatorAuth()
  const {nats} = await startServer({config: auth.config, jetstream: true})
  const system = {env: {NATS_CREDS: await secretFile('sys.creds', auth.systemUser().creds)}}
  const app = {env: {NATS_CREDS: await secretFile('app.creds', auth.user().creds)}}
  await nats('stream add ORDERS --subjects orders --defaults', app)
  await nats('pub orders one --jetstream', app)

  const info = await nats.json('server account info APP', system)
  expect(info).toMatchObject({
    account_name: expect.stringMatching(/^A[A-Z2-7]{55}$/),
    name_tag: 'APP',
  })
  expect((await nats('server account info SYS', system)).stdout).toContain('System Account: true')
  expect(await nats.json('account info', system)).toMatchObject({system_account: true})
  expect(
    (await nats.json('server report connections --account APP --state closed', system)).length,
  ).toBeGreaterThan(1)
  expect((await nats('server report connections --account SYS', system)).stdout).toContain('│ SYS ')
  expect((await nats.json('server report jetstream --account APP', system)).servers).toMatchObject([
    {messages: 1},
  ])

  for (const line of [
    'account info NOPE',
    'account purge NOPE --force',
    'report connections --account NOPE',
  ]) {
    await nats.fails(`server ${line}`, 3, 'account NOPE does not exist', system)
  }

  expect((await nats('server account purge APP --force', system)).stdout).toBe(
    'Purge operation on account APP initiated\nDeleted 1 stream of account APP\n',
  )
  expect(await nats.json('stream ls --names', app)).toEqual([])
})
