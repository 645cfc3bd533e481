import type {ConnectStage, Route} from './server.ts'
import {Transport} from './transport.ts'

/** Proxies, TLS and websockets need up to this many round trips after the first one. */
const ROUND_TRIPS = 4

/**
 * A second connection, without a login. It distinguishes a server that is stuck from one that is
 * still receiving a large message: only the latter sends its INFO.
 */
export class Probe {
  private readonly transport: Transport
  private readonly start = performance.now()
  private connectedAt: number | undefined
  private isOver = false

  constructor(route: Route) {
    const passed = (stage: ConnectStage) => {
      if (stage === 'connect' || stage === 'proxy') this.connectedAt = performance.now()
    }
    this.transport = new Transport({
      attachTransport: () => ({...route, passed}),
      noteReceived() {},
      read() {},
      broken() {},
      closed() {},
    })

    const close = () => this.close()
    this.transport.connect().then(close, close)
  }

  /**
   * Whether the server has accepted the connection, and then sent nothing for `ms` milliseconds. A
   * connection that is slow to open proves nothing, because it may wait behind our own data.
   */
  isUnanswered(ms: number): boolean {
    const {start, connectedAt, isOver} = this
    if (isOver || connectedAt === undefined) return false
    return performance.now() - connectedAt >= ms + ROUND_TRIPS * (connectedAt - start)
  }

  close(): void {
    this.isOver = true
    this.transport.discard()
  }
}
