import {CliError, ExitCode} from '#core/base/errors.ts'
import type {Interrupted} from '#core/os/signals.ts'
import {counted, formatNumber, goDuration} from '#core/output/human.ts'
import type {SubscribeFlags} from './flags.ts'
import type {LimitOptions} from './reception-limits.ts'

/**
 * Fails if fewer messages have arrived than --expect asks for.
 *
 * @param result is still printed with --json
 * @throws CliError (6), or with the exit code of the signal that interrupted the command
 */
export function checkExpected(
  {expect = 0}: SubscribeFlags,
  {tally, wait}: LimitOptions,
  interrupted: Interrupted | undefined,
  result?: unknown,
): void {
  if (!tally || tally.received >= expect) return

  const message = `expected ${counted(expect, 'message')}, received ${formatNumber(tally.received)}`
  if (interrupted) {
    const {exitCode} = interrupted
    throw new CliError(`interrupted: ${message}`, {exitCode, result})
  }

  const hint = wait
    ? `the maximum wait for the next message is ${goDuration(wait)}; set it with --wait`
    : undefined
  throw new CliError(message, {exitCode: ExitCode.Timeout, hint, result})
}

/**
 * Fails if a signal has stopped --terminate-at-end before the end.
 *
 * @param result is still printed with --json
 * @throws CliError with the exit code of the signal
 */
export function checkEnd(
  flags: SubscribeFlags,
  {tally}: LimitOptions,
  interrupted: Interrupted | undefined,
  result?: unknown,
): void {
  if (!interrupted || !flags['terminate-at-end'] || tally?.isComplete) return
  const {exitCode} = interrupted
  throw new CliError('interrupted before the end of the stream', {exitCode, result})
}
