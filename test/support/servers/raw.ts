import {once} from 'node:events'
import {createConnection} from 'node:net'
import {atEnd} from '../lifetime.ts'

/** A message with its exact header block (`NATS/1.0` and a line for each header). */
export type RawMessage = {subject: string; reply?: string; block?: Uint8Array; data: Uint8Array}

/**
 * Creates a header block with these lines, in which each character stands for one byte (Latin-1).
 */
export const headerBlock = (lines: string): Buffer =>
  Buffer.from(`NATS/1.0\r\n${lines}\r\n`, 'latin1')

/** Publishes without a client library, which would refuse or change unusual headers. */
export async function publishRaw(port: number, messages: RawMessage[]): Promise<void> {
  const socket = createConnection(port, '127.0.0.1')
  await once(socket, 'data')
  socket.write('CONNECT {"verbose":false,"headers":true}\r\n')

  for (const {subject, reply = '', block = Buffer.alloc(0), data} of messages) {
    const size = block.length + data.length
    socket.write(
      block.length > 0
        ? `HPUB ${subject} ${reply} ${block.length} ${size}\r\n`
        : `PUB ${subject} ${reply} ${size}\r\n`,
    )
    socket.write(Buffer.concat([block, data, Buffer.from('\r\n')]))
  }

  socket.write('PING\r\n')
  await once(socket, 'data')
  socket.destroy()
}

/** Connects clients of APP to a server, each with a subscription. */
export async function connectClients(url: string, count: number): Promise<void> {
  const {hostname: host, port} = new URL(url)
  await Promise.all(
    Array.from({length: count}, async (_, i) => {
      const socket = createConnection({host, port: Number(port)})
      atEnd(() => void socket.destroy())
      socket.write(
        `CONNECT {"user":"app","pass":"p","verbose":false,"name":"c${i}"}\r\nSUB crowd.${i} 1\r\nPING\r\n`,
      )

      let text = ''
      for await (const chunk of socket.iterator({destroyOnReturn: false})) {
        text += chunk
        if (text.includes('PONG')) break
      }
    }),
  )
}
