// The search of --find-rate. It runs steps, each at one rate, which pass or fail (judge.ts).
// 1. Raise: start at `first`, by default 100 messages per second, and multiply the rate by four
//    until a step fails. If the first rate fails, descend instead until one passes.
// 2. Narrow: try rates between the highest that has passed (`lower`) and the lowest that has failed
//    (`upper`), until these are within 5%.
// 3. Retry: a pause can fail any step, so `upper` must fail again after another step has passed.
// 4. Confirm: `lower` must pass a step that is three times as long. If that step fails, the search
//    descends from there and narrows again, with long steps only.
// The answer is `lower`. If its responses arrived more slowly, steps.ts reports their rate instead.
//
// After 48 times the length of a step, the search stops raising, narrowing and retrying. No rate
// passes if a long step fails at 1 message per second, or if an assertion fails without a backlog
// at rates that differ by a factor of ten. If steps contradict each other, the result is unsteady.
//
// Some links and disks allow short bursts above their sustained rate, which can hide an overload:
// an allowance of one second's traffic can raise the answer by 10%. Below about 100 messages per
// second, a step has few samples. Longer steps help in both cases.
//
// The phase is not stored: each step is chosen from the history of the earlier ones. This file
// knows nothing about benchmarks, so test/support/random/queues.ts can simulate systems for it.

import {maxOfList} from '#core/base/integers.ts'
import type {RateLimit, RateRange, RateStep} from '../../result/result.ts'
import {
  type FinishedStep,
  failedOnlyByAssertion,
  hasFailed,
  type PlannedStep,
  SearchHistory,
} from './history.ts'
import {findUnsteadyRange} from './unsteady.ts'

const FIRST_RATE = 100
const MIN_RATE = 1
/** By this factor the rate is raised while no step has failed, or lowered while none has passed. */
const COARSE_FACTOR = 4
/** The search is narrow enough if a rate this many times as high has failed. */
export const PRECISION = 1.05
/** The lengths of a step. */
const USUAL = 1
const LONG = 3
/** After this many usual lengths, the search only confirms what it has. */
const MAX_TOTAL_LENGTH = 48
/** By how much the rate is lowered after the first and the second long step that fails. */
const FINE_FACTORS = [PRECISION, 1.25]
/** An assertion that fails at rates this many times apart, without a backlog, fails at any rate. */
const ANY_RATE_FACTOR = 10

/**
 * Runs one step.
 *
 * @param length as a multiple of the usual one
 */
export type RunStep = (rate: number, length: number) => Promise<RateStep>

/** `rate` is 0 if none has passed. */
export type Found = {rate: number; limit: RateLimit; unsteady?: RateRange}

export const roundRate = (rate: number): number => Number(rate.toPrecision(3))

/** Finds the highest rate that passes. No step has a higher rate than `ceiling`. */
export async function searchRate(
  runStep: RunStep,
  {first = FIRST_RATE, ceiling = Infinity} = {},
): Promise<Found> {
  const history = new SearchHistory()
  let next: PlannedStep | undefined = {rate: Math.min(roundRate(first), ceiling), length: USUAL}
  while (next) {
    const {rate, length} = next
    history.steps.push({rate, length, outcome: await runStep(rate, length)})
    next = chooseNextStep(history, ceiling)
  }
  return conclude(history, ceiling)
}

/** Needs at least one step, which is one of the bounds. Undefined ends the search. */
function chooseNextStep(history: SearchHistory, ceiling: number): PlannedStep | undefined {
  const {lower, upper} = history.findBounds()
  if (!lower) return descend(history, upper!, Math.min(MIN_RATE, ceiling))

  const totalLength = history.steps.reduce((sum, {length}) => sum + length, 0)
  if (totalLength >= MAX_TOTAL_LENGTH || lower.rate >= ceiling) return confirmOrEnd(lower)
  if (!upper) return raise(lower, ceiling)

  // Rates are rounded, so the next one above `lower` can be rounded up to `upper`.
  const justAbove = lower.rate * PRECISION
  const isNarrow = Math.max(justAbove, roundRate(justAbove)) >= upper.rate
  if (history.hasFailedAgain(upper)) {
    return isNarrow ? confirmOrEnd(lower) : narrow(history, lower, upper)
  }

  // If a rate has failed and now passes, something has disturbed the system. `upper` may have
  // failed for the same reason, so it is tried again before any more narrowing.
  if (isNarrow || history.hasJustRecovered()) return retry(history, lower, upper)
  return narrow(history, lower, upper)
}

function raise(lower: FinishedStep, ceiling: number): PlannedStep {
  return {rate: Math.min(roundRate(lower.rate * COARSE_FACTOR), ceiling), length: USUAL}
}

/** Lowers the rate while none below `upper` is known to pass. Undefined if none will. */
function descend(
  history: SearchHistory,
  upper: FinishedStep,
  minRate: number,
): PlannedStep | undefined {
  // A short pause must not decide that no rate passes, so that needs a long step too.
  if (upper.rate <= minRate || failsAtAnyRate(history, upper)) return confirmOrEnd(upper)

  const rate = Math.min(upper.rate / chooseDescent(history, upper), readCapacity(upper) ?? Infinity)
  return {rate: Math.max(roundRate(rate), minRate), length: upper.length}
}

/** A long step fails close to the answer, so the rate is lowered only a little at first. */
function chooseDescent(history: SearchHistory, upper: FinishedStep): number {
  if (upper.length !== LONG) return COARSE_FACTOR
  const longFailures = history.steps.filter((step) => step.length === LONG && hasFailed(step))
  return FINE_FACTORS[longFailures.length - 1] ?? COARSE_FACTOR
}

function failsAtAnyRate(history: SearchHistory, upper: FinishedStep): boolean {
  const assertionFailures = history.listLatestByRate().filter(failedOnlyByAssertion)
  const highestRate = maxOfList(assertionFailures.map(({rate}) => rate))
  return failedOnlyByAssertion(upper) && highestRate >= ANY_RATE_FACTOR * upper.rate
}

function narrow(history: SearchHistory, lower: FinishedStep, upper: FinishedStep): PlannedStep {
  // The capacity that a step has shown is tried only once, right after that step.
  const capacity = upper === history.steps.at(-1) ? readCapacity(upper) : undefined
  const middle = Math.sqrt(lower.rate * upper.rate)
  const rate = capacity ? Math.max(capacity, lower.rate * PRECISION) : middle
  return {rate: roundRate(rate), length: upper.length}
}

/** Repeats `upper`, but first `lower` if no step has passed since `upper` failed. */
function retry(history: SearchHistory, lower: FinishedStep, upper: FinishedStep): PlannedStep {
  return history.hasAnyPassedSince(upper) ? upper : lower
}

/** Repeats a step as a long one. Undefined if it was long already. */
function confirmOrEnd({rate, length}: FinishedStep): PlannedStep | undefined {
  return length < LONG ? {rate, length: LONG} : undefined
}

/** The rate that an overloaded step has reached. The system has then worked as fast as it can. */
function readCapacity({rate, outcome}: FinishedStep): number | undefined {
  const isClearlyLower = outcome.rate > 0 && outcome.rate < rate / PRECISION
  return outcome.overloaded && isClearlyLower ? outcome.rate : undefined
}

function conclude(history: SearchHistory, ceiling: number): Found {
  const {lower, upper} = history.findBounds()
  const rate = lower?.rate ?? 0
  const unsteady = findUnsteadyRange(history)
  if (upper) return {rate, limit: {...upper.outcome.limit!, wanted_rate: upper.rate}, unsteady}

  const reason = rate < ceiling ? 'the search took too long' : 'raise --rate to try higher rates'
  return {rate, limit: {by: 'ceiling', reason}, unsteady}
}
