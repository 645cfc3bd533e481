import {readFile, writeFile} from 'node:fs/promises'
import {createServer} from 'node:net'
import {join} from 'node:path'
import type {NatsConnection} from '@nats-io/nats-core'
import {beforeAll, describe, expect, onTestFinished, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {testOnLinux} from '#support/linux.ts'
import {subscribe, subscribed, three} from '#support/run/subscribing.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

const server = await startServer()
const {nats} = server
const client = await connectTo(server.url)

/**
 * Publishes to the subject until the returned function is called.
 *
 * @param received returns the number of bytes that the reader has received. The publisher then
 *   stays close to the reader, so that an interrupted reader has little left to read.
 */
function flood(
  client: NatsConnection,
  subject: string,
  size = 128,
  received?: () => number,
): () => void {
  const body = new Uint8Array(size).fill(0x78)
  let on = true
  const loop = async () => {
    for (let sent = 0; on && !client.isClosed(); sent += 2000 * size) {
      if (received) await until(() => !on || sent - received() < 2000 * size)
      for (let i = 0; i < 2000; i++) client.publish(subject, body)
      await client.flush().catch(() => {})
    }
  }

  void loop()
  const stop = () => {
    on = false
  }

  onTestFinished(stop)
  return stop
}

/** The number of bytes that the server still has to send to the subscriber of a subject. */
async function pendingBytes(subject: string): Promise<number> {
  const {connections} = (await (await fetch(`${server.httpUrl}/connz?subs=1`)).json()) as {
    connections: {pending_bytes: number; subscriptions_list?: string[]}[]
  }
  return (
    connections.find((connection) => connection.subscriptions_list?.includes(subject))
      ?.pending_bytes ?? 0
  )
}

describe.each(['SIGINT', 'SIGTERM'] as const)('%s', (signal) => {
  test('ends the command with exit code 0 and all messages on stdout', async () => {
    const subject = `life-${signal}`
    const running = await subscribe(server, [`${subject}.>`, '--subjects-only'])
    await client.publish(...three(subject))
    await running.waitFor('stdout', /#3/)
    running.kill(signal)

    const {stdout, stderr, code} = await running.done
    expect(stdout.split('\n')).toHaveLength(4)
    expect(stderr).toMatch(/^\S+ Subscribing on \S+\n$/)
    expect(code).toBe(0)
  })

  test('in the middle of a flood ends the command after a complete line', async () => {
    const subject = `life-flood-${signal}`
    const running = await subscribe(server, [subject, '--raw'])
    flood(client.nc, subject, 128, () => running.stdout().length)
    await running.waitFor('stdout', (text) => text.length > 1_000_000)
    running.kill(signal)
    const {raw, code} = await running.done
    expect({code, cut: raw.length % 129}).toEqual({code: 0, cut: 0})
  })

  test('ends the command while nobody reads stdout', async () => {
    const subject = `life-stuck-${signal}`
    const {child, done} = await subscribe(server, [subject, '--raw'], {alone: true})
    child.stdout!.pause()
    flood(client.nc, subject, 10_000)
    await until(async () => (await pendingBytes(subject)) > 1_000_000)
    child.kill(signal)
    await new Promise((resolve) => child.once('exit', resolve))
    child.stdout!.resume()

    // The command could not write all messages that it received, so this is a failure.
    expect((await done).code).toBe(signal === 'SIGINT' ? 130 : 143)
  })

  test('stops a program of --translate that hangs', async () => {
    const subject = `life-translate-${signal}`
    const running = await subscribe(server, [subject, '--translate', 'sleep 60'])
    await client.publish({subject}, {subject})
    running.kill(signal)
    const {stderr, code} = await running.done
    expect(stderr).toContain('The last 2 messages were not translated')
    expect(code).toBe(0)
  })
})

describe('stdout', () => {
  test.each(['', '--raw', '--json', '--dump -'])(
    'that is closed early (%s | head -1) ends the command at once and without an error',
    async (flags) => {
      const subject = `head${flags.replace(/\W/g, '')}`
      const done = nats.shell(
        `nats sub ${subject} ${flags} -s ${server.url} 2>err | head -c 20 | wc -c | xargs; cat err; exit \${PIPESTATUS[0]}`,
        {
          cwd: temporaryFolder(),
        },
      )
      await subscribed(server, subject)
      flood(client.nc, subject)

      const {stdout, code} = await done
      expect(stdout.replace(/^\S+ Subscribing on \S+\n/m, '')).toBe('20\n')
      expect(code).toBe(0)
    },
  )

  test('that is read slowly loses no messages, and leaves them at the server instead of in memory', async () => {
    const running = await subscribe(server, ['slow', '--raw', '--count', '100001'], {alone: true})
    const {stdout} = running.child
    stdout!.pause()

    const body = new Uint8Array(400).fill(0x78)
    for (let i = 0; i < 100; i++) {
      for (let k = 0; k < 1000; k++) client.nc.publish('slow', body)
      await client.nc.flush()
    }

    let pending = 0
    await until(async () => {
      const before = pending
      pending = await pendingBytes('slow')
      return pending > 0 && pending === before
    })
    stdout!.resume()
    await client.publish({subject: 'slow'})

    const {raw, code} = await running.done
    expect(raw.length).toBe(100_000 * 401 + 1)
    expect(code).toBe(0)
  })

  for (const flags of ['', '--raw', '--json', '--dump -', '--report-subjects']) {
    testOnLinux('/dev/full', `on a full disk (${flags}) is a failure`, async () => {
      const subject = `full${flags.replace(/\W/g, '')}`
      const done = nats.shell(`nats sub ${subject} ${flags} --count 1 -s ${server.url} > /dev/full`)
      await subscribed(server, subject)
      await client.publish({subject, data: 'x'})
      const {stderr, code} = await done
      expect(stderr).toMatch(/nats: error: .*no space left/)
      expect(code).toBe(1)
    })
  }
})

describe('--dump', () => {
  test.each([
    ['a folder below a file', 'file/sub'],
    ['a file', 'file'],
  ])('to %s fails before connecting', async (_what, path) => {
    const folder = temporaryFolder()
    await writeFile(join(folder, 'file'), '')
    const target = join(folder, path)
    const {stdout, stderr, code} = await nats(['sub', 'x', '--dump', target, '-s', NOWHERE])
    expect(stderr).toMatch(/^nats: error: --dump: cannot make the folder .*: (ENOTDIR|EEXIST)/)
    expect({stdout, code}).toEqual({stdout: '', code: 1})
  })

  test('does not overwrite a file that was created meanwhile', async () => {
    const folder = join(temporaryFolder(), 'dump')
    const running = await subscribe(server, ['dumpnew.>', '--dump', folder])
    await writeFile(join(folder, '2.json'), 'mine')
    await client.publish(...three('dumpnew'))

    const {stderr, code} = await running.done
    expect(stderr).toContain(`nats: error: --dump: ${join(folder, '2.json')} already exists\n`)
    expect(code).toBe(8)
    expect(await readFile(join(folder, '2.json'), 'utf8')).toBe('mine')
    expect(JSON.parse(await readFile(join(folder, '1.json'), 'utf8'))).toMatchObject({
      Subject: 'dumpnew.a',
    })
  })
})

describe('subscribe', () => {
  test('continues after a restart of the server, and reports missing messages', async () => {
    const own = await startServer()
    const running = await subscribe(own, ['again', '--raw', '--count', '2'])
    const before = await connectTo(own.url)
    await before.publish({subject: 'again', data: 'before'})
    await running.waitFor('stdout', /before/)
    await before.nc.close()
    await own.restart()
    await subscribed(own, 'again')
    await (await connectTo(own.url)).publish({subject: 'again', data: 'after'})

    const {stdout, stderr, code} = await running.done
    expect(stdout).toBe('before\nafter\n')
    expect(stderr).toMatch(
      /The connection was lost once, for .*s in total: messages published meanwhile are missing\n$/,
    )
    expect(code).toBe(0)
  })

  test('continues after the server ended the connection because stdout was not read', async () => {
    const own = await startServer({config: 'max_pending: 1MB\nwrite_deadline: "300ms"'})
    const running = await subscribe(own, ['slowly', '--raw'], {alone: true})
    running.child.stdout!.pause()
    const client = await connectTo(own.url)
    const stop = flood(client.nc, 'slowly', 1000)
    while (!/Slow Consumer/.test(own.log())) await new Promise((resolve) => setTimeout(resolve, 20))
    stop()
    running.child.stdout!.resume()
    await running.waitFor(
      'stderr',
      /The output is read too slowly \(slow consumer\): the server closed the connection/,
    )
    await subscribed(own, 'slowly')
    await client.publish({subject: 'slowly', data: 'THE END'})
    await running.waitFor('stdout', /THE END/)
    running.kill()

    const {stderr, code} = await running.done
    expect(stderr).toMatch(/lost once \(once because the output was read too slowly\)/)
    expect(code).toBe(0)
  })

  test('fails if the server violates the protocol', async () => {
    const info =
      'INFO {"server_id":"X","version":"2.10.0","max_payload":1000000,"headers":true}\r\n'
    const odd = createServer((socket) => {
      socket.write(info)
      socket.on('error', () => {})
      socket.on('data', (chunk) => {
        for (const _ of String(chunk).match(/PING/g) ?? []) socket.write('PONG\r\n')
        if (/SUB x 1/.test(String(chunk))) socket.write('MSG x 1 2\r\nhello\r\n')
      })
    })
    await new Promise<void>((resolve) => odd.listen(0, '127.0.0.1', resolve))
    onTestFinished(() => void odd.close())

    const {port} = odd.address() as {port: number}
    const {stdout, stderr, code} = await nats(['sub', 'x', '-s', `nats://127.0.0.1:${port}`])
    expect(stderr).toContain('its response is not the NATS protocol')
    expect({stdout, code}).toEqual({stdout: '', code: 5})
  })

  describe('to a server that permits only some subjects', () => {
    let strict: TestServer
    beforeAll(async () => {
      const permissions = '{subscribe: {allow: ["ok.>"]}}'
      strict = await startServer({
        config: `authorization {users: [{user: a, password: b, permissions: ${permissions}}]}`,
      })
    })

    test.each([
      [['no.x'], 'no.x'],
      [['ok.x', 'no.y'], 'no.y'],
      [['no.x', '--raw'], 'no.x'],
      [['no.x', '--queue', 'q', '--json'], 'no.x'],
      [['ok.x', '--match-replies'], '_INBOX.>'],
    ])('%j exits 4 and names the subject', async (args, subject) => {
      const {stdout, stderr, code} = await strict.nats([
        'sub',
        ...args,
        '--user',
        'a',
        '--password',
        'b',
      ])
      expect(stderr).toContain(`nats: error: not permitted to subscribe to "${subject}"`)
      expect({stdout, code}).toEqual({stdout: '', code: 4})
    })
  })
})
