import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import type {Notice, Reporter} from '../reporter.ts'
import {join, type Text} from '../sanitize.ts'
import {showLive} from './live-screen.ts'

/** One round of a report. `notes` are shown below the text, or go to stderr with --json. */
export type Round = {text: () => Text; result: unknown; notes: Notice[]}

type Options = {
  interval: number
  interrupt: AbortSignal
  json: boolean
  reporter: Reporter
}

/**
 * Repeats a report for --watch. Only the first round may fail: later, servers may restart. With
 * --json, each round is a line.
 */
export async function watchReport(
  round: () => Promise<Round>,
  {interval, interrupt, json, reporter}: Options,
) {
  let isFirst = true
  const next = async (): Promise<{text: () => Text; result: object}> => {
    try {
      const {text, result, notes} = await round()
      isFirst = false
      if (json) notes.forEach(reporter.report)
      return {
        text: () => join([text(), ...notes.map((note) => note.text)], '\n'),
        result: result as object,
      }
    } catch (error) {
      if (isFirst || !isFailedRequest(error)) throw error
      const {message} = describeError(error)
      return {text: () => `No report: ${message}`, result: {error: message}}
    }
  }

  if (json) await showLive(async () => (await next()).result, String, {interval, interrupt, json})
  else await showLive(next, ({text}) => text(), {interval, interrupt})
}

/** Whether an error is a failure of a request, not a bug. */
export const isFailedRequest = (error: unknown) =>
  error instanceof CliError || describeError(error).exitCode !== ExitCode.Failed
