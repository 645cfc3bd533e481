import {beforeAll, describe, expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startCluster, type TestCluster} from '#support/servers/server.ts'

const LINES = 3000
const lines = (from: number, to: number) =>
  Array.from({length: to - from + 1}, (_, i) => `${from + i}\n`).join('')
const WITH_IDS = ['-H', 'Nats-Msg-Id:{{ID}}']

describe('publish --jetstream, when a server of the cluster freezes', () => {
  let servers: TestCluster
  let count = 0
  beforeAll(async () => {
    servers = await startCluster(3)
  })

  /**
   * Publishes the lines to a new stream, and freezes the server that the command is connected to
   * after some acknowledgements.
   */
  async function publish(frozenServer: 'its leader' | 'another server', args: string[]) {
    const stream = `S${++count}`
    const subject = `${stream.toLowerCase()}.x`
    const {api, createStream} = await connectTo(servers.url)
    await createStream(stream, {num_replicas: 3})

    const info = () => api(`STREAM.INFO.${stream}`)
    const {leader} = (await info()).cluster
    const frozen = servers.find(({name}) => (name === leader) === (frozenServer === 'its leader'))!
    const others = servers.filter((server) => server !== frozen)

    const flags = ['--send-on', 'newline', '--timeout', '3s', '--json', '-s', frozen.url]
    const running = servers.nats.start(['pub', '-J', subject, ...flags, ...args], {
      stdin: lines(1, LINES / 2),
      timeout: 90_000,
    })
    await running.waitFor('stdout', /"seq":300\b/)
    await frozen.freeze()
    running.write(lines(LINES / 2 + 1, LINES))
    running.end()

    const result = await running.done
    frozen.thaw()
    expect(result.stderr).not.toContain('Warning')
    const acknowledged = [...result.stdout.matchAll(/"seq":(\d+)/g)].map(([, seq]) => Number(seq))

    // The servers may be electing a leader, and the thawed one may still believe that it is the
    // leader.
    let stored = ''
    await until(async () => {
      const {code, stdout} = await others[0]!.nats(['stream', 'cat', stream, '--raw'])
      stored = stdout
      return code === 0 && stdout.split('\n').length > acknowledged.length
    })
    return {...result, acknowledged, stored: stored.split('\n').slice(0, -1).map(Number)}
  }

  test.each(['another server', 'its leader'] as const)(
    'continues with other servers when %s freezes: messages with an id are stored once and in order',
    async (is) => {
      const {stderr, code, acknowledged, stored} = await publish(is, WITH_IDS)
      expect([code, acknowledged.length], stderr).toEqual([0, LINES])
      expect(stderr).toMatch(/>>> Disconnected due to: the server does not answer pings/)
      expect(stderr).toMatch(/>>> Reconnected to/)
      expect(stored).toEqual(Array.from({length: LINES}, (_, i) => i + 1))
    },
  )

  test('reports which messages without IDs are stored, and which may or may not be', async () => {
    const {stderr, code, acknowledged, stored} = await publish('another server', [])
    // Either the wait for an acknowledgement ends first, or the connection, because the server does
    // not answer pings.
    const [, first, last, reason] = stderr.match(
      /May or may not be stored: lines ([\d,]+)-([\d,]+): (.*)/,
    )!
    expect(`${code} ${reason}`, stderr).toMatch(/^(6 no acknowledgement|5 the connection broke)/)
    expect(toNumber(first!)).toBe(acknowledged.length + 1)
    expect(stderr).toContain(`Stored ${acknowledged.length.toLocaleString('en-US')} messages\n`)
    expect(stored.slice(0, acknowledged.length)).toEqual(acknowledged.map((_, i) => i + 1))

    // After it thaws, the server may pass on only some of the other lines.
    expect(stored).toEqual([...new Set(stored)].sort((a, b) => a - b))
    expect(stored.at(-1)).toBeLessThanOrEqual(toNumber(last!))
  })

  test('continues with --keep-going, and lists the lines without IDs that may or may not be stored', async () => {
    const {stderr, code, acknowledged, stored} = await publish('another server', ['--keep-going'])
    expect(code, stderr).toBe(9)
    const unknown = listedLines(stderr)
    expect(acknowledged.length, stderr).toBe(LINES - unknown.size)
    expect(stderr).toContain(
      `of ${LINES.toLocaleString('en-US')} lines not stored or not confirmed`,
    )

    const all = new Set(stored)
    expect(all.size).toBe(stored.length)
    const missing = Array.from({length: LINES}, (_, i) => i + 1).filter((line) => !all.has(line))
    expect(missing.filter((line) => !unknown.has(line))).toEqual([])
  })
})

/**
 * The line numbers in all warnings. There is a warning for each reason:
 * `lines 3-5, 1,007: no acknowledgement`.
 */
function listedLines(stderr: string): Set<number> {
  const lines = new Set<number>()
  for (const [, list] of stderr.matchAll(
    /(?:May or may not be stored|Not stored): lines? (.*?): /g,
  )) {
    for (const range of list!.split(', ')) {
      const [first, last = first] = range.split('-').map(toNumber)
      for (let line = first!; line <= last!; line++) lines.add(line)
    }
  }
  return lines
}

const toNumber = (text: string) => Number(text.replaceAll(',', ''))
