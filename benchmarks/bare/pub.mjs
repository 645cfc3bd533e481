// Publishes blocks of messages as fast as the server accepts them, timed until the PONG after the
// last one.
//
//   node benchmarks/bare/pub.mjs URL SUBJECT MESSAGES SIZE [SUBJECTS]
import {once} from 'node:events'
import {frame, now, open, report} from './socket.mjs'

const [url, subject, count, size, subjects = '0'] = process.argv.slice(2)
// Larger than the blocks of the commands: 1 MiB needs the fewest writes, and is 20 % faster than
// 128 KiB for messages of 1 KiB.
const BLOCK_BYTES = 1024 * 1024
const messages = Number(count)
const body = 'x'.repeat(Number(size))

// A block contains all subjects in turn, or only messages on the single subject.
const frames =
  subjects === '0'
    ? [frame(subject, body)]
    : Array.from({length: Number(subjects)}, (_, i) =>
        frame(`${subject}.${String(i).padStart(6, '0')}`, body),
      )
const [{length}] = frames
const perBlock = Math.max(1, Math.floor(BLOCK_BYTES / length))
const all = Buffer.from(frames.join('').repeat(Math.ceil((2 * perBlock) / frames.length)), 'latin1')
const perCycle = all.length / length

const {socket, flush} = await open(url, {message() {}})
await flush()
const start = now()
let at = 0
for (let left = messages; left > 0;) {
  const some = Math.min(left, perBlock, perCycle - at)
  left -= some
  const room = socket.write(all.subarray(at * length, (at + some) * length))
  at = at + some === perCycle ? 0 : at + some
  if (!room) await once(socket, 'drain')
}
await flush()
report('pub', messages, start)
socket.end()
