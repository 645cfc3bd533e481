// Answers system.mjs for so many servers, each with so many bytes: URL SERVERS BYTES.
import {connect} from '@nats-io/transport-node'

const [url, count, size] = process.argv.slice(2)
const nc = await connect({servers: url})
const servers = Number(count)

/** A server with so many routes that its answer has the wanted size. */
function createAnswer(i, bytes, member) {
  const id = `N${String(i).padStart(55, 'A')}`
  const server = {
    name: `n${i}`,
    host: '10.0.0.1',
    id,
    cluster: 'C1',
    ver: '2.15.1',
    jetstream: true,
    flags: 7,
    seq: i,
  }

  const traffic = {msgs: 123_456 + i, bytes: 123_456_789 + i}
  const route = (rid) => ({rid, name: `n${rid}`, sent: traffic, received: traffic, pending: 0})
  const figures = {
    start: '2026-11-21T21:18:19.4Z',
    mem: 2e7,
    cores: 2,
    cpu: 1,
    connections: i,
    active_servers: servers,
  }

  const routes = Array.from(
    {length: Math.floor((bytes - 500) / JSON.stringify(route(1000)).length)},
    (_, rid) => route(rid),
  )
  return Buffer.from(
    JSON.stringify({server: {...server, time: new Date()}, [member]: {...figures, routes}}),
  )
}

const all = (bytes, member) =>
  Array.from({length: servers}, (_, i) => createAnswer(i, bytes, member))
const short = all(1000, 'statsz')
const long = all(Number(size), 'data')
const answer = (answers) => ({
  callback: (_, request) => {
    for (const text of answers) request.respond(text)
  },
})
nc.subscribe('$SYS.REQ.SERVER.PING', answer(short))
nc.subscribe('$SYS.REQ.SERVER.PING.*', answer(long))
nc.subscribe('$SYS.REQ.SERVER.*.*', {
  callback: (_, request) => {
    const id = request.subject.split('.')[3]
    if (id !== 'PING') request.respond(long[Number(id.replace(/\D/g, ''))])
  },
})
await nc.flush()
console.log('ready')
