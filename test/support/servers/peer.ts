import {createServer, type Server, type Socket} from 'node:net'
import {atEnd} from '../lifetime.ts'

/** The data that the peer sends. By default, it is the same as from a real server. */
export type Script = {
  /** Instead of the INFO line. */
  greeting?: string | Uint8Array
  /** Instead of the PONG after the login. */
  login?: string | Uint8Array
  /** Returns the response to a line after the login, if any. */
  answer?: (line: string, socket: Socket) => string | Uint8Array | undefined
  /** Sent directly after the login. */
  afterLogin?: string | Uint8Array
}

export const INFO = {
  server_id: 'PEER',
  server_name: 'peer',
  version: '2.15.0',
  proto: 1,
  host: '127.0.0.1',
  port: 4222,
  headers: true,
  max_payload: 1048576,
  client_id: 7,
  client_ip: '127.0.0.1',
}

export const infoLine = (info: object = INFO): string => `INFO ${JSON.stringify(info)}\r\n`

const answerPing = (line: string) => (line === 'PING' ? 'PONG\r\n' : undefined)

/**
 * Starts a fake server that sends the data of a script, which may violate the protocol. It stops
 * with the test.
 */
export async function startPeer(
  script: Script,
): Promise<{url: string; port: number; connections(): number}> {
  const answer = script.answer ?? answerPing
  let connections = 0
  const sockets = new Set<Socket>()
  const server: Server = createServer((socket) => {
    connections++
    sockets.add(socket)
    socket.on('error', () => {}).on('close', () => sockets.delete(socket))
    socket.write(script.greeting ?? infoLine())

    let rest = ''
    let loggedIn = false
    socket.setEncoding('latin1').on('data', (text: string) => {
      const lines = (rest + text).split('\r\n')
      rest = lines.pop()!
      for (const line of lines) {
        if (socket.destroyed) return
        if (loggedIn) {
          const said = answer(line, socket)
          if (said !== undefined) socket.write(said)
        } else if (line === 'PING') {
          loggedIn = true
          socket.write(script.login ?? 'PONG\r\n')
          if (script.afterLogin !== undefined) socket.write(script.afterLogin)
        }
      }
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  atEnd(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })

  const {port} = server.address() as {port: number}
  return {url: `nats://127.0.0.1:${port}`, port, connections: () => connections}
}
