import {connect} from '@nats-io/transport-node'
import {beforeAll, describe, expect, test} from 'vitest'
import {testOnLinux} from '#support/linux.ts'
import {nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'

let url: string
beforeAll(async () => {
  url = (await startServer({jetstream: true})).url
  const nc = await connect({servers: url})
  const config = {name: 'S', subjects: ['s'], storage: 'memory'}
  await nc.request('$JS.API.STREAM.CREATE.S', JSON.stringify(config))
  for (const body of ['one', 'two']) await nc.request('s', body)
  const consumer = {stream_name: 'S', config: {durable_name: 'C', ack_policy: 'explicit'}}
  await nc.request('$JS.API.CONSUMER.CREATE.S.C', JSON.stringify(consumer))
  await nc.close()
})

// `spawn` creates a socket as stdout, which the shell shares with its commands.
describe('other programs can still write to a shared stdout after', () => {
  test.each([
    ['nats sub x --wait 100ms', ''],
    ['nats sub --stream S -T --raw', 'one\ntwo\n'],
    ['nats stream cat S --raw', 'one\ntwo\n'],
    ['nats stream grep S one --raw', 'one\n'],
    ['nats consumer next S C --raw --no-ack', 'one\n'],
  ])('%s', async (command, result) => {
    const {stdout, stderr, code} = await nats.shell(`${command} && head -c 5000000 /dev/zero`, {
      env: {NATS_URL: url},
    })
    expect(stderr).not.toContain('error')
    expect(stdout.slice(0, result.length)).toBe(result)
    expect(stdout).toHaveLength(result.length + 5_000_000)
    expect(code).toBe(0)
  })
})

testOnLinux('/dev/full', 'a full disk is an error, even for little output', async () => {
  const {stderr, code} = await nats.shell('nats stream cat S --raw > /dev/full', {
    env: {NATS_URL: url},
  })
  expect(stderr).toContain('ENOSPC')
  expect(code).toBe(1)
})
