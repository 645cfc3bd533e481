// Gets stored messages without a consumer, many with each request (batched direct get, ADR-31).
//
//   node benchmarks/bare/get-batch.mjs URL STREAM MESSAGES [BATCH]
import {frame, now, open, report} from './socket.mjs'

const [url, stream, count, size = '500'] = process.argv.slice(2)
const messages = Number(count)
const batch = Number(size)
const reply = `_INBOX.bare${process.pid}`
let received = 0
let finish = () => {}
const finished = new Promise((resolve) => {
  finish = resolve
})

const {socket, flush} = await open(url, {
  message(chunk, _reply, _replyEnd, headers, start, end) {
    if (end > start) {
      received++
      return
    }

    // Its last answer has no body, and says where to go on.
    const status = chunk.latin1Slice(headers, end)
    if (!status.startsWith('NATS/1.0 204')) throw new Error(status)
    if (received >= messages) finish()
    else next(Number(/Nats-Last-Sequence: *(\d+)/.exec(status)[1]) + 1)
  },
})

function next(seq) {
  const body = JSON.stringify({seq, batch: Math.min(batch, messages - received), next_by_subj: '>'})
  socket.write(frame(`$JS.API.DIRECT.GET.${stream}`, body, {reply}))
}

socket.write(`SUB ${reply} 1\r\n`)
await flush()
const start = now()
next(1)
await finished
report('get batch', messages, start)
socket.end()
