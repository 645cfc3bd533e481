import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const client = await connectTo(server.url)
let streams = 0

/** Creates a stream with 20 jobs and the consumer C, which delivers each once. */
async function prepare(config: object = {}) {
  const stream = `S${++streams}`
  await client.createStream(stream)
  await client.storeNumbers(`s${streams}.a`, 20)
  await client.api(`CONSUMER.DURABLE.CREATE.${stream}.C`, {
    stream_name: stream,
    config: {durable_name: 'C', ack_policy: 'explicit', max_deliver: 1, ...config},
  })
  const countPending = async () => (await client.api(`CONSUMER.INFO.${stream}.C`)).num_pending
  return {stream, countPending}
}

test.each([
  [{}, 'redelivery in 1s'],
  [{backoff: [2e9, 9e9]}, 'it will be redelivered'],
])('a worker announces a delay only if it knows it: %j', async (config, announced) => {
  const {stream} = await prepare({max_deliver: 3, ...config})
  await nats.fails(`consumer next ${stream} C --command false --nak-delay 1s`, 9, announced)
})

describe('a program of --command whose reader has exited', () => {
  /** Writes until that fails, which the first job does as well. */
  const write = 'trap "" PIPE; while echo job 2>/dev/null; do :; done'

  test.each([
    ['dies of SIGPIPE', 'exec yes'],
    ['exits with 141, like a shell', 'yes; exit $?'],
    ['exits with 120, like Python', `${write}; exit 120`],
  ])('stops the worker if it %s', async (_, script) => {
    const {stream, countPending} = await prepare()
    const {stderr} = await nats.shell(
      `nats consumer next ${stream} C --count 20 --command "$COMMAND" | head -1`,
      {env: {COMMAND: `sh -c '${script}'`}},
    )
    expect(stderr).toContain('the pipe for the output of sh was closed')
    expect(await countPending()).toBe(19)
  })

  test('is an ordinary failure if that was a pipe of its own', async () => {
    const {stream, countPending} = await prepare()
    const {stdout} = await nats.shell(
      `nats consumer next ${stream} C --count 2 --command "sh -c 'exit 141'" > out 2>&1; cat out`,
      {cwd: temporaryFolder()},
    )
    expect(stdout).toContain('failed for 2 of 2 messages')
    expect(await countPending()).toBe(18)
  })
})

describe('--count on a push consumer', () => {
  test('is refused if the program would never get the other messages', async () => {
    const {stream, countPending} = await prepare({deliver_subject: 'push.once'})
    const line = `sub --stream ${stream} --durable C --command cat --count 1`
    await nats.fails(line, 2, 'never delivers them again')
    expect(await countPending()).toBe(20)
  })

  test.each(['--command cat', '--raw'])('warns about the deliveries, with %s', async (flags) => {
    const {stream} = await prepare({deliver_subject: `push.${streams}`, max_deliver: 3})
    const {code, stderr} = await nats(`sub --stream ${stream} --durable C --count 1 ${flags}`)
    expect(stderr).toMatch(/WARNING: .* each one counts as a delivery attempt \(max deliver is 3\)/)
    expect(code).toBe(0)
  })
})

test('consumer next --command refuses --count 0', async () => {
  await nats.fails(
    'consumer next S C --count 0 --command cat',
    2,
    '--count 0 cannot be used with --command',
  )
})

test.each(['2.10', 'newest'] as const)(
  'sub --ack succeeds on server %s if the consumer needs no acknowledgements',
  async (version) => {
    const own = await startServer({jetstream: true, version})
    await own.nats.each([
      'stream add S --subjects s --defaults',
      'pub -J s one',
      'consumer add S C --target out --ack none --defaults',
    ])
    expect(await own.nats('sub out --ack --count 1 --raw')).toMatchObject({
      code: 0,
      stdout: 'one\n',
      stderr: '',
    })
  },
)
