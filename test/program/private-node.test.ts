import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const replaceWith = (value: string) => `process.binding = process._getActiveHandles = ${value}`

// The executable ignores NODE_OPTIONS.
describe.skipIf(process.env.NATS_PROGRAM).each([
  ['are missing', replaceWith('undefined'), ''],
  ['throw', replaceWith("() => { throw new Error('not allowed') }"), ''],
  ['are deprecated', '', '--pending-deprecation --throw-deprecation'],
])('if the private functions of Node %s', (_, code, options) => {
  async function start() {
    const {nats, url} = await startServer({jetstream: true})
    const client = await connectTo(url)
    await client.createStream('JOBS')
    await client.storeNumbers('jobs.x', 20)
    const config = {durable_name: 'C', ack_policy: 'explicit'}
    await client.api('CONSUMER.DURABLE.CREATE.JOBS.C', {stream_name: 'JOBS', config})

    const preload = join(temporaryFolder(), 'preload.cjs')
    writeFileSync(preload, code)
    const env = {NODE_OPTIONS: `--require=${preload} ${options}`}
    return {nats, env, readConsumer: () => client.api('CONSUMER.INFO.JOBS.C')}
  }

  test('the shell runs its commands, and ends', async () => {
    const {nats, env} = await start()
    const stdin = 'stream ls --names\nconsumer next JOBS C --raw\nconsumer ls JOBS --names\n'
    expect(await nats('shell', {stdin, env})).toMatchObject({stdout: 'JOBS\n0\nC\n', code: 0})
  })

  test('messages that are written to a pipe are acknowledged', async () => {
    const {nats, env, readConsumer} = await start()
    const line = 'nats consumer next JOBS C --count 3 --raw | cat; exit $PIPESTATUS'
    expect(await nats.shell(line, {env})).toMatchObject({stdout: '0\n1\n2\n', stderr: '', code: 0})
    expect((await readConsumer()).ack_floor.stream_seq).toBe(3)
  })

  test('a reader that exits ends a subscription', async () => {
    const {nats, env} = await start()
    const line = 'nats sub --stream JOBS --durable C --raw | head -1; exit $PIPESTATUS'
    expect(await nats.shell(line, {env})).toMatchObject({stdout: '0\n', code: 0})
  })

  test('a reader that exits stops a worker', async () => {
    const {nats, env, readConsumer} = await start()
    const line = 'nats consumer next JOBS C --count 20 --command yes | head -1'
    const {stderr} = await nats.shell(line, {env})
    expect(stderr).toContain('the pipe for the output of yes was closed')
    expect((await readConsumer()).num_pending).toBe(19)
  })
})
