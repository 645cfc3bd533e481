// Each flag that is given adds a test to a `Criteria`. --invert negates each test, or uses the
// third argument of `add` instead. There are two sets of tests, because the state of an offline
// consumer is unknown: it is found only if `byState` has no test.

import {followsGoClient} from '#core/base/compat.ts'
import {Condition} from '#core/expression/condition.ts'
import {NOW} from '#core/expression/now.ts'
import {loadServerFields} from '#core/expression/server-types.ts'
import {ANY, objectType} from '#core/expression/types.ts'
import {countFlag, durationFlag, Flags, type FlagValues, textFlag} from '#core/flags/flags.ts'
import {
  type ConsumerInfo,
  isLastDeliveryUnknown,
  isPush,
  type ListedConsumer,
} from '#core/jetstream/api/consumers.ts'
import {Criteria} from '#core/jetstream/api/criteria.ts'
import {isConsumerOfCopy} from '#core/jetstream/api/name.ts'
import {evaluateOffline, isOnline} from '#core/jetstream/api/offline.ts'
import {listFollowers} from '#core/jetstream/cluster/cluster-info.ts'
import {counted, serverClock} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'

/** Criteria of `consumer find` and `consumer cluster balance`. */
export const findFlags = {
  pull: Flags.boolean({summary: 'Only pull consumers'}),
  push: Flags.boolean({summary: 'Only push consumers'}),
  bound: Flags.boolean({
    summary: 'Only consumers with a client: a bound subscription, or a waiting pull request',
  }),
  waiting: countFlag({
    summary:
      'Only consumers with waiting pull requests, but fewer than this (0: none); inverted: more',
  }),
  'ack-pending': countFlag({
    summary:
      'Only consumers with pending acknowledgements, but fewer than this (0: none); inverted: more',
  }),
  pending: countFlag({
    summary:
      'Only consumers with unprocessed messages, but fewer than this (0: none); inverted: more',
  }),
  idle: durationFlag({summary: 'Only consumers that delivered nothing for this long'}),
  created: durationFlag({summary: 'Only consumers that were created at least this long ago'}),
  replicas: countFlag({
    summary: 'Only consumers with at most this many replicas, 0 for any; inverted: at least',
  }),
  leader: textFlag('SERVER', 'Only consumers that this server leads'),
  pinned: Flags.boolean({summary: 'Only consumers with a pinned client'}),
  invert: Flags.boolean({allowNo: true, summary: 'Invert all criteria'}),
  expression: textFlag(
    'EXPRESSION',
    'Only consumers that match this expression on config, state and info: state.num_pending > 10',
  ),
}

/** The flags that compare a count, with its field. As in the Go client, 0 is no filter. */
const COUNTS = [
  ['waiting', 'num_waiting'],
  ['ack-pending', 'num_ack_pending'],
  ['pending', 'num_pending'],
] as const

export type FindConsumerOptions = FlagValues<typeof findFlags> & {'api-level'?: number}

/**
 * Returns a function that selects the consumers that meet all criteria.
 *
 * @throws UsageError for a wrong expression; the function, for a field that no consumer has
 */
export function consumerFilter(
  options: FindConsumerOptions,
  reporter: Reporter,
): (infos: ListedConsumer[]) => ListedConsumer[] {
  const {idle, created, leader, expression, 'api-level': level} = options
  const criteria = new Criteria<ListedConsumer>(options.invert)
  const byState = new Criteria<ConsumerInfo>(options.invert)
  criteria.add(options.pull, ({config}) => !isPush(config))
  criteria.add(options.push, ({config}) => isPush(config))
  byState.add(
    options.bound,
    ({push_bound, num_waiting = 0}) => push_bound === true || num_waiting > 0,
  )
  for (const [flag, field] of COUNTS) {
    // The Go client takes 0 for no filter.
    if (options[flag] === 0 && followsGoClient()) reporter.warn(`--${flag} 0 is ignored`)
    else byState.addBelow(options[flag], (info) => info[field] ?? 0)
  }
  const isIdle = (info: ConsumerInfo, time: number) =>
    serverClock(info) - Date.parse(info.delivered?.last_active ?? info.created) >= time
  // A consumer that is younger than --idle cannot have been idle for that long.
  const isIdleUnknown = (info: ConsumerInfo) =>
    idle !== undefined && idle > 0 && isLastDeliveryUnknown(info) && isIdle(info, idle)
  // If the idle time is unknown, a consumer passes the test in both directions. It is removed only
  // at the end, so that the warning counts just the consumers that meet all other criteria.
  byState.add(idle, isIdle, (info, time) => !isIdle(info, time) || isIdleUnknown(info))
  // --idle finds unused consumers, but those of mirrors and sources are needed even while idle.
  const findsIdle = idle !== undefined && !options.invert
  byState.add(findsIdle, ({name}) => !isConsumerOfCopy(name))
  criteria.add(created, (info, age) => serverClock(info) - Date.parse(info.created) >= age)
  criteria.addAtMost(options.replicas || undefined, countReplicas)
  criteria.add(leader, ({cluster}) => cluster?.leader === leader)
  byState.add(options.pinned, ({priority_groups}) =>
    (priority_groups ?? []).some(({pinned_client_id}) => pinned_client_id),
  )
  criteria.add(
    level,
    ({config}, least) => Number(config.metadata?.['_nats.req.level'] ?? 0) >= least,
  )

  const condition = expression === undefined ? undefined : compileCondition(expression)
  criteria.add(condition, (info, condition) =>
    isOnline(info) ? condition.holds(toScope(info)) : evaluateOffline(condition, info),
  )

  return (infos) => {
    const candidates = infos
      .filter((info) => (isOnline(info) ? byState.matches(info) : byState.isEmpty))
      .filter(criteria.matches)
    const selected = candidates.filter((info) => !(isOnline(info) && isIdleUnknown(info)))
    if (selected.length < candidates.length) {
      reporter.warn(
        `--idle leaves out ${counted(candidates.length - selected.length, 'consumer')} whose last delivery is unknown, as after a restart of the server`,
      )
    }
    // An expression with a misspelt field would just match nothing. So its fields are compared with
    // those of all online consumers, and a field that none has causes a warning or an error.
    for (const info of infos.filter(isOnline)) condition?.observer.observe(toScope(info))
    condition?.checkAgainstData('consumer', selected.length > 0, reporter)
    return selected
  }
}

function compileCondition(source: string): Condition {
  const fields = loadServerFields('consumer')
  // `true` also allows fields that are not in the list.
  const info = objectType(fields, true)
  return new Condition(source, objectType({config: fields.config ?? ANY, state: info, info}))
}

const toScope = (info: ConsumerInfo) => ({
  config: info.config,
  state: info,
  info,
  [NOW]: serverClock(info),
})

/** With 0, a consumer has as many replicas as its stream. Then the existing ones are counted. */
const countReplicas = (info: ListedConsumer) =>
  info.config.num_replicas || listFollowers(info.cluster).length + (isOnline(info) ? 1 : 0)

/** The headings of these flags in help. */
export const findHelpGroups = {
  'Selecting by use': ['pending', 'ack-pending', 'waiting', 'idle', 'created', 'bound', 'pinned'],
  'Selecting by placement': ['leader', 'replicas'],
  'Selecting by other properties': ['pull', 'push', 'api-level', 'expression', 'invert'],
}
