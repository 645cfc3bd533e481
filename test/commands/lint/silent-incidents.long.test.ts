// Messages go nowhere, or to the wrong client, and no server reports an error.
import {expect, test} from 'vitest'
import type {Nats} from '#support/run/cli.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {hasFix} from '#support/servers/fixes.ts'
import {startCluster, startServer} from '#support/servers/server.ts'
import type {LintReport} from '#topics/diagnosis/lint/lint-report.ts'

const lint = async (nats: Nats, check: string): Promise<LintReport['findings']> =>
  (await nats.json(`lint --check ${check} --fail-on never`)).findings

test.for([false, true])(
  'a source in another account, with flow control: %s',
  async (isShared, {skip}) => {
    const flow = '{service: {account: SHOP, subject: "$JS.FC.>"}}'
    const server = await startServer({
      jetstream: true,
      config: `accounts {
      SHOP {jetstream: enabled, users: [{user: shop, password: p}]
        exports: [{service: "$JS.API.CONSUMER.>", response_type: stream}, {stream: "copies.>"}, {service: "$JS.FC.>"}]}
      APP {jetstream: enabled, users: [{user: app, password: p}]
        imports: [{service: {account: SHOP, subject: "$JS.API.CONSUMER.>"}, to: "SHOP.API.CONSUMER.>"}
          {stream: {account: SHOP, subject: "copies.>"}}
          ${isShared ? flow : ''}]}
    }
    no_auth_user: app`,
    })
    if (!hasFix(server, ['2.15.1'])) return skip('this server does not report the stall')
    const shop = await connectTo(server.url, {user: 'shop', pass: 'p'})
    const app = await connectTo(server.url)
    await shop.createStream('ORDERS')
    const source = {name: 'ORDERS', external: {api: 'SHOP.API', deliver: 'copies.app'}}
    await app.createStream('COPY', {subjects: [], sources: [source]})
    const read = () => app.api('STREAM.INFO.COPY')
    await shop.storeNumbers('orders.a', 1)
    await until(async () => (await read()).state.messages === 1)
    await shop.store(Array(300).fill({subject: 'orders.a', body: 'x'.repeat(20_000)}), 1)

    const check = () =>
      server.nats('server check stream --stream COPY --lag-critical 1000 --seen-critical 1h')
    if (isShared) {
      await until(async () => (await read()).state.messages === 301)
      expect((await check()).code).toBe(0)
      return
    }
    await expect
      .poll(check)
      .toMatchObject({code: 2, stdout: expect.stringContaining('stalled on flow control: ORDERS')})
    await expect.poll(async () => (await server.nats('lint')).stdout).toContain('$JS.FC.>')
  },
)

test('push consumers that share a subject are named, unless their groups differ', async () => {
  const {nats} = await startServer({jetstream: true})
  const add = (stream: string, name: string, target: string, flags = '') =>
    `consumer add ${stream} ${name} --target ${target} --defaults ${flags}`.trim()
  await nats.each([
    ...['A', 'B'].map((name) => `stream add ${name} --subjects ${name} --defaults`),
    add('A', 'ONE', 'shared'),
    add('B', 'TWO', 'shared'),
    add('A', 'RED', 'groups', '--deliver-group red'),
    add('B', 'BLUE', 'groups', '--deliver-group blue'),
    add('A', 'ALONE', 'alone'),
  ])
  const findings = await lint(nats, 'shared-target')
  expect(findings.map(({object, evidence}) => `${object} ${evidence}`).sort()).toEqual([
    'A > ONE delivers to shared, like B > TWO',
    'B > TWO delivers to shared, like A > ONE',
  ])

  await nats('consumer edit B TWO --target own --force')
  expect(await lint(nats, 'shared-target')).toEqual([])
})

test('a cluster of two gets no advice to use three replicas', async () => {
  const {nats, url} = await startCluster(2)
  const {createStream} = await connectTo(url)
  await createStream('ONE')
  await createStream('TWO', {num_replicas: 2})

  const findings = await lint(nats, 'replicas --check even-replicas')
  expect(findings.map(({command, ways}) => [command, ways?.[0]?.text])).toEqual(
    ['ONE', 'TWO'].map((name) => [
      `nats stream info ${name}`,
      expect.stringContaining('add a third one'),
    ]),
  )
})

test('a slow consumer gets advice that fits it, and an overflow consumer waits on purpose', async () => {
  const {nats, url} = await startServer({jetstream: true})
  const client = await connectTo(url)
  await client.createStream('S')
  await nats.each([
    'consumer add S ORDERED --pull --max-pending 1 --defaults',
    'consumer add S SPARE --pull --overflow-groups g --defaults',
    'consumer add S PUSHED --target pushed --defaults',
  ])
  client.nc.subscribe('pushed', {queue: 'workers', callback() {}})
  const pull = JSON.stringify({batch: 1, group: 'g', min_pending: 100, expires: 600e9})
  await client.listen('spare')
  await client.publish({subject: '$JS.API.CONSUMER.MSG.NEXT.S.SPARE', data: pull, reply: 'spare'})
  await client.storeNumbers('s.a', 5)

  // Messages count as late after 30 seconds, and a client as missing after a minute.
  const findLate = async () =>
    (await lint(nats, 'behind')).filter(({object}) => !/PUSHED/.test(object))
  await expect
    .poll(findLate, {interval: 1000})
    .toMatchObject([
      {object: 'S > ORDERED', ways: [{text: expect.stringMatching(/^keep one client running/)}]},
    ])
  await expect
    .poll(async () => (await lint(nats, 'no-client')).map(({evidence}) => evidence), {
      interval: 1000,
    })
    .toContainEqual(expect.stringContaining('subscribers in a queue group do not count'))
  expect(await findLate()).toHaveLength(1)
})
