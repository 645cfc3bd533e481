// What the steps of a search have shown so far. The answer lies between two bounds: `upper`, the
// lowest rate that has failed, and `lower`, the highest rate below that one that has passed.
// A rate can be tried several times. For the bounds, only its latest step counts.

import type {RateStep} from '../../result/result.ts'

/** A step to run. `length` is its duration, as a multiple of the usual one. */
export type PlannedStep = {rate: number; length: number}
export type FinishedStep = PlannedStep & {outcome: RateStep}

export class SearchHistory {
  /** In the order in which they ran. */
  readonly steps: FinishedStep[] = []

  /** The latest step of each rate, the lowest rate first. */
  listLatestByRate(): FinishedStep[] {
    const byRate = new Map(this.steps.map((step) => [step.rate, step]))
    return [...byRate.values()].sort((a, b) => a.rate - b.rate)
  }

  /** A bound is undefined until a step has found it. */
  findBounds(): {lower?: FinishedStep; upper?: FinishedStep} {
    const latest = this.listLatestByRate()
    const upper = latest.find(hasFailed)
    if (!upper) return {lower: latest.at(-1)}

    // After a long step has failed, short ones do not count: they can hide a growing backlog.
    const lower = latest.findLast(({rate, length}) => rate < upper.rate && length >= upper.length)
    return {lower, upper}
  }

  /** Whether the rate of a failed step had failed before, with a step that passed in between. */
  hasFailedAgain(failed: FinishedStep): boolean {
    const {steps} = this
    const firstFailure = steps.findIndex((step) => step.rate === failed.rate && hasFailed(step))
    return steps.slice(firstFailure, steps.indexOf(failed)).some(hasPassed)
  }

  hasAnyPassedSince(step: FinishedStep): boolean {
    return this.steps.slice(this.steps.indexOf(step)).some(hasPassed)
  }

  /** Whether the last step has passed at a rate that had failed before. */
  hasJustRecovered(): boolean {
    const last = this.steps.at(-1)!
    return hasPassed(last) && this.steps.some((step) => step.rate === last.rate && hasFailed(step))
  }
}

export const hasPassed = ({outcome}: FinishedStep): boolean => outcome.passed
export const hasFailed = ({outcome}: FinishedStep): boolean => !outcome.passed

/** Whether a step has kept up with its rate, and has failed only because of an assertion. */
export const failedOnlyByAssertion = ({outcome}: FinishedStep): boolean =>
  outcome.limit?.by === 'assertion' && !outcome.overloaded
