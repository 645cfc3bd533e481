import {setTimeout as sleep} from 'node:timers/promises'
import {expect, test} from 'vitest'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {nats, type Running} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const TIMEOUT_MS = 3000
const server = await startServer({jetstream: true})
const client = await connectTo(server.url)
await client.createStream('JOBS')
await client.store([{subject: 'jobs.a', body: 'first'}])
await server.nats('consumer add JOBS C --pull --defaults')
await server.nats('kv add VALUES')
client.nc.subscribe('large', {callback: (_, msg) => void msg.respond('x'.repeat(900_000))})

/** Suspends a command for longer than its timeout, before the server gets an operation. */
async function runSuspended(line: string, operation: RegExp) {
  let wasSuspended = false
  const {url} = await startProxy(server, (socket, upstream) => {
    upstream.pipe(socket)
    splitOperations(socket, (first, bytes) => {
      if (!wasSuspended && operation.test(first)) {
        wasSuspended = true
        running.kill('SIGSTOP')
        void sleep(TIMEOUT_MS + 1000).then(() => running.kill('SIGCONT'))
      }
      upstream.write(bytes)
    })
  })
  const running: Running = nats.start(`${line} -s ${url} --timeout ${TIMEOUT_MS}ms`, {alone: true})
  return {...(await running.done), line, wasSuspended}
}

test('a response that arrives while the command is suspended counts', async () => {
  const results = await Promise.all([
    runSuspended('publish a b', /^CONNECT/),
    runSuspended('publish a c', /^PUB a/),
    runSuspended('request large question', /^PUB large/),
    runSuspended('stream info JOBS', /STREAM\.INFO/),
    runSuspended('kv put VALUES a b', /PUB \$KV/),
    runSuspended('publish --jetstream jobs.a b --count 3', /PUB jobs/),
    runSuspended('consumer next JOBS C', /MSG\.NEXT/),
  ])
  for (const {line, code, stderr, wasSuspended} of results) {
    expect({code, wasSuspended}, `${line}: ${stderr}`).toEqual({code: 0, wasSuspended: true})
    expect(stderr, line).not.toMatch(/Disconnected|stopped responding/)
  }
})

test('a reader says why it continues after a request has timed out', async () => {
  const {url} = await startProxy(server, (socket, upstream) => {
    upstream.pipe(socket)
    splitOperations(socket, (line, bytes) => /CONSUMER\.CREATE/.test(line) || upstream.write(bytes))
  })
  const running = nats.start(`stream cat JOBS -s ${url} --timeout 2s`)
  await running.waitFor('stderr', /\n/)
  expect(running.stderr()).toMatch(/Still waiting after the timeout of 2s: no answer to .*CREATE/)
})

test('a large message on a dead link explains the wait, and fails with the real time', async () => {
  const {url} = await startProxy(server, (socket, upstream) => {
    let isDead = false
    upstream.on('data', (data) => isDead || socket.write(data))
    splitOperations(socket, (_, bytes) => {
      isDead ||= bytes.length > 80_000
      upstream.write(bytes)
    })
  })
  const options = {stdin: 'x'.repeat(80_000), env: {NATS_URL: url, NATS_TIMEOUT: '2s'}}
  const lines = ['kv put VALUES a', 'request large', 'publish a', 'publish --jetstream jobs.a']

  for (const {code, stderr} of await Promise.all(lines.map((line) => nats(line, options)))) {
    expect(code, stderr).toBe(6)
    expect(stderr).toContain('Still waiting after the timeout of 2s: the data may still be')
    expect(Number(/error: .* within ([\d.]+)s/.exec(stderr)?.[1]), stderr).toBeGreaterThan(4)
  }
})
