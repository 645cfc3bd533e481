import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

// Simulates a cluster with a stream and consumers whose servers are all down.

const offline = (kind: string, code: number) => ({
  error: {code: 500, err_code: code, description: `${kind} is offline`},
})
const consumer = (name: string) => ({
  stream_name: '',
  name: '',
  config: {name, durable_name: name},
  cluster: {name: 'C', replicas: [{name: 'N1', current: false, offline: true, active: 0}]},
})
const ANSWERS: {[subject: string]: object} = {
  'STREAM.INFO.GONE': offline('stream', 10118),
  'STREAM.DELETE.GONE': {success: true},
  'STREAM.INFO.S': {config: {name: 'S'}, state: {}},
  'CONSUMER.INFO.S.K1': offline('consumer', 10119),
  'CONSUMER.NAMES.S': {total: 2, limit: 1024, offset: 0, consumers: ['K1', 'K2']},
  'CONSUMER.LIST.S': {
    total: 2,
    limit: 256,
    offset: 0,
    consumers: [consumer('K1'), consumer('K2')],
    missing: ['K1', 'K2'],
  },
}

const {url, nats} = await startServer()
const {nc} = await connectTo(url)
nc.subscribe('api.>', {
  callback(_error, request) {
    request.respond(JSON.stringify(ANSWERS[request.subject.slice('api.'.length)] ?? {}))
  },
})
const run = (line: string) => nats(`${line} --js-api-prefix api`)

test('consumer ls --unhealthy names each consumer that is offline', async () => {
  const {stdout, stderr, code} = await run('consumer ls S --unhealthy --names')
  expect({stdout, code}).toEqual({stdout: 'K1\nK2\n', code: 9})
  expect(stderr).toContain('S > K1 cannot be reached')
})

test('errors name the stream or consumer that is offline', async () => {
  expect(await run('stream info GONE')).toMatchObject({
    stderr: expect.stringMatching(
      /stream is offline \(10118\): GONE\n.*wait for them or start them.*: nats server doctor\n/,
    ),
  })
  expect(await run('consumer info S K1')).toMatchObject({
    stderr: expect.stringMatching(
      /consumer is offline \(10119\): S > K1\n.*: nats server doctor\n/,
    ),
  })
})

test('a stream or consumer that is offline can be deleted', async () => {
  expect(await run('consumer rm S K1')).toMatchObject({
    stderr: expect.stringContaining('Really delete Consumer S > K1 (offline, position unknown)?'),
  })
  expect(await run('stream rm GONE')).toMatchObject({
    stderr: expect.stringContaining('] Really delete Stream GONE (offline, content unknown)?"'),
  })
  expect(await run('stream rm GONE --dry-run')).toMatchObject({
    stdout: 'Would delete Stream GONE (offline, content unknown)\n',
    code: 10,
  })
  expect(await run('stream rm GONE --force')).toMatchObject({code: 0})
})
