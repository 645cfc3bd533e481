import {hasOnlyDeadLetters} from '../../jetstream/dead-letters.ts'
import {counted, duration, serverClock} from '../../output/human.ts'
import {command, type Rule, rule, type StateProblem} from './setup.ts'

/** Finds problems in the present state, and suggests a command that shows more, or solves them. */
const ofState = (
  check: StateProblem['check'],
  severity: Rule['severity'],
  title: string,
  why: string,
  verbs: {stream?: string; consumer?: string} = {},
): Rule =>
  rule(severity, title, why, ({stream, health}) =>
    health
      .filter((problem) => problem.check === check)
      .map(({check: _, ...problem}) => {
        const {stream: ofStream = 'info', consumer: ofConsumer = 'info'} = verbs
        const {name} = stream.config
        const fix = problem.consumer
          ? command('consumer', ofConsumer, [name, problem.consumer])
          : command('stream', ofStream, [name])
        return {...problem, fix: [fix]}
      }),
  )

/** The problems that `stream info` and `consumer info` report. */
export const STATE_RULES = {
  leader: ofState(
    'leader',
    'critical',
    'Streams and consumers without a leader',
    'Nothing can be read or written until most of their servers are online.',
  ),
  blocked: ofState(
    'blocked',
    'critical',
    'Consumers that are blocked by unacknowledged messages',
    'They deliver nothing more. Their clients have stopped, fail, or do not acknowledge messages.',
  ),
  lost: ofState(
    'lost',
    'critical',
    'Streams that lost messages',
    'The server could not read them from its disk. Restore a backup, or publish them again.',
  ),
  full: ofState(
    'full',
    'warning',
    'Streams near a limit that stops new messages or consumers, or drops unprocessed messages',
    'Process or delete messages, or raise the limit.',
  ),
  mirrors: ofState(
    'mirrors',
    'warning',
    'Mirrors and sources that do not receive messages',
    'The copies are incomplete until the stream that they copy can be reached.',
  ),
  'lagging-replicas': ofState(
    'lagging-replicas',
    'warning',
    'Replicas that are offline or behind',
    'If more servers fail, the stream or consumer stops.',
  ),
  'stuck-moves': ofState(
    'stuck-moves',
    'warning',
    'Moves of replicas that are stuck',
    'They wait for a server that does not answer, or have failed. Start the server, or cancel the move.',
  ),
  'no-client': ofState(
    'no-client',
    'warning',
    'Consumers with messages that no client fetches',
    'Their clients have stopped, or use another consumer.',
  ),
  behind: ofState(
    'behind',
    'warning',
    'Consumers that are behind',
    'Their messages are processed late, or deleted unread. Start more clients or make them faster, and raise the limits of the stream meanwhile.',
  ),
  'stuck-messages': rule(
    'warning',
    'Messages that are stuck in a work queue',
    'No consumer will deliver them. Add a new consumer for subjects that have none: a wider filter would skip them. Publish failed messages again; nats dead-letters ls lists the recorded ones.',
    ({stream, health}) =>
      health
        .filter(({check}) => check === 'stuck-messages')
        .map(({check: _, ...problem}) => ({
          ...problem,
          fix: [command('stream', 'subjects', [stream.config.name])],
        })),
  ),
  redelivered: ofState(
    'redelivered',
    'warning',
    'Consumers that deliver messages again',
    'Clients fail to process these messages, or take longer than the ack wait.',
  ),
  paused: ofState('paused', 'warning', 'Paused consumers', 'They deliver nothing until then.', {
    consumer: 'resume',
  }),
  thresholds: ofState(
    'thresholds',
    'warning',
    'Streams and consumers that reached a threshold in their metadata',
    'The thresholds are those of nats server check, such as io.nats.monitor.msgs-warn.',
  ),
  /** `dead-letters replay` and `drop` remove them. */
  'dead-letters': rule(
    'warning',
    'Dead letters',
    'Consumers gave up on these messages. Publish them again, or delete them.',
    ({stream}) => {
      const {config, state} = stream
      if (state.messages === 0 || !hasOnlyDeadLetters(config)) return []
      const newest = duration(Math.max(0, serverClock(stream) - Date.parse(state.last_ts)))
      const evidence = `has ${counted(state.messages, 'dead letter')}, the newest from ${newest} ago`
      return [{evidence, fix: [['dead-letters', 'ls']]}]
    },
  ),
} satisfies Partial<Record<StateProblem['check'] | 'dead-letters', Rule>>
