import {maxOfList, minOfList} from '#core/base/integers.ts'
import type {RateRange} from '../../result/result.ts'
import {
  type FinishedStep,
  failedOnlyByAssertion,
  hasFailed,
  hasPassed,
  type SearchHistory,
} from './history.ts'

/** Rates that differ by this factor should not have the opposite outcomes by chance. */
const CONTRADICTION = 1.15
/** Buffers let short steps pass above the capacity, but hardly at this many times that rate. */
const MUCH_HIGHER = 2
/** A P99 below this many times another one is not clearly slower. */
const EQUAL_LATENCY = 1.25

/**
 * The range of rates in which the steps of a search cast doubt on its answer; undefined if none do.
 */
export function findUnsteadyRange(history: SearchHistory): RateRange | undefined {
  const {lower, upper} = history.findBounds()
  if (!lower) return undefined

  const isMuchHigher = ({rate}: FinishedStep) => rate >= MUCH_HIGHER * lower.rate
  const wasNotNarrowedDown = upper && upper.rate >= CONTRADICTION * lower.rate
  const doubtful = [
    ...listContradictions(history.steps),
    ...(wasNotNarrowedDown ? [upper] : []),
    ...history.steps.filter(hasPassed).filter(isMuchHigher),
    // If a much higher rate was not slower, pauses have broken the assertion, and not the rate.
    ...(upper ? listEquallySlow(history, upper).filter(isMuchHigher) : []),
  ]
  if (doubtful.length === 0) return undefined

  const rates = [lower, ...doubtful].map(({rate}) => rate)
  return {min: minOfList(rates), max: maxOfList(rates)}
}

/** Each failed step together with any that passed at a higher rate, and was at least as long. */
function listContradictions(steps: FinishedStep[]): FinishedStep[] {
  return steps.filter(hasFailed).flatMap((failed) =>
    steps
      .filter(hasPassed)
      .filter(({rate, length}) => length >= failed.length && rate >= CONTRADICTION * failed.rate)
      .flatMap((passed) => [failed, passed]),
  )
}

/** The steps that, like `upper`, have only broken an assertion, and were not clearly slower. */
function listEquallySlow(history: SearchHistory, upper: FinishedStep): FinishedStep[] {
  if (!failedOnlyByAssertion(upper)) return []
  const maxP99 = EQUAL_LATENCY * (upper.outcome.p99 ?? 0)
  return history
    .listLatestByRate()
    .filter(failedOnlyByAssertion)
    .filter(({outcome}) => (outcome.p99 ?? Infinity) < maxP99)
}
