// Publishes one fast batch (ADR-50): the reply subject numbers the messages, and the stream
// regularly reports its progress.
//
//   node benchmarks/bare/js-fast.mjs URL SUBJECT MESSAGES SIZE [FLOW [OUTSTANDING]]
import {block, digits, frame, now, open, report} from './socket.mjs'

const [url, subject, count, size, flow = '500', outstanding = '1'] = process.argv.slice(2)
const messages = Number(count)
const window = Number(flow) * Number(outstanding)
const DIGITS = 10
/** The operation of a message: the first one of a batch, a further one, or the last one. */
const START = 0
const APPEND = 1
const FINAL = 2
const inbox = `_INBOX.bare${process.pid}`
const operation = (kind) => `.${kind}.$FI`
const reply = `${inbox}.b.${flow}.fail.${'0'.repeat(DIGITS)}${operation(APPEND)}`
const one = frame(subject, 'x'.repeat(Number(size)), {reply})
const all = block(one, window)
const sequenceEnd = one.indexOf(operation(APPEND))
let sent = 0
let stored = 0
let finish = () => {}
const finished = new Promise((resolve) => {
  finish = resolve
})

const {socket, flush} = await open(url, {
  // There is one answer for many messages, so parsing it costs almost nothing.
  message(chunk, _reply, _replyEnd, headers, start, end) {
    const answer = start === end ? {} : JSON.parse(chunk.latin1Slice(start, end))
    if (answer.error || answer.type === 'gap') throw new Error(chunk.latin1Slice(headers, end))
    if (answer.batch) finish(answer.count)
    else if (answer.seq > stored) stored = answer.seq
    send()
  },
})

function chooseOperation(index) {
  if (index === 0) return START
  return index + 1 === messages ? FINAL : APPEND
}

function send() {
  const some = Math.min(messages, stored + window) - sent
  if (some <= 0) return

  // The previous block may not have been sent yet.
  const bytes = Buffer.from(all.subarray(0, some * one.length))
  for (let i = 0; i < some; i++) {
    const at = i * one.length + sequenceEnd
    digits(bytes, at, DIGITS, sent + i + 1)
    bytes[at + 1] = 48 + chooseOperation(sent + i)
  }

  sent += some
  socket.write(bytes)
}

socket.write(`SUB ${inbox}.> 1\r\n`)
await flush()
const start = now()
send()
if ((await finished) !== messages) throw new Error('not all messages were stored')
report('fast', messages, start)
socket.end()
