import {describe, expect, test} from 'vitest'
import {readHint} from '#support/run/hints.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)

describe('advice leads to the cause', () => {
  test('a subscriber with --count and --timeout fails without a message', async () => {
    const line = 'sub quiet --count 2 --timeout 2s'
    const running = nats.start(line)
    await running.waitFor('stderr', /Subscribing/)
    running.kill()
    const [advice] = /--expect \d+/.exec((await running.done).stderr)!

    expect(advice).toBe('--expect 2')
    expect((await nats(`${line} ${advice}`)).code).toBe(6)
  })

  test('a request without a reply is traced to its subscriber', async () => {
    await client.listen('$odd.*')
    const hint = await readHint(nats, "request '$odd.subject' x --timeout 1s", 6)
    const {code, stdout} = await nats.shell(`${/nats trace .*/.exec(hint)![0]} --json`)
    expect([code, JSON.parse(stdout).recipients]).toEqual([0, 1])
  })

  test('a request with too few replies accepts any number', async () => {
    const responder = nats.start('reply vote yes')
    await responder.waitFor('stderr', /Listening/)
    expect(await readHint(nats, 'request vote x --replies 2', 9)).toContain('with --replies 0')
    expect(await nats('request vote x --replies 0 --raw')).toMatchObject({code: 0, stdout: 'yes\n'})
  })

  test('`kv update` with a setting names `kv edit`', async () => {
    expect(await readHint(nats, 'kv update CONFIG --replicas 3', 2)).toContain('`nats kv edit`')
  })

  test('a frozen server is not only taken for a wrong port', async () => {
    const frozen = await startServer()
    process.kill(frozen.pid, 'SIGSTOP')
    try {
      expect(await readHint(frozen.nats, 'rtt --timeout 500ms', 6)).toContain('it may be stuck')
    } finally {
      process.kill(frozen.pid, 'SIGCONT')
    }
  })
})
