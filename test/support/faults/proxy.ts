import {type AddressInfo, connect, createServer, type Socket} from 'node:net'
import {splitOperations} from '../proxies/operations.ts'
import {type Clock, realNow, sleep} from './clock.ts'
import {type Fault, formatFault, isPossible, type Side, type Step} from './faults.ts'
import {Responses} from './responses.ts'

/** Real time for a response that is due, on a busy machine. */
const RESPONSE_MS = 10_000

const NO_LEADER = JSON.stringify({
  error: {code: 503, err_code: 10008, description: 'JetStream system temporarily unavailable'},
})
const NO_RESPONDERS = 'NATS/1.0 503\r\n\r\n'

/** Requests that get a response in JSON. */
const API = /^\$JS\.API\.(?!DIRECT\.|CONSUMER\.MSG\.NEXT\.)/

type Options = {
  port: number
  faults: Fault[]
  clock: Clock
  recreate(messages: number): Promise<void>
}

/** A proxy that counts the operations of the protocol, and causes faults at some of them. */
export class FaultProxy {
  /** The operations since `arm`. */
  readonly steps: Step[] = []
  /** For each fault that has happened, the index of its step. */
  readonly happened = new Map<Fault, number>()
  /** The steps and faults, with their times. */
  readonly log: string[] = []
  private readonly options: Options
  private readonly listener = createServer((socket) => this.accept(socket))
  private readonly links = new Set<Link>()
  private readonly counts = {client: 0, server: 0}
  private isArmed = false
  /** Counts everything that happens on the sockets. */
  private events = 0
  private settledEvents = 0
  /** Times of the clock. */
  private downUntil = -1
  private leaderlessUntil = -1

  constructor(options: Options) {
    this.options = options
  }

  async listen(): Promise<string> {
    await new Promise<void>((resolve) => this.listener.listen(0, '127.0.0.1', resolve))
    return `nats://127.0.0.1:${(this.listener.address() as AddressInfo).port}`
  }

  /** Begins to count. */
  arm(): void {
    this.isArmed = true
  }

  /** Resolves when nothing is in flight, so that only a timer can make something happen. */
  async settle(): Promise<void> {
    const {clock} = this.options
    await clock.waitForProgram()

    const end = realNow() + RESPONSE_MS
    const isWaiting = () => [...this.links].some((link) => link.isWaiting) && realNow() < end
    while (this.events !== this.settledEvents || isWaiting()) {
      this.settledEvents = this.events
      await sleep(1)
      await clock.waitForProgram()
    }
  }

  close(): void {
    for (const link of this.links) link.cut()
    this.listener.close()
  }

  private accept(client: Socket): void {
    const {port, clock} = this.options
    this.events++
    if (this.downUntil === Infinity) {
      client.resetAndDestroy()
      return
    }

    const link = new Link(client, connect(port, '127.0.0.1'))
    this.links.add(link)
    if (this.downUntil > clock.elapsed) link.stall(this.downUntil - clock.elapsed)

    for (const side of ['client', 'server'] as const) {
      link.sockets[side].on('close', () => this.events++)
      splitOperations(link.sockets[side], (line, bytes) => {
        this.events++
        link.receive(side, line, () => this.handle(link, side, line, bytes))
      })
    }
  }

  private async handle(link: Link, side: Side, line: string, bytes: Buffer): Promise<void> {
    const faults = this.count(side, line)
    let isPassed = true
    for (const fault of faults.filter(({when}) => when === 'before')) {
      await this.cause(fault, link, line, bytes)
      if (['drop', 'late', 'no-leader'].includes(fault.kind)) isPassed = false
    }

    if (isPassed && side === 'client' && this.options.clock.elapsed < this.leaderlessUntil) {
      isPassed = !link.refuse(line)
    }
    if (isPassed) link.forward(side, line, bytes)

    for (const fault of faults.filter(({when}) => when === 'after')) {
      await this.cause(fault, link, line, bytes)
    }
    this.events++
  }

  /** Returns the faults for this step. */
  private count(side: Side, line: string): Fault[] {
    if (!this.isArmed) return []

    const number = ++this.counts[side]
    const step = {side, number, line}
    const faults = this.options.faults.filter(
      (fault) => fault.side === side && fault.number === number && isPossible(fault, step),
    )
    for (const fault of faults) this.happened.set(fault, this.steps.length)
    this.steps.push(step)

    const marks = faults.map((fault) => `  <-- ${formatFault(fault)}`).join('')
    this.note(`${side} ${number}: ${line.slice(0, 120)}${marks}`)
    return faults
  }

  note(text: string): void {
    this.log.push(`${this.options.clock.elapsed.toFixed().padStart(7)} ms  ${text}`)
  }

  private async cause({kind, ms, side}: Fault, link: Link, line: string, bytes: Buffer) {
    const {clock, recreate} = this.options
    if (kind === 'stall') link.stall(ms)
    if (kind === 'block') link.block(side)
    if (kind === 'late') setTimeout(() => link.forward(side, line, bytes), ms)
    if (kind === 'suspend') clock.suspend(ms)
    if (kind === 'recreate') await recreate(ms)
    if (kind === 'cut') {
      this.downUntil = clock.elapsed + ms
      link.cut()
    }
    if (kind === 'no-leader' && side === 'client') {
      this.leaderlessUntil = clock.elapsed + ms
      link.refuse(line)
    }
    if (kind === 'no-leader' && side === 'server') link.replaceResponse(line, bytes)
  }
}

/** The connections of one client to the proxy, and of the proxy to the server. */
class Link {
  readonly sockets: Record<Side, Socket>
  private readonly responses = new Responses()
  /** The reply subjects of API requests. */
  private readonly apiReplies = new Set<string>()
  private readonly blocked = new Set<Side>()
  private stalled: (() => void)[] | undefined
  private queue = Promise.resolve()
  private queued = 0
  private isCut = false

  constructor(client: Socket, server: Socket) {
    this.sockets = {client, server}
    for (const socket of [client, server]) {
      socket.setNoDelay()
      socket.on('error', () => {}).on('close', () => this.cut())
    }
  }

  get isWaiting(): boolean {
    return this.queued > 0 || (!this.isCut && this.responses.areDue)
  }

  /** Handles operations one after the other. */
  receive(side: Side, line: string, handle: () => Promise<void>): void {
    if (side === 'server') this.responses.noteReceived(line)
    else this.responses.noteSent(line)

    this.queued++
    this.queue = this.queue.then(async () => {
      if (!this.isCut && !this.blocked.has(side)) await handle()
      this.queued--
    })
  }

  forward(side: Side, line: string, bytes: Buffer | string): void {
    if (this.isCut || this.blocked.has(side)) return
    if (this.stalled) {
      this.stalled.push(() => this.forward(side, line, bytes))
      return
    }

    if (side === 'client') this.expectResponse(line)
    this.sockets[side === 'client' ? 'server' : 'client'].write(bytes)
  }

  private expectResponse(line: string): void {
    this.responses.noteForwarded(line)
    const request = this.responses.readRequest(line)
    if (request && API.test(request.subject)) this.apiReplies.add(request.reply)
  }

  /** Responds like a cluster without a leader. Returns false if this is not a request. */
  refuse(line: string): boolean {
    const request = this.responses.readRequest(line)
    if (!request) return false

    const {subject, reply, id} = request
    if (API.test(subject)) {
      this.sendNoLeader(reply, id)
    } else {
      const {length} = NO_RESPONDERS
      this.forward('server', '', `HMSG ${reply} ${id} ${length} ${length}\r\n${NO_RESPONDERS}\r\n`)
    }
    return true
  }

  /** A server without contact to the leader can report an error for a request that succeeds. */
  replaceResponse(line: string, bytes: Buffer): void {
    const [, subject = '', id = ''] = line.split(' ')
    if (this.apiReplies.has(subject)) this.sendNoLeader(subject, id)
    else this.forward('server', line, bytes)
  }

  private sendNoLeader(subject: string, id: string): void {
    this.forward('server', '', `MSG ${subject} ${id} ${NO_LEADER.length}\r\n${NO_LEADER}\r\n`)
  }

  stall(ms: number): void {
    this.stalled ??= []
    if (ms === Infinity) return

    setTimeout(() => {
      const {stalled = []} = this
      this.stalled = undefined
      for (const forward of stalled) forward()
    }, ms)
  }

  block(side: Side): void {
    this.blocked.add(side)
  }

  /** What was forwarded still arrives. */
  cut(): void {
    this.isCut = true
    for (const socket of Object.values(this.sockets)) socket.destroySoon()
  }
}
