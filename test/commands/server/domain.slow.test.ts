import {expect, test} from 'vitest'
import {until} from '#support/servers/client.ts'
import {freePorts, startServer} from '#support/servers/server.ts'
import {ACCOUNTS, startSystem} from '#support/servers/system.ts'

test('requests of the system account act in the named domain only', async () => {
  const [port] = await freePorts(1)
  const hub = await startSystem({
    config: (name) =>
      `jetstream {domain: hub}\n${name === 'N1' ? `leafnodes {port: ${port}}` : ''}`,
  })
  const {nats} = await startServer({
    name: 'leaf',
    jetstream: true,
    config: `${ACCOUNTS}
      jetstream {domain: edge}
      leafnodes {remotes: [{url: "nats-leaf://sys:p@127.0.0.1:${port}", account: SYS}]}`,
  })
  const sys = '--user sys --password p'
  const app = '--user app --password p'
  await until(async () => (await nats(`server ping 4 --timeout 1s ${sys}`)).code === 0)
  await hub.app.json('stream add SAME --subjects a --defaults')
  await nats.json(`stream add SAME --subjects a --defaults ${app}`)

  const elected = await nats.json(`server cluster step-down --js-domain hub ${sys}`)
  expect(elected.leader).not.toBe(elected.previous)
  const {leader} = (await hub.app.json('stream info SAME')).cluster
  expect(
    await nats.json(`server cluster evacuate ${leader} -f --js-domain hub ${sys}`),
  ).toMatchObject({
    evacuated: true,
    streams: [{stream: 'SAME', outcome: 'moved'}],
  })

  await nats.fails(`server cluster rescue ${sys}`, 8, 'pick one from edge, hub')
  expect(await nats.json(`server cluster rescue --js-domain hub ${sys}`)).toMatchObject({
    needed: false,
  })
  await hub.nats.fails(
    'server cluster peer-remove N1 -f --js-domain edge',
    1,
    'no JetStream cluster',
  )
  await nats.fails(`server cluster peer-remove N1 -f ${sys}`, 1, 'no JetStream cluster')

  expect(await hub.nats.json('server account purge APP -f --js-domain edge')).toMatchObject({
    streams: 1,
  })
  expect(await nats.json(`stream ls --names ${app}`)).toEqual([])
  expect(await hub.app.json('stream ls --names')).toEqual(['SAME'])
})
