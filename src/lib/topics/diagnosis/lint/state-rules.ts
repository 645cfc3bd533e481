import {hasOnlyDeadLetters} from '../../../core/jetstream/health/dead-letters.ts'
import type {HealthProblem} from '../../../core/jetstream/health/health.ts'
import {counted, duration, serverClock} from '../../../core/output/human.ts'
import {command, type LintCheck, lintCheck} from './setup.ts'

/**
 * Finds problems in the present state.
 *
 * @param action what the user has to do, if no command can fix the problem; otherwise `advice/`
 *   names the commands
 */
const stateRule = (
  check: HealthProblem['check'],
  severity: LintCheck['severity'],
  title: string,
  why: string,
  action?: string,
): LintCheck => ({
  ...lintCheck(severity, title, why, ({health}) =>
    health.filter((problem) => problem.check === check).map(({check: _, ...problem}) => problem),
  ),
  action,
})

/** Adds a command to each problem of a check. */
const withFix = (
  base: LintCheck,
  fix: (stream: string, consumer: string) => string[],
): LintCheck => ({
  ...base,
  find: (setup, options) =>
    base.find(setup, options).map((problem) => ({
      ...problem,
      fix: [fix(setup.stream.config.name, problem.consumer ?? '')],
    })),
})

/** The problems that `stream info` and `consumer info` report. */
export const STATE_CHECKS = {
  leader: stateRule(
    'leader',
    'critical',
    'Streams and consumers without a leader',
    'Nothing can be read or written until most of their servers are online.',
    'start the servers that are down; `nats server doctor` names them',
  ),
  blocked: stateRule(
    'blocked',
    'critical',
    'Consumers that are blocked by unacknowledged messages',
    'They deliver no new messages until their clients acknowledge some.',
  ),
  lost: stateRule(
    'lost',
    'critical',
    'Streams that lost messages',
    'The server could not read them from its disk.',
    'check the disk of the server; then restore a backup, or store the lost data again',
  ),
  skipped: stateRule(
    'skipped',
    'critical',
    'Consumers that missed messages',
    'A limit or a TTL deleted them unread. This disappears once the consumer receives a message.',
  ),
  ahead: stateRule(
    'ahead',
    'critical',
    'Consumers that are ahead of their stream',
    'They skip new messages, as after a power cut or a restore.',
  ),
  origin: stateRule(
    'origin',
    'critical',
    'Mirrors that skip messages of their origin',
    'The origin was created again or restored, and a mirror copies each sequence only once.',
    'a new mirror gets them, but lacks what only this one has; see `nats help troubleshooting`',
  ),
  full: stateRule(
    'full',
    'warning',
    'Streams near a limit that stops new messages or consumers, or drops unprocessed messages',
    'At the limit, messages are refused or lost.',
  ),
  mirrors: stateRule(
    'mirrors',
    'warning',
    'Mirrors and sources that do not receive messages',
    'The copies are incomplete until the stream that they copy can be reached.',
    'check the name, domain and API prefix of the origin, and the leaf node or import that leads to it',
  ),
  'lagging-replicas': stateRule(
    'lagging-replicas',
    'warning',
    'Replicas that are offline or behind',
    'If more servers fail, the stream or consumer stops.',
    'start the server if it is down; otherwise check its disk, CPU and network',
  ),
  'stuck-moves': stateRule(
    'stuck-moves',
    'warning',
    'Moves of replicas that are stuck',
    'They wait for a server that does not answer, or have failed.',
  ),
  'no-client': stateRule(
    'no-client',
    'warning',
    'Consumers with waiting messages and no active client',
    'The messages wait until a client asks for them.',
    'start the clients, and check in their logs which consumer they use, and whether it refuses their requests',
  ),
  behind: stateRule(
    'behind',
    'warning',
    'Consumers that are behind',
    'Their messages are processed late, or deleted unread.',
  ),
  'stuck-messages': withFix(
    stateRule(
      'stuck-messages',
      'warning',
      'Messages that are stuck in a work queue',
      'No consumer will deliver them.',
    ),
    (stream) => command('stream', 'subjects', [stream]),
  ),
  redelivered: stateRule(
    'redelivered',
    'warning',
    'Consumers that deliver messages again',
    '`nats consumer watch` shows why these messages were not acknowledged.',
  ),
  paused: withFix(
    stateRule('paused', 'warning', 'Paused consumers', 'They deliver nothing until then.'),
    (stream, consumer) => command('consumer', 'resume', [stream, consumer]),
  ),
  thresholds: stateRule(
    'thresholds',
    'warning',
    'Streams and consumers that reached a threshold in their metadata',
    'The thresholds are those of nats server check, such as io.nats.monitor.msgs-warn.',
    'remove the cause, or change the threshold with --metadata',
  ),
  /** `dead-letters replay` and `drop` remove them. */
  'dead-letters': lintCheck(
    'warning',
    'Dead letters',
    'Consumers gave up on these messages.',
    ({stream}) => {
      const {config, state} = stream
      if (state.messages === 0 || !hasOnlyDeadLetters(config)) return []
      const newest = duration(Math.max(0, serverClock(stream) - Date.parse(state.last_ts)))
      const evidence = `has ${counted(state.messages, 'dead letter')}, the newest from ${newest} ago`
      return [{evidence, fix: [['dead-letters', 'ls']]}]
    },
  ),
} satisfies Partial<Record<HealthProblem['check'] | 'dead-letters', LintCheck>>
