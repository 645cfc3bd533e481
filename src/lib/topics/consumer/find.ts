import {Condition} from '#core/expression/condition.ts'
import {loadServerFields} from '#core/expression/server-types.ts'
import {ANY, objectType} from '#core/expression/types.ts'
import {count, durationFlag, Flags, type FlagValues, textFlag} from '#core/flags/flags.ts'
import {type ConsumerInfo, isPush} from '#core/jetstream/api/consumers.ts'
import {Criteria} from '#core/jetstream/api/pick.ts'
import {listPeers} from '#core/jetstream/cluster/cluster-info.ts'
import type {Reporter} from '#core/output/reporter.ts'

/** Criteria of `consumer find` and `consumer cluster balance`. */
export const findFlags = {
  pull: Flags.boolean({summary: 'Only pull consumers'}),
  push: Flags.boolean({summary: 'Only push consumers'}),
  bound: Flags.boolean({
    summary: 'Only consumers with a client: a bound subscription, or a waiting pull request',
  }),
  waiting: count({
    summary: 'Only consumers with waiting pull requests, but fewer than this; inverted: more',
  }),
  'ack-pending': count({
    summary: 'Only consumers with pending acknowledgements, but fewer than this; inverted: more',
  }),
  pending: count({
    summary: 'Only consumers with unprocessed messages, but fewer than this; inverted: more',
  }),
  idle: durationFlag({summary: 'Only consumers that delivered nothing for this long'}),
  created: durationFlag({summary: 'Only consumers that were created at least this long ago'}),
  replicas: count({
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

export type FindConsumerOptions = FlagValues<typeof findFlags> & {'api-level'?: number}

/**
 * Returns a function that selects the consumers that meet all criteria.
 *
 * @throws UsageError for a wrong expression; the function, for a field that no consumer has
 */
export function consumerFilter(
  options: FindConsumerOptions,
  reporter: Reporter,
  now = Date.now(),
): (infos: ConsumerInfo[]) => ConsumerInfo[] {
  const {idle, created, leader, expression, 'api-level': level} = options
  const criteria = new Criteria<ConsumerInfo>(options.invert)
  criteria.add(options.pull, ({config}) => !isPush(config))
  criteria.add(options.push, ({config}) => isPush(config))
  criteria.add(
    options.bound,
    ({push_bound, num_waiting = 0}) => push_bound === true || num_waiting > 0,
  )
  criteria.someBelow(options.waiting, ({num_waiting = 0}) => num_waiting)
  criteria.someBelow(options['ack-pending'], ({num_ack_pending = 0}) => num_ack_pending)
  criteria.someBelow(options.pending, ({num_pending = 0}) => num_pending)
  criteria.add(
    idle,
    ({created, delivered}, time) => now - Date.parse(delivered?.last_active ?? created) >= time,
  )
  criteria.add(created, (info, age) => now - Date.parse(info.created) >= age)
  criteria.atMost(options.replicas || undefined, countReplicas)
  criteria.add(leader, ({cluster}) => cluster?.leader === leader)
  criteria.add(options.pinned, ({priority_groups}) =>
    (priority_groups ?? []).some(({pinned_client_id}) => pinned_client_id),
  )
  criteria.add(
    level,
    ({config}, least) => Number(config.metadata?.['_nats.req.level'] ?? 0) >= least,
  )

  const condition = expression === undefined ? undefined : compileCondition(expression)
  if (condition) criteria.add(true, (info) => condition.holds(toScope(info)))

  return (infos) => {
    const selected = infos.filter(criteria.hold)
    for (const info of infos) condition?.observer.observe(toScope(info))
    condition?.confirm('consumer', selected.length > 0, reporter)
    return selected
  }
}

function compileCondition(source: string): Condition {
  const fields = loadServerFields('consumer')
  const info = objectType(fields, true)
  return new Condition(source, objectType({config: fields.config ?? ANY, state: info, info}))
}

const toScope = (info: ConsumerInfo) => ({config: info.config, state: info, info})

/** With 0, a consumer has as many replicas as its stream. Then the existing ones are counted. */
const countReplicas = ({config, cluster}: ConsumerInfo) =>
  config.num_replicas || listPeers(cluster).length + 1

/** The headings of these flags in help. */
export const findGroups = {
  'Selecting by use': ['pending', 'ack-pending', 'waiting', 'idle', 'created', 'bound', 'pinned'],
  'Selecting by placement': ['leader', 'replicas'],
  'Selecting by other properties': ['pull', 'push', 'api-level', 'expression', 'invert'],
}
