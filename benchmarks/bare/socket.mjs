// A minimal connection: the runtime's fastest socket and the client protocol, with as little code per message as
// possible. https://docs.nats.io/reference/reference-protocols/nats-protocol
import {performance} from 'node:perf_hooks'
import {connectWithBun, connectWithNode} from './runtimes.mjs'

const READ_BYTES = 1 << 20
const CR = 13
const LF = 10
const SPACE = 32
const ZERO = 48
const LETTER_M = 77
const LETTER_H = 72
const LETTER_P = 80

/**
 * Connects. All bytes are read into the same buffer. An incomplete operation at its end moves to
 * the start.
 *
 * @param handlers `message(chunk, reply, replyEnd, headers, start, end)` receives each message as
 *   offsets (without a reply subject, both are 0; without headers, `headers` is `start`); `chunk()`
 *   is called after all messages of a chunk
 */
export async function open(url, {message, chunk = () => {}}) {
  const {hostname, port} = new URL(url)
  const buffer = Buffer.allocUnsafeSlow(READ_BYTES)
  let kept = 0
  let hasNews = false
  let pong = () => {}
  let opened
  const ready = new Promise((resolve) => {
    opened = resolve
  })

  function read(count) {
    const length = kept + count
    const end = parse(length)
    kept = length - end
    if (kept === READ_BYTES) throw new Error('a message is larger than the buffer')

    if (end > 0 && kept > 0) buffer.copyWithin(0, end, length)
    if (hasNews) chunk()
    hasNews = false
    return true
  }

  /** Returns the start of the first incomplete operation. */
  function parse(length) {
    let at = 0
    while (at < length) {
      const letter = buffer[at]
      if (letter !== LETTER_M && letter !== LETTER_H) {
        const newline = buffer.indexOf(LF, at)
        if (newline < 0 || newline >= length) return at
        other(buffer.latin1Slice(at, newline), letter)
        at = newline + 1
        continue
      }

      const next = parseMessage(at, length, letter)
      if (next === at) return at
      at = next
    }
    return length
  }

  /** Returns the start of the next operation, or `at` if the message is incomplete. */
  function parseMessage(at, length, letter) {
    // MSG subject sid [reply] size, HMSG subject sid [reply] headers-size size: finds the last
    // spaces, and reads the last two numbers.
    const extra = letter === LETTER_H ? 1 : 0
    let i = at + 4 + extra
    let spaces = 0
    let first = 0
    let second = 0
    let third = 0
    let before = 0
    let value = 0
    for (; i < length; i++) {
      const byte = buffer[i]
      if (byte === SPACE) {
        spaces++
        first = second
        second = third
        third = i
        before = value
        value = 0
      } else if (byte === CR) {
        break
      } else {
        value = (value * 10 + byte - ZERO) | 0
      }
    }

    if (i >= length) return at
    const start = i + 2
    const end = start + value
    if (end + 2 > length) return at

    let reply = 0
    let replyEnd = 0
    if (spaces === 3 + extra) {
      reply = (extra ? first : second) + 1
      replyEnd = extra ? second : third
    }

    hasNews = true
    message(buffer, reply, replyEnd, start, extra ? start + before : start, end)
    return end + 2
  }

  function other(line, letter) {
    if (line.startsWith('INFO')) opened()
    else if (line.startsWith('PONG')) pong()
    else if (letter === LETTER_P) socket.write('PONG\r\n')
    else if (line.startsWith('-ERR')) throw new Error(line)
  }

  const connect = globalThis.Bun ? connectWithBun : connectWithNode
  const space = () => (kept > 0 ? buffer.subarray(kept) : buffer)
  const socket = connect(hostname, Number(port), space, read)
  await ready
  socket.write('CONNECT {"verbose":false,"headers":true,"no_responders":true,"protocol":1}\r\n')

  return {
    socket,
    /** Resolves when the server has processed everything. */
    flush: () =>
      new Promise((resolve) => {
        pong = resolve
        socket.write('PING\r\n')
      }),
  }
}

/** Sends a request to the JetStream API over a separate connection. */
export async function ask(url, subject, body = {}) {
  let answered
  const answer = new Promise((resolve) => {
    answered = resolve
  })
  const {socket} = await open(url, {
    message: (chunk, _reply, _replyEnd, _headers, start, end) =>
      answered(JSON.parse(chunk.latin1Slice(start, end))),
  })
  socket.write(
    `SUB _INBOX.ask 1\r\n${frame(`$JS.API.${subject}`, JSON.stringify(body), {reply: '_INBOX.ask'})}`,
  )

  const result = await answer
  socket.end()
  if (result.error) throw new Error(result.error.description)
  return result
}

/** Frames a PUB, or an HPUB if there is a header block. */
export function frame(subject, body, {reply, headers} = {}) {
  const target = reply ? `${subject} ${reply}` : subject
  return headers
    ? `HPUB ${target} ${headers.length} ${headers.length + body.length}\r\n${headers}${body}\r\n`
    : `PUB ${target} ${body.length}\r\n${body}\r\n`
}

/** Repeats a text, as bytes. */
export const block = (text, count) => Buffer.alloc(text.length * count, text, 'latin1')

/** Writes a whole number in the `width` digits that end before `end`. */
export function digits(bytes, end, width, value) {
  let left = value
  for (let at = end - 1; at >= end - width; at--) {
    const rest = (left / 10) | 0
    bytes[at] = ZERO + left - rest * 10
    left = rest
  }
}

export const now = () => performance.now()

/** Prints the result of a loop as a line of JSON. */
export function report(kind, messages, start, more = {}, end = now()) {
  const seconds = (end - start) / 1000
  process.stdout.write(
    `${JSON.stringify({kind, messages, seconds, rate: messages / seconds, ...more})}\n`,
  )
}
