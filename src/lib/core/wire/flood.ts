import type {NatsConnection} from '@nats-io/nats-core'
import {sendOperations} from './connection.ts'

/** Large enough for fast writes, small enough to react quickly to ^C. */
const BLOCK_BYTES = 128 * 1024
/** Unconfirmed blocks: enough to keep the server busy, with little memory. */
const WINDOW = 8

/**
 * Encodes a PUB or HPUB operation
 * (https://docs.nats.io/reference/reference-protocols/nats-protocol).
 */
export function frame(message: {
  subject: string
  reply?: string
  headers?: Uint8Array
  data: Uint8Array
}): Buffer {
  const {subject, reply, headers, data} = message
  const target = reply ? `${subject} ${reply}` : subject
  const size = data.length + (headers?.length ?? 0)
  const head = headers
    ? `HPUB ${target} ${headers.length} ${size}\r\n`
    : `PUB ${target} ${size}\r\n`
  return Buffer.concat([Buffer.from(head), headers ?? Buffer.alloc(0), data, Buffer.from('\r\n')])
}

type SentBlock = {confirmed: Promise<void>; upTo: number}

type FloodOptions = {
  /** Waits until the server has all sent messages. */
  confirm: () => Promise<void>
  progress: (confirmed: number) => void
  /** Stops sending; messages already sent are still confirmed. */
  signal: AbortSignal
}

export async function flood(
  nc: NatsConnection,
  bytes: Uint8Array,
  count: number,
  options: FloodOptions,
) {
  const {confirm, progress, signal} = options
  const perBlock = Math.max(1, Math.min(count, Math.floor(BLOCK_BYTES / bytes.length)))
  const block = Buffer.alloc(bytes.length * perBlock, bytes)

  const unconfirmed: SentBlock[] = []
  const settle = async ({confirmed, upTo}: SentBlock) => {
    await confirmed
    progress(upTo)
  }

  for (let sent = 0; sent < count && !signal.aborted;) {
    const messages = Math.min(perBlock, count - sent)
    sendOperations(nc, messages === perBlock ? block : block.subarray(0, messages * bytes.length))
    sent += messages
    const confirmed = confirm()

    // settle() throws the first error; those of other blocks must not count as unhandled.
    confirmed.catch(() => {})
    unconfirmed.push({confirmed, upTo: sent})
    const oldest = unconfirmed.length >= WINDOW ? unconfirmed.shift() : undefined
    if (oldest) await settle(oldest)
  }

  for (const remaining of unconfirmed) await settle(remaining)
}
