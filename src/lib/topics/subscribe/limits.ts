import type {Reporter} from '#core/output/reporter.ts'
import {listIgnoredSubjects, type SubscribeFlags} from './flags.ts'
import type {SubscribeEnvironment} from './host.ts'
import type {LimitOptions} from './reception-limits.ts'

/** Says that --timeout does not end the command, unless another flag does. */
export function explainTimeout(
  timeout: string | undefined,
  flags: SubscribeFlags,
  reporter: Reporter,
): void {
  const hasEnd = flags.wait !== undefined || flags.expect || flags['terminate-at-end']
  if (!timeout || hasEnd) return
  // --wait exits with 0, so a script that waits for its messages would pass without them.
  const advice = flags.count
    ? `to fail after ${timeout} without a message, add --expect ${flags.count}`
    : `to end after ${timeout} without a message, use --wait ${timeout}`
  reporter.notice(`--timeout is for the connection; ${advice}`)
}

/** Which messages count, and when the command ends. */
export async function planLimits(
  {connections, interrupt}: SubscribeEnvironment,
  flags: SubscribeFlags,
): Promise<LimitOptions> {
  const {expect, count = expect ?? 0} = flags
  const limits: LimitOptions = {ignore: listIgnoredSubjects(flags), count, wait: flags.wait}

  const hasEnd = flags['terminate-at-end']
  if (expect || hasEnd) limits.tally = {received: 0}
  if (expect && !hasEnd) limits.wait ??= (await connections.settings()).timeout.value

  if (flags.trigger !== undefined) {
    const {Trigger} = await import('./trigger.ts')
    limits.trigger = new Trigger(flags.trigger, await connections.exportSettings(), interrupt)
  }

  return limits
}
