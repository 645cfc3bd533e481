// Decides whether a step of a search has passed, and what has limited it.

import type {CliError} from '../../../../core/base/errors.ts'
import {
  acceptsFailure,
  checkResult,
  isAboutEachStep,
  parseAssertion,
} from '../../result/assertions.ts'
import {countOnce, findClientLimit, isBehind} from '../../result/client-limit.ts'
import {rate as formatRate} from '../../result/figures.ts'
import type {BenchmarkResult, RateLimit, RateStep} from '../../result/result.ts'

export class StepJudge {
  private readonly assertions: ReturnType<typeof parseAssertion>[]
  /** The lowest mean latency of a step without a backlog, in milliseconds. */
  private responseTime: number | undefined

  constructor(assertions: string[] = []) {
    this.assertions = assertions.map(parseAssertion).filter(isAboutEachStep)
  }

  judge(wanted: number, result: BenchmarkResult, failure?: CliError): RateStep {
    const [run] = result.runs
    const {p50, p99, mean} = run?.latency ?? {}
    const step = {
      wanted_rate: wanted,
      rate: run?.seconds ? countOnce(run) / run.seconds : 0,
      seconds: run?.seconds ?? 0,
      p50,
      p99,
      overloaded: run !== undefined && isBehind(run, wanted, this.responseTime),
    }
    const limit: RateLimit | undefined =
      !failure || acceptsFailure(this.assertions, result, failure)
        ? this.findLimit(step, result)
        : {by: 'errors', reason: failure.message}

    if (!limit && mean !== undefined) {
      this.responseTime = Math.min(this.responseTime ?? Infinity, mean / 1000)
    }
    return {...step, passed: !limit, limit}
  }

  private findLimit(
    {rate, overloaded}: Pick<RateStep, 'rate' | 'overloaded'>,
    result: BenchmarkResult,
  ): RateLimit | undefined {
    const client = overloaded && findClientLimit(result.plan, result.runs[0]!, this.responseTime)
    if (client) return {by: 'client', reason: client}

    const broken = checkResult(this.assertions, result).find(({held}) => !held)
    if (broken) return {by: 'assertion', reason: broken.text}
    if (overloaded) return {by: 'system', reason: `reached only ${formatRate(rate)} msgs/sec`}
    return undefined
  }
}
