import {hasOnlyDeadLetters} from '../../../core/jetstream/dead-letters.ts'
import type {HealthProblem} from '../../../core/jetstream/health.ts'
import {counted, duration, serverClock} from '../../../core/output/human.ts'
import {command, type LintSetup, type Rule, rule} from './setup.ts'

/** The command that solves a problem of a consumer, or shows its cause; or what to check outside. */
type Remedy = string | ((setup: LintSetup, consumer: string) => string[])

/** Finds problems in the present state. */
const stateRule = (
  check: HealthProblem['check'],
  severity: Rule['severity'],
  title: string,
  why: string,
  remedy: Remedy,
): Rule => ({
  ...rule(severity, title, why, (setup) =>
    setup.health
      .filter((problem) => problem.check === check)
      .map(({check: _, ...problem}) =>
        typeof remedy === 'function' && problem.consumer
          ? {...problem, fix: [remedy(setup, problem.consumer)]}
          : problem,
      ),
  ),
  action: typeof remedy === 'string' ? remedy : undefined,
})

const showWaiting: Remedy = ({stream}, consumer) =>
  command('stream', 'cat', [stream.config.name], '--consumer', consumer, '--limit', '5')

const resume: Remedy = ({stream}, consumer) =>
  command('consumer', 'resume', [stream.config.name, consumer])

/** The messages that were stored after its last delivery are new to the consumer. */
const rewind: Remedy = ({stream, consumers}, name) => {
  const {delivered, created} = consumers.find((consumer) => consumer.name === name)!
  const since = delivered.last_active || created
  return command('consumer', 'reset', [stream.config.name, name], '--from', since, '--dry-run')
}

/** The problems that `stream info` and `consumer info` report. */
export const STATE_RULES = {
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
    'They deliver nothing more. Their clients have stopped, fail, or do not acknowledge messages.',
    showWaiting,
  ),
  lost: stateRule(
    'lost',
    'critical',
    'Streams that lost messages',
    'The server could not read them from its disk.',
    'check the disk of the server; then restore a backup, or publish them again',
  ),
  skipped: stateRule(
    'skipped',
    'critical',
    'Consumers that missed messages',
    'A limit or a TTL deleted them unread. This finding ends with the next delivery.',
    'start or add clients, and raise the limit with `nats stream edit`; publish the messages again',
  ),
  ahead: stateRule(
    'ahead',
    'critical',
    'Consumers that are ahead of their stream',
    'They skip new messages, as after a power cut or a restore. Reset them; before nats-server 2.14, create them again.',
    rewind,
  ),
  full: stateRule(
    'full',
    'warning',
    'Streams near a limit that stops new messages or consumers, or drops unprocessed messages',
    'At the limit, messages are refused or lost.',
    'process or purge messages, or raise the limit with `nats stream edit`',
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
    'start the server, or cancel the move with `nats stream cluster cancel-move`',
  ),
  'no-client': stateRule(
    'no-client',
    'warning',
    'Consumers with messages that no client fetches',
    'Their clients have stopped, or use another consumer.',
    'start the clients, and check in their logs which consumer they use',
  ),
  behind: stateRule(
    'behind',
    'warning',
    'Consumers that are behind',
    'Their messages are processed late, or deleted unread. Start more clients or make them faster, and raise the limits of the stream meanwhile.',
    showWaiting,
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
  redelivered: stateRule(
    'redelivered',
    'warning',
    'Consumers that deliver messages again',
    'Clients fail to process these messages, or take longer than the ack wait.',
    showWaiting,
  ),
  paused: stateRule(
    'paused',
    'warning',
    'Paused consumers',
    'They deliver nothing until then.',
    resume,
  ),
  thresholds: stateRule(
    'thresholds',
    'warning',
    'Streams and consumers that reached a threshold in their metadata',
    'The thresholds are those of nats server check, such as io.nats.monitor.msgs-warn.',
    'remove the cause, or change the threshold with --metadata',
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
} satisfies Partial<Record<HealthProblem['check'] | 'dead-letters', Rule>>
