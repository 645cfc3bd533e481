// Checks of work queues, interest streams and dead letters.

import type {Integer} from '#core/base/integers.ts'
import {adviceCommand, advise} from '#core/jetstream/health/advice.ts'
import {hasOnlyDeadLetters} from '#core/jetstream/health/dead-letters.ts'
import {covers, overlap} from '#core/message/subject.ts'
import {counted, duration, serverClock} from '#core/output/human.ts'
import {type Consumer, listOwnFilters} from '../setup.ts'
import {
  type AdviceList,
  adviseWithGuide,
  type ConsumerSituation,
  consumerCommand,
  inState,
  type LintCheck,
  type Situation,
} from './check.ts'
import {isSingle} from './replication.ts'

/** One is suggested for each subject. With more subjects, a person has to choose a wildcard. */
const MAX_SUGGESTED_CONSUMERS = 3

const listConsumedSubjects = (consumer: Consumer) => {
  const filters = listOwnFilters(consumer)
  return filters.length > 0 ? filters : ['>']
}

/** The command that moves a consumer to a sequence; undefined if the server would refuse it. */
function resetTo(situation: ConsumerSituation, sequence: Integer): string[] | undefined {
  const {deliver_policy: policy, opt_start_seq: start} = situation.consumer.config
  const isAllowed = policy === 'all' || (policy === 'by_start_sequence' && sequence >= start)
  if (!isAllowed || !situation.has('consumerReset')) return undefined
  return consumerCommand(situation, 'reset', '--sequence', String(sequence))
}

/** Advice for stuck messages whose subjects match no consumer's filter. */
function adviseOnUnmatched({stream: {config}, consumers, subjects}: Situation): AdviceList {
  const filters = consumers.flatMap(listOwnFilters)
  const unmatched = subjects.filter((name) => !filters.some((filter) => covers(filter, name)))
  // As the value of a flag, such a subject would stand for others.
  const isAmbiguous = unmatched.some((name) => /[*>,]/.test(name))
  if (unmatched.length === 0 || unmatched.length > MAX_SUGGESTED_CONSUMERS || isAmbiguous) {
    return [
      advise('add a consumer for the subjects that have none: a wider filter would skip them'),
    ]
  }

  const names = new Set(consumers.map(({name}) => name))
  const add = (subject: string) => {
    let name = subject.replace(/\W/g, '_').toUpperCase()
    while (names.has(name)) name += '_NEW'
    names.add(name)
    const flags = ['--pull', '--filter', subject, '--defaults']
    return adviceCommand('consumer', 'add', [config.name, name], ...flags)
  }

  return [
    advise('Then start clients for each new consumer.', ...unmatched.map(add)),
    !config.deny_purge && adviseWithGuide('a purge of their subjects deletes them unprocessed'),
  ]
}

/** Advice for stuck messages that have reached the `max_deliver` of their consumer. */
function adviseOnExhausted(situation: Situation): AdviceList {
  const {stream, consumers, problem} = situation
  const consumer = consumers.find(({name}) => name === problem.consumer)
  // Acknowledged messages have left the queue, so they are not delivered again.
  const reset = consumer && resetTo({...situation, consumer}, stream.state.first_seq)
  const replay = ['dead-letters', 'replay', '--stream', stream.config.name]
  return [
    reset
      ? advise('This redelivers the failed messages, so fix the clients first.', reset)
      : advise(
          'This publishes the messages of the dead letters again, so fix the clients first.',
          replay,
        ),
    advise(
      'read each with `nats stream get`, publish it again, and remove it with `nats stream rmm`',
    ),
  ]
}

export const QUEUE_CHECKS = {
  'stuck-messages': {
    severity: 'warning',
    title: 'Messages that are stuck in a work queue',
    why: 'No consumer will deliver them.',
    isAboutState: true,
    find: inState('stuck-messages'),
    command: ({stream}) => adviceCommand('stream', 'subjects', [stream.config.name]),
    advice: (situation) => {
      const {stream, consumers, problem} = situation
      if (consumers.length === 0) {
        const add = adviceCommand(
          'consumer',
          'add',
          [stream.config.name, 'WORKER'],
          '--pull',
          '--defaults',
        )
        return [advise('Then start clients for the new consumer.', add)]
      }
      return [
        ...(problem.causes?.includes('unmatched') ? adviseOnUnmatched(situation) : []),
        ...(problem.causes?.includes('exhausted') ? adviseOnExhausted(situation) : []),
      ]
    },
  },

  'dead-letters': {
    severity: 'warning',
    title: 'Dead letters',
    why: 'Consumers gave up on these messages.',
    isAboutState: true,
    find: ({stream}) => {
      const {config, state} = stream
      if (state.messages === 0 || !hasOnlyDeadLetters(config)) return []
      const newest = duration(Math.max(0, serverClock(stream) - Date.parse(state.last_ts)))
      const evidence = `has ${counted(state.messages, 'dead letter')}, the newest from ${newest} ago`
      return [{evidence, commands: [['dead-letters', 'ls']]}]
    },
    advice: ({stream}) => {
      const replay = ['dead-letters', 'replay', '--all', '--store', stream.config.name]
      return [
        advise('Every consumer of these subjects receives the messages again.', replay),
        adviseWithGuide('dead letters that you drop are never processed', 'poison-messages'),
      ]
    },
  },

  interest: {
    severity: 'critical',
    title: 'Interest streams without a consumer',
    why: 'The stream drops every message immediately.',
    find: ({stream, health}) =>
      health
        .filter(({check}) => check === 'interest')
        .map(({evidence}) => ({
          evidence,
          commands: [
            adviceCommand(
              'consumer',
              'add',
              [stream.config.name, 'WORKER'],
              '--pull',
              '--defaults',
            ),
          ],
        })),
  },

  /**
   * Servers refuse to create such consumers, but some versions allow changing existing consumers in
   * this way.
   */
  'work-queue': {
    severity: 'critical',
    title: 'Work queues with consumers that receive the same messages',
    why: 'Both deliver them, so they are processed twice.',
    find: ({stream: {config}, consumers}) => {
      if (config.retention !== 'workqueue') return []
      return consumers.flatMap((consumer, i) => {
        const subjects = listConsumedSubjects(consumer)
        for (const other of consumers.slice(0, i)) {
          const others = listConsumedSubjects(other)
          const shared = subjects.filter((subject) => others.some((one) => overlap(subject, one)))
          if (shared.length === 0) continue

          const [first] = shared
          const sharedSubject = others.find((one) => covers(first!, one)) ?? first
          return [{evidence: `${other.name} and ${consumer.name} both receive ${sharedSubject}`}]
        }
        return []
      })
    },
    advice: () => [
      adviseWithGuide(
        'give each subject one consumer: a narrower --filter skips the other subjects',
      ),
    ],
  },

  // At its start, the server resets its own consumer before it has loaded those whose names follow.
  'restart-loss': {
    severity: 'warning',
    title: 'Interest streams that lose messages when their server restarts',
    why: 'A single server 2.14.10 or later deletes unacknowledged messages if the stream has a mirror or is a source.',
    find: ({stream: {config, cluster}, consumers, sourcing}) => {
      if (config.retention !== 'interest' || !isSingle(cluster)) return []
      const isLoadedLater = ({name}: Consumer) =>
        sourcing.some((own) => Buffer.compare(Buffer.from(own.name), Buffer.from(name)) < 0)
      return consumers.filter(isLoadedLater).map(({name}) => ({
        consumer: name,
        evidence: "has a name that sorts after that of the server's own consumer JS_…",
      }))
    },
    generalAdvice: advise(
      'let these consumers finish their messages before a restart, or use a cluster',
    ),
  },
} satisfies Record<string, LintCheck>
