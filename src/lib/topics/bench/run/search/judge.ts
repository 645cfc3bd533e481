// Decides whether a step of a search has passed, and what has limited it.

import type {CliError} from '#core/base/errors.ts'
import {
  appliesToEachStep,
  checkAssertionsOf,
  isAcceptedFailure,
  parseAssertion,
} from '../../result/assertions.ts'
import {countDistinctMessages, findClientLimit, isBehindRate} from '../../result/client-limit.ts'
import {formatRate} from '../../result/format.ts'
import type {BenchmarkResult, RateLimit, RateStep, Run, Timeline} from '../../result/result.ts'
import {PRECISION, roundRate} from './search.ts'

/** The rate of a step that has passed, or the one that its run reached if that is clearly lower. */
export function limitToReached(wantedRate: number, run: Run): number {
  const messages = countDistinctMessages(run)
  const seconds = Math.min(run.seconds, estimateSteadySeconds(run.timeline))
  // A rate within PRECISION is enough, and a run can end just before its next message is due.
  const isReached = PRECISION * (messages + 1) >= wantedRate * seconds
  return isReached ? wantedRate : roundRate(messages / seconds)
}

/**
 * The time for all answers at the rate of the middle 80 %. The whole run also includes the wait for
 * the first answer and for the slowest ones, which says nothing about the rate.
 */
function estimateSteadySeconds({interval_ms: interval, messages}: Timeline): number {
  // `messages` has the running total at the end of each interval.
  const findPoint = (share: number) =>
    messages.findIndex((count) => count >= share * messages.at(-1)!)
  const middleMs = (findPoint(0.9) - findPoint(0.1)) * interval
  return middleMs / (0.8 * 1000)
}

export class StepJudge {
  private readonly assertions: ReturnType<typeof parseAssertion>[]
  /**
   * The lowest mean latency of a step that has passed, in milliseconds. Later steps need it to tell
   * slow responses from a queue.
   */
  private quickestMeanLatency: number | undefined

  constructor(assertions: string[] = []) {
    this.assertions = assertions.map(parseAssertion).filter(appliesToEachStep)
  }

  judge(wantedRate: number, result: BenchmarkResult, failure?: CliError): RateStep {
    const [run] = result.runs
    const {p50, p99, mean} = run?.latency ?? {}
    const step = {
      wanted_rate: wantedRate,
      rate: run?.seconds ? countDistinctMessages(run) / run.seconds : 0,
      seconds: run?.seconds ?? 0,
      p50,
      p99,
      overloaded: run !== undefined && isBehindRate(run, wantedRate, this.quickestMeanLatency),
    }
    const limit: RateLimit | undefined =
      !failure || isAcceptedFailure(this.assertions, result, failure)
        ? this.findLimit(step, result)
        : {by: 'errors', reason: failure.message}

    if (!limit && mean !== undefined) {
      this.quickestMeanLatency = Math.min(this.quickestMeanLatency ?? Infinity, mean / 1000)
    }
    return {...step, passed: !limit, limit}
  }

  private findLimit(
    {rate, overloaded}: Pick<RateStep, 'rate' | 'overloaded'>,
    result: BenchmarkResult,
  ): RateLimit | undefined {
    // The client comes first: if it cannot keep up, it also causes the latencies that break an
    // assertion. An assertion says more than a missed rate.
    const clientLimit =
      overloaded && findClientLimit(result.plan, result.runs[0]!, this.quickestMeanLatency)
    if (clientLimit) return {by: 'client', reason: clientLimit}

    const broken = checkAssertionsOf(this.assertions, result).find(({held}) => !held)
    if (broken) return {by: 'assertion', reason: broken.text}
    if (overloaded) return {by: 'system', reason: `reached only ${formatRate(rate)} msgs/sec`}
    return undefined
  }
}
