import {HEARTBEAT_MS} from '#core/jetstream/read/temporary.ts'

const FLOW_CONTROL = /^HMSG (\S+) (\S+) (\$JS\.FC\.\S+) /

/**
 * The heartbeats of push consumers that wait for an answer to flow control (ADR-9). A server sends
 * them in real time, which is too late for the simulated clock.
 */
export class StalledHeartbeats {
  private readonly send: (line: string, bytes: Buffer) => void
  /** By the ID of the subscription. */
  private readonly stalled = new Map<string, {answerTo: string; timer: NodeJS.Timeout}>()

  constructor(send: (line: string, bytes: Buffer) => void) {
    this.send = send
  }

  /** Notes an operation that the server sends. */
  noteReceived(line: string): void {
    const [, subject, id, answerTo] = FLOW_CONTROL.exec(line) ?? []
    if (!id || !answerTo) return

    const headers = `NATS/1.0 100 Idle Heartbeat\r\nNats-Consumer-Stalled: ${answerTo}\r\n\r\n`
    const first = `HMSG ${subject} ${id} ${headers.length} ${headers.length}`
    const bytes = Buffer.from(`${first}\r\n${headers}\r\n`)
    this.stop(id)
    this.stalled.set(id, {answerTo, timer: setInterval(this.send, HEARTBEAT_MS, first, bytes)})
  }

  /** Notes an operation of the client that reaches the server. */
  noteForwarded(line: string): void {
    for (const [id, {answerTo}] of this.stalled) {
      if (line === `UNSUB ${id}` || line.startsWith(`PUB ${answerTo} `)) this.stop(id)
    }
  }

  stopAll(): void {
    for (const id of this.stalled.keys()) this.stop(id)
  }

  private stop(id: string): void {
    clearInterval(this.stalled.get(id)?.timer)
    this.stalled.delete(id)
  }
}
