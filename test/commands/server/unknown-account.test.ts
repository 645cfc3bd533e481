import {createAccount} from '@nats-io/nkeys'
import {expect, test} from 'vitest'
import {startOperator} from '#support/fixtures/auth-operator.ts'
import {nats as program} from '#support/run/cli.ts'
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
