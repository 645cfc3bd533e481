// Counts the messages of a subject; timed from the first to the last. After three seconds without a
// message, the missing ones are lost.
//
//   node benchmarks/bare/sub.mjs URL SUBJECT MESSAGES
import {now, open, report} from './socket.mjs'

const [url, subject, count] = process.argv.slice(2)
const SILENCE_MS = 3000
const messages = Number(count)
let received = 0
let bytes = 0
let before = 0
let start = 0
let last = 0
let over = false

const {socket} = await open(url, {
  message(_chunk, _reply, _replyEnd, _headers, begin, end) {
    received++
    bytes += end - begin
  },
  chunk() {
    last = now()
    if (start === 0 && received > 0) start = last
    if (received >= messages) end()
  },
})
socket.write(`SUB ${subject} 1\r\n`)
socket.on('close', end)
const timer = setInterval(() => {
  if (received > 0 && received === before) end()
  before = received
}, SILENCE_MS)

function end() {
  if (over) return
  over = true
  clearInterval(timer)
  report('sub', received, start, {bytes, lost: messages - received}, last)
  socket.destroy()
}
