// Checks of subjects and other settings.

import {
  correctFilters,
  findUnlikelyInConsumer,
  findUnlikelyInStream,
  matchesNoStoredSubject,
} from '#core/jetstream/change/plausibility.ts'
import {adviceCommand, advise} from '#core/jetstream/health/advice.ts'
import {formatNames} from '../../thresholds/status.ts'
import {type Consumer, type LintedStream, listOwnFilters, type StreamFacts} from '../setup.ts'
import {
  forConsumer,
  inEachConsumer,
  inState,
  inStream,
  type LintCheck,
  type LintProblem,
} from './check.ts'

/** Recommended by the NATS documentation. */
const MAX_TOKENS = 16

/** Whether the stream stores none of the subjects of a consumer. */
function receivesNothing(consumer: Consumer, {config}: StreamFacts['stream']): boolean {
  const wanted = listOwnFilters(consumer)
  // The consumer still has messages from before a change of the stream.
  const isBusy = consumer.num_pending > 0 || consumer.num_ack_pending > 0
  return (
    !isBusy && wanted.length > 0 && wanted.every((filter) => matchesNoStoredSubject(filter, config))
  )
}

const findStreamMistakes = ({config}: LintedStream): LintProblem[] =>
  findUnlikelyInStream(config).map(({text, correction}) => ({
    evidence: text,
    commands: correction && [adviceCommand('stream', 'edit', [config.name], ...correction)],
  }))

/** `consumer edit` has no flag for these. */
const NOT_EDITABLE = ['idle_heartbeat', 'priority_timeout']

function findConsumerMistakes(consumer: Consumer, stream: LintedStream): LintProblem[] {
  // The check `filters` reports a consumer that receives nothing. A single filter with pending or
  // unacknowledged messages does match something.
  const ignoresFilterMistakes =
    receivesNothing(consumer, stream) ||
    (listOwnFilters(consumer).length === 1 &&
      (consumer.num_pending > 0 || consumer.num_ack_pending > 0))
  const names = [stream.config.name, consumer.name]
  return findUnlikelyInConsumer(consumer.config, stream.config)
    .filter(({field}) => field !== 'filter_subjects' || !ignoresFilterMistakes)
    .map(({field, text, correction}) => ({
      consumer: consumer.name,
      evidence: text,
      commands:
        correction && !NOT_EDITABLE.includes(field)
          ? [adviceCommand('consumer', 'edit', names, ...correction)]
          : undefined,
    }))
}

export const SETTING_CHECKS = {
  thresholds: {
    severity: 'warning',
    title: 'Streams and consumers that reached a threshold in their metadata',
    why: 'The thresholds are those of nats server check, such as io.nats.monitor.msgs-warn.',
    isAboutState: true,
    find: inState('thresholds'),
    generalAdvice: advise('remove the cause, or change the threshold with --metadata'),
  },

  tokens: {
    severity: 'warning',
    title: 'Streams with subjects of more than 16 tokens',
    why: 'Each token slows down every message. Use shorter subjects.',
    find: inStream(({config: {subjects}}) => {
      const split = subjects.map((subject) => subject.split('.'))
      const longest = split.reduce((most, {length}) => Math.max(most, length), 0)
      if (longest <= MAX_TOKENS) return

      const shorter = split.map((subject) =>
        subject.length > MAX_TOKENS
          ? [...subject.slice(0, MAX_TOKENS - 1), '>'].join('.')
          : subject.join('.'),
      )
      return [`has a subject with ${longest} tokens`, '--subjects', [...new Set(shorter)].join(',')]
    }),
    isAlwaysWrong: true,
  },

  filters: {
    severity: 'critical',
    title: 'Consumers with subjects that their stream does not store',
    why: 'They never receive a message.',
    find: inEachConsumer((consumer, stream) => {
      if (!receivesNothing(consumer, stream)) return

      const wanted = listOwnFilters(consumer)
      const evidence = `filters on ${formatNames(wanted)}, but its stream stores ${formatNames(stream.config.subjects)}`
      const correction = correctFilters(wanted, stream.config)
      return correction ? [evidence, ...correction] : {evidence}
    }),
    advice: forConsumer(({stream: {config}, consumer, problem}) => {
      const wanted = listOwnFilters(consumer).join(',')
      return [
        !problem.commands && advise('correct the filter with `nats consumer edit --filter`'),
        advise(
          'If the filter is right, this makes the stream store the matching subjects.',
          adviceCommand('stream', 'edit', [config.name], '--add-subject', wanted),
        ),
      ]
    }),
  },

  unlikely: {
    severity: 'warning',
    title: 'Settings that are probably mistakes',
    why: 'Such subjects match no messages, and such durations end almost at once.',
    find: ({stream, consumers}) => [
      ...findStreamMistakes(stream),
      ...consumers.flatMap((consumer) => findConsumerMistakes(consumer, stream)),
    ],
    advice: ({problem}) => [
      !problem.commands && advise('correct the setting where the stream or consumer is created'),
    ],
  },
} satisfies Record<string, LintCheck>
