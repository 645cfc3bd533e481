import {expect, test} from 'vitest'
import {nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

// JetStream is enabled only on the command line, so that a reload of the configuration disables it.
const server = await startServer({
  name: 'old',
  version: '2.10',
  args: ['--jetstream'],
  config: `server_name: old ${ACCOUNTS}`,
})
const system = nats.on(() => server.url.replace('://', '://sys:p@'))

test('server graph plots a server, and needs a terminal', async () => {
  for (const [line, caption] of [
    ['server graph old', 'Messages / second'],
    ['server graph old -j', 'API Requests / second'],
  ]) {
    const running = system.inTerminal(line!)
    await running.waitFor('stdout', new RegExp(caption!))
    running.write('\u0003')
    const {stdout, code} = await running.done
    expect({stdout, code}).toEqual({
      stdout: expect.stringContaining('Server Statistics for old'),
      code: 130,
    })
  }
  await system.fails('server graph old', 2, 'a graph needs a terminal')
})

test('top and graph need no name for a single server', async () => {
  expect(await system.json('top -r 1')).toMatchObject({server: {server_name: 'old'}})
  expect(
    await system.inTerminal('server graph').waitFor('stdout', /Server Statistics for old/),
  ).toBeUndefined()
})

test('reports accounts without connections', async () => {
  const accounts = await system.json('server report accounts --all')
  expect(accounts).toContainEqual(
    expect.objectContaining({account: '$G', connections: 0, connection_info: []}),
  )
})

test('commands for clusters report that there is no cluster', async () => {
  await system.fails('server cluster step-down', 1, 'there is no JetStream cluster here')
  await system.fails('server cluster balance', 1, 'the servers are not clustered')
  const {stdout} = await system('server report gateways')
  expect(stdout).toMatch(/│ old +│ +│ +0 +│ +│/)
})

test('server config reload reports that JetStream is lost', async () => {
  const {stdout} = await system.fails(
    'server config reload old --force',
    10,
    'server old has lost JetStream',
  )
  expect(stdout).toContain('JetStream: false')
})
