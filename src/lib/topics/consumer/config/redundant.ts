// Flags that have no effect on a consumer. Both functions throw as `dropOrRefuse` does.
import {dropOrRefuse} from '../../../core/base/compat.ts'
import {type ConsumerConfig, isPush} from '../../../core/jetstream/consumers.ts'
import {writeWarning} from '../../../core/output/warning.ts'
import {type ConsumerOptions, PULL_ONLY, PUSH_ONLY} from './flags.ts'

/** Removes the flags of the other mode (push or pull), and of another priority policy. */
export function dropModeFlags(base: ConsumerConfig, options: ConsumerOptions): void {
  const push = Boolean(options.target) || (!options.pull && isPush(base))
  const why = push
    ? 'a consumer with a target gets no pull requests'
    : 'only a consumer with --target SUBJECT pushes messages'
  const when = `for a ${push ? 'push' : 'pull'} consumer`
  for (const flag of push ? PULL_ONLY : PUSH_ONLY) {
    const refusal = `--${flag} is for ${push ? 'pull' : 'push'} consumers`
    if (options[flag]) dropOrRefuse(options, {flag, when, refusal, why}, writeWarning)
  }

  const hasOtherPolicy = options['overflow-groups'] || options['prioritized-groups']
  const isPinned =
    options['pinned-groups'] || (base.priority_policy === 'pinned_client' && !hasOtherPolicy)
  if (!isPinned) dropWithout(options, 'pinned-ttl', '--pinned-groups', 'no client is pinned')
}

/** Removes the flags that need a backoff, or that a backoff replaces. */
export function dropBackoffFlags(base: ConsumerConfig, options: ConsumerOptions): void {
  const {backoff, wait} = options
  if (backoff !== 'linear') {
    for (const flag of ['backoff-steps', 'backoff-min', 'backoff-max'] as const) {
      dropWithout(options, flag, '--backoff linear', 'only a linear backoff has steps')
    }
  }

  const hasBackoff = backoff ? backoff === 'linear' : base.backoff?.length
  if (!hasBackoff || !wait) return

  const other = backoff ? '--backoff' : 'the backoff of this consumer'
  const remedy = backoff ? 'use --backoff-min instead' : 'add --backoff none'
  const redundancy = {
    flag: 'wait',
    when: `with ${other}`,
    refusal: `--wait and ${other} contradict each other`,
    why: `the first delay of a backoff replaces the ack wait, so ${remedy}`,
  }
  dropOrRefuse(options, redundancy, writeWarning)
}

function dropWithout(
  options: ConsumerOptions,
  flag: keyof ConsumerOptions,
  needed: string,
  why: string,
): void {
  if (options[flag] === undefined) return
  const refusal = `--${flag} needs ${needed}`
  dropOrRefuse(options, {flag, when: `without ${needed}`, refusal, why}, writeWarning)
}
