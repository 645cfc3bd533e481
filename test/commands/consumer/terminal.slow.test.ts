import {describe, expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const ENTER = '\r'
const DOWN = '\u001b[B'
const open = (args: string[], cols = 120, rows = 24) =>
  nats.inTerminal(['consumer', ...args], {cols, rows, env: {NO_COLOR: '1'}})
const configOf = async (name: string) => (await client.api(`CONSUMER.INFO.ORDERS.${name}`)).config

/** Runs a command in a terminal, waits for each question in turn, and types its answer. */
async function answer(args: string[], dialogue: [question: RegExp, keys: string][]) {
  const terminal = open(args)
  let seen = 0
  for (const [question, keys] of dialogue) {
    await terminal.waitFor('stdout', (text) => question.test(text.slice(seen)))
    seen = terminal.stdout().length
    terminal.write(keys)
  }

  return terminal.done
}

const {url, nats} = await startServer({jetstream: true})
const client = await connectTo(url)
await client.createStream('ORDERS')
await client.createStream('KV_BUCKET')
await client.createStream('EMPTY')
describe('consumer add asks', () => {
  test('for all settings of a pull consumer, in order', async () => {
    const {code, stdout} = await answer(
      ['add'],
      [
        [/Select a Stream/, 'ORDERS'],
        [/❯ ORDERS/, ENTER],
        [/Consumer name/, `WC1${ENTER}`],
        [/Delivery target \(empty for Pull Consumers\)/, ENTER],
        [/Start policy \(all, new, last, subject, 1h, msg sequence\)/, ENTER],
        [/Acknowledgment policy.*Acknowledge each message/s, ENTER],
        [/Replay policy/, ENTER],
        [/Filter Stream by subjects \(blank for all\)/, `orders.a,orders.b${ENTER}`],
        [/Maximum Acknowledgments Pending/, `50${ENTER}`],
        [/Deliver headers only without bodies/, `?${ENTER}`],
        [/--headers-only: .*Deliver headers only without bodies/s, ENTER],
        [/Add a Retry Backoff Policy/, `y${ENTER}`],
        [/Backoff policy/, ENTER],
        [/Minimum retry time/, `1s${ENTER}`],
        [/Maximum retry time/, `10s${ENTER}`],
        [/Number of steps/, `3${ENTER}`],
        [/Maximum Allowed Deliveries/, ENTER],
      ],
    )
    expect(code).toBe(0)
    expect(stdout).not.toContain('KV_BUCKET')

    expect(await configOf('WC1')).toMatchObject({
      durable_name: 'WC1',
      deliver_policy: 'all',
      ack_policy: 'explicit',
      max_deliver: 4,
      max_ack_pending: 50,
      filter_subjects: ['orders.a', 'orders.b'],
      backoff: [1e9, 4e9, 7e9],
    })
  })

  test('for the settings of a push consumer', async () => {
    const {code} = await answer(
      ['add', 'ORDERS', 'WC2'],
      [
        [/Delivery target/, `push.target${ENTER}`],
        [/Delivery Queue Group/, ENTER],
        [/Start policy/, `5${ENTER}`],
        [/Acknowledgment policy.*Deliver each message once/s, ENTER],
        [/Replay policy/, DOWN + ENTER],
        [/Filter Stream by subjects/, ENTER],
        [/Idle Heartbeat/, `5s${ENTER}`],
        [/Enable Flow Control/, `y${ENTER}`],
        [/Deliver headers only/, ENTER],
      ],
    )
    expect(code).toBe(0)

    expect(await configOf('WC2')).toMatchObject({
      deliver_subject: 'push.target',
      opt_start_seq: 5,
      ack_policy: 'none',
      replay_policy: 'original',
      idle_heartbeat: 5e9,
      flow_control: true,
    })
  })

  test('only for settings not given as flags, and again after an invalid answer', async () => {
    const {code} = await answer(
      [
        'add',
        'ORDERS',
        'WC3',
        '--pull',
        '--ack',
        'none',
        '--replay',
        'instant',
        '--filter',
        'orders.x',
      ],
      [
        [/Start policy/, `soon${ENTER}`],
        [/"soon" is not a valid start position/, `\b\b\b\blast${ENTER}`],
        [/Deliver headers only/, ENTER],
      ],
    )
    expect(code).toBe(0)
    expect(await configOf('WC3')).toMatchObject({deliver_policy: 'last', ack_policy: 'none'})
  })
})

describe('at a terminal', () => {
  test('a list of consumers is offered if none is named', async () => {
    const {stdout, code} = await answer(
      ['info', 'ORDERS'],
      [
        [/Select a Consumer[\s\S]*WC1[\s\S]*WC2/, 'WC2'],
        [/❯ WC2/, ENTER],
      ],
    )
    expect(stdout).toContain('Information for Consumer ORDERS > WC2')
    expect(code).toBe(0)
  })

  test('no list is offered for a name that does not exist, or if the stream has no consumers', async () => {
    const unknown = await open(['info', 'ORDERS', 'NONE']).done
    expect(unknown.stdout).toContain('consumer not found (10014)')
    expect(unknown.code).toBe(3)
    const none = await open(['info', 'EMPTY']).done
    expect(none.stdout).toContain('there are no consumers')
    expect(none.code).toBe(3)
  })

  test('the answer "no" changes nothing, and the exit code is 1', async () => {
    const edited = await answer(
      ['edit', 'ORDERS', 'WC1', '--max-deliver', '9'],
      [[/Really edit Consumer/, `n${ENTER}`]],
    )
    expect(edited.stdout).toContain('+ max_deliver: 9')
    expect(edited.code).toBe(1)

    const removed = await answer(
      ['rm', 'ORDERS', 'WC1'],
      [[/Really delete Consumer ORDERS > WC1/, ENTER]],
    )
    expect(removed.code).toBe(1)
    expect(await configOf('WC1')).toMatchObject({max_deliver: 4})
  })

  test('pause asks for the end time and for confirmation', async () => {
    const {code, stdout} = await answer(
      ['pause', 'ORDERS', 'WC3'],
      [
        [/Pause until \(time or duration\)/, `2h${ENTER}`],
        [/Really pause Consumer ORDERS > WC3 until/, `y${ENTER}`],
      ],
    )
    expect(stdout).toMatch(/Paused ORDERS > WC3 until .* \((2h0m0s|1h59m59s)\)/)
    expect(code).toBe(0)
  })

  test('tables fit into 80 columns', async () => {
    for (const command of ['ls', 'report']) {
      const {stdout} = await open([command, 'ORDERS'], 80).done
      const lines = stdout.split('\r\n').filter((line) => /[│╭]/.test(line))
      expect(lines.length).toBeGreaterThan(5)
      expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(80)
      expect(stdout).toContain('Unprocessed')
    }
  })

  test('graph draws the state of a consumer until Ctrl+C is pressed', async () => {
    const terminal = open(['graph', 'ORDERS', 'WC1'], 80, 30)
    await terminal.waitFor('stdout', /Consumer Statistics for ORDERS > WC1/)
    await client.storeNumbers('orders.a', 300)

    // The axis of the graph ends at 400, because 300 messages are pending.
    await terminal.waitFor('stdout', /400\.00 ┤[\s\S]*Messages Pending\r/)
    terminal.write('\u0003')
    const {code, stdout} = await terminal.done
    expect(code).toBe(130)

    for (const caption of [
      'Messages Pending Acks',
      'Messages Acknowledged / second',
      'Messages Delivered / second',
    ]) {
      expect(stdout).toContain(caption)
    }

    const frame = stdout.slice(stdout.lastIndexOf('\u001b[H')).split('\r\n')
    expect(frame.length).toBeLessThanOrEqual(30)
  })
})
