import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

/** An interest stream with the consumer APP, a source and a mirror. */
async function startWithCopies() {
  const {url, nats} = await startServer({jetstream: true})
  const client = await connectTo(url)
  const {api, createStream} = client
  await createStream('EVENTS', {retention: 'interest'})
  await api('CONSUMER.CREATE.EVENTS.APP', {
    stream_name: 'EVENTS',
    config: {durable_name: 'APP', ack_policy: 'explicit'},
  })
  await createStream('SOURCE', {sources: [{name: 'EVENTS'}]})
  await createStream('MIRROR', {subjects: undefined, mirror: {name: 'EVENTS'}})

  const list = async (): Promise<string[]> => (await api('CONSUMER.NAMES.EVENTS')).consumers
  await until(async () => (await list()).length === 3)
  const [, mirror, source] = (await list()).sort() as [string, string, string]
  const consumer = (verb: string, ...words: string[]) =>
    nats(['consumer', verb, 'EVENTS', ...words])
  return {...client, consumer, list, mirror, source}
}

const NOTICE = 'Patterns skip the consumers of sources and mirrors'

test('patterns skip the consumers of sources and mirrors, which keep copying', async () => {
  const {api, storeNumbers, consumer, list, mirror, source} = await startWithCopies()
  for (const [verb, ...rest] of [['pause', '1h'], ['resume'], ['rm']]) {
    const {stdout, stderr, code} = await consumer(verb!, '?*', ...rest, '--force', '--json')
    expect(code).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject([{consumer: 'APP'}])
    expect(stderr).toContain(`${NOTICE}: ${mirror}, ${source}\n`)
  }
  expect(await list()).toEqual([mirror, source])

  const none = await consumer('rm', '?*', '--force')
  expect(none).toMatchObject({code: 3, stderr: expect.stringContaining(NOTICE)})

  await storeNumbers('events.login', 5)
  for (const copy of ['SOURCE', 'MIRROR']) {
    await until(async () => (await api(`STREAM.INFO.${copy}`)).state.messages === 5)
  }
})

test('an exact name selects the consumer of a copy, also beside a pattern', async () => {
  const {consumer, mirror, source} = await startWithCopies()
  const other = await consumer('rm', 'A*', '--dry-run')
  expect(other).toMatchObject({code: 10, stderr: expect.not.stringContaining(NOTICE)})

  const both = await consumer('rm', '?*', source, '--force', '--json')
  expect(both).toMatchObject({code: 0, stderr: expect.stringContaining(`${NOTICE}: ${mirror}\n`)})
  expect(JSON.parse(both.stdout)).toMatchObject([{consumer: 'APP'}, {consumer: source}])

  const alone = await consumer('rm', mirror, '--force')
  expect(alone.code).toBe(0)
  expect(alone.stderr).toContain(`Deleted Consumer EVENTS > ${mirror}`)
})

test('consumer find does not list the consumers of copies as idle', async () => {
  const {consumer, mirror, source} = await startWithCopies()
  expect(await consumer('find', '--idle=1ms')).toMatchObject({stdout: 'APP\n', stderr: '', code: 0})

  const all = `APP\n${mirror}\n${source}\n`
  expect((await consumer('find', '--idle=1h', '--invert')).stdout).toBe(all)
  expect((await consumer('find', '--expression', 'state.num_pending == 0')).stdout).toBe(all)
})
