import {beforeAll, expect, test} from 'vitest'
import {Viewer} from '#support/run/screen.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

// All commands that show problems of streams and consumers report the same ones.

const CONFIG = `
  system_account: SYS
  accounts {
    SYS { users: [{user: sys, password: p}] }
    APP { jetstream: enabled, users: [{user: app, password: p}] }
    SMALL { jetstream: {max_mem: 10KB, max_streams: 2}, users: [{user: small, password: p}] }
  }`

let server: TestServer
let app: string

/**
 * For each problem: a command that shows it, the check that finds it, its severity, stream,
 * consumer and text.
 */
const PROBLEMS = [
  [
    'consumer info WORK W',
    'blocked',
    'critical',
    'WORK',
    'W',
    'is blocked: max ack pending (5) reached',
  ],
  ['consumer info TASKS P', 'paused', 'warning', 'TASKS', 'P', 'is paused until 20'],
  [
    'stream info EVENTS',
    'interest',
    'critical',
    'EVENTS',
    '',
    'has no consumer, so it drops every message',
  ],
  [
    'stream info FULL',
    'full',
    'critical',
    'FULL',
    '',
    'has 100% of its 2 messages; new messages are refused',
  ],
] as const

beforeAll(async () => {
  server = await startServer({jetstream: true, config: CONFIG})
  app = server.url.replace('://', '://app:p@')
  const {createStream, storeNumbers} = await connectTo(app)
  await createStream('WORK', {retention: 'workqueue'})
  await createStream('TASKS', {retention: 'workqueue'})
  await createStream('EVENTS', {retention: 'interest'})
  await createStream('FULL', {max_msgs: 2, discard: 'new'})
  await storeNumbers('work.x', 60)
  await storeNumbers('full.x', 2)

  const onApp = server.nats.on(() => app)
  await onApp.each([
    'consumer add WORK W --pull --ack explicit --max-pending 5 --max-deliver 9 --defaults',
    'consumer add TASKS P --pull --ack explicit --max-deliver 9 --pause 1h --defaults',
    'consumer next WORK W --count 5 --no-ack',
  ])
})

test.each(PROBLEMS)(
  '%s, lint, server doctor, stream report and browse report %s',
  async (info, check, severity, stream, consumer, text) => {
    const user = server.nats.on(() => app)
    const system = server.nats.on(() => server.url.replace('://', '://sys:p@'))
    const object = consumer ? `${stream} > ${consumer}` : stream
    expect((await user(info)).stderr).toContain(`WARNING: ${object} ${text}`)
    expect((await user('stream report')).stderr).toContain(`WARNING: ${object} ${text}`)

    const found = expect.objectContaining({
      check,
      severity,
      evidence: expect.stringContaining(text),
    })
    const lint = JSON.parse((await user(`lint --check ${check} --json`)).stdout)
    expect(lint.findings).toEqual([expect.objectContaining({object})])
    expect(lint.findings).toEqual([found])
    const doctor = JSON.parse((await system(`server doctor --check ${check} --json`)).stdout)
    const title = `${consumer ? `${consumer} of ` : ''}${stream} in account APP`
    expect(doctor.findings).toEqual([expect.objectContaining({object: title})])
    expect(doctor.findings).toEqual([found])

    const viewer = new Viewer(server.nats.inTerminal('browse', {env: {NATS_URL: app}}), {})
    viewer.press('/', stream, 'return')
    const screen = await viewer.sees(new RegExp(`❯ ${stream}`))
    expect(screen.replaceAll('\n', '')).toContain(text.slice(0, 20))
    viewer.press('q')
  },
)

test('lint reports that the account is near its limits, as server doctor does', async () => {
  const url = server.url.replace('://', '://small:p@')
  const {createStream, store} = await connectTo(url)
  await createStream('S', {storage: 'memory'})
  const small = server.nats.on(() => url)
  expect((await small('lint --check account')).stdout).toBe(
    'All is well: 1 stream, 0 consumers, 1 check\n',
  )
  await store(Array.from({length: 40}, () => ({subject: 's.x', body: Buffer.alloc(215)})))
  expect((await small('lint --check account')).stdout).toMatch(
    /^WARNING Accounts near .*\n.*\n {2}the account: memory: 9\.\d KiB of/,
  )

  await small.fails('pub s.x "{{Random 215 215}}" --jetstream --count 10', 9, 'resource limits')
  expect(await small('lint --check account')).toMatchObject({
    code: 10,
    stdout: expect.stringMatching(/^CRITICAL .*new messages are refused/s),
  })
})
