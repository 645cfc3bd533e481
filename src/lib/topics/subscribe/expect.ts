import {CliError, ExitCode} from '../../core/base/errors.ts'
import {counted, goDuration, number} from '../../core/output/human.ts'
import type {SubscribeFlags} from './flags.ts'
import type {LimitOptions} from './reception.ts'

/**
 * Fails if fewer messages have arrived than --expect asks for.
 *
 * @param result is still printed with --json
 * @throws CliError (6), or with the exit code of the signal that interrupted the command
 */
export function checkExpected(
  {expect = 0}: SubscribeFlags,
  {tally, wait}: LimitOptions,
  interrupt: AbortSignal,
  result?: unknown,
): void {
  if (!tally || tally.received >= expect) return

  const message = `expected ${counted(expect, 'message')}, received ${number(tally.received)}`
  if (interrupt.aborted) {
    const {exitCode} = interrupt.reason as CliError
    throw new CliError(`interrupted: ${message}`, {exitCode, result})
  }

  const hint = wait
    ? `the limit between messages is ${goDuration(wait)}; --wait sets it`
    : undefined
  throw new CliError(message, {exitCode: ExitCode.Timeout, hint, result})
}
