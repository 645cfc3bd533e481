import {type Behaviour, serverHas} from '../../../../core/base/server-versions.ts'
import type {AccountInfo} from '../../../../core/jetstream/api/requirements.ts'
import {findBucketKind} from '../../../../core/jetstream/bucket/kind.ts'
import type {Finding} from '../../../../core/output/layout/findings.ts'
import type {LintFinding, StreamCheckName} from '../catalog.ts'
import {command, formatFix, type LintSetup, listOwnFilters} from '../setup.ts'
import {fitToAccount} from './account.ts'
import {toBucketCommand} from './bucket.ts'
import * as consumerWays from './consumer-ways.ts'
import {adviseOnStuckMessages} from './queue-ways.ts'
import * as streamWays from './stream-ways.ts'
import {
  type ConsumerSituation,
  LIMIT_DELIVERIES,
  riskyWay,
  type Situation,
  type Way,
  type Ways,
  way,
} from './way.ts'

/** The command and the fixes of a finding. */
export type Advice = Pick<Finding, 'command' | 'ways'>

type Adviser = {
  /** Replaces the commands of the rule. */
  fix?: (situation: Situation) => string[][] | undefined
  ways: (situation: Situation) => Ways
}

const showInfo = ({stream: {config}, problem: {consumer}}: Situation): string[] =>
  consumer
    ? command('consumer', 'info', [config.name, consumer])
    : command('stream', 'info', [config.name])

/** The messages of a bucket say little, and those of an object store are chunks of any size. */
const showWaiting = (situation: ConsumerSituation): string[] => {
  const {name} = situation.stream.config
  if (findBucketKind(name)) return showInfo(situation)
  return command('stream', 'cat', [name], '--consumer', situation.consumer.name, '--limit', '5')
}

function forConsumer(
  ways: (situation: ConsumerSituation) => Ways,
  show?: (situation: ConsumerSituation) => string[],
): Adviser {
  const narrow = (situation: Situation) => {
    const consumer = situation.consumers.find(({name}) => name === situation.problem.consumer)
    return consumer ? [{...situation, consumer}] : []
  }
  return {
    fix: show && ((situation) => narrow(situation).map(show)),
    ways: (situation) => narrow(situation).flatMap(ways),
  }
}

/** For a rule that has no command for some of its problems. */
const withoutFix = (text: string): Adviser => ({ways: ({problem}) => [!problem.fix && way(text)]})

const BEYOND_ACCOUNT = way('the account allows no more replicas or storage: ask its operator')

const risky = (text: string): Adviser => ({ways: () => [riskyWay(text)]})

const ADVISERS: {[check in StreamCheckName]?: Adviser} = {
  blocked: forConsumer(consumerWays.adviseOnBlocked, showWaiting),
  redelivered: forConsumer(consumerWays.adviseOnRedelivered, showWaiting),
  'ack-pending': forConsumer(consumerWays.adviseOnAckPending),
  'ack-wait': forConsumer(consumerWays.adviseOnAckWait),
  behind: forConsumer(consumerWays.adviseOnBehind, showWaiting),
  skipped: forConsumer(consumerWays.adviseOnSkipped),
  ahead: forConsumer(consumerWays.adviseOnAhead, consumerWays.showAhead),
  filters: forConsumer(({stream: {config}, consumer, problem}) => {
    const wanted = listOwnFilters(consumer).join(',')
    return [
      !problem.fix && way('correct the filter with `nats consumer edit --filter`'),
      way(
        'if the filter is right, store its subjects',
        command('stream', 'edit', [config.name], '--add-subject', wanted),
      ),
    ]
  }),
  unlikely: withoutFix('correct the setting where the stream or consumer is created'),
  full: {ways: streamWays.adviseOnFull},
  'stuck-moves': {ways: streamWays.adviseOnStuckMove},
  'stuck-messages': {ways: adviseOnStuckMessages},
  'dead-letters': {ways: streamWays.adviseOnDeadLetters},
  'work-queue': risky(
    'give each subject one consumer: a narrower --filter skips the other subjects',
  ),
  copies: risky(
    'let each subject reach it in one way: a source or subject that you remove is no longer stored',
  ),
  'max-deliver': {ways: () => [LIMIT_DELIVERIES]},
  push: risky('its clients stop until they use a pull consumer, which needs the same position'),
  unused: risky(
    'if you remove it, its position is lost, and an interest stream deletes its messages',
  ),
  limits: risky('at --max-age or --max-bytes, a stream deletes its oldest messages, read or not'),
  ephemerals: risky(
    'change the clients to reuse their consumers: at max_consumers, a stream refuses any new one',
  ),
  'duplicate-window': risky(
    'with a shorter --dupe-window, a message that is repeated later is stored twice',
  ),
  history: risky('a lower --history deletes the older revisions'),
  orphans: risky(
    '`object del --orphans` deletes them, which breaks an upload that is only stalled',
  ),
}

/** Whether the advice of a check depends on more than its rule, such as the server's version. */
export const hasAdviser = (check: StreamCheckName): boolean => check in ADVISERS

/**
 * Completes the advice for a problem, with commands that its servers have.
 *
 * @param version of the oldest server of the stream
 * @param flags connection flags for each command
 */
export function advise(
  problem: LintFinding,
  setup: LintSetup,
  version: string,
  flags: string[] = [],
  account: AccountInfo = {},
): Advice & {command: string} {
  const has = (behaviour: Behaviour) => serverHas(version, behaviour)
  const situation = {...setup, problem, has, account}
  const adviser = ADVISERS[problem.check]
  const format = (fix: string[][]) => formatFix(fix.map(toBucketCommand), flags)

  const own = fitToAccount(adviser?.fix?.(situation) ?? problem.fix ?? [], situation)
  const ways = [!own && BEYOND_ACCOUNT, ...(adviser?.ways(situation) ?? [])]
    .filter((one): one is Way => one !== false)
    .map(({text, fix}) => {
      const fitted = fix && fitToAccount(fix, situation)
      if (fitted) return {text, command: format(fitted)}
      return fix ? BEYOND_ACCOUNT : {text}
    })
  return {
    command: format(own?.length ? own : [showInfo(situation)]),
    ...(ways.length > 0 && {ways}),
  }
}
