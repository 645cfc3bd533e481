import {formatAddress, hostAndPort, type Server} from '#core/wire/server.ts'
import {type ConnectionFailure, connectionError, type FailureKind, lostError} from './errors.ts'

/** An address to connect to. An advertised one has the scheme and the login of a given server. */
export type Target = {server: Server; given: Server}

/** Times are in milliseconds. */
export type Attempt = Target & {
  /** The time to wait before the attempt. */
  wait: number
  /** The time limit for the whole attempt. */
  timeout: number
  /** The time limit for the first response, so that a silent address does not delay the others. */
  responseTimeout: number
}

export type AttemptOptions = {
  /** The given servers, in the order for the first connection. */
  servers: Server[]
  /** --timeout, in milliseconds. */
  timeout: number
  /** Whether to ignore the addresses that servers advertise. */
  onlyGiven?: boolean
  /** Prints why a reconnect has failed. */
  report(failure: ConnectionFailure, kind: FailureKind): void
  now?: () => number
  random?: () => number
}

/** The time from one round through all addresses to the next. Up to half of it is added at random. */
const ROUND_MS = 1000
/**
 * A round takes at least this long for each address, so that a large cluster gets no more attempts
 * a second than a small one.
 */
const ADDRESS_MS = 250
const MIN_RESPONSE_MS = 500
/**
 * The longest wait for an advertised address that was never reached. Only one of PATIENT_ROUNDS
 * rounds gives it the whole --timeout.
 */
const MAX_RESPONSE_MS = 5000
const PATIENT_ROUNDS = 10
/** Servers are down during every restart, so that is only reported after this time. */
const REPORT_DOWN_MS = 10_000
/** A reason is reported again if it comes back after this many rounds without it. */
const FORGET_ROUNDS = 10

type Outage = {
  since: number
  /** The server whose connection was lost. */
  lost: Server
  round: number
  /** The reasons that were reported, with the last round in which each occurred. */
  reported: Map<string, number>
  /** The addresses that have refused the login. */
  refusing: Set<string>
}

/**
 * Decides about all attempts of one connection: which address is next, how long it may take, what
 * is reported, and when to give up. It opens no socket and sets no timer.
 */
export class Attempts {
  /** The current or last attempt. */
  current!: Attempt
  private readonly options: AttemptOptions
  private readonly now: () => number
  private readonly random: () => number
  private plan: Generator<Attempt, never>
  private advertised: Target[] = []
  /** The address of the last connection, if that was an advertised one. */
  private used: string[] = []
  /** Behind a load balancer or NAT, advertised addresses are often unreachable. */
  private reachesAdvertised = false
  private outage?: Outage
  /** Why the current attempt has failed. */
  private result?: {failure: ConnectionFailure; kind: FailureKind}
  private isRepeated = false
  private startedAt = 0
  /** The time that the last server took to send its INFO. */
  private responseTime = 0
  private nextRoundAt = -Infinity

  constructor(options: AttemptOptions) {
    this.options = options
    this.now = options.now ?? (() => performance.now())
    this.random = options.random ?? Math.random
    this.plan = this.planFirstConnection()
  }

  /** @throws CliError if there is no further attempt */
  next(): Attempt {
    if (this.isRepeated) {
      this.isRepeated = false
      this.current = {...this.current, wait: 0}
    } else {
      if (this.outage && this.result) this.judgeFailure(this.outage, this.result)
      this.current = this.plan.next().value
    }

    this.result = undefined
    this.startedAt = this.now() + this.current.wait
    return this.current
  }

  /** The server of the current attempt has sent its INFO, with these addresses. */
  informed(addresses: string[]): void {
    this.responseTime = this.now() - this.startedAt
    // A server that has just started does not know its cluster yet.
    if (addresses.length > 0) this.learn(addresses)
  }

  failed(failure: ConnectionFailure, kind: FailureKind): void {
    this.result = {failure, kind}
  }

  /** The current attempt has failed for a reason that is now gone, and does not count. */
  repeat(): void {
    this.isRepeated = true
  }

  /** @returns the length of the outage in milliseconds, or undefined for the first connection */
  connected(): number | undefined {
    const {outage} = this
    this.outage = undefined
    this.reachesAdvertised ||= !isGiven(this.current)
    this.used = isGiven(this.current) ? [] : [formatAddress(this.current.server)]
    return outage && this.now() - outage.since
  }

  /**
   * The connection was lost.
   *
   * @param addresses those that its server advertised last
   * @param isUnhealthy whether the server hung or was shutting down
   */
  lost(addresses: string[], isUnhealthy: boolean): void {
    this.learn(addresses)
    this.outage = {
      since: this.now(),
      lost: this.current.server,
      round: 0,
      reported: new Map(),
      refusing: new Set(),
    }
    this.plan = this.planReconnect(this.outage, this.orderFirstRound(isUnhealthy))
  }

  private get given(): Target[] {
    return this.options.servers.map((server) => ({server, given: server}))
  }

  private learn(addresses: string[]): void {
    const {servers, onlyGiven} = this.options
    if (onlyGiven) return

    const {given} = this.current
    const known = servers.map(formatAddress)
    // nats.js does not list the server that it is connected to as advertised, and a cluster stops
    // advertising a server that is down.
    const all = [...new Set([...addresses, ...this.used])].map((address) => ({
      server: {...given, ...hostAndPort(address), address: undefined},
      given,
    }))
    const others = all.filter(({server}) => !known.includes(formatAddress(server)))
    this.reachesAdvertised ||= others.length < all.length
    this.advertised = shuffled(others, this.random)
  }

  /**
   * Tries each given server once. If one of them has a problem of its own, such as being full, then
   * the other servers of its cluster share one more timeout.
   */
  private *planFirstConnection(): Generator<Attempt, never> {
    const {timeout} = this.options
    const failures: ConnectionFailure[] = []
    const others = new Map<string, Target>()
    for (const target of this.given) {
      this.advertised = []
      yield {...target, wait: 0, timeout, responseTimeout: timeout}

      const {failure, kind} = this.result!
      failures.push(failure)
      if (kind !== 'full' && kind !== 'down') continue
      for (const other of this.advertised) others.set(formatAddress(other.server), other)
    }

    const end = this.now() + timeout
    for (const [index, target] of [...others.values()].entries()) {
      const left = end - this.now()
      if (left <= 0) break
      const share = Math.max(left / (others.size - index), 2 * this.responseTime)
      yield {...target, wait: 0, timeout: left, responseTimeout: Math.min(left, share)}
    }

    throw connectionError(failures)
  }

  /**
   * Given addresses come before advertised ones. If the lost address is a given one, it follows the
   * other given ones. It comes last of all if it was advertised, or if its server was unhealthy.
   */
  private orderFirstRound(isUnhealthy: boolean): Target[] {
    const {server, given} = this.current
    const lost = {server, given}
    const isOther = (target: Target) =>
      isGiven(target)
        ? target.server !== server
        : formatAddress(target.server) !== formatAddress(server)
    const others = shuffled(this.given, this.random).filter(isOther)
    const advertised = this.advertised.filter(isOther)

    return isGiven(lost) && !isUnhealthy
      ? [...others, lost, ...advertised]
      : [...others, ...advertised, lost]
  }

  /** Goes through all addresses, round after round. */
  private *planReconnect(outage: Outage, firstRound: Target[]): Generator<Attempt, never> {
    for (let round = firstRound; ; round = [...this.given, ...this.advertised]) {
      // The first round begins at once, unless connections are lost as fast as they are made.
      const allowance = outage.round === 0 ? this.chooseRoundTime(round, 1) : 0
      let wait = Math.max(0, this.nextRoundAt - allowance - this.now())
      this.nextRoundAt = Math.max(this.nextRoundAt, this.now()) + this.chooseRoundTime(round)
      outage.round++

      const tried: Target[] = []
      let givenAt = this.now()
      for (const target of round) {
        // Silent advertised addresses must not keep us from a load balancer that is back.
        if (!isGiven(target) && this.now() - givenAt >= ROUND_MS) {
          for (const given of tried) yield this.limit(given, 0, outage)
          givenAt = this.now()
        }

        yield this.limit(target, wait, outage)
        wait = 0
        if (!isGiven(target)) continue
        tried.push(target)
        givenAt = this.now()
      }
    }
  }

  private chooseRoundTime({length}: Target[], chance = this.random()): number {
    return Math.max(ROUND_MS, length * ADDRESS_MS) * (1 + chance / 2)
  }

  /**
   * An address that is likely to be silent is given up early: the one that was just lost, and
   * advertised ones that we may never reach. The limit grows with the outage, so that a distant
   * server is reached in the end.
   */
  private limit(target: Target, wait: number, {since, lost, round}: Outage): Attempt {
    const {servers, timeout} = this.options
    const hasOthers = servers.length + this.advertised.length > 1
    const isLost = round === 1 && target.server === lost
    const isUnproven = !isGiven(target) && !this.reachesAdvertised && round % PATIENT_ROUNDS !== 0
    if (!hasOthers || !(isLost || isUnproven)) {
      return {...target, wait, timeout, responseTimeout: timeout}
    }

    const grown = Math.min(MAX_RESPONSE_MS, (this.now() - since) / 2)
    const limit = Math.max(MIN_RESPONSE_MS, 2 * this.responseTime, grown)
    return {...target, wait, timeout, responseTimeout: Math.min(timeout, limit)}
  }

  /**
   * @throws CliError if an address refuses the login for the second time. One refusal is tolerated,
   *   because a server that has just started may not know all users yet.
   */
  private judgeFailure(outage: Outage, {failure, kind}: NonNullable<Attempts['result']>): void {
    const {server} = this.current
    if (kind === 'login') {
      if (outage.refusing.has(formatAddress(server))) throw lostError(failure)
      outage.refusing.add(formatAddress(server))
    }

    const isEarly = this.now() - outage.since < REPORT_DOWN_MS
    if (kind === 'down' && (isEarly || !isGiven(this.current))) return

    const lastRound = outage.reported.get(failure.problem) ?? -Infinity
    outage.reported.set(failure.problem, outage.round)
    if (outage.round - lastRound > FORGET_ROUNDS) this.options.report(failure, kind)
  }
}

const isGiven = ({server, given}: Target): boolean => server === given

export function shuffled<T>(items: T[], random = Math.random): T[] {
  return items
    .map((item) => ({item, at: random()}))
    .sort((a, b) => a.at - b.at)
    .map(({item}) => item)
}
