// The search for the highest rate. It knows nothing about benchmarks, so a simulation can test it.
import type {RateLimit, RateStep} from '../result.ts'

const FIRST_RATE = 100
const MIN_RATE = 1
const FACTOR = 4
/** The search is narrow enough if a rate this much higher has failed. */
const PRECISION = 1.05
/** How many times longer than a step the run is that confirms the answer. */
const CONFIRMATION = 3

/**
 * Runs one step.
 *
 * @param length as a multiple of the usual one
 */
export type RunStep = (rate: number, length: number) => Promise<RateStep>

/** `rate` is 0 if none has passed. */
export type Found = {rate: number; limit: RateLimit}

const round = (rate: number): number => Number(rate.toPrecision(3))

/** Raises the rate until it fails, narrows it down, and confirms it with a longer run. */
export async function searchRate(
  runStep: RunStep,
  {first = FIRST_RATE, ceiling = Infinity} = {},
): Promise<Found> {
  const floor = Math.min(MIN_RATE, ceiling)
  let passed = 0
  let failed = Infinity
  let limit: RateLimit = {by: 'ceiling', reason: 'raise --rate to go on'}

  // A single failure can be a pause that has nothing to do with the rate.
  const tryRate = async (rate: number, length: number): Promise<boolean> => {
    if ((await runStep(rate, length)).passed) return true
    const repeated = await runStep(rate, length)
    if (repeated.passed) return true

    failed = rate
    limit = {...repeated.limit!, wanted_rate: rate}
    return false
  }

  const chooseRate = (): number => {
    if (failed === Infinity) return Math.min(round(passed * FACTOR) || round(first), ceiling)
    return passed > 0 ? round(Math.sqrt(passed * failed)) : Math.max(round(failed / FACTOR), floor)
  }

  while (passed < ceiling && failed > floor && failed > passed * PRECISION) {
    const rate = chooseRate()
    if (await tryRate(rate, 1)) passed = rate
  }

  // Short steps can hide a queue that grows slowly. Each failure lowers the rate by more.
  for (let factor = PRECISION; passed > 0; factor *= factor) {
    if (await tryRate(passed, CONFIRMATION)) break
    passed = passed > floor ? Math.max(round(passed / factor), floor) : 0
  }
  return {rate: passed, limit}
}
