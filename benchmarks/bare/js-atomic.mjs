// Publishes atomic batches (ADR-50), one at a time: a stream stores all messages of a batch, or
// none.
//
//   node benchmarks/bare/js-atomic.mjs URL SUBJECT MESSAGES SIZE [BATCH]
import {digits, frame, now, open, report} from './socket.mjs'

const [url, subject, count, size, perBatch = '500'] = process.argv.slice(2)
const batch = Number(perBatch)
const batches = Math.round(Number(count) / batch)
const DIGITS = 10
const reply = `_INBOX.bare${process.pid}`
const body = 'x'.repeat(Number(size))
const id = `${String(process.pid).padStart(8, '0')}${'0'.repeat(DIGITS)}`

// A block is a batch. For the next batch, only its numbers are overwritten.
let text = ''
const idEnds = []
for (let i = 1; i <= batch; i++) {
  const own = i === batch ? 'Nats-Batch-Commit:1\r\n' : ''
  const headers = `NATS/1.0\r\nNats-Batch-Id:${id}\r\nNats-Batch-Sequence:${i}\r\n${own}\r\n`
  const one = frame(subject, body, {headers, reply: i === batch ? reply : undefined})
  idEnds.push(text.length + one.indexOf(id) + id.length)
  text += one
}
const bytes = Buffer.from(text, 'latin1')
let done = 0
let finish = () => {}
const finished = new Promise((resolve) => {
  finish = resolve
})

const {socket, flush} = await open(url, {
  message(chunk, _reply, _replyEnd, headers, start, end) {
    if (chunk[start + 2] !== 115) throw new Error(chunk.latin1Slice(headers, end))
    if (++done === batches) finish()
    else next()
  },
})

function next() {
  for (const end of idEnds) digits(bytes, end, DIGITS, done)
  socket.write(bytes)
}

socket.write(`SUB ${reply} 1\r\n`)
await flush()
const start = now()
next()
await finished
report('atomic', batches * batch, start)
socket.end()
