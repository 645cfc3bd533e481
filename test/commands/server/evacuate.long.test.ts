import {jetstream} from '@nats-io/jetstream'
import {beforeAll, describe, expect, test} from 'vitest'
import {findMismatches} from '#support/program/shapes.ts'
import {screenAfter} from '#support/run/screen.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {type System, startSystem} from '#support/servers/system.ts'

// The tests share a cluster, and damage it more and more from top to bottom.
describe('a cluster of four', () => {
  let system: System
  let client: Client

  beforeAll(async () => {
    // N4 and N3 are the only servers with the tag `pair`.
    const config = (name: string) => (name > 'N2' ? `server_tags: ["az:${name}", pair]` : '')
    system = await startSystem({clusters: {C1: 4}, config})

    // N1 is never stopped, so it has all clients and leads the cluster.
    const [url = '', appUrl = ''] = [system.url, system.appUrl].map((urls) => urls.split(',')[0])
    system = {...system, nats: system.nats.on(() => url), app: system.app.on(() => appUrl)}
    client = await connectTo(appUrl)
    await until(async () => {
      const {stderr} = await system.nats('server cluster step-down --host N1')
      return /elected "N1"|is already leader/.test(stderr)
    })
  })

  const server = (name: string) => system.servers.find((one) => one.name === name)!

  /** Waits for a leader and the end of a move. While the leader changes, nothing responds. */
  async function leaderOf(subject: string): Promise<string> {
    let leader = ''
    await until(async () => {
      const info = await client.api(subject).catch(() => undefined)
      leader = info?.cluster.leader ?? ''
      return leader !== '' && !info.cluster.desired
    })
    return leader
  }

  /** Publishes until it is stopped, and then checks that each acknowledged message is stored. */
  function startPublisher(stream: string) {
    const js = jetstream(client.nc)
    const subject = `${stream.toLowerCase()}.live`
    const acknowledged = new Map<number, string>()
    let isRunning = true
    const running = (async () => {
      for (let i = 0; isRunning; i++) {
        const ack = await js.publish(subject, `m${i}`, {timeout: 500}).catch(() => undefined)
        if (ack) acknowledged.set(ack.seq, `m${i}`)
        await new Promise((resolve) => setTimeout(resolve, 5))
      }
    })()

    return async () => {
      const before = acknowledged.size
      await until(() => acknowledged.size > before)
      isRunning = false
      await running

      const {stdout, code} = await system.app(`stream cat ${stream} --subject ${subject} --raw`)
      const stored = new Set(stdout.split('\n'))
      expect(code).toBe(0)
      expect([...acknowledged.values()].filter((body) => !stored.has(body))).toEqual([])
    }
  }

  test('a stream and a consumer leave a server while a publisher is running', async () => {
    await client.createStream('ORDERS', {num_replicas: 3})
    await client.storeNumbers('orders.old', 2000)
    await system.app.json('consumer add ORDERS ONE --pull --replicas 1 --defaults')
    const checkPublished = startPublisher('ORDERS')

    const host = await leaderOf('CONSUMER.INFO.ORDERS.ONE')
    const consumer = await system.app.json(`consumer cluster evacuate ORDERS ONE ${host} -f`)
    expect(consumer).toMatchObject({consumer: 'ONE', peer: host, evacuated: true})
    expect(consumer.peers).not.toContain(host)

    const leader = await leaderOf('STREAM.INFO.ORDERS')
    const line = `stream cluster evacuate ORDERS ${leader}`
    await system.app.fails(line, 2, 'pass --force')
    await system.app.fails('stream cluster evacuate ORDERS N9 -f', 3, 'has no replica on N9')
    expect(await system.app(`${line} --dry-run`)).toMatchObject({code: 10})
    expect(await leaderOf('STREAM.INFO.ORDERS')).toBe(leader)

    const others = ['N1', 'N2', 'N3', 'N4'].filter((name) => name !== leader)
    const {stdout, code} = await system.app.shownInTerminal(`${line} --force`)
    expect(code).toBe(0)
    expect(stdout).toMatch(/\[0s\] (moving|waiting)/)
    expect(stdout).toContain(`Stream peers are now: ${others.join(', ')}`)
    expect((await client.api('STREAM.INFO.ORDERS')).cluster.desired).toBeUndefined()
    await checkPublished()
  })

  test('the plan and the result name the streams that cannot move, and why', async () => {
    await client.createStream('PINNED', {placement: {tags: ['az:N4']}})
    await client.createStream('WIDE', {num_replicas: 4})
    await system.app.fails('stream cluster evacuate PINNED N4 -f', 1, 'with the tags az:N4')

    const plan = await system.nats('server cluster evacuate N4 --dry-run')
    expect(plan.code).toBe(10)
    expect(plan.stderr).toContain('PINNED of account APP: it will stay on N4: no other server')
    expect(plan.stderr).toContain('WIDE of account APP: it will have only 3 of 4 replicas')

    const {stdout, stderr, code} = await system.nats('server cluster evacuate N4 --force --json')
    const {evacuated, streams} = JSON.parse(stdout)
    expect({code, evacuated}).toEqual({code: 9, evacuated: false})
    expect(streams.slice(-2)).toMatchObject([
      {stream: 'PINNED', outcome: 'stayed', reason: expect.stringContaining('tags: az:N4')},
      {stream: 'WIDE', outcome: 'too_few_replicas', peers: ['N1', 'N2', 'N3']},
    ])
    expect(stderr).toContain('stayed: 1 stream (PINNED); too few replicas: 1 stream (WIDE)')
    await client.api('STREAM.DELETE.WIDE')
  })

  test('no message is lost if the target of an evacuation is killed half-way', async () => {
    const {config} = await client.api('STREAM.INFO.PINNED')
    await client.storeNumbers('pinned.old', 2000)
    await client.api('STREAM.UPDATE.PINNED', {...config, placement: undefined})
    const checkOrders = startPublisher('ORDERS')
    await system.app.json('stream edit PINNED --tag pair --force')
    await until(async () => ['N3', 'N4'].includes(await leaderOf('STREAM.INFO.PINNED')))
    const source = await leaderOf('STREAM.INFO.PINNED')
    const target = server(source === 'N4' ? 'N3' : 'N4')
    const checkPinned = startPublisher('PINNED')

    // While it is frozen, it is chosen as the target, and the move cannot end before it is killed.
    await target.freeze()
    await system.app.json(`stream cluster evacuate PINNED ${source} --force --wait 0`)
    await target.kill()
    const again = `stream cluster evacuate PINNED ${source} --force --wait 300ms`
    await system.app.fails(again, 6, `moving to ${target.name}`)
    await system.app.fails('stream cluster cancel-move PINNED -f', 1, 'cannot be cancelled')

    const waiting = system.app.inTerminal(`stream cluster evacuate PINNED ${source} --force`)
    await waiting.waitFor('stdout', /\[\d+s\] /)
    waiting.write('\u0003')
    const interrupted = await waiting.done
    expect(interrupted.code).toBe(130)
    expect(await screenAfter(interrupted.stdout)).toMatch(
      /^nats: error: interrupted\nnats: hint: the servers continue to move the replicas/m,
    )

    await target.restart()
    await until(async () => (await system.nats('server ping 4 --timeout 1s')).code === 0)
    await until(async () => (await system.nats('server cluster rescue')).code === 0)
    const {stdout, stderr, code} = await system.nats(`server cluster evacuate ${source} --force`)
    expect(code, stderr).toBe(0)
    expect(stdout).toContain(`Evacuated server ${source}`)
    expect(await leaderOf('STREAM.INFO.PINNED')).toBe(target.name)
    await checkPinned()
    await checkOrders()
  })

  test('cancel-move ends a move to a server that is down', async () => {
    await client.createStream('BACK', {placement: {tags: ['az:N1']}})
    await system.app.fails('stream cluster cancel-move BACK', 1, 'stream is not busy moving')
    const {config} = await client.api('STREAM.INFO.BACK')
    await server('N4').kill()
    await client.api('STREAM.UPDATE.BACK', {...config, placement: {tags: ['az:N4']}})

    expect((await system.app('stream cluster cancel-move BACK --dry-run')).code).toBe(10)
    const {stdout} = await system.app('stream cluster cancel-move BACK --force --json')
    expect(JSON.parse(stdout)).toEqual({stream: 'BACK', cancelled: true, peers: ['N1']})
    expect(findMismatches('stream:cluster:cancel-move', stdout)).toEqual([])
    expect((await client.api('STREAM.INFO.BACK')).config.placement).toEqual({tags: ['az:N1']})

    await client.api('STREAM.UPDATE.BACK', {...config, placement: {tags: ['az:N4']}})
    const again = await system.app('stream cluster cancel-move BACK --force')
    expect(again.stdout).toContain('Canceled move of "BACK"\n')
  })

  test('rescue lets two servers elect a leader, and remove a lost one', async () => {
    await server('N3').kill()
    const rescue = 'server cluster rescue --timeout 2s'
    const {stderr} = await system.nats.fails(`${rescue} --quorum 2`, 2, 'pass --force')
    expect(stderr).toContain('the cluster splits')
    await system.nats.fails(`${rescue} --force`, 2, 'pass --quorum 2')
    await system.nats.fails(`${rescue} --quorum 3 --force`, 2, 'give a number from 1 to 2')

    expect((await system.nats(`${rescue} --quorum 2 --dry-run`)).code).toBe(10)
    const {stdout, code} = await system.nats(`${rescue} --quorum 2 --force`)
    expect(code).toBe(0)
    expect(stdout).toContain('Server "N1" now requires 2 quorum size (was 3)')
    expect((await system.nats('server cluster peer-remove N4 --force')).code).toBe(0)
  })
})

test('old servers are refused before a request that they would ignore', async () => {
  const config = `system_account: SYS
    accounts { SYS {users: [{user: sys, password: p}]}, APP {jetstream: enabled, users: [{user: app, password: p}]} }
    jetstream {domain: hub}`
  const {nats} = await startServer({version: '2.10', jetstream: true, config})
  for (const line of [
    'stream cluster evacuate S n1 --user app',
    'consumer cluster evacuate S C n1 --user app',
    'stream cluster cancel-move S --user app',
    'server cluster evacuate n1 --user sys',
    'server cluster rescue --user sys',
  ]) {
    await nats.fails(`${line} --password p --force`, 1, 'needs nats-server 2.15')
  }

  const purge = 'server account purge APP --js-domain hub --user sys --password p --force'
  await nats.fails(purge, 2, 'needs nats-server 2.15')
})
