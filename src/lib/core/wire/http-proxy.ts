import type {Socket} from 'node:net'
import {ClosedByPeer} from './fault.ts'
import {formatAddress, type ProxyServer} from './server.ts'

const MAX_HEAD_BYTES = 64 * 1024
const END_OF_HEAD = '\r\n\r\n'
const STATUS_LINE = /^HTTP\/1\.\d (\d{3}) ?(.*)/
/** Any number of these may come first (RFC 9110, section 15.2). After 101, HTTP has ended. */
const INTERIM_HEADS = /^(?:HTTP\/1\.\d (?!101)1\d\d.*?\r\n\r\n)*/s

/** An HTTP proxy has answered CONNECT with another status than 2xx. */
export class ProxyRefusal extends Error {
  readonly status: number

  constructor(status: number, reason: string) {
    super(`${status} ${reason}`.trim())
    this.status = status
  }
}

/**
 * Asks the HTTP proxy at the other end of a socket for a tunnel (RFC 9110, section 9.3.6).
 *
 * @throws ProxyRefusal; Error if it does not speak HTTP
 */
export async function openTunnel(
  socket: Socket,
  {user, password = ''}: Pick<ProxyServer, 'user' | 'password'>,
  target: {host: string; port: number},
): Promise<void> {
  const address = formatAddress(target)
  const lines = [`CONNECT ${address} HTTP/1.1`, `Host: ${address}`]
  if (user !== undefined) {
    lines.push(
      `Proxy-Authorization: Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`,
    )
  }
  socket.write(lines.join('\r\n') + END_OF_HEAD)

  const [, status, reason = ''] = STATUS_LINE.exec(await readFinalHead(socket)) ?? []
  if (status === undefined) throw new Error('it does not speak HTTP')
  if (!status.startsWith('2')) throw new ProxyRefusal(Number(status), reason)
}

/** Leaves what follows the head in the socket: a NATS server speaks first. */
function readFinalHead(socket: Socket): Promise<string> {
  return new Promise((resolve, reject) => {
    let received = Buffer.alloc(0)
    const closed = () => reject(new ClosedByPeer())
    const read = () => {
      received = Buffer.concat([received, socket.read() ?? Buffer.alloc(0)])
      const text = received.toString('latin1')
      const start = INTERIM_HEADS.exec(text)![0].length
      const end = text.indexOf(END_OF_HEAD, start)
      const mayBeHttp = 'HTTP/'.startsWith(text.slice(start, start + 5))
      if (end < 0 && mayBeHttp && received.length < MAX_HEAD_BYTES) return

      socket.off('readable', read).off('close', closed)
      const rest = received.subarray(end + END_OF_HEAD.length)
      if (rest.length > 0) socket.unshift(rest)
      resolve(text.slice(start, Math.max(start, end)))
    }
    socket.on('readable', read).once('close', closed)
  })
}
