import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats as unconnected} from '#support/run/cli.ts'
import {createGate} from '#support/run/gate.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const client = await connectTo(server.url)
let streams = 0

/** Creates a stream with the messages 0, 1, … and the consumer C. */
async function prepare(messages: number, config: object = {}) {
  const stream = `S${++streams}`
  const subject = `s${streams}.a`
  await client.api(`STREAM.CREATE.${stream}`, {
    name: stream,
    subjects: [subject],
    allow_direct: true,
  })
  if (messages > 0) await client.storeNumbers(subject, messages)
  await client.api(`CONSUMER.DURABLE.CREATE.${stream}.C`, {
    stream_name: stream,
    config: {durable_name: 'C', ack_policy: 'explicit', ...config},
  })
  return {stream, subject, info: () => client.api(`CONSUMER.INFO.${stream}.C`)}
}

describe.each([
  ['Core', 'SUBJECT'],
  ['a filter', 'SUBJECT --expression size>0'],
  ['a stream', 'SUBJECT --new'],
  ['direct gets', 'SUBJECT --new --direct'],
  ['the last messages', 'SUBJECT --last-per-subject'],
  ['a durable', '--stream STREAM --durable C'],
])('--expect with %s', (_, mode) => {
  async function start(afterPublishing: string, ...flags: string[]) {
    const {stream, subject} = await prepare(0)
    const words = mode.replace('STREAM', stream).replace('SUBJECT', subject).split(' ')
    const trigger = `echo noise && nats pub ${subject} hello -J && ${afterPublishing}`
    return nats.startShell(
      `nats sub '${[...words, '--raw', '--trigger', trigger, ...flags].join("' '")}'`,
    )
  }

  test('ends with the message of the trigger', async () => {
    const running = await start('true', '--expect', '1', '--wait', '1m')
    const result = await running.done
    expect(result).toMatchObject({code: 0, stdout: 'hello\n'})
    expect(result.stderr).toContain('noise')
  })

  test('fails if there are too few', async () => {
    const gate = createGate()
    const running = await start(gate.wait, '--expect', '2', '--wait', '50ms')
    await running.waitFor('stdout', /hello/)
    gate.open()

    const result = await running.done
    expect(result.stderr).toContain('expected 2 messages, received 1')
    expect(result.code).toBe(6)
  })
})

describe('--expect', () => {
  test('fails after --timeout, at the end of a stream, and with NATS_COMPAT=go', async () => {
    const {stream} = await prepare(2)
    await nats.fails('sub none --expect 1 --timeout 1s', 6, 'received 0')
    await nats.fails(`sub --stream ${stream} -T --expect 1 --expression size>9`, 6, 'received 0')
    await nats.fails('sub none --expect 1 --wait 50ms', 1, 'received 0', {env: {NATS_COMPAT: 'go'}})
  })

  test('fails if it is interrupted', async () => {
    const running = nats.start('sub none --expect 1 --wait 1m')
    await expect.poll(running.stderr.bind(running)).toContain('Subscribing')
    running.kill()
    expect((await running.done).code).toBe(130)
  })

  test('fails if the reader of stdout exits early', async () => {
    const {stream} = await prepare(1)
    const {stdout} = await nats.shell(
      `nats sub --stream ${stream} --expect 2 --wait 200ms | true; echo \${PIPESTATUS[0]}`,
    )
    expect(stdout).toBe('6\n')
  })

  test('refuses numbers that make no test', async () => {
    await nats.fails('sub a --expect 0', 2, 'at least 1')
    await nats.fails('sub a --expect 2 --count 1', 2, 'must not be less than')
  })
})

describe('--trigger', () => {
  test('fails the command, also after the messages have arrived', async () => {
    await nats.fails(['sub', 'a', '--trigger', 'exit 3'], 1, '--trigger failed: exit status 3')
    const late = await nats.shell(`nats sub a --expect 1 --trigger 'nats pub a 1; exit 4'`)
    expect(late.stderr).toContain('--trigger failed: exit status 4')
    expect(late.code).toBe(1)
  })

  test('uses the context and the flags of the command', async () => {
    const other = await startServer()
    const result = await unconnected.shell(
      `unset NATS_URL
      nats context add other --server ${other.url} --select > /dev/null
      nats context add mine --server ${server.url} > /dev/null
      nats sub a --expect 1 --context mine --trigger 'nats pub a 1' --raw &&
      nats sub 'my.>' --expect 1 --no-context -s ${server.url} --inbox-prefix my --raw \\
        --trigger 'nats stream ls' > /dev/null`,
      {home: temporaryFolder()},
    )
    expect(result).toMatchObject({code: 0, stdout: '1\n'})
  })
})

describe.each([
  ['consumer next', 'consumer next STREAM C', {}],
  ['a pull durable', 'sub --stream STREAM --durable C', {}],
  ['a push durable', 'sub --stream STREAM --durable C', {deliver_subject: 'push'}],
])('--command with %s', (_, line, kind) => {
  async function prepareCommand(messages: number, config: object = {}) {
    const target = 'deliver_subject' in kind ? {deliver_subject: `push.${streams}`} : {}
    const {stream, info} = await prepare(messages, {...target, ...config})
    const words = (script: string, ...flags: string[]) => [
      ...line.replace('STREAM', stream).split(' '),
      '--command',
      `sh -c '${script}'`,
      ...flags,
    ]
    return {stream, words, info}
  }

  test('acknowledges, terminates or redelivers by the exit code', async () => {
    const {words, info} = await prepareCommand(3)
    const script =
      'id=$(cat).$NATS_REQUEST_DELIVERIES; echo $id; case $id in 1.1) exit 65;; 2.1) exit 1;; esac'
    const result = await nats(words(script, '--count', '4', '--nak-delay', '100ms'))
    expect(result).toMatchObject({code: 9, stdout: '0.1\n1.1\n2.1\n2.2\n'})
    expect(await info()).toMatchObject({num_pending: 0, num_ack_pending: 0})
  })

  test('keeps messages from being redelivered while the program runs', async () => {
    const {stream, words, info} = await prepareCommand(2, {ack_wait: 300e9})
    const {messages} = await client.listen(`$JS.ACK.${stream}.>`)
    const gate = createGate()
    const running = nats.start(words(gate.wait, '--count', '2'))

    // Also a message that still waits for the program is reported as in progress.
    await until(async () => {
      const reports = messages.filter((message) => message.string() === '+WPI')
      const reported = new Set(reports.map(({subject}) => subject)).size
      return reported > 0 && reported === (await info()).num_ack_pending
    })
    gate.open()
    expect((await running.done).code).toBe(0)
    expect(await info()).toMatchObject({delivered: {consumer_seq: 2}, num_ack_pending: 0})
  })

  test('acknowledges nothing if the program cannot start', async () => {
    const {words, info} = await prepareCommand(2)
    await nats.fails(words('').with(-1, 'no-such-program'), 1, 'cannot start no-such-program')
    expect(await info()).toMatchObject({ack_floor: {stream_seq: 0}})
  })

  test.each(['exit 0', ''])(
    'acknowledges nothing if interrupted, with the trap "%s"',
    async (trap) => {
      const {words, info} = await prepareCommand(1)
      const running = nats.start(words(`trap "${trap}" TERM; echo started; sleep 60 & wait`))
      await running.waitFor('stdout', /started/)
      running.kill()
      expect((await running.done).code).toBe(130)
      expect(await info()).toMatchObject({num_ack_pending: 1})
    },
  )

  test('refuses templates, and consumers that would lose failed messages', async () => {
    const {words, info} = await prepareCommand(1, {ack_policy: 'all'})
    await nats.fails(words('echo {{Request}}'), 2, 'is never inserted into a command line')
    await nats.fails(words('true'), 2, 'would lose failed messages')
    expect(await info()).toMatchObject({num_pending: 1})
  })
})

describe('a threshold of 0', () => {
  test('names the form that waits for unacknowledged messages too', async () => {
    const {stream} = await prepare(1)
    const check = `server check consumer --stream ${stream} --consumer C --wait 100ms`
    const {code, stderr} = await nats(`${check} --unprocessed-critical 0`)
    const [, advice] = /drained consumer, use (.*)/.exec(stderr) ?? []
    expect(code).toBe(0)
    expect((await nats(`${check} ${advice}`)).code).toBe(2)

    await nats(`consumer next ${stream} C --command false --nak-delay 50ms`)
    expect((await nats(`${check} ${advice}`)).code).toBe(2)
    await nats(`consumer next ${stream} C --command true`)
    expect(await nats(`${check} ${advice}`)).toMatchObject({code: 0, stderr: ''})
  })

  test('warns for other thresholds and in files, but not for -1 or in place of a default', async () => {
    const {stream} = await prepare(1)
    const warnings = async (flags: string) => (await nats(`server check ${flags}`)).stderr
    const consumer = `consumer --stream ${stream} --consumer C`
    expect(await warnings('connection --rtt-warn 0s --wait 1m')).toContain('a duration above 0')
    expect(await warnings(`${consumer} --redelivery-critical 0`)).toContain('critical 1')
    expect(await warnings(`${consumer} --redelivery-critical=-1`)).toBe('')
    expect(await warnings('jetstream --mem-warn 0')).toBe('')

    const properties = {stream, consumer: 'C', 'unprocessed-critical': 0}
    const file = JSON.stringify({checks: [{name: 'jobs', kind: 'consumer', properties}]})
    const {stderr} = await nats.shell(
      `echo '${file}' > checks.yaml; nats server check all --config checks.yaml`,
      {cwd: temporaryFolder()},
    )
    expect(stderr).toContain('check jobs: --unprocessed-critical 0 turns this threshold off')
  })
})
