import {expect, test} from 'vitest'
import {nats} from '#support/run/cli.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {freePorts, startServer, type TestServerOptions} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

const DOCTOR = 'server doctor --check leafnodes'

const remote = (port: number | undefined, user: string, {password = 'p', hub = false} = {}) =>
  `{url: "nats://${user}:${password}@127.0.0.1:${port}", account: ${user.toUpperCase()}, hub: ${hub}}`

/** Starts a server whose domain is its name. */
async function startNode(name: string, leafnodes: string, version?: TestServerOptions['version']) {
  const config = `${ACCOUNTS}\njetstream {domain: ${name}}\nleafnodes {${leafnodes}}`
  const server = await startServer({name, version, config, jetstream: true})
  const as = (user: string) => server.url.replace('://', `://${user}:p@`)
  const system = nats.on(() => as('sys'))
  const waitForLinks = (count: number) =>
    until(async () => (await system.json(`server info ${name}`)).leafnodes === count)
  return {server, system, appUrl: as('app'), waitForLinks}
}

test.each(['2.9', '2.10', 'newest'] as const)(
  'finds the remote that is not connected on %s',
  async (version) => {
    const [port] = await freePorts(1)
    const hub = await startNode('hub', `port: ${port}`, version)
    const good = await startNode('good', `remotes: [${remote(port, 'app')}]`, version)
    const remotes = [remote(port, 'app'), remote(port, 'sys', {password: 'outdated'})]
    const bad = await startNode('bad', `remotes: [${remotes}]`, version)
    await good.waitForLinks(1)

    for (const {system} of [hub, good]) {
      expect((await system(DOCTOR)).stdout).toMatch(/^All is well/)
    }
    for (const flag of ['', `--monitor ${bad.server.httpUrl}`]) {
      await expect
        .poll(() => bad.system(`${DOCTOR} ${flag}`.trim()))
        .toMatchObject({
          stdout: expect.stringContaining(
            `bad: is not connected to 127.0.0.1:${port} for account SYS\n`,
          ),
          code: 2,
        })
    }
  },
)

test.each([false, true])(
  'another leaf node does not count as the hub (reversed roles: %s)',
  async (isHub) => {
    const [upper, lower] = await freePorts(2)
    const hub = await startNode('hub', `port: ${upper}`)
    const middle = await startNode(
      'middle',
      `port: ${lower}, remotes: [${remote(upper, 'app', {hub: isHub})}]`,
    )
    await startNode('edge', `remotes: [${remote(lower, 'app')}]`)
    await middle.waitForLinks(2)
    expect((await middle.system(DOCTOR)).stdout).toMatch(/^All is well/)

    await hub.server.kill()
    await middle.waitForLinks(1)
    expect((await middle.system(DOCTOR)).stdout).toContain('middle: is not connected to')
  },
)

test('with a shared system account, it names domains, and counts the servers behind the hub', async () => {
  const [port] = await freePorts(1)
  const hub = await startNode('hub', `port: ${port}`)
  const oslo = await startNode('oslo', `remotes: [${remote(port, 'sys')}]`)
  const lima = await startNode('lima', `remotes: [${remote(port, 'sys')}]`)
  const {nc} = await connectTo(oslo.server.url, {user: 'sys', pass: 'p'})
  const {server_id: id} = nc.info!
  await until(async () =>
    (await nc.request(`$SYS.REQ.SERVER.${id}.STATSZ`)).string().includes('"active_servers":3'),
  )
  await (await connectTo(lima.appUrl)).createStream('ORDERS', {retention: 'interest'})

  const {stdout} = await oslo.system('server doctor --check interest --json')
  expect(JSON.parse(stdout).findings).toMatchObject([
    {
      object: 'ORDERS in account APP of domain lima',
      command: expect.stringMatching(/^nats --js-domain lima /),
    },
  ])

  await hub.server.kill()
  await expect
    .poll(async () => (await oslo.system(`${DOCTOR} --timeout 1s`)).stdout)
    .toMatch(
      /^CRITICAL leaf node oslo is not connected to the hub\n.*\n {2}2 unknown servers did not answer\n/,
    )
  expect((await oslo.system('server doctor --skip leafnodes --timeout 2s')).stdout).toContain(
    'CRITICAL 2 unknown servers do not answer\n',
  )
})
