import {describe as describeEvent, Parser, type ParserEvent} from '@nats-io/nats-core/internal'
import {expect, onTestFinished, test, vi} from 'vitest'
import {type Frame, Scanner} from '#core/wire/scanner.ts'
import {listSeeds} from '#support/random/seeds.ts'

/** Returns random whole numbers with a seed, so that a failure can be reproduced. */
function random(seed: number) {
  let state = seed
  return (below: number) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    return Math.floor((state / 2 ** 32) * below)
  }
}

interface Received {
  sid: number
  subject: string
  reply: string
  headers: string
  body: string
}

const receivedOf = (
  sid: number,
  subject: string,
  reply: string,
  headers: Uint8Array,
  body: Uint8Array,
): Received => ({
  sid,
  subject,
  reply,
  headers: Buffer.from(headers).toString('latin1'),
  body: Buffer.from(body).toString('latin1'),
})

const fromFrame = (frame: Frame) =>
  receivedOf(frame.sid, frame.subject, frame.reply, frame.headers, frame.body)

/**
 * The operations that the parser of nats.js finds: messages of the `wanted` subscriptions, and all
 * others.
 */
function reference(chunks: Buffer[], wanted: Set<number>) {
  const messages: Received[] = []
  const others: string[] = []
  const parser = new Parser({push: (event: ParserEvent) => sort(event)})

  const sort = (event: ParserEvent) => {
    const {msg} = event
    if (!msg) return others.push(describeEvent(event))

    const data = event.data!
    const size = Math.max(msg.hdr, 0)
    const received = receivedOf(
      msg.sid,
      text(msg.subject),
      msg.reply ? text(msg.reply) : '',
      data.subarray(0, size),
      data.subarray(size),
    )
    if (wanted.has(msg.sid)) return messages.push(received)
    return others.push(JSON.stringify(received))
  }

  for (const chunk of chunks) parser.parse(chunk)
  return {messages, others}
}

const text = (bytes: Uint8Array) => Buffer.from(bytes).toString()

function scanned(chunks: Buffer[], wanted: Set<number>) {
  const messages: Received[] = []
  const others: string[] = []
  const next = new Parser({
    push(event: ParserEvent) {
      const {msg} = event
      if (!msg) return others.push(describeEvent(event))

      const size = Math.max(msg.hdr, 0)
      const data = event.data!
      return others.push(
        JSON.stringify(
          receivedOf(
            msg.sid,
            text(msg.subject),
            msg.reply ? text(msg.reply) : '',
            data.subarray(0, size),
            data.subarray(size),
          ),
        ),
      )
    },
  })

  const scanner = new Scanner(next, wanted, (frame) => messages.push(fromFrame(frame)))
  for (const chunk of chunks) scanner.parse(chunk)
  return {messages, others}
}

const BODIES = [
  '',
  'x',
  '\r\n',
  'MSG a 1 5\r\nhello\r\n',
  'PING\r\n',
  '\n',
  '\r',
  '{"a": 1}',
  'é✓',
  'HMSG a 1 12 12\r\nNATS/1.0\r\n\r\n\r\n',
]
const SUBJECTS = [
  'a',
  'foo.bar',
  'é.✓',
  'M',
  'a-very.long.subject'.repeat(12),
  '$JS.API.x',
  '_INBOX.abc.1',
]

function operation(next: (below: number) => number): Buffer {
  const kind = next(10)
  if (kind === 0) {
    return Buffer.from(
      ['PING\r\n', 'PONG\r\n', '+OK\r\n', '-ERR \'Permissions Violation for "x"\'\r\n'][next(4)]!,
    )
  }
  if (kind === 1) {
    return Buffer.from(`INFO {"server_id":"${'M'.repeat(next(60))}","headers":true}\r\n`)
  }

  const subject = SUBJECTS[next(SUBJECTS.length)]!
  const reply = next(2) ? ` ${SUBJECTS[next(SUBJECTS.length)]!}` : ''
  const sid = 1 + next(4)
  const binary = Buffer.from(Array.from({length: next(300)}, () => next(256)))
  const body = next(3) ? Buffer.from(BODIES[next(BODIES.length)]!) : binary
  const space = next(8) ? ' ' : [' \t', '  ', '\t'][next(3)]!
  if (next(2)) {
    return Buffer.concat([
      line('MSG', `${subject}${space}${sid}${reply}${space}${body.length}`),
      body,
      CRLF,
    ])
  }

  const headers = Buffer.from(
    `NATS/1.0${next(2) ? '' : ' 503'}\r\n${'K: v\r\n'.repeat(next(4))}\r\n`,
  )
  const sizes = `${headers.length}${space}${headers.length + body.length}`
  return Buffer.concat([line('HMSG', `${subject} ${sid}${reply} ${sizes}`), headers, body, CRLF])
}

const CRLF = Buffer.from('\r\n')
const line = (name: string, rest: string) => Buffer.from(`${name} ${rest}\r\n`)

function cut(stream: Buffer, next: (below: number) => number, most: number): Buffer[] {
  const chunks: Buffer[] = []
  for (let at = 0; at < stream.length;) {
    const to = Math.min(stream.length, at + 1 + next(most))
    chunks.push(stream.subarray(at, to))
    at = to
  }
  return chunks
}

test('finds the same operations as nats.js, wherever chunks end', () => {
  let messages = 0
  for (const seed of listSeeds(1000)) {
    const next = random(seed)
    const stream = Buffer.concat(Array.from({length: 1 + next(30)}, () => operation(next)))
    const wanted = new Set([1, 2, 3].slice(0, next(4)))
    const chunks = cut(stream, next, [1, 3, 20, 200, 100_000][seed % 5]!)
    const expected = reference([stream], wanted)
    expect(scanned(chunks, wanted), `seed ${seed}`).toEqual(expected)
    messages += expected.messages.length
  }
  expect(messages).toBeGreaterThan(2500)
})

test('keeps the order of messages and other operations', () => {
  const order: string[] = []
  const next = new Parser({push: (event: ParserEvent) => order.push(describeEvent(event))})
  const scanner = new Scanner(next, new Set([1]), (frame) => order.push(frame.body.toString()))
  scanner.parse(Buffer.from('PING\r\nMSG a 1 1\r\nx\r\nPONG\r\nMSG a 1 1\r\ny\r\n+OK\r\n'))
  expect(order).toEqual(['PING: ', 'x', 'PONG: ', 'y', 'OK: '])
})

test('copies a large message once, not once for each chunk', () => {
  const size = 8 * 1024 * 1024
  const stream = Buffer.concat([Buffer.from(`MSG a 1 ${size}\r\n`), Buffer.alloc(size, 'z'), CRLF])
  const reserved = vi.spyOn(Buffer, 'allocUnsafeSlow')
  const joined = vi.spyOn(Buffer, 'concat')
  onTestFinished(() => void vi.restoreAllMocks())

  const {messages} = scanned(
    cut(stream, () => 1023, 1024),
    new Set([1]),
  )
  const copies = [
    ...reserved.mock.calls.map(([length]) => length),
    ...joined.mock.results.map(({value}) => value.length),
  ]
  expect(copies.filter((length) => length > size / 100)).toHaveLength(1)
  expect(messages[0]?.body.length).toBe(size)
})

test.each([
  'MSG a 1\r\n',
  'MSG a one 3\r\nfoo\r\n',
  'HMSG a 1 9 5\r\nhello\r\n',
  'MSG a 1 99999999999999999\r\n',
  'MSG a 1 2 3 4 5\r\n',
  'MSG a 1 2\r\nhello\r\n',
])('rejects %j', (bytes) => {
  expect(() => scanned([Buffer.from(bytes)], new Set([1]))).toThrow('not the NATS protocol')
})
