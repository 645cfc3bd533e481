// Reads a stream with an ordered consumer (ADR-17): it pushes numbered messages, with flow control
// (ADR-9).
//
//   node benchmarks/bare/ordered.mjs URL STREAM MESSAGES
import {ask, now, open, report} from './socket.mjs'

const [url, stream, count] = process.argv.slice(2)
const messages = Number(count)
const inbox = `_INBOX.bare${process.pid}`
const name = `bare${process.pid}`
const DOT = 46
let received = 0
let finish = () => {}
const finished = new Promise((resolve) => {
  finish = resolve
})

const {socket, flush} = await open(url, {
  message(chunk, reply, replyEnd, headers, begin, end) {
    // Heartbeats and flow-control requests have only headers.
    if (
      headers < begin &&
      begin === end &&
      chunk.latin1Slice(headers, headers + 12) === 'NATS/1.0 100'
    ) {
      if (replyEnd > reply) socket.write(`PUB ${chunk.latin1Slice(reply, replyEnd)} 0\r\n\r\n`)
      return
    }

    if (delivery(chunk, replyEnd) !== ++received) throw new Error('a message is missing')
    if (received === messages) finish()
  },
})

/**
 * $JS.ACK.stream.consumer.delivered.stream sequence.consumer sequence.time.pending: the third
 * number from the end.
 */
function delivery(chunk, replyEnd) {
  let at = replyEnd - 1
  for (let dots = 0; dots < 2; at--) if (chunk[at] === DOT) dots++
  let value = 0
  for (let unit = 1; chunk[at] !== DOT; at--, unit *= 10) value += (chunk[at] - 48) * unit
  return value
}

socket.write(`SUB ${inbox} 1\r\n`)
await flush()
const start = now()
await ask(url, `CONSUMER.CREATE.${stream}.${name}`, {
  stream_name: stream,
  config: {
    name,
    deliver_subject: inbox,
    ack_policy: 'none',
    max_deliver: 1,
    flow_control: true,
    idle_heartbeat: 5e9,
    mem_storage: true,
    num_replicas: 1,
    inactive_threshold: 60e9,
  },
})
await finished
report('ordered', messages, start)
await ask(url, `CONSUMER.DELETE.${stream}.${name}`)
socket.end()
