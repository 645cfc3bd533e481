// Sends one request at a time: `request` to a responder, `publish` to a stream (which
// acknowledges), or `get` to a stream (which returns a message). A `*` at the end of SUBJECT stands for
// the number of the message.
//
//   node benchmarks/bare/request.mjs URL request|publish SUBJECT MESSAGES SIZE
//   node benchmarks/bare/request.mjs URL get STREAM MESSAGES SIZE [SUBJECT]
import {digits, frame, now, open, report} from './socket.mjs'

const [url, kind, target, count, size, only] = process.argv.slice(2)
const messages = Number(count)
const DIGITS = 10
const inbox = `_INBOX.${String(process.pid).padStart(22, '0')}`
const reply = `${inbox}.${'0'.repeat(DIGITS)}`
// With a subject, gets its last message; otherwise gets messages by sequence.
const bySequence = kind === 'get' && only === undefined
const subject =
  kind === 'get' ? `$JS.API.DIRECT.GET.${bySequence ? target : `${target}.${only}`}` : target
const bytes = Buffer.from(frame(subject, createBody(), {reply}))
const numbered = subject.endsWith('*')
  ? Array.from({length: messages}, (_, i) =>
      Buffer.from(frame(subject.replace('*', i), createBody(), {reply})),
    )
  : undefined
const replyEnd = bytes.indexOf(reply) + reply.length
const sequenceEnd = bytes.length - 3
const wanted = kind === 'get' ? Number(size) : 0
let done = 0
let finish = () => {}
const finished = new Promise((resolve) => {
  finish = resolve
})

const {socket, flush} = await open(url, {
  message(chunk, _reply, _replyEnd, headers, start, end) {
    if (isFailure(chunk, headers, start, end)) {
      throw new Error(chunk.latin1Slice(headers, end))
    }
    if (++done === messages) finish()
    else next()
  },
})

function createBody() {
  // Numbers in JSON cannot start with zeros, but spaces can precede them.
  if (bySequence) return `{"seq":${' '.repeat(DIGITS)}}`
  return kind === 'get' ? '' : 'x'.repeat(Number(size))
}

function isFailure(chunk, headers, start, end) {
  // An acknowledgement is {"stream":…}, an error {"error":…}.
  if (kind === 'publish') return chunk[start + 2] !== 115
  // A returned message has the stored size.
  if (kind === 'get') return end - start !== wanted
  return start !== headers
}

function next() {
  // Several services may answer, so each request has its own reply subject, as with any client.
  if (kind === 'request') digits(bytes, replyEnd, DIGITS, done)
  if (bySequence) digits(bytes, sequenceEnd, String(done + 1).length, done + 1)
  socket.write(numbered ? numbered[done] : bytes)
}

socket.write(`SUB ${inbox}.* 1\r\n`)
await flush()
const start = now()
next()
await finished
report(kind, messages, start)
socket.end()
