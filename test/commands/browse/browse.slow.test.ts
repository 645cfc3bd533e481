import {beforeAll, describe, expect, test} from 'vitest'
import {startDisconnectingProxy} from '#support/proxies/disconnect.ts'
import {nats} from '#support/run/cli.ts'
import {Viewer} from '#support/run/screen.ts'
import type {Size} from '#support/run/terminal.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'
import {echo, offer} from '#support/servers/services.ts'

const CONFIG = `
  accounts {
    SYS {users: [{user: sys, password: p}]}
    APP {jetstream: enabled, users: [{user: app, password: p}]}
  }
  system_account: SYS`

let server: TestServer
let app: string
const onApp = nats.on(() => app)

beforeAll(async () => {
  server = await startServer({config: CONFIG, jetstream: true, name: 'N1'})
  app = server.url.replace('://', '://app:p@')

  const {nc, createStream} = await connectTo(app, {name: 'billing'})
  for (let i = 10; i < 60; i++) {
    await createStream(`QUIET${i}`, {subjects: [`quiet.${i}`], storage: 'memory'})
  }

  await onApp.each([
    'stream add ORDERS --subjects orders.> --retention work --defaults',
    'consumer add ORDERS NEW --filter orders.new --pull --ack explicit --max-pending 5 --defaults',
    'consumer add ORDERS OLD --filter orders.old --pull --ack explicit --defaults',
    ['publish', 'orders.new', '{"id":{{Count}}}', '--count', '60', '-H', 'Trace:t{{Count}}', '-q'],
    ['publish', 'orders.old', 'a\u001b]0;owned\u0007b', '-q'],
    'consumer next ORDERS NEW --count 5 --no-ack',
    'kv add CONFIG --history 3',
    'kv put CONFIG theme dark',
    ['kv', 'put', 'CONFIG', 'theme', '{"colour":"light"}'],
    'object add FILES',
  ])
  await onApp('object put FILES --name report.txt', {stdin: 'hello'})
  await offer(nc, {name: 'prices'}, {echo})
})

function browse(size: Size = {}, env: Record<string, string> = {}, url = app, flags = ''): Viewer {
  const options = {...size, env: {NATS_URL: url, ...env}, timeout: 60_000}
  return new Viewer(server.nats.inTerminal(`browse --interval 200ms ${flags}`, options), size)
}

/** Opens the first message of a stream. */
async function openMessage(viewer: Viewer, stream: string): Promise<void> {
  await viewer.sees(/Streams {2}51/)
  viewer.press('/', stream, 'return')
  await viewer.sees(new RegExp(`1 with "${stream}"`))
  viewer.press('return')
  await viewer.sees(new RegExp(`> ${stream}`))
  viewer.press('tab')
  await viewer.sees(/\[Messages\][\s\S]*❯ +1 /)
  viewer.press('return')
}

describe('browse', () => {
  test('shows the consumer that blocks a work queue first, with its severity', async () => {
    const viewer = browse({cols: 100})
    await viewer.sees(
      /Streams {2}51, by problem[\s\S]*❯ ORDERS .*!! NEW is blocked: max ack pending/,
    )
    await viewer.sees(/CRITICAL: NEW is blocked: max ack pending \(5\) reached\n/)
    expect(viewer.running.stdout()).toMatch(/\u001b\[31m.*ORDERS/)
    viewer.press('return')
    await viewer.sees(/> ORDERS {2}\[Consumers\][\s\S]*❯ NEW +60 /)
    viewer.press('return')
    await viewer.sees(/Max Ack Pending: 5\n/)
    viewer.press('q')

    const {stdout, code} = await viewer.running.done
    expect({code, end: stdout.endsWith('\u001b[?1049l')}).toEqual({code: 0, end: true})
  })

  test('pages, filters and searches messages, and shows one with its headers and formatted body', async () => {
    const viewer = browse()
    await viewer.sees(/Streams {2}51/)
    viewer.press('/', 'orders', 'return')
    await viewer.sees(/1 with "orders"/)
    viewer.press('return', 'tab')
    await viewer.sees(/\[Messages\][\s\S]*❯ +61 .* orders\.old .* a␛\]0;owned␇b/)
    viewer.press('/', 'orders.new', 'return')
    await viewer.sees(/on orders\.new[\s\S]*❯ +60 /)
    viewer.press('pageup', 'pageup')
    await viewer.sees(/❯ +42 /)
    viewer.press('g', '7', 'return')
    await viewer.sees(/❯ +7 /)
    viewer.press('f', 'T33', 'return')
    await viewer.sees(/❯ +33 /)
    viewer.press('return')
    await viewer.sees(/ORDERS#33[\s\S]*Trace: t33\n\n\{\n {2}"id": 33\n\}/)
    expect(viewer.running.stdout()).not.toContain('\u001b]')
  })

  test('moves the selection for keys that are pressed while messages are read', async () => {
    const viewer = browse()
    await viewer.sees(/❯ ORDERS/)
    viewer.press('return', 'tab')
    await viewer.sees(/\[Messages\][\s\S]*❯ +61 /)
    // One write, so that the keys arrive before the first messages.
    viewer.press('\u001b[Hjj')
    await viewer.sees(/❯ +3 /)
  })

  test('decodes a body with the encoding in its headers', async () => {
    await onApp([
      'publish',
      'quiet.59',
      '{"id": 17}',
      '--encode',
      'msgpack,gzip',
      '--jetstream',
      '-q',
    ])

    const viewer = browse()
    await openMessage(viewer, 'QUIET59')
    await viewer.sees(/Content-Encoding: gzip[\s\S]*"id": 17/)
    viewer.press('q')
    await viewer.running.done
  })

  test('decodes a body with --decode if its headers do not name an encoding', async () => {
    const other = ['-H', 'Content-Type:application/octet-stream']
    await onApp([
      'publish',
      'quiet.58',
      '{"id": 18}',
      '--encode',
      'msgpack',
      ...other,
      '--jetstream',
      '-q',
    ])

    const viewer = browse({}, {}, app, '--decode msgpack')
    await openMessage(viewer, 'QUIET58')
    await viewer.sees(/octet-stream[\s\S]*"id": 18/)
    viewer.press('q')
    await viewer.running.done
  })

  test('searches the decoded text of a body', async () => {
    for (const body of ['{"id": 1}', '{"customer": "acme"}', '{"id": 3}']) {
      await onApp(['publish', 'quiet.57', body, '--encode', 'msgpack,gzip', '--jetstream', '-q'])
    }

    const viewer = browse()
    await viewer.sees(/Streams {2}51/)
    viewer.press('/', 'QUIET57', 'return')
    await viewer.sees(/❯ QUIET57/)
    viewer.press('return')
    await viewer.sees(/\[Consumers\]/)
    viewer.press('tab')
    await viewer.sees(/❯ +3 /)
    viewer.press('g', '1', 'return')
    await viewer.sees(/❯ +1 /)
    viewer.press('f', 'acme', 'return')
    await viewer.sees(/❯ +2 /)
    viewer.press('q')
    await viewer.running.done
  })

  test('runs actions as commands, which ask for confirmation, and any command after a colon', async () => {
    const viewer = browse()
    await viewer.sees(/❯ ORDERS/)
    viewer.press('x')
    await viewer.sees(
      /\$ nats --no-context stream purge ORDERS\n.*Really purge \d+ messages? from ORDERS/,
    )
    viewer.press('n', 'return')
    await viewer.sees(/nothing changed\nPress any key/)
    viewer.press(' ')
    await viewer.sees(/Streams {2}51/)
    viewer.press(':')
    await viewer.sees(/:\d+> $/m)
    viewer.press('use prod\r')
    await viewer.sees(/use is not supported in nats browse[\s\S]*Press any key/)
    viewer.press(' ')
    await viewer.sees(/Streams {2}51/)
    viewer.press(':')
    await viewer.sees(/:\d+> $/m)
    viewer.press('kv get CONFIG theme --raw\r')
    await viewer.sees(/\{"colour":"light"\}.*Press any key/s)
    viewer.press(' ')
    await viewer.sees(/Streams {2}51/)
    viewer.press('2')
    await viewer.sees(/❯ CONFIG/)
    viewer.press('return')
    await viewer.sees(/❯ theme +\{"colour":"light"\} /)
    viewer.press('a')
    await viewer.sees(/> kv put CONFIG $/m)
    viewer.press('size 10\r')
    await viewer.sees(/10\nPress any key/)
    viewer.press(' ')
    await viewer.sees(/size +10 /)

    // A key that another client created must not be parsed as a flag.
    await onApp('kv put -- CONFIG --force x')
    await viewer.sees(/--force/)
    viewer.press('home', 'd')
    await viewer.sees(
      /\$ nats --no-context kv del -- CONFIG --force\n.*Delete key CONFIG > --force\?/,
    )
  })

  test('shows buckets, objects, services and connections', async () => {
    const viewer = browse()
    await viewer.sees(/Streams {2}51/)
    viewer.press('2', 'return', '/', 'theme', 'return', 'return')
    await viewer.sees(/"colour": "light"[\s\S]*History for CONFIG > theme[\s\S]*dark/)
    viewer.press('3', 'return')
    await viewer.sees(/❯ report\.txt +5 B/)
    viewer.press('4')
    await viewer.sees(/❯ prices +1\.0\.0 +1 +1 /)
    viewer.press('return')
    await viewer.sees(/Endpoints:[\s\S]*Name: echo/)
    viewer.press('5')
    await viewer.sees(/this command needs a system account user/)
    viewer.press('6')
    await viewer.sees(/Connections {2}2[\s\S]*billing/)
    viewer.press('?')
    await viewer.sees(/Sort by|sort by/)
  })

  test('shows servers and the connections of all accounts to the system account', async () => {
    const viewer = browse({cols: 200, rows: 60}, {}, server.url.replace('://', '://sys:p@'))
    viewer.press('5')
    await viewer.sees(/❯ N1 /)
    viewer.press('return')
    await viewer.sees(/Server information for N1[\s\S]*Auth Required: true/)
    viewer.press('6')
    await viewer.sees(/billing +APP/)
  })

  test('only reads visible streams', async () => {
    const asked = new Set<string>()
    const {nc} = await connectTo(app)
    nc.subscribe('$JS.API.STREAM.INFO.*', {callback: (_, {subject}) => void asked.add(subject)})

    const viewer = browse({rows: 12})
    await viewer.sees(/by problem/)
    viewer.press('s')
    await viewer.sees(/by name/)
    asked.clear()
    await expect.poll(() => asked.size).toBe(7)
    viewer.press('down')
    await viewer.sees(/❯ QUIET10/)
    expect(asked.size).toBe(7)
  })

  test('shows that the connection is lost, and continues', async () => {
    const cutter = await startDisconnectingProxy(server, {bytes: 60_000})
    const viewer = browse({}, {}, cutter.url.replace('://', '://app:p@'))
    await viewer.sees(/>>> Disconnected|>>> Reconnected/)
    viewer.press('down')
    await viewer.sees(/❯ QUIET10/)
    expect(viewer.running.stdout()).not.toContain('\u001b[?1049l')
  })

  test.each<[Size, Record<string, string>]>([
    [{cols: 200, rows: 60}, {}],
    [{cols: 40, rows: 8}, {NO_COLOR: '1'}],
    [{cols: 10, rows: 3}, {}],
  ])('fits %o', async (size, env) => {
    const viewer = browse(size, env)
    await viewer.sees(size.cols! > 10 ? /❯ ORDERS/ : /Stream/)
    if (env.NO_COLOR) expect(viewer.running.stdout()).not.toMatch(/\u001b\[[\d;]*m/)
    viewer.press('return', 'tab', 'escape', 'q')
    expect((await viewer.running.done).code).toBe(0)
  })

  test.each([
    ['SIGTERM', 0],
    ['SIGHUP', 0],
    ['SIGQUIT', 131],
    ['SIGUSR2', 140],
  ])('restores the terminal after %s', async (signal, wanted) => {
    const running = server.nats.shellInTerminal('echo PID $$; exec nats browse', {
      env: {NATS_URL: app},
    })
    await new Viewer(running).sees(/❯ ORDERS/)
    process.kill(Number(/PID (\d+)/.exec(running.stdout())![1]), signal)

    const {stdout, code} = await running.done
    expect({code, end: stdout.slice(stdout.lastIndexOf('\u001b[?1049')).trimEnd()}).toEqual({
      code: wanted,
      end: expect.stringMatching(/^\u001b\[\?1049l/),
    })
  })

  test('needs a terminal', async () => {
    await server.nats.fails('browse', 2, 'browse needs a terminal')
  })
})
