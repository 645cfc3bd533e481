import {beforeAll, describe, expect, test} from 'vitest'
import type {Nats} from '#support/run/cli.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {
  startCluster,
  startServer,
  type TestCluster,
  type TestServer,
} from '#support/servers/server.ts'

const LINES = 24_000
const text = Array.from({length: LINES}, (_, i) => `${i + 1}\n`).join('')
const withoutTimes = (text: string) => text.replaceAll(/^\d\d:\d\d:\d\d /gm, '')

/** Returns the bodies in a stream, and the number of duplicates. */
async function stored(nats: Nats, stream: string) {
  const {stdout, code} = await nats(['stream', 'cat', stream, '--raw'])
  expect(code).toBe(0)
  const lines = stdout.split('\n').slice(0, -1)
  return {lines, copies: lines.length - new Set(lines).size}
}

/** The number of messages that the command reported as stored in its JSON output. */
const reported = (stdout: string) => [...stdout.matchAll(/"seq":/g)].length

describe('publishing to a cluster', () => {
  let servers: TestCluster
  let client: Client
  beforeAll(async () => {
    servers = await startCluster(3)
  })

  const leader = async (name: string) => (await client.api(`STREAM.INFO.${name}`)).cluster?.leader
  const messages = async (name: string) => (await client.api(`STREAM.INFO.${name}`)).state.messages

  /** Publishes the lines to a new stream, and calls `fault` when some of them are stored. */
  async function publish(name: string, args: string[], fault: () => Promise<unknown>) {
    client = await connectTo(servers.url)
    await client.createStream(name, {num_replicas: 3})
    const flags = ['--send-on', 'newline', '--timeout', '15s']
    const running = servers.nats.start(
      ['pub', '-J', '--json', `${name.toLowerCase()}.x`, ...flags, ...args],
      {
        stdin: text,
        timeout: 80_000,
      },
    )
    running.end()
    await until(async () => (await messages(name)) > 1000)
    await fault()
    return running.done
  }

  const stepDown = (name: string) => () => client.api(`STREAM.LEADER.STEPDOWN.${name}`)

  test('stores messages with IDs once after a leader change, and in order unless it reports otherwise', async () => {
    const {stdout, stderr, code} = await publish(
      'IDS',
      ['-H', 'Nats-Msg-Id:{{ID}}', '--keep-going'],
      stepDown('IDS'),
    )

    const {lines, copies} = await stored(servers[0]!.nats, 'IDS')
    expect([code, lines.length, reported(stdout), copies]).toEqual([0, LINES, LINES, 0])
    if (!stderr.includes('Out of order')) expect(lines.join('\n')).toBe(text.trimEnd())
  })

  test('stores no message without ID twice after a leader change, and keeps their order', async () => {
    const {stdout, stderr, code} = await publish('PLAIN', [], stepDown('PLAIN'))
    const {lines, copies} = await stored(servers[0]!.nats, 'PLAIN')
    expect(copies).toBe(0)
    expect(lines.length).toBeGreaterThanOrEqual(reported(stdout))
    expect(lines).toEqual([...lines].sort((a, b) => Number(a) - Number(b)))

    if (code === 0) {
      expect(lines.length).toBe(LINES)
    } else {
      expect([6, 7, 9]).toContain(code)
      expect(withoutTimes(stderr)).toMatch(/Stored [\d,]+ messages.*\nnats: error: line [\d,]+: /)
    }
  })

  test('reports the same sequence for a duplicate that is sent before the first message is acknowledged', async () => {
    client = await connectTo(servers.url)
    await client.createStream('TWICE', {num_replicas: 3})
    const records = Array.from({length: 2000}, (_, i) => ({
      subject: 'twice.x',
      data: String(i >> 1),
      headers: {'Nats-Msg-Id': String(i >> 1)},
    }))

    const stdin = records.map((record) => `${JSON.stringify(record)}\n`).join('')
    const {stdout, code, stderr} = await servers.nats('pub -J --ndjson --json --timeout 15s', {
      stdin,
    })
    expect(code).toBe(0)
    expect(stderr).toMatch(/^\S+ WARNING: 1,000 duplicates not stored: .*\n$/)

    const sequences = [...stdout.matchAll(/"seq":(\d+)/g)].map(([, seq]) => Number(seq))
    expect(sequences.sort((a, b) => a - b)).toEqual(records.map((_, i) => (i >> 1) + 1))
  })

  test('continues after the leader was killed, and stores all messages once', async () => {
    let killed: TestServer | undefined
    const {stdout, stderr, code} = await publish(
      'KILLED',
      ['-H', 'Nats-Msg-Id:{{ID}}', '--keep-going'],
      async () => {
        const name = await leader('KILLED')
        killed = servers.find((server) => server.name === name)!
        await killed.kill()
      },
    )

    const alive = servers.find((server) => server !== killed)!
    const {lines, copies} = await stored(alive.nats, 'KILLED')
    expect(copies).toBe(0)
    expect(lines.length).toBeGreaterThanOrEqual(reported(stdout))
    expect([code, reported(stdout)], stderr.slice(-600)).toEqual([0, LINES])
    await killed!.restart()
  })
})

describe('publishing to a single server', () => {
  const begin = async (args: string[]) => {
    const server = await startServer({jetstream: true})
    await (await connectTo(server.url)).createStream('S')
    const running = server.nats.start(['pub', '-J', 's.x', '--send-on', 'newline', ...args], {
      stdin: 'one\n',
    })
    await running.waitFor('stderr', /Sequence: 1\n/)
    return {server, running}
  }

  test('stores lines that were typed during a restart', async () => {
    const {server, running} = await begin(['--timeout', '15s'])
    await server.stop()
    await running.waitFor('stderr', /Disconnected/)
    running.write('two\n')
    await server.restart()
    await running.waitFor('stderr', /Sequence: 2\n/)
    running.end()
    expect((await running.done).code).toBe(0)
    expect((await stored(server.nats, 'S')).lines).toEqual(['one', 'two'])
  })

  test('ends with exit code 5 if the server stays down, and reports how many messages are stored', async () => {
    const {server, running} = await begin(['--timeout', '1s'])
    await server.kill()
    await running.waitFor('stderr', /Disconnected/)
    running.write('two\n')

    const {stderr, code} = await running.done
    expect(withoutTimes(stderr)).toMatch(
      /Stored 1 message\nnats: error: no connection to a server for 1s\nnats: hint: raise --timeout/,
    )
    expect(code).toBe(5)
  })
})
