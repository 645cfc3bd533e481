// Reads a stream with a durable pull consumer, and acknowledges each message. `consume` requests
// the next batch before the previous one is complete, `fetch` afterwards. Timed until the server
// has received all acknowledgements.
//
//   node benchmarks/bare/pull.mjs URL consume|fetch STREAM MESSAGES [BATCH]
import {ask, frame, now, open, report} from './socket.mjs'

const [url, kind, stream, count, size = '500'] = process.argv.slice(2)
const messages = Number(count)
const batch = Number(size)
const inbox = `_INBOX.bare${process.pid}`
const name = 'bare'
/** The next request is sent when at most this many messages are outstanding. */
const enough = kind === 'consume' ? batch / 2 : 0
let received = 0
let wanted = 0
let acks = ''
let finish = () => {}
const finished = new Promise((resolve) => {
  finish = resolve
})

const {socket, flush} = await open(url, {
  message(chunk, reply, replyEnd, headers, _start, end) {
    if (replyEnd === reply) throw new Error(chunk.latin1Slice(headers, end))
    acks += `PUB ${chunk.latin1Slice(reply, replyEnd)} 4\r\n+ACK\r\n`
    received++
  },
  chunk() {
    if (acks === '') return
    if (wanted - received <= enough && wanted < messages) acks += pull()
    socket.write(acks, 'latin1')
    acks = ''
    if (received === messages) finish()
  },
})

function pull() {
  const some = Math.min(batch, messages - wanted)
  wanted += some
  const body = JSON.stringify({batch: some, expires: 30e9})
  return frame(`$JS.API.CONSUMER.MSG.NEXT.${stream}.${name}`, body, {reply: inbox})
}

await ask(url, `CONSUMER.CREATE.${stream}.${name}`, {
  stream_name: stream,
  config: {durable_name: name, ack_policy: 'explicit', max_ack_pending: Math.max(1000, 2 * batch)},
})
socket.write(`SUB ${inbox} 1\r\n`)
await flush()
const start = now()
socket.write(pull())
await finished
await flush()
report(kind, messages, start)
await ask(url, `CONSUMER.DELETE.${stream}.${name}`)
socket.end()
