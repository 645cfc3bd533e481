// The search for the highest rate. It knows nothing about benchmarks, so a simulation can test it.
import {maxOfList} from '#core/base/integers.ts'
import type {RateLimit, RateRange, RateStep} from '../../result/result.ts'

const FIRST_RATE = 100
const MIN_RATE = 1
const FACTOR = 4
/** The search is narrow enough if a rate this much higher has failed. */
export const PRECISION = 1.05
/** How many times longer than a step the run is that confirms the answer. */
const LONG = 3
/** By how much the rate is lowered after the first failed confirmations, and then by FACTOR. */
const DESCENT = [PRECISION, 1.25]
/** Steps contradict each other if one has passed at this many times the rate at which one failed. */
const CONTRADICTION = 1.15
/** An assertion that fails at rates this far apart, without a backlog, fails at any rate. */
const INDEPENDENT = 10
const EQUAL_LATENCY = 1.25
/** After this many lengths of a step, the search only confirms what it has. */
const MAX_LENGTHS = 48

/**
 * Runs one step.
 *
 * @param length as a multiple of the usual one
 */
export type RunStep = (rate: number, length: number) => Promise<RateStep>

/** `rate` is 0 if none has passed. */
export type Found = {rate: number; limit: RateLimit; unsteady?: RateRange}

type Try = {rate: number; length: number}
type Tried = Try & {step: RateStep}

export const roundRate = (rate: number): number => Number(rate.toPrecision(3))

/**
 * Raises the rate until it fails, and narrows it down. The lowest rate that has failed must fail
 * again after another one has passed, and the answer must pass a longer run.
 */
export async function searchRate(
  runStep: RunStep,
  {first = FIRST_RATE, ceiling = Infinity} = {},
): Promise<Found> {
  const search = new Search(roundRate(first), ceiling)
  for (let next = search.choose(); next; next = search.choose()) {
    search.tried.push({...next, step: await runStep(next.rate, next.length)})
  }
  return search.conclude()
}

class Search {
  readonly tried: Tried[] = []
  private readonly first: number
  private readonly ceiling: number

  constructor(first: number, ceiling: number) {
    this.first = first
    this.ceiling = ceiling
  }

  /** The last try of each rate, the lowest rate first. */
  private get latest(): Tried[] {
    const byRate = new Map(this.tried.map((one) => [one.rate, one]))
    return [...byRate.values()].sort((a, b) => a.rate - b.rate)
  }

  private get upper(): Tried | undefined {
    return this.latest.find(({step}) => !step.passed)
  }

  /**
   * The highest rate below `upper` that has passed. If `upper` failed in a long step, only long
   * steps count: short ones can hide a backlog that grows slowly.
   */
  private get lower(): Tried | undefined {
    const {rate = Infinity, length = 1} = this.upper ?? {}
    return this.latest.findLast((one) => one.rate < rate && one.length >= length)
  }

  private get isOutOfTime(): boolean {
    return this.tried.reduce((sum, {length}) => sum + length, 0) >= MAX_LENGTHS
  }

  /** Undefined at the end of the search. */
  choose(): Try | undefined {
    const {lower, upper, tried, ceiling} = this
    if (!lower && !upper) return {rate: Math.min(this.first, ceiling), length: 1}
    if (!lower) return this.descend(upper!)

    const confirmation = lower.length < LONG ? {rate: lower.rate, length: LONG} : undefined
    if (this.isOutOfTime || lower.rate >= ceiling) return confirmation
    if (!upper) return {rate: Math.min(roundRate(lower.rate * FACTOR), ceiling), length: 1}

    const isNarrow = this.above(lower) >= upper.rate
    if (this.hasFailedAgain(upper)) return isNarrow ? confirmation : this.narrow(lower, upper)

    // If a rate has failed and now passes, something has disturbed the system. The upper bound may
    // have failed for the same reason, so try that again before narrowing down.
    const last = tried.at(-1)!
    const wasDisturbed = last.step.passed && this.listFailures(last.rate).length > 0
    if (!isNarrow && !wasDisturbed) return this.narrow(lower, upper)

    const hasPassedSince = tried.slice(tried.indexOf(upper)).some(({step}) => step.passed)
    return hasPassedSince ? upper : lower
  }

  private above({rate}: Try): number {
    return Math.max(rate * PRECISION, roundRate(rate * PRECISION))
  }

  private listFailures(rate: number): Tried[] {
    return this.tried.filter((one) => one.rate === rate && !one.step.passed)
  }

  /** Whether a rate has failed before and after a step that passed. */
  private hasFailedAgain(upper: Tried): boolean {
    const [first] = this.listFailures(upper.rate)
    const between = this.tried.slice(this.tried.indexOf(first!), this.tried.indexOf(upper))
    return between.some(({step}) => step.passed)
  }

  private narrow(lower: Tried, upper: Tried): Try {
    const middle = Math.sqrt(lower.rate * upper.rate)
    const reached = upper === this.tried.at(-1) ? readCapacity(upper) : undefined
    const rate = reached ? Math.max(reached, lower.rate * PRECISION) : middle
    return {rate: roundRate(rate), length: upper.length}
  }

  /** No rate below the one that has failed is known to pass. */
  private descend(upper: Tried): Try | undefined {
    const floor = Math.min(MIN_RATE, this.ceiling)
    if (upper.rate <= floor || this.failsAtAnyRate(upper)) {
      // A short pause must not decide that, either.
      return upper.length < LONG ? {rate: upper.rate, length: LONG} : undefined
    }

    const failures = this.tried.filter(({length, step}) => length === LONG && !step.passed)
    const factor = (upper.length === LONG && DESCENT[failures.length - 1]) || FACTOR
    const rate = Math.min(upper.rate / factor, readCapacity(upper) ?? Infinity)
    return {rate: Math.max(roundRate(rate), floor), length: upper.length}
  }

  private failsAtAnyRate(upper: Tried): boolean {
    const rates = this.latest.filter(isOnlySlow).map(({rate}) => rate)
    return isOnlySlow(upper) && maxOfList(rates) >= INDEPENDENT * upper.rate
  }

  conclude(): Found {
    const {lower, upper, ceiling} = this
    const rate = lower?.rate ?? 0
    const limit: RateLimit = upper
      ? {...upper.step.limit!, wanted_rate: upper.rate}
      : {
          by: 'ceiling',
          reason: rate < ceiling ? 'the search took too long' : 'raise --rate to try higher rates',
        }
    return {rate, limit, unsteady: lower && this.findRange(lower)}
  }

  /** Between which rates the steps have contradicted each other, or were not narrowed down in time. */
  private findRange(lower: Tried): RateRange | undefined {
    const {tried, upper} = this
    const passed = tried.filter(({step}) => step.passed)
    const rates = tried
      .filter(({step}) => !step.passed)
      .flatMap((failed) =>
        passed
          .filter(
            ({rate, length}) => length >= failed.length && rate >= CONTRADICTION * failed.rate,
          )
          .flatMap(({rate}) => [failed.rate, rate]),
      )
    if (upper && upper.rate >= CONTRADICTION * lower.rate) rates.push(upper.rate)
    // Buffers let short steps pass above the capacity, but hardly at twice that rate.
    rates.push(...passed.map(({rate}) => rate).filter((rate) => rate >= 2 * lower.rate))
    rates.push(...this.listEquallySlow(lower))
    if (rates.length === 0) return undefined
    return {min: Math.min(lower.rate, ...rates), max: Math.max(lower.rate, ...rates)}
  }

  /**
   * Lists much higher rates whose latency was about the same as that of `upper`. If there are some,
   * pauses of the system have broken the assertion, and not the rate.
   */
  private listEquallySlow(lower: Tried): number[] {
    const {upper} = this
    if (!upper || !isOnlySlow(upper)) return []
    const isEqual = ({step}: Tried) =>
      (step.p99 ?? Infinity) < EQUAL_LATENCY * (upper.step.p99 ?? 0)
    return this.latest
      .filter((one) => one.rate >= 2 * lower.rate && isOnlySlow(one) && isEqual(one))
      .map(({rate}) => rate)
  }
}

const isOnlySlow = ({step}: Tried): boolean => step.limit?.by === 'assertion' && !step.overloaded

/** An overloaded system has worked as fast as it can, which is a good next rate to try. */
function readCapacity({rate, step}: Tried): number | undefined {
  return step.overloaded && step.rate > 0 && step.rate < rate / PRECISION ? step.rate : undefined
}
