import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startSystem} from '#support/servers/system.ts'

const {servers, nats, appUrl, app} = await startSystem({config: (name) => `server_tags: [${name}]`})

test('a move is not OK before it has ended, and is stuck without its new server', async () => {
  const setup = await connectTo(appUrl)
  await setup.createStream('S')
  await setup.api('CONSUMER.CREATE.S.C', {stream_name: 'S', config: {durable_name: 'C'}})
  const {config, cluster} = await setup.api('STREAM.INFO.S')
  const {meta} = JSON.parse((await nats('server report jetstream --json')).stdout)

  // The leaders of the stream and of JetStream have to keep working.
  const target = servers.find(({name}) => name !== cluster.leader && name !== meta[0].leader)!
  const {url} = servers.find(({name}) => name === cluster.leader)!
  const as = (user: string) => url.replace('://', `://${user}:p@`)
  const owner = app.on(() => as('app'))
  const {api} = await connectTo(as('app'))
  await target.freeze()
  await api('STREAM.UPDATE.S', {...config, placement: {tags: [target.name]}})

  const check = 'server check stream --stream S --peer-lag-critical 1'
  expect((await owner(check)).code).toBe(2)

  const stuck = `is stuck moving to ${target.name}: `
  await expect
    .poll(() => owner('server check stream --stream S'), {timeout: 30_000, interval: 1000})
    .toMatchObject({code: 1, stdout: expect.stringContaining(stuck)})

  const [info, report, doctor] = await Promise.all([
    owner('stream info S'),
    owner('stream report'),
    nats.on(() => as('sys'))('server doctor --check stuck-moves --timeout 2s'),
  ])
  expect(info.stdout).toMatch(/Cluster Migration Status:.*Tags: none -> N\d.*Desired Peers: N\d/s)
  expect(info.stderr).toContain(`WARNING: S ${stuck}`)
  expect(report.stdout).toContain('(stuck moving)')
  expect(doctor.stdout).toContain(`S in account APP: ${stuck}`)

  target.thaw()
  expect((await owner(`${check} --wait 30s`)).code).toBe(0)
  expect((await api('STREAM.INFO.S')).cluster.desired).toBeUndefined()

  await api('STREAM.UPDATE.S', {...config, num_replicas: 3})
  const peers = '--peer-expect 3 --peer-lag-critical 1 --wait 30s'
  expect((await owner(`server check consumer --stream S --consumer C ${peers}`)).stdout).toMatch(
    /^OK S_C OK:3 peers OK:replicas are current/,
  )
})
