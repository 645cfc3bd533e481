// The fastest socket of each runtime. Bytes arrive in `space()`, and `read` gets their number.
import {EventEmitter} from 'node:events'
import {createConnection} from 'node:net'

export const connectWithNode = (host, port, space, read) =>
  createConnection({host, port, noDelay: true, onread: {buffer: space, callback: read}})

export function connectWithBun(hostname, port, space, read) {
  const socket = new EventEmitter()
  const unsent = []
  let handle

  const send = () => {
    while (unsent.length > 0) {
      const accepted = Math.max(0, handle.write(unsent[0]))
      if (accepted < unsent[0].length) {
        unsent[0] = Buffer.from(unsent[0]).subarray(accepted)
        return false
      }
      unsent.shift()
    }
    return true
  }

  socket.write = (data) => unsent.push(data) === 1 && send()
  socket.end = () => handle.end()
  socket.destroy = () => handle.close()
  globalThis.Bun.connect({
    hostname,
    port,
    socket: {
      open(opened) {
        handle = opened
        handle.setNoDelay(true)
      },
      data: (_, bytes) => read(bytes.copy(space())),
      drain: () => send() && socket.emit('drain'),
      close: () => socket.emit('close'),
    },
  })
  return socket
}
