import {
  findUnlikelyInConsumer,
  findUnlikelyInStream,
} from '../../../core/jetstream/change/plausibility.ts'
import {receivesNothing} from './consumer-rules.ts'
import {
  type Consumer,
  command,
  type LintedStream,
  type LintProblem,
  lintCheck,
  listOwnFilters,
} from './setup.ts'

const checkStream = ({config}: LintedStream): LintProblem[] =>
  findUnlikelyInStream(config).map(({text, correction}) => ({
    evidence: text,
    fix: correction && [command('stream', 'edit', [config.name], ...correction)],
  }))

/** `consumer edit` has no flag for these. */
const NOT_EDITABLE = ['idle_heartbeat', 'priority_timeout']

function checkConsumer(consumer: Consumer, stream: LintedStream): LintProblem[] {
  // The check `filters` reports the first case. In the second, the filters do match messages.
  const skipsFilters =
    receivesNothing(consumer, stream) ||
    (listOwnFilters(consumer).length === 1 &&
      (consumer.num_pending > 0 || consumer.num_ack_pending > 0))
  const names = [stream.config.name, consumer.name]
  return findUnlikelyInConsumer(consumer.config, stream.config)
    .filter(({field}) => field !== 'filter_subjects' || !skipsFilters)
    .map(({field, text, correction}) => ({
      consumer: consumer.name,
      evidence: text,
      fix:
        correction && !NOT_EDITABLE.includes(field)
          ? [command('consumer', 'edit', names, ...correction)]
          : undefined,
    }))
}

export const UNLIKELY_CHECK = lintCheck(
  'warning',
  'Settings that are probably mistakes',
  'Such subjects match no messages, and such durations end almost at once.',
  ({stream, consumers}) => [
    ...checkStream(stream),
    ...consumers.flatMap((consumer) => checkConsumer(consumer, stream)),
  ],
)
