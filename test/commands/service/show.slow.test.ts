import type {Service} from '@nats-io/services'
import {beforeAll, expect, test} from 'vitest'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo} from '#support/servers/client.ts'
import {accountsConfig, createAccountPicker, startServer} from '#support/servers/server.ts'
import {echo, offer} from '#support/servers/services.ts'

const account = createAccountPicker(await startServer({config: accountsConfig(2)}))
const {nats, url} = account()
const {nc} = await connectTo(url)

/** Two instances with the same configuration, and a newer one. */
let shop: Service[]
let solo: Service

beforeAll(async () => {
  const old = {name: 'shop', description: 'Takes orders', metadata: {zone: 'a'}}
  shop = [await offer(nc, old), await offer(nc, old), await offer(nc, {...old, version: '1.1.0'})]
  solo = await offer(nc, {name: 'solo'}, {'v1.echo': echo, 'v2.echo': echo, fail: echo})
})

const sorted = (services: Service[]) => services.map((service) => service.info().id).sort()
const cells = (line: string) => line.split('│').map((cell) => cell.trim())
const rowsOf = (stdout: string) =>
  stdout
    .split('\n')
    .filter((line) => line.startsWith('│'))
    .map((line) => cells(line).slice(1, -1))

test('list shows common values of instances once', async () => {
  const [first, second] = sorted(shop.slice(0, 2))
  const {stdout, stderr, code} = await nats('service list')
  expect({stderr, code}).toEqual({stderr: '', code: 0})
  expect(rowsOf(stdout)).toEqual([
    ['All Services'],
    ['Name', 'Version', 'ID', 'Description'],
    ['shop', '1.0.0', first, 'Takes orders'],
    ['', '', second, ''],
    ['', '1.1.0', shop[2]!.info().id, 'Takes orders'],
    ['solo', '1.0.0', solo.info().id, ''],
  ])
  expect((await nats('micro ls shop')).stdout).toMatch(/shop Service Instances(?!.*solo)/s)
})

test('list --json prints the responses', async () => {
  const instances = await nats.json('service ls shop')
  expect(instances.map(({id}: {id: string}) => id)).toEqual([
    ...sorted(shop.slice(0, 2)),
    shop[2]!.info().id,
  ])
  expect(instances[2]).toMatchObject({
    version: '1.1.0',
    endpoints: [{name: 'echo', subject: 'echo', queue_group: 'q'}],
  })
})

test('info groups instances with the same configuration', async () => {
  const {stdout} = await nats('service info shop')
  const [together, alone] = stdout.split('Service Information').slice(1) as [string, string]
  for (const id of sorted(shop.slice(0, 2))) expect(together.split(id)).toHaveLength(2)
  expect(together).toMatch(
    /Service: shop \(2 instances\)\n.*Metadata: zone: a\n.*shop Service Statistics/s,
  )
  expect(alone).toContain(`Service: shop (${shop[2]!.info().id})`)
})

test('info --json prints the first instance, as the Go client does, and then all', async () => {
  const {info, stats, instances} = await nats.json('service info shop')
  expect(instances).toHaveLength(3)
  expect(instances[0]).toEqual({info, stats})
  for (const one of instances) expect(one.stats.id).toBe(one.info.id)
})

test('info selects an instance by its id, and endpoints by a pattern', async () => {
  const {id} = shop[1]!.info()
  for (const words of [`shop ${id}`, `shop --id ${id}`]) {
    const {info, instances} = await nats.json(`service info ${words}`)
    expect([info.id, instances.length]).toEqual([id, 1])
    expect(await nats.json(`service stats ${words}`)).toMatchObject([{id}])
  }

  const {info, stats} = await nats.json('service info solo --endpoint ^f')
  expect(
    [info, stats].map(({endpoints}) => endpoints.map(({name}: {name: string}) => name)),
  ).toEqual([['fail'], ['fail']])
})

test('150 instances are listed', async () => {
  const {url, nats} = account()
  const {nc} = await connectTo(url)

  const services = await Promise.all(Array.from({length: 150}, () => offer(nc, {name: 'many'})))
  for (const command of ['list', 'stats', 'ping']) {
    const found: {id: string}[] = await nats.json(`service ${command} many`)
    expect(found.map(({id}) => id).sort()).toEqual(sorted(services))
  }

  expect((await nats('service info many')).stdout).toContain('many (150 instances)')
})

test('reports a service that does not respond', async () => {
  const {listen} = await connectTo(url)
  await listen('$SRV.*.stuck')
  for (const command of ['list', 'ping', 'info', 'stats', 'request']) {
    await nats.fails(
      `service ${command} stuck ${command === 'request' ? 'y z' : ''} --timeout 1s`,
      6,
      `no service answered on "$SRV.${{ping: 'PING', stats: 'STATS'}[command] ?? 'INFO'}.stuck" within 1s`,
    )
  }
})

test('reports invalid responses, and shows the others', async () => {
  const {nc} = await connectTo(url)
  const {id} = (await offer(nc, {name: 'odd'})).info()
  const answers = [
    'garbage',
    '[7]',
    '{"name": "nameless"}',
    `{"name": "odd", "id": "half", "endpoints": [null, 7]}`,
  ]

  nc.subscribe('$SRV.*.odd', {
    callback: (_, request) => {
      for (const answer of answers) request.respond(answer)
    },
  })

  for (const command of ['list', 'info', 'stats', 'ping']) {
    const {stdout} = await nats.fails(
      `service ${command} odd`,
      9,
      '"garbage" is not a valid response; "[7]" is',
    )
    for (const known of [id, 'half']) expect(stdout).toContain(known)
  }

  const {stdout} = await nats('service list odd --json')
  expect(
    JSON.parse(stdout)
      .map((instance: {id: string}) => instance.id)
      .sort(),
  ).toEqual([id, 'half'].sort())
})

test('reports an instance without statistics', async () => {
  const {nc} = await connectTo(url)
  const answer = (id: string) => JSON.stringify({name: 'half', id})
  nc.subscribe('$SRV.INFO.half', {callback: (_, request) => void request.respond(answer('A'))})
  nc.subscribe('$SRV.STATS.half', {callback: (_, request) => void request.respond(answer('B'))})

  const {stdout} = await nats.fails(
    'service info half',
    9,
    'A reported no statistics; B reported only statistics',
  )
  expect(stdout).toContain('Service: half (A)')
})

test('completes services, endpoints and instances', async () => {
  const complete = async (line: string) =>
    (await nats(['__complete', 'fish', ...line.split(' ')])).stdout
      .trimEnd()
      .split('\n')
      .slice(1)
      .sort()
  await expect.poll(() => complete('service info ')).toEqual(['shop', 'solo'])
  await expect.poll(() => complete('service request solo ')).toEqual(['fail', 'v1.echo', 'v2.echo'])
  await expect.poll(() => complete('service stats shop ')).toEqual(sorted(shop))
})

testRefusals('service', [
  ['info', "required argument 'service' not provided"],
  ['list "a b"', '"a b" is not a valid service name'],
  ['ping a.b', '"a.b" is not a valid service name'],
  ['stats a "*"', '"*" is not a valid instance name'],
  ['info a b --id c', 'the id is given twice'],
  ['info a -e "("', '--endpoint: "(" is not a regular expression'],
  ['request "a b" c d', '"a b" is not a valid service name'],
  ['request a b "{{Nope}}"', 'there is no function "Nope"'],
  ['serve "a b"', 'service "a b" is not a valid name'],
  ['serve a --endpoint b.c', '--endpoint "b.c" is not a valid name'],
  ['serve a b --echo', 'a body and --echo contradict each other'],
  ['serve a -H bad', 'header 1 has no colon'],
])
