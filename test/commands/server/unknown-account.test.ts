import {createAccount} from '@nats-io/nkeys'
import {expect, test} from 'vitest'
import {startOperator} from '#support/fixtures/auth-operator.ts'
import {nats as program} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

const {url} = await startServer({jetstream: true, config: ACCOUNTS})
const nats = program.on(() => url.replace('://', '://sys:p@'))

test.each([
  'jetstream --account',
  'connections --account',
  'leafnodes --account',
  'health --account',
  'accounts',
])(
  'server report %s refuses an account that does not exist, and not an idle one',
  async (report) => {
    await nats.fails(`server report ${report} app`, 3, 'did you mean APP?')
    expect((await nats(`server report ${report} APP`)).code).toBe(0)
  },
)

test('with an operator, an account that is not loaded gets a warning', async () => {
  const {server, options} = await startOperator()
  const report = `server report connections --no-context --server ${server.url} --creds sys.creds`
  const unknown = `${report} --account ${createAccount().getPublicKey()}`
  await program.fails(unknown, 0, 'it is not in use, or does not exist', options)
  expect(await program(`${report} --account SYSTEM`, options)).toMatchObject({code: 0, stderr: ''})
})

test('a report needs no permission to list the accounts', async () => {
  const permissions = '{publish: {deny: "$SYS.REQ.SERVER.*.ACCOUNTZ"}}'
  const config = `accounts {
    APP {users: [{user: app, password: p}]}
    SYS {users: [{user: few, password: p, permissions: ${permissions}}]}
  }
  system_account: SYS`
  const server = await startServer({config})
  await connectTo(server.url, {user: 'app', pass: 'p', name: 'shop'})
  const report = 'server report connections --user few --password p --json --account'

  const {stdout} = await server.nats.fails(`${report} APP`, 0, 'not permitted to look up account')
  expect(JSON.parse(stdout)).toMatchObject([{name: 'shop'}])
  const unknown = await server.nats(`${report} ${createAccount().getPublicKey()}`)
  expect(unknown.code, unknown.stderr).toBe(0)
})
