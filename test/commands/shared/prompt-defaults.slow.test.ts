import {describe, expect, test} from 'vitest'
import type {Nats} from '#support/run/cli.ts'
import {plain} from '#support/run/typing.ts'
import {startServer} from '#support/servers/server.ts'

const ENTER = '\r'
const UP = '\u001b[A'
const LINEAR = {'Add a Retry Backoff': `y${ENTER}`}

const ACCOUNT = `
  accounts: {A: {
    users: [{user: a, password: a}]
    jetstream: {max_file: 10485760, max_ack_pending: 300, max_bytes_required: true}
  }}
  no_auth_user: a`

/**
 * Runs an `add` command in a terminal. Prompts without keys in `answers` get Enter.
 *
 * @returns the lines of the answered prompts, and the equivalent command without `nats`
 */
async function add(nats: Nats, line: string, answers: {[question: string]: string} = {}) {
  const running = nats.inTerminal(line, {cols: 200})
  const lastLine = /^\? (?:\[.*?\] )?(.*)|Equivalent command|error:/m
  const listAnswered = (text: string) => plain(text).match(/✔ .*/g) ?? []
  const findNext = (text: string) => lastLine.exec(plain(text).split(/✔ .*/).at(-1)!)

  for (let count = 0; ; count++) {
    await running.waitFor(
      'stdout',
      (text) => listAnswered(text).length === count && findNext(text) !== null,
    )
    const [, question] = findNext(running.stdout())!
    if (question === undefined) break
    const given = Object.entries(answers).find(([start]) => question.startsWith(start))
    running.write(given?.[1] ?? ENTER)
  }

  const {code, stdout} = await running.done
  expect(code, plain(stdout)).toBe(0)
  const [, command] = /Equivalent command:\r\nnats (.*)\r\n.* was created\r\n$/.exec(plain(stdout))!
  return {answered: listAnswered(stdout).join('\n'), command: command!}
}

/** Like `add`, and checks that the equivalent command creates the same configuration. */
async function addTwice(nats: Nats, line: string, answers?: {[question: string]: string}) {
  const {answered, command} = await add(nats, line, answers)
  const object = command.replace(/ --.*/, '')
  const {config} = await nats.json(object.replace(' add ', ' info '))
  expect((await nats(`${object.replace(' add ', ' rm ')} --force`)).code).toBe(0)
  expect((await nats.json(command)).config).toEqual(config)
  return {answered, command, config}
}

describe.each(['2.9', '2.10', 'newest'] as const)('on server %s', async (version) => {
  const {nats} = await startServer({jetstream: true, version})
  await nats.each(['stream add S --subjects s.* --defaults'])

  test('a pull consumer gets the offered values', async () => {
    const {answered, command, config} = await addTwice(nats, 'consumer add S PULL')
    expect(answered).toContain(`msg sequence) ${config.deliver_policy}`)
    expect(answered).toContain(`Acknowledgment policy ${config.ack_policy}`)
    expect(answered).toContain(`Replay policy ${config.replay_policy}`)
    expect(answered).toContain(`Acknowledgments Pending ${config.max_ack_pending}`)
    expect(answered).toContain(`Allowed Deliveries ${config.max_deliver}`)
    expect(command).toBe('consumer add S PULL --pull --defaults')
  })

  test('a consumer with a backoff gets the offered deliveries, and keeps its flags', async () => {
    const {answered, command, config} = await addTwice(
      nats,
      'consumer add S RETRY --pull --backoff-min 5s',
      LINEAR,
    )
    expect(answered).toContain('Allowed Deliveries 21')
    expect(config).toMatchObject({max_deliver: 21, ack_wait: 5e9})
    expect(command).toContain('--backoff-min 5s')
  })

  test('the equivalent command has all answers and flags of a push consumer', async () => {
    const line = 'consumer add S --wait 1m --description "it is"'
    const {config} = await addTwice(nats, line, {
      'Consumer name': `PUSH${ENTER}`,
      'Delivery target': `out${ENTER}`,
      'Start policy': `new${ENTER}`,
      'Acknowledgment policy': UP + ENTER,
      'Filter Stream': `s.*${ENTER}`,
      'Maximum Acknowledgments': `-1${ENTER}`,
      'Idle Heartbeat': `5s${ENTER}`,
      'Enable Flow Control': `y${ENTER}`,
      'Deliver headers only': `y${ENTER}`,
      'Maximum Allowed': `7${ENTER}`,
    })
    expect(config).toMatchObject({
      deliver_policy: 'new',
      ack_policy: 'all',
      max_ack_pending: -1,
      flow_control: true,
      max_deliver: 7,
    })
  })

  test('a stream with only sources gets the offered duplicate window', async () => {
    const {answered, config} = await addTwice(nats, 'stream add COPY --source S')
    const [offered, window] = version === 'newest' ? ['0s', 0] : ['2m0s', 120e9]
    expect(answered).toContain(`time window ${offered}`)
    expect(config.duplicate_window ?? 0).toBe(window)
  })

  test('the offered values are within the limits of the account', async () => {
    const {nats} = await startServer({jetstream: true, version, config: ACCOUNT})
    const stream = await addTwice(nats, 'stream add S --subjects s')
    expect(stream.answered).toContain('Total Stream Size, -1 for no limit 5242880')
    expect(stream.config.max_bytes).toBe(5_242_880)

    const consumer = await addTwice(nats, 'consumer add S C --pull')
    expect(consumer.answered).toContain('Acknowledgments Pending 300')
    expect(consumer.config.max_ack_pending).toBe(300)
  })
})

describe('with settings of newer servers', async () => {
  const {nats} = await startServer({jetstream: true})
  await nats.each(['stream add S --subjects s --limit-consumer-max-pending 5000 --defaults'])

  test('the limit of the stream is offered', async () => {
    const {answered, config} = await addTwice(nats, 'consumer add S A --pull')
    expect(answered).toContain('Acknowledgments Pending 5000')
    expect(config.max_ack_pending).toBe(5000)
  })

  test('the equivalent command keeps a value that is the default elsewhere', async () => {
    const answers = {'Maximum Acknowledgments': `1000${ENTER}`}
    const {command} = await addTwice(
      nats,
      'consumer add S B --pull --ephemeral --inactive-threshold 1h',
      answers,
    )
    expect(command).toContain('--max-pending 1000')
  })

  test('nothing is asked that the server decides', async () => {
    const consumer = await addTwice(nats, 'consumer add S C --target out --ack flow_control')
    expect(consumer.answered).not.toMatch(/Heartbeat|Flow Control/)
    expect(consumer.config.flow_control).toBe(true)

    const stream = await addTwice(nats, 'stream add T --subjects t --allow-schedules')
    expect(stream.answered).not.toContain('Roll-ups')
    expect(stream.config.allow_rollup_hdrs).toBe(true)
  })

  test('no equivalent command is printed if nothing was asked', async () => {
    const {stdout, code} = await nats.inTerminal('consumer add S D --pull --defaults').done
    expect(stdout).not.toContain('Equivalent command')
    expect(code).toBe(0)
  })
})
