// Publishes to a stream with a window of unacknowledged messages: each acknowledgement allows one
// more message.
//
//   node benchmarks/bare/js-async.mjs URL SUBJECT MESSAGES SIZE [WINDOW]
import {block, frame, now, open, report} from './socket.mjs'

const [url, subject, count, size, room = '500'] = process.argv.slice(2)
const messages = Number(count)
const window = Number(room)
const reply = `_INBOX.bare${process.pid}`
const one = frame(subject, 'x'.repeat(Number(size)), {reply})
const all = block(one, window)
let sent = 0
let acknowledged = 0
let finish = () => {}
const finished = new Promise((resolve) => {
  finish = resolve
})

const {socket, flush} = await open(url, {
  message(chunk, _reply, _replyEnd, headers, start, end) {
    if (chunk[start + 2] !== 115) throw new Error(chunk.latin1Slice(headers, end))
    acknowledged++
  },
  chunk: send,
})

function send() {
  const some = Math.min(messages, acknowledged + window) - sent
  if (some > 0) socket.write(all.subarray(0, some * one.length))
  sent += some
  if (acknowledged === messages) finish()
}

socket.write(`SUB ${reply} 1\r\n`)
await flush()
const start = now()
send()
await finished
report('async', messages, start)
socket.end()
