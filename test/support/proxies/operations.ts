import type {Socket} from 'node:net'

/** Calls `handle` for each operation of the NATS protocol, with its first line and all its bytes. */
export function splitOperations(
  socket: Socket,
  handle: (line: string, bytes: Buffer) => void,
): void {
  let rest = Buffer.alloc(0)
  socket.on('data', (data: Buffer) => {
    rest = Buffer.concat([rest, data])
    for (let end = rest.indexOf('\r\n'); end >= 0; end = rest.indexOf('\r\n')) {
      const line = rest.toString('latin1', 0, end).trim()
      const body = /^H?(?:PUB|MSG) .* (\d+)$/.exec(line)
      const size = end + 2 + (body ? Number(body[1]) + 2 : 0)
      if (rest.length < size) return

      const bytes = rest.subarray(0, size)
      rest = rest.subarray(size)
      handle(line, bytes)
    }
  })
}
