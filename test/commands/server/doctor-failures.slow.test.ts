import {beforeAll, expect, test} from 'vitest'
import {finds} from '#support/run/doctor.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {type System, startSystem} from '#support/servers/system.ts'

// A healthy system, whose servers fail one after the other.

let system: System
let app: Client

beforeAll(async () => {
  system = await startSystem({config: () => 'jetstream { max_file_store: 1MB }'})
  app = await connectTo(system.appUrl)
  await app.createStream('ORDERS', {num_replicas: 3})
  await app.createStream('BILLS', {num_replicas: 1})
})

testRefusals('server doctor', [
  ['--check clocks --archive a.zip', 'an archive, which does not record clock skew'],
])

test('reports no problems for a healthy system', async () => {
  await expect
    .poll(() => system.nats('server doctor'))
    .toMatchObject({stdout: 'All is well: 3 servers, 2 streams, 45 checks\n', stderr: '', code: 0})
})

test('finds servers near their storage limit', async () => {
  await app.store(
    Array.from({length: 9}, () => ({subject: 'bills.new', body: Buffer.alloc(100_000)})),
  )
  await finds(
    system.nats,
    [['storage', 'warning', 'N', 'storage: 879 KiB of 1.0 MiB (85%)']],
    '--usage-warn 80',
  )
})

test('finds a hung server', async () => {
  const [, , last] = system.servers
  await last!.freeze()
  const others = system.url.split(',').slice(0, 2).join(',')
  system.nats = system.nats.on(() => others)

  await finds(system.nats, [
    ['servers', 'critical', 'N3', 'it did not answer, though it is connected to 2 servers'],
    ['members', 'warning', 'N3', 'offline'],
    ['replicas', 'warning', 'ORDERS in account APP', 'N3 is offline'],
  ])
})

test('finds JetStream without a quorum', async () => {
  await system.servers[1]!.kill()
  // The last leader steps down some time after losing its members.
  const evidence = 'of 3 members'
  await finds(system.nats, [
    ['servers', 'critical', 'N2', 'it did not answer'],
    ['servers', 'critical', 'N3', 'it did not answer'],
    ['meta', 'critical', 'JetStream', evidence],
    ['streams', 'critical', 'ORDERS in account APP', evidence],
    ['health', 'critical', 'N1', 'contact with a meta leader'],
  ])
})
