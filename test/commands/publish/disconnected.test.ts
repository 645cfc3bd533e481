import type {Socket} from 'node:net'
import {headers} from '@nats-io/nats-core'
import {describe, expect, test} from 'vitest'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer()
const client = await connectTo(server.url)
client.nc.subscribe('lines', {callback: (_, request) => void request.respond('answer')})

/** Starts a command behind a link that can go down, and waits until it has sent its first line. */
async function startPipe(command: string, first = 'one\n') {
  const link = {isDown: false, refused: 0, noResponders: 0, socket: undefined as Socket | undefined}
  const {url} = await startProxy(server, (socket, upstream) => {
    if (link.isDown) {
      link.refused++
      return void socket.destroy()
    }
    link.socket = socket
    upstream.on('data', (data) => data.includes('NATS/1.0 503') && link.noResponders++)
    socket.pipe(upstream).pipe(socket)
  })
  const inbox = await client.listen('lines')
  const running = server.nats.start(`${command} -s ${url}`, {stdin: first})
  await running.waitFor('stderr', /Published|Received|No responders/)

  async function writeDuringOutage(text: string) {
    link.isDown = true
    link.socket!.destroy()
    await running.waitFor('stderr', /Disconnected/)
    running.write(text)
    // nats.js empties its buffer at each attempt to connect.
    const {refused} = link
    await until(() => link.refused > refused || running.hasEnded)
  }
  return {link, inbox, running, writeDuringOutage}
}

const plain = (data: string) => `${data}\n`
const record = (data: string) =>
  `${JSON.stringify({subject: 'lines', data, time: '2026-01-01T00:00:00Z'})}\n`

test.each([
  ['pub lines --send-on newline', plain],
  ['pub lines --send-on newline --sleep 1ms', plain],
  ['pub --ndjson', record],
  ['pub --ndjson --pace 1', record],
  ['request lines --send-on newline', plain],
])('%s sends the lines of an outage after the reconnect', async (command, toLine) => {
  const pipe = await startPipe(`${command} --timeout 30s`, toLine('one'))
  await pipe.writeDuringOutage(toLine('two') + toLine('three'))
  pipe.link.isDown = false
  pipe.running.end()

  expect((await pipe.running.done).code).toBe(0)
  await client.nc.flush()
  expect(pipe.inbox.bodies()).toEqual(['one', 'two', 'three'])
})

test('Ctrl+C ends the wait for a reconnect', async () => {
  const {running, writeDuringOutage} = await startPipe('pub lines --send-on newline --timeout 1h')
  await writeDuringOutage('two\n')
  running.kill('SIGINT')

  const {stderr, code} = await running.done
  expect(stderr).toContain('Published 1 message before that')
  expect(code).toBe(130)
})

test('a message without a confirmation is reported, and not sent again', async () => {
  const {link, inbox, running} = await startPipe('pub lines --send-on newline --timeout 30s')
  const socket = link.socket!
  socket
    .unpipe()
    .on('data', () => socket.destroy())
    .resume()
  running.write('doubtful\n')
  await running.waitFor('stderr', /The connection broke; 1 message may not have arrived/)
  running.write('three\n')
  running.end()

  const {stderr, code} = await running.done
  expect(stderr).toContain('nats: error: 1 message may not have arrived')
  expect(code).toBe(9)
  await client.nc.flush()
  expect(inbox.bodies()).toEqual(['one', 'three'])
})

test('a request that cannot be sent within --timeout counts as unanswered', async () => {
  const pipe = await startPipe('request lines --send-on newline --timeout 2s')
  await pipe.writeDuringOutage('two\n')
  pipe.running.end()

  const {stderr, code} = await pipe.running.done
  expect(stderr).toContain('no reply on "lines" within 2s: the request was not sent')
  expect(code).toBe(9)
})

describe('a request without responders', () => {
  test('is repeated if it has waited for the reconnect, and arrives once', async () => {
    const {link, running, writeDuringOutage} = await startPipe(
      'request late --send-on newline --timeout 30s',
    )
    expect(link.noResponders).toBe(1)
    await writeDuringOutage('two\nthree\n')
    link.isDown = false
    await until(() => link.noResponders > 1)

    const received: string[] = []
    client.nc.subscribe('late', {
      callback: (_, request) => {
        received.push(request.string())
        request.respond('answer')
      },
    })
    expect((await running.whole()).stderr).toContain('1 of 3 requests not answered')
    expect(received).toEqual(['two', 'three'])
  })

  test('is not repeated if only a header of the reply says so', async () => {
    const pipe = await startPipe('request busy --send-on newline --timeout 5s')
    const status = headers()
    status.set('Status', '503')
    const service = client.nc.subscribe('busy', {
      callback: (_, request) => void request.respond('', {headers: status}),
    })
    await client.nc.flush()
    await pipe.writeDuringOutage('two\n')
    pipe.link.isDown = false
    await pipe.running.whole()
    expect(service.getReceived()).toBe(1)
  })

  test('fails after --timeout if its service does not come back', async () => {
    const pipe = await startPipe('request gone --send-on newline --timeout 5s')
    await pipe.writeDuringOutage('two\n')
    pipe.link.isDown = false
    expect((await pipe.running.whole()).stderr).toContain('2 of 2 requests not answered')
  })
})
