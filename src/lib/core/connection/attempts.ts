// `Attempts` decides about all attempts of one connection: which address is next, how long it may
// take, what is reported, and when to give up. It opens no socket and sets no timer.
//
// "Given" servers are those of the settings, and "advertised" ones are those that a cluster names
// in its INFO. After a lost connection, all are tried in "rounds" until the outage ends. A "silent"
// address neither answers nor refuses, so an attempt on it ends only with its time limit.
import {formatAddress, hostAndPort, type Server} from '#core/wire/server.ts'
import {
  type ConnectionFailure,
  connectionError,
  type FailureKind,
  lostError,
} from './final-error.ts'

/**
 * An address to connect to. For a given one, both fields are the same object. An advertised one has
 * the scheme and the login of the `givenServer` through which it was learnt.
 */
export type Target = {server: Server; givenServer: Server}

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

/** The shortest time from the start of one round to the start of the next. */
const MIN_ROUND_MS = 1000
/** Up to this part of a round's time is added at random. */
const MAX_JITTER = 0.5
/**
 * A round takes at least this long for each address, so that a large cluster gets no more attempts
 * a second than a small one.
 */
const ROUND_MS_PER_ADDRESS = 250
/** The range of the time limit for the first response of an address that is likely to be silent. */
const MIN_RESPONSE_MS = 500
const MAX_RESPONSE_MS = 5000
/** Once in this many rounds, even an address that may be unreachable gets the whole --timeout. */
const FULL_TIMEOUT_EVERY_ROUNDS = 10
/** Servers are down during every restart, so that is only reported after this time. */
const REPORT_DOWN_MS = 10_000
/** A problem is reported again if it comes back after this many rounds without it. */
const FORGET_ROUNDS = 10

type ClassifiedFailure = {failure: ConnectionFailure; kind: FailureKind}

type Outage = {
  since: number
  /** The server whose connection was lost. */
  lostServer: Server
  /** The round that is running, from 1; 0 before the first. */
  roundNumber: number
  /** The problems that were reported, with the last round in which each occurred. */
  lastRoundByProblem: Map<string, number>
  /** Those that have refused the login. */
  refusingAddresses: Set<string>
}

/**
 * For each attempt, call `next`, then `receivedInfo` if the INFO arrives, and then `connected`,
 * `failed` or `repeat`. After `connected`, call `lost` before the next attempt.
 */
export class Attempts {
  private readonly options: AttemptOptions
  private readonly now: () => number
  private readonly random: () => number
  /** Yields the attempts one by one, so that each can depend on the outcome of those before it. */
  private plan: Generator<Attempt, never>
  /** Set by `lost`, and removed by `connected`. */
  private outage?: Outage
  /** When the next round is due. It outlasts an outage, which limits the rate of reconnects. */
  private nextRoundAt = -Infinity

  /** The current or last attempt. `next` sets it, and resets the three fields below. */
  current!: Attempt
  private currentStartsAt = 0
  /** Set by `failed`. The plan reads it when it continues after its `yield`. */
  private currentFailure?: ClassifiedFailure
  private mustRepeatCurrent = false

  /** The addresses that the last server has advertised, without the given ones. */
  private advertised: Target[] = []
  /** The address of the last connection, unless that was a given one. */
  private lastConnectedAddress?: string
  /** Whether advertised addresses seem reachable. Behind a load balancer or NAT, many are not. */
  private advertisedSeemReachable = false
  /** The time that the last server took to send its INFO. */
  private lastResponseTime = 0

  constructor(options: AttemptOptions) {
    this.options = options
    this.now = options.now ?? (() => performance.now())
    this.random = options.random ?? Math.random
    this.plan = this.planFirstConnection()
  }

  /** @throws CliError if there is no further attempt */
  next(): Attempt {
    if (this.mustRepeatCurrent) {
      this.mustRepeatCurrent = false
      this.current = {...this.current, wait: 0}
    } else {
      if (this.outage && this.currentFailure) this.reportOrGiveUp(this.outage, this.currentFailure)
      this.current = this.plan.next().value
    }

    this.currentFailure = undefined
    this.currentStartsAt = this.now() + this.current.wait
    return this.current
  }

  /** The server of the current attempt has sent its INFO, with these addresses. */
  receivedInfo(addresses: string[]): void {
    this.lastResponseTime = this.now() - this.currentStartsAt
    // A server that has just started does not know its cluster yet.
    if (addresses.length > 0) this.learnAdvertised(addresses)
  }

  failed(failure: ConnectionFailure, kind: FailureKind): void {
    this.currentFailure = {failure, kind}
  }

  /** The current attempt has failed for a reason that is now gone, and does not count. */
  repeat(): void {
    this.mustRepeatCurrent = true
  }

  /** @returns the length of the outage in milliseconds, or undefined for the first connection */
  connected(): number | undefined {
    const {outage} = this
    this.outage = undefined
    this.advertisedSeemReachable ||= !isGiven(this.current)
    this.lastConnectedAddress = isGiven(this.current)
      ? undefined
      : formatAddress(this.current.server)
    return outage && this.now() - outage.since
  }

  /**
   * The connection was lost.
   *
   * @param addresses those that its server advertised last
   * @param isUnhealthy whether the server hung or was shutting down
   */
  lost(addresses: string[], isUnhealthy: boolean): void {
    this.learnAdvertised(addresses)
    this.outage = {
      since: this.now(),
      lostServer: this.current.server,
      roundNumber: 0,
      lastRoundByProblem: new Map(),
      refusingAddresses: new Set(),
    }
    this.plan = this.planReconnect(this.outage, this.orderFirstRound(isUnhealthy))
  }

  private get givenTargets(): Target[] {
    return this.options.servers.map((server) => ({server, givenServer: server}))
  }

  private learnAdvertised(addresses: string[]): void {
    const {servers, onlyGiven} = this.options
    if (onlyGiven) return

    const {givenServer} = this.current
    const givenAddresses = servers.map(formatAddress)
    // nats.js does not list the server that it is connected to as advertised, and a cluster stops
    // advertising a server that is down.
    const known = new Set(addresses)
    if (this.lastConnectedAddress) known.add(this.lastConnectedAddress)
    const all = [...known].map((address) => ({
      server: {...givenServer, ...hostAndPort(address), address: undefined},
      givenServer,
    }))
    const notGiven = all.filter(({server}) => !givenAddresses.includes(formatAddress(server)))
    // If a given address is advertised, too, the cluster seems to advertise what clients can use.
    const advertisesGiven = notGiven.length < all.length
    this.advertisedSeemReachable ||= advertisesGiven
    this.advertised = shuffled(notGiven, this.random)
  }

  /**
   * Tries each given server once. One that is full or goes down may have advertised other servers
   * in its INFO. These alternatives are tried afterwards, all within one more timeout.
   */
  private *planFirstConnection(): Generator<Attempt, never> {
    const {timeout} = this.options
    const failures: ConnectionFailure[] = []
    const alternatives = new Map<string, Target>()
    for (const target of this.givenTargets) {
      // `receivedInfo` fills this list during the attempt.
      this.advertised = []
      yield {...target, wait: 0, timeout, responseTimeout: timeout}

      const {failure, kind} = this.currentFailure!
      failures.push(failure)
      if (kind !== 'full' && kind !== 'down') continue
      for (const other of this.advertised) alternatives.set(formatAddress(other.server), other)
    }

    const deadline = this.now() + timeout
    for (const [index, target] of [...alternatives.values()].entries()) {
      const timeLeft = deadline - this.now()
      if (timeLeft <= 0) break
      // Each gets an equal part of the time left, but at least twice what the last INFO has taken.
      const limit = Math.max(timeLeft / (alternatives.size - index), 2 * this.lastResponseTime)
      yield {...target, wait: 0, timeout: timeLeft, responseTimeout: Math.min(timeLeft, limit)}
    }

    throw connectionError(failures)
  }

  /**
   * Given addresses come before advertised ones. If the lost address is a given one, it follows the
   * other given ones. It comes last of all if it was advertised, or if its server was unhealthy.
   */
  private orderFirstRound(isUnhealthy: boolean): Target[] {
    const {server, givenServer} = this.current
    const lost = {server, givenServer}
    const isOther = (target: Target) =>
      isGiven(target)
        ? target.server !== server
        : formatAddress(target.server) !== formatAddress(server)
    const otherGiven = shuffled(this.givenTargets, this.random).filter(isOther)
    const advertised = this.advertised.filter(isOther)

    return isGiven(lost) && !isUnhealthy
      ? [...otherGiven, lost, ...advertised]
      : [...otherGiven, ...advertised, lost]
  }

  /** Goes through all addresses, round after round. */
  private *planReconnect(outage: Outage, firstRound: Target[]): Generator<Attempt, never> {
    for (let targets = firstRound; ; targets = [...this.givenTargets, ...this.advertised]) {
      // The first round of an outage may begin one round early, which usually means at once.
      // `nextRoundAt` still advances, so a connection that is lost again and again has to wait.
      const maxRoundTime = findMinRoundTime(targets) * (1 + MAX_JITTER)
      const headStart = outage.roundNumber === 0 ? maxRoundTime : 0
      let wait = Math.max(0, this.nextRoundAt - headStart - this.now())
      this.nextRoundAt = Math.max(this.nextRoundAt, this.now()) + this.chooseRoundTime(targets)
      outage.roundNumber++

      const triedGiven: Target[] = []
      let givenTriedAt = this.now()
      for (const target of targets) {
        // Silent advertised addresses make a round long. So the given ones are tried again in
        // between, because a load balancer may be back.
        if (!isGiven(target) && this.now() - givenTriedAt >= MIN_ROUND_MS) {
          for (const given of triedGiven) yield this.withTimeLimits({...given, wait: 0}, outage)
          givenTriedAt = this.now()
        }

        yield this.withTimeLimits({...target, wait}, outage)
        wait = 0
        if (!isGiven(target)) continue
        triedGiven.push(target)
        givenTriedAt = this.now()
      }
    }
  }

  private chooseRoundTime(targets: Target[]): number {
    return findMinRoundTime(targets) * (1 + MAX_JITTER * this.random())
  }

  /**
   * An address that is likely to be silent is given up early: the one that was just lost, and
   * advertised ones that we may never reach. The limit is half the length of the outage, from
   * MIN_RESPONSE_MS up to MAX_RESPONSE_MS. It grows so that a distant server is reached in the end.
   * It is at least twice what the last INFO has taken.
   */
  private withTimeLimits(
    target: Target & {wait: number},
    {since, lostServer, roundNumber}: Outage,
  ): Attempt {
    const {servers, timeout} = this.options
    const hasOthers = servers.length + this.advertised.length > 1
    const wasJustLost = roundNumber === 1 && target.server === lostServer
    const mayBeUnreachable =
      !isGiven(target) &&
      !this.advertisedSeemReachable &&
      roundNumber % FULL_TIMEOUT_EVERY_ROUNDS !== 0
    if (!hasOthers || !(wasJustLost || mayBeUnreachable)) {
      return {...target, timeout, responseTimeout: timeout}
    }

    const limitByOutage = Math.min(MAX_RESPONSE_MS, (this.now() - since) / 2)
    const shortLimit = Math.max(MIN_RESPONSE_MS, 2 * this.lastResponseTime, limitByOutage)
    return {...target, timeout, responseTimeout: Math.min(timeout, shortLimit)}
  }

  /**
   * Reports why a reconnect has failed, unless that is expected or was reported recently.
   *
   * @throws CliError if an address refuses the login for the second time. One refusal is tolerated,
   *   because a server that has just started may not know all users yet.
   */
  private reportOrGiveUp(outage: Outage, {failure, kind}: ClassifiedFailure): void {
    const {server} = this.current
    if (kind === 'login') {
      if (outage.refusingAddresses.has(formatAddress(server))) throw lostError(failure)
      outage.refusingAddresses.add(formatAddress(server))
    }

    const isEarly = this.now() - outage.since < REPORT_DOWN_MS
    if (kind === 'down' && (isEarly || !isGiven(this.current))) return

    const lastRound = outage.lastRoundByProblem.get(failure.problem) ?? -Infinity
    outage.lastRoundByProblem.set(failure.problem, outage.roundNumber)
    if (outage.roundNumber - lastRound > FORGET_ROUNDS) this.options.report(failure, kind)
  }
}

const isGiven = ({server, givenServer}: Target): boolean => server === givenServer

const findMinRoundTime = ({length}: Target[]): number =>
  Math.max(MIN_ROUND_MS, length * ROUND_MS_PER_ADDRESS)

export function shuffled<T>(items: T[], random = Math.random): T[] {
  return items
    .map((item) => ({item, sortKey: random()}))
    .sort((a, b) => a.sortKey - b.sortKey)
    .map(({item}) => item)
}
