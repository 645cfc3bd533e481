import {expect, test} from 'vitest'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const COUNT = 50
const server = await startServer({jetstream: true})
const client = await connectTo(server.url)

test('when the oldest of the lost messages is acknowledged, the others are sent together', async () => {
  await client.createStream('ORDERS')
  const sent = new Set<string>()
  const repeated = new Set<string>()

  // Acknowledgements pass only for the first repeated message, and when all were repeated.
  const {url} = await startProxy(server, (socket, upstream) => {
    splitOperations(socket, (_line, bytes) => {
      const [id] = /Nats-Msg-Id: \S+/.exec(bytes.toString()) ?? []
      if (id && sent.has(id)) repeated.add(id)
      if (id) sent.add(id)
      upstream.write(bytes)
    })

    const held: Buffer[] = []
    splitOperations(upstream, (_line, bytes) => {
      if (!bytes.includes('"seq"') || repeated.size === 1) socket.write(bytes)
      else if (repeated.size > 1) held.push(bytes)
      if (repeated.size === COUNT) socket.write(Buffer.concat(held.splice(0)))
    })
  })

  const line = `pub orders.new a -J --count ${COUNT} --keep-going -H 'Nats-Msg-Id:{{ID}}'`
  expect(await server.nats(`${line} --timeout 2s -s ${url}`)).toMatchObject({code: 0})
  expect(repeated.size).toBe(COUNT)
  expect(await client.api('STREAM.INFO.ORDERS')).toMatchObject({state: {messages: COUNT}})
})

test.each([
  ['BUSY', {code: 429, err_code: 10167, description: 'too many requests'}, 'was overloaded'],
  ['ELECTING', {code: 503, description: 'raft: not leader'}, 'leader changed'],
])(
  'the hint names the cause if a later message is stored first: %s',
  async (name, error, cause) => {
    await client.createStream(name)
    const subject = `${name.toLowerCase()}.new`

    // The second message is held until the third is sent, and is then refused instead of stored.
    const {url} = await startProxy(server, (socket, upstream) => {
      const inboxes: string[] = []
      splitOperations(socket, (line, bytes) => {
        const [, to, inbox = ''] = line.split(' ')
        const number = to === subject ? inboxes.push(inbox) : 0
        if (number !== 2) upstream.write(bytes)
        if (number !== 3) return

        const body = JSON.stringify({error, stream: name, seq: 0})
        upstream.write(`PUB ${inboxes[1]} ${body.length}\r\n${body}\r\n`)
      })
      upstream.pipe(socket)
    })

    const {code, stderr} = await server.nats(
      `pub ${subject} -J --send-on newline --force-stdin -s ${url}`,
      {stdin: 'a\nb\nc\n'},
    )
    expect(stderr).toContain(error.description)
    expect(stderr).toContain(`hint: the stream ${cause}`)
    expect(code).toBe(7)
  },
)
