import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {freePorts, startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})

/** Runs a line of the old form. Returns the command that it shows, and its result. */
async function run(line: string) {
  const {stdout, stderr, code} = await nats(`${line} --json`)
  expect({code, stderr}).toEqual({
    code: 0,
    stderr: expect.stringMatching(/^nats: this form is deprecated; running: nats bench /),
  })
  return {
    shown: stderr.split('\n', 1)[0]!.replace(/.*running: nats bench /, ''),
    result: JSON.parse(stdout),
  }
}

test('the old form runs the equivalent command, and shows it', async () => {
  const both = await run('bench old.a --pub 2 --sub 2 --msgs 1000 --size 64 -f')
  expect(both.shown).toBe('pubsub old.a --clients 2 --subscribers 2 --msgs 1000 --size 64 --force')
  expect(both.result).toMatchObject({
    plan: {kind: 'pubsub', subject: 'old.a', clients: 2, subscribers: 2, messages: 1000, size: 64},
    runs: [{messages: 2000, lost: 0}],
  })

  const stored = await run(
    'bench --js old.js --pub 1 --msgs 1e2 --syncpub --storage memory --no-progress',
  )
  expect(stored.shown).toBe(
    'js pub sync old.js --clients 1 --create --msgs 1e2 --storage memory --no-progress',
  )
  expect(stored.result).toMatchObject({
    plan: {stream: {name: 'benchstream', create: true, storage: 'memory'}},
  })
  expect(await nats.json('stream info benchstream')).toMatchObject({
    config: {subjects: ['old.js'], storage: 'memory'},
    state: {messages: 100},
  })
})

test('accepts all flags of the old form', async () => {
  const csv = join(temporaryFolder(), 'old.csv')
  const responder = nats.start('bench old.request --sub 1 --reply --subsleep 1ms')
  while ((await nats('bench old.request --pub 1 --request --msgs 5')).code !== 0);
  responder.kill('SIGINT')
  expect((await responder.done).code).toBe(0)

  const stored =
    '--storage memory --replicas 1 --maxbytes 1MB --dedup --dedupwindow 1m --stream benchstream'
  for (const line of [
    `old.core --pub 1 --sub 1 --msgs 10 --size 16 --pubsleep 1ms --no-progress --csv ${csv}`,
    'old.core --pub 1 --msgs 10 --multisubject --multisubjectmax 5',
    `old.js --js --pub 1 --msgs 100 --purge --pubbatch 10 ${stored} --jstimeout 5s --nodelete --nopurge`,
    'old.js --js --sub 1 --msgs 100',
    'old.js --js --sub 1 --msgs 100 --pull --pullbatch 10 --ack',
    'old.js --js --sub 1 --msgs 10 --push --consumerbatch 10 --subsleep 1ms --no-ack',
    'old.kv --kv --pub 1 --msgs 10 --bucket OLD --history 2',
    'old.kv --kv --sub 1 --msgs 10 --bucket OLD',
  ]) {
    await run(`bench ${line}`)
  }

  await nats('consumer add benchstream OLD --pull --defaults')
  const existing = await run('bench old.js --js --sub 1 --pull --consumer OLD --msgs 100')
  expect(existing.result).toMatchObject({runs: [{messages: 100}]})
})

test('the shown command does the same', async () => {
  const {shown} = await run(
    'bench old.again --pub 3 --msgs 1000 --multisubject --multisubjectmax 10',
  )
  const {stdout} = await nats(`bench ${shown} --json`)
  expect(JSON.parse(stdout)).toMatchObject({
    plan: {subjects: 10, clients: 3},
    runs: [{messages: 1000}],
  })
})

test('global flags work at any position, and are not shown', async () => {
  const words = [
    '--server',
    url,
    'bench',
    '--no-context',
    'old.a',
    '--pub',
    '1',
    '--msgs',
    '10',
    '--timeout',
    '9s',
    '-j',
  ]

  const [port] = await freePorts(1)
  const {stderr, stdout, code} = await nats(words, {env: {NATS_URL: `nats://127.0.0.1:${port}`}})
  expect({stderr, code}).toEqual({
    stderr: expect.stringMatching(
      /^nats: this form is deprecated; running: nats bench pub old.a --clients 1 --msgs 10\n/,
    ),
    code: 0,
  })
  expect(JSON.parse(stdout)).toMatchObject({runs: [{messages: 10}]})
})

test('unsupported flags are a usage error', async () => {
  const {stderr, stdout, code} = await nats('bench old.a --pub 1 --retries 3')
  expect({stderr, stdout, code}).toEqual({
    stderr:
      'nats: error: --retries is no longer supported\nnats: hint: omit it: temporary failures are always retried\n',
    stdout: '',
    code: 2,
  })
})

test('without its flags, the old form is not recognized', async () => {
  await nats.fails(
    'bench runn',
    2,
    'unknown command "bench runn"\nnats: hint: did you mean: nats bench run?',
  )
  await nats.fails('bench --msgs 5', 2, "unknown flag '--msgs' before a command of bench")

  const help = await nats('bench')
  expect(help).toMatchObject({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining('nats bench COMMAND'),
  })
  expect((await nats('bench old.a --pub 1 --help')).stdout).toBe(help.stderr)
})
