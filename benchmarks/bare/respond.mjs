// Answers each request with a body of SIZE bytes until it is stopped. Requests that arrive together
// are answered together.
//
//   node benchmarks/bare/respond.mjs URL SUBJECT SIZE
import {open} from './socket.mjs'

const [url, subject, size] = process.argv.slice(2)
const tail = ` ${size}\r\n${'x'.repeat(Number(size))}\r\n`
let replies = ''
const {socket} = await open(url, {
  message(chunk, reply, replyEnd) {
    replies += `PUB ${chunk.latin1Slice(reply, replyEnd)}${tail}`
  },
  chunk() {
    if (replies === '') return
    socket.write(replies, 'latin1')
    replies = ''
  },
})
socket.write(`SUB ${subject} 1\r\n`)
