import {integerOrZero} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {type Behaviour, serverHas} from '#core/base/server-versions.ts'
import {type Difference, isZero} from './fields.ts'

/** @param after the wanted configuration */
type FixedFieldRule =
  | true
  | ((old: unknown, fresh: unknown, has: (behaviour: Behaviour) => boolean, after: Json) => boolean)
const cannotDisable: FixedFieldRule = (old) => old === true
const isWorkQueue = (value: unknown) => value === 'workqueue'

/** The fields that servers refuse to change, as tested with 2.9, 2.10 and 2.15. */
const FIXED: {
  stream: {[field: string]: FixedFieldRule}
  consumer: {[field: string]: FixedFieldRule}
} = {
  stream: {
    storage: true,
    retention: (old, fresh, has) =>
      isWorkQueue(old) || isWorkQueue(fresh) || !has('changesRetention'),
    max_consumers: (_old, _fresh, has) => !has('changesMaxConsumers'),
    // A mirror can only become an ordinary stream.
    mirror: (_old, _fresh, has, {mirror}) => !isZero(mirror) || !has('promotesMirror'),
    // Servers accept a higher sequence, and remove all messages below it at their next start.
    first_seq: (old, fresh) => integerOrZero(fresh) > integerOrZero(old),
    republish: (_old, _fresh, has) => !has('changesRepublish'),
    persist_mode: true,
    allow_msg_counter: true,
    allow_msg_ttl: (old, _fresh, has) =>
      old === true || (has('messageTtl') && !has('enablesTtlLater')),
    allow_msg_schedules: cannotDisable,
    deny_delete: cannotDisable,
    deny_purge: cannotDisable,
    sealed: cannotDisable,
  },
  consumer: {
    deliver_policy: true,
    opt_start_seq: true,
    opt_start_time: true,
    ack_policy: true,
    replay_policy: true,
    max_waiting: true,
    flow_control: true,
    idle_heartbeat: true,
    durable_name: true,
    mem_storage: (_old, _fresh, has) => has('refusesConsumerStorageChange'),
    // A push consumer can get another subject, but not become a pull consumer.
    deliver_subject: (old, fresh) => !old || !fresh,
  },
}

/**
 * Whether the server cannot change a field, so that the stream or consumer must be deleted and created again.
 *
 * @param after the wanted configuration
 */
export function isFixed(
  kind: 'stream' | 'consumer',
  {field, old, new: fresh}: Difference,
  version: string,
  after: Json,
): boolean {
  const rule = FIXED[kind][field.split('.', 1)[0]!]
  const has = (behaviour: Behaviour) => serverHas(version, behaviour)
  return typeof rule === 'function' ? rule(old, fresh, has, after) : rule === true
}
