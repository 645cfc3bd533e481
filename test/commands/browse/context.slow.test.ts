import {beforeAll, beforeEach, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {Viewer} from '#support/run/screen.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

// Actions reach the servers on the screen, and no others.

type Target = {server: TestServer; client: Client; app: string; system: string}
let one: Target
let two: Target
let home: string

async function start(name: string): Promise<Target> {
  const server = await startServer({jetstream: true, config: ACCOUNTS, name})
  const as = (user: string) => server.url.replace('://', `://${user}:p@`)
  const client = await connectTo(as('app'))
  await client.createStream('ORDERS')
  return {server, client, app: as('app'), system: as('sys')}
}

beforeAll(async () => {
  one = await start('ONE')
  two = await start('TWO')
})

beforeEach(async () => {
  home = temporaryFolder()
  await one.client.storeNumbers('orders.x', 5)
  await two.client.storeNumbers('orders.x', 5)
  await context(`add one --server ${one.app}`)
  await context(`add one-sys --server ${one.system}`)
  await context(`add two --server ${two.app}`)
  await context('select one')
})

const context = async (line: string) => {
  const {stderr, code} = await one.server.nats(`context ${line}`, {home, env: {NATS_URL: ''}})
  expect({line, stderr, code}).toEqual({line, stderr, code: 0})
}
const browse = (env = {}) =>
  new Viewer(one.server.nats.inTerminal('browse', {home, env: {NATS_URL: '', ...env}}))
const messages = async ({client}: Target) => (await client.api('STREAM.INFO.ORDERS')).state.messages

/** Purges the selected stream. */
async function purge(viewer: Viewer): Promise<void> {
  await viewer.sees(/❯ ORDERS/)
  viewer.press('x')
  await viewer.sees(/Really purge \d+ messages? from ORDERS\? \(y\/N\)/)
  viewer.press('y', 'return')
  await viewer.sees(/Press any key/)
}

describe('browse', () => {
  test.each([
    ['selected', ['select two']],
    ['changed', [`add one --server ${NOWHERE}`]],
    ['removed', ['rm one --force']],
  ])('acts on the servers on the screen after the context was %s elsewhere', async (_, lines) => {
    const viewer = browse()
    await viewer.sees(/one\n[\s\S]*❯ ORDERS/)
    for (const line of lines) await context(line)
    const before = await messages(two)
    await purge(viewer)
    expect([await messages(one), await messages(two)]).toEqual([0, before])
  })

  test('switches to another context with everything on the screen, also if a variable names a server', async () => {
    const viewer = browse({NATS_URL: one.app})
    await viewer.sees(/127\.0\.0\.1:\d+\n[\s\S]*❯ ORDERS/)
    viewer.press('c')
    await viewer.sees(/❯ one.*\n.*one-sys.*\n.*two/)
    viewer.press('/', 'two', 'return', 'return')
    await viewer.sees(/ two\n[\s\S]*❯ ORDERS/)

    const before = await messages(one)
    await purge(viewer)
    expect([await messages(one), await messages(two)]).toEqual([before, 0])
  })

  test('keeps the current context if another one cannot be reached', async () => {
    await context(`add down --server ${NOWHERE}`)
    const viewer = browse()
    await viewer.sees(/❯ ORDERS/)
    viewer.press('c', '/', 'down', 'return', 'return')
    await viewer.sees(/cannot connect|ECONNREFUSED|refused/)
    viewer.press('1')
    await viewer.sees(/ one\n[\s\S]*❯ ORDERS/)

    const before = await messages(two)
    await purge(viewer)
    expect([await messages(one), await messages(two)]).toEqual([0, before])
  })

  test('shows the servers through the context NAME-sys, unless that is for other servers', async () => {
    const viewer = browse()
    viewer.press('5')
    await viewer.sees(/❯ ONE /)
    viewer.press('1')
    await viewer.sees(/❯ ORDERS/)
    viewer.press('q')
    await viewer.running.done

    await context(`add two-sys --server ${one.system}`)
    const other = browse({NATS_CONTEXT: 'two'})
    other.press('5')
    await other.sees(/this command needs a system account user/)
  })

  test('shows what to do on an empty server', async () => {
    const {nats, url} = await startServer({jetstream: true})
    const viewer = new Viewer(nats.inTerminal('browse', {env: {NATS_URL: url}}))
    await viewer.sees(/There are no streams yet[\s\S]*Press a to create one/)
    viewer.press('a')
    await viewer.sees(/> stream add $/m)
    viewer.press('NEW --subjects new --defaults\r')
    await viewer.sees(/Press any key/)
    viewer.press(' ')
    await viewer.sees(/❯ NEW /)
    viewer.press('return')
    await viewer.sees(/This stream has no consumers[\s\S]*Press a to create one/)
    viewer.press('a')
    await viewer.sees(/> consumer add NEW $/m)
  })

  test('ignores PgUp in a stream without messages', async () => {
    const {nats, url} = await startServer({jetstream: true})
    await (await connectTo(url)).createStream('EMPTY')
    const viewer = new Viewer(nats.inTerminal('browse', {env: {NATS_URL: url}}))
    await viewer.sees(/❯ EMPTY/)
    viewer.press('return', 'tab')
    await viewer.sees(/There are no messages yet/)
    viewer.press('pageup', 'q')
    expect((await viewer.running.done).code).toBe(0)
  })
})
