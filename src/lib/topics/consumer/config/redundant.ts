// Flags that have no effect on a consumer. Normally, such a flag causes a UsageError with the
// message `refusal` and the hint `why`. The Go client ignores it, so with NATS_COMPAT=go it is
// deleted from `options` instead, with the note "--FLAG is ignored `when`".

import {UsageError} from '#core/base/errors.ts'
import {minInteger} from '#core/base/integers.ts'
import {dropOrRefuse} from '#core/flags/redundant.ts'
import {type ConsumerConfig, isPush} from '#core/jetstream/api/consumers.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {type ConsumerOptions, PULL_ONLY, PUSH_ONLY, readBackoffRange} from './flags.ts'

const PUSH_MODE = {
  modeFlag: 'target',
  otherMode: 'pull',
  flagsOfOtherMode: PULL_ONLY,
  when: 'for a push consumer',
  why: 'a consumer with a target gets no pull requests',
} as const

const PULL_MODE = {
  modeFlag: 'pull',
  otherMode: 'push',
  flagsOfOtherMode: PUSH_ONLY,
  when: 'for a pull consumer',
  why: 'only a consumer with --target SUBJECT pushes messages',
} as const

/**
 * Refuses or removes the flags of the other mode (push or pull), and of another priority policy.
 *
 * @param base decides the mode and the policy if no option does
 */
export function dropModeFlags(
  base: ConsumerConfig,
  options: ConsumerOptions,
  reporter: Reporter,
): void {
  const isPushMode = Boolean(options.target) || (!options.pull && isPush(base))
  const {modeFlag, otherMode, flagsOfOtherMode, when, why} = isPushMode ? PUSH_MODE : PULL_MODE
  for (const flag of flagsOfOtherMode) {
    const refusal = options[modeFlag]
      ? `--${modeFlag} and --${flag} contradict each other`
      : `--${flag} is for ${otherMode} consumers`
    if (options[flag]) dropOrRefuse(options, {flag, when, refusal, why}, reporter)
  }

  const hasOtherPolicy = options['overflow-groups'] || options['prioritized-groups']
  const isPinned =
    options['pinned-groups'] || (base.priority_policy === 'pinned_client' && !hasOtherPolicy)
  if (!isPinned) {
    dropIfGiven(options, 'pinned-ttl', '--pinned-groups', 'no client is pinned', reporter)
  }
}

/** Refuses or removes the flags that need a backoff, or that a backoff replaces. */
export function dropBackoffFlags(
  base: ConsumerConfig,
  options: ConsumerOptions,
  reporter: Reporter,
): void {
  const {backoff, wait} = options
  if (backoff !== 'linear') {
    for (const flag of ['backoff-steps', 'backoff-min', 'backoff-max'] as const) {
      dropIfGiven(options, flag, '--backoff linear', 'only a linear backoff has steps', reporter)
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
  const {min, max} = readBackoffRange(options)
  // A --wait that equals the first delay contradicts nothing.
  if (!wait || backoff !== 'linear' || wait === minInteger(min, max)) return

  const redundancy = {
    flag: 'wait',
    when: 'with --backoff',
    refusal: '--wait and --backoff contradict each other',
    why: `${why}, so use --backoff-min instead`,
  }
  dropOrRefuse(options, redundancy, reporter)
}

function dropIfGiven(
  options: ConsumerOptions,
  flag: keyof ConsumerOptions,
  missingFlag: string,
  why: string,
  reporter: Reporter,
): void {
  if (options[flag] === undefined) return
  const refusal = `--${flag} needs ${missingFlag}`
  dropOrRefuse(options, {flag, when: `without ${missingFlag}`, refusal, why}, reporter)
}
