import type {Socket} from 'node:net'

/** The size of a TLS record. Smaller parts are faster in one write. */
const LARGE_BYTES = 16 * 1024

/** Bun joins all waiting parts in a new buffer. In an upload, these copies take 20 MiB of memory. */
export function writeLargePartsSeparately(socket: Socket): void {
  const write = socket._write.bind(socket)
  const writev = socket._writev?.bind(socket)
  if (!writev) return

  const writeEach = async (parts: Parameters<typeof writev>[0]) => {
    for (const {chunk, encoding} of parts) {
      const error = await new Promise((resolve) => write(chunk, encoding, resolve))
      if (error) throw error
    }
  }
  socket._writev = (parts, done) => {
    const isSmall = socket.writableLength / parts.length < LARGE_BYTES
    if (isSmall) writev(parts, done)
    else writeEach(parts).then(() => done(), done)
  }
}

/**
 * Lets the socket read what has arrived before a failed write ends it. With TLS 1.3, a server
 * rejects a client certificate after the handshake. If a reset follows its alert, sending the login
 * fails while the alert, which has the reason, is still unread.
 */
export function delayWriteErrors(socket: Socket): void {
  type Done = (error?: Error | null) => void
  // The event loop polls for data between two immediates.
  const delayed =
    (done: Done): Done =>
    (error) =>
      error ? setImmediate(() => setImmediate(done, error)) : done()

  const write = socket._write.bind(socket)
  socket._write = (chunk, encoding, done) => write(chunk, encoding, delayed(done))
  const writev = socket._writev?.bind(socket)
  if (writev) socket._writev = (chunks, done) => writev(chunks, delayed(done))
}
