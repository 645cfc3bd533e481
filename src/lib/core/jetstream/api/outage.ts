import {CliError, describeError, ExitCode, isUnanswered} from '#core/base/errors.ts'
import {goDuration} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isTemporary} from './api-error.ts'

const FIRST_REPORT_MS = 5000
const REPORT_MS = 30_000

export const createDisconnectedError = (): CliError =>
  new CliError('no connection to a server', {exitCode: ExitCode.Unreachable})

/** Whether a request failed for lack of a connection or a leader. */
export const isOutage = (error: unknown): boolean => isUnanswered(error) || isTemporary(error)

type OutageOptions = {
  /** `stream ORDERS` */
  source: string
  /** The milliseconds after which it gives up. Infinity for a reader without an end. */
  limit: number
  reporter: Reporter
}

/** The time in which a reader makes no progress. Says why from time to time. */
export class Outage {
  /** The first error; undefined while there is no outage. */
  cause: unknown
  private readonly options: OutageOptions
  private since = 0
  private reportAt = 0

  constructor(options: OutageOptions) {
    this.options = options
  }

  /** @throws CliError with the exit code of `error` if the outage has lasted too long */
  report(error: unknown): void {
    const now = performance.now()
    if (this.cause === undefined) {
      this.cause = error
      this.since = now
      this.reportAt = now + FIRST_REPORT_MS
    }

    const {source, limit, reporter} = this.options
    const isOver = now - this.since > limit
    if (now < this.reportAt && !isOver) return

    const {message, hint, exitCode} = describeError(error)
    const time = goDuration(1000 * Math.round((now - this.since) / 1000))
    const text = `read ${source} for ${time}: ${message}`
    if (isOver) throw new CliError(`could not ${text}`, {exitCode, hint, cause: error})

    reporter.inform(`Cannot ${text}; still trying`)
    this.reportAt = now + REPORT_MS
  }

  end(): void {
    this.cause = undefined
  }
}
