// Flags that have no effect on a consumer. Both functions throw as `dropOrRefuse` does.

import {UsageError} from '#core/base/errors.ts'
import {minInteger} from '#core/base/integers.ts'
import {dropOrRefuse} from '#core/flags/redundant.ts'
import {type ConsumerConfig, isPush} from '#core/jetstream/api/consumers.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {type ConsumerOptions, PULL_ONLY, PUSH_ONLY, readDelays} from './flags.ts'

/** Removes the flags of the other mode (push or pull), and of another priority policy. */
export function dropModeFlags(
  base: ConsumerConfig,
  options: ConsumerOptions,
  reporter: Reporter,
): void {
  const push = Boolean(options.target) || (!options.pull && isPush(base))
  const why = push
    ? 'a consumer with a target gets no pull requests'
    : 'only a consumer with --target SUBJECT pushes messages'
  const mode = push ? 'target' : 'pull'
  const when = `for a ${push ? 'push' : 'pull'} consumer`
  for (const flag of push ? PULL_ONLY : PUSH_ONLY) {
    const refusal = options[mode]
      ? `--${mode} and --${flag} contradict each other`
      : `--${flag} is for ${push ? 'pull' : 'push'} consumers`
    if (options[flag]) dropOrRefuse(options, {flag, when, refusal, why}, reporter)
  }

  const hasOtherPolicy = options['overflow-groups'] || options['prioritized-groups']
  const isPinned =
    options['pinned-groups'] || (base.priority_policy === 'pinned_client' && !hasOtherPolicy)
  if (!isPinned) {
    dropWithout(options, 'pinned-ttl', '--pinned-groups', 'no client is pinned', reporter)
  }
}

/** Removes the flags that need a backoff, or that a backoff replaces. */
export function dropBackoffFlags(
  base: ConsumerConfig,
  options: ConsumerOptions,
  reporter: Reporter,
): void {
  const {backoff, wait} = options
  if (backoff !== 'linear') {
    for (const flag of ['backoff-steps', 'backoff-min', 'backoff-max'] as const) {
      dropWithout(options, flag, '--backoff linear', 'only a linear backoff has steps', reporter)
    }
  }

  const why = 'the first delay of a backoff replaces the ack wait'
  // Ignoring it would let an edit succeed that changes nothing.
  if (wait && !backoff && base.backoff?.length) {
    throw new UsageError(
      '--wait and the backoff of this consumer contradict each other',
      `${why}, so add --backoff none`,
    )
  }
  const {min, max} = readDelays(options)
  if (!wait || backoff !== 'linear' || wait === minInteger(min, max)) return

  const redundancy = {
    flag: 'wait',
    when: 'with --backoff',
    refusal: '--wait and --backoff contradict each other',
    why: `${why}, so use --backoff-min instead`,
  }
  dropOrRefuse(options, redundancy, reporter)
}

function dropWithout(
  options: ConsumerOptions,
  flag: keyof ConsumerOptions,
  needed: string,
  why: string,
  reporter: Reporter,
): void {
  if (options[flag] === undefined) return
  const refusal = `--${flag} needs ${needed}`
  dropOrRefuse(options, {flag, when: `without ${needed}`, refusal, why}, reporter)
}
