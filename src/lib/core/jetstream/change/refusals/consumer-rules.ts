// What servers refuse in the configuration of a consumer. Each rule has the error code and the
// description of the refusal, and a test whose result is truthy if the configuration is refused.

import {covers, hasWildcard, overlap} from '#core/message/subject.ts'
import {type ConsumerConfig, isPush, listFilters} from '../../api/consumers.ts'
import {ErrorCode} from '../../api/error-codes.ts'
import {listStoredSubjects, type StreamConfig} from '../../api/streams.ts'
import {exceeds, hasPair, isTooShort, type RefusalRule, type RulesByVersion} from '../refusal.ts'

export type ConsumerRequest = {
  config: ConsumerConfig
  stream: StreamConfig
  /** The other consumers of a work queue. Empty for other streams. */
  others: ConsumerConfig[]
}

/** The fields of consumers for which a stream can have `consumer_limits`. */
export const LIMITED_FIELDS = ['max_ack_pending', 'inactive_threshold'] as const

const isWorkQueue = ({retention}: StreamConfig): boolean => retention === 'workqueue'

const sharesSubjects = (one: ConsumerConfig, other: ConsumerConfig): boolean =>
  listFilters(one).some((own) => listFilters(other).some((filter) => overlap(own, filter)))

const COMMON_RULES: RefusalRule<ConsumerRequest>[] = [
  [
    ErrorCode.ConsumerReplicasExceedsStream,
    'consumer config replica count exceeds parent stream',
    ({config, stream}) => exceeds(config.num_replicas, stream.num_replicas || 1),
  ],
  [
    ErrorCode.ConsumerReplicasShouldMatchStream,
    "consumer config replicas must match interest retention stream's replicas",
    ({config, stream}) =>
      (stream.retention ?? 'limits') !== 'limits' &&
      exceeds(stream.num_replicas, config.num_replicas),
  ],
  [
    ErrorCode.ConsumerMaxDeliverBackoff,
    'max deliver is required to be > length of backoff values',
    ({config}) => exceeds(config.backoff?.length, config.max_deliver),
  ],
  [
    ErrorCode.ConsumerDeliverToWildcards,
    'consumer deliver subject has wildcards',
    ({config}) => hasWildcard(config.deliver_subject ?? ''),
  ],
  [
    ErrorCode.ConsumerDeliverCycle,
    'consumer deliver subject forms a cycle',
    ({config: {deliver_subject: target}, stream}) =>
      target && listStoredSubjects(stream).some((subject) => covers(subject, target)),
  ],
  [
    ErrorCode.ConsumerPushMaxWaiting,
    'consumer in push mode can not set max waiting',
    ({config}) => isPush(config) && config.max_waiting,
  ],
  [
    ErrorCode.ConsumerMaxPendingAckPolicyRequired,
    'consumer requires ack policy for max ack pending',
    ({config}) =>
      isPush(config) &&
      Number(config.max_ack_pending) > 0 &&
      (config.ack_policy ?? 'none') === 'none',
  ],
  [
    ErrorCode.ConsumerSmallHeartbeat,
    'consumer idle heartbeat needs to be >= 100ms',
    ({config}) => isTooShort(config.idle_heartbeat),
  ],
  [
    ErrorCode.ConsumerHBRequiresPush,
    'consumer idle heartbeat, flow control and rate limit require a push based consumer',
    ({config}) =>
      !isPush(config) && (config.idle_heartbeat || config.flow_control || config.rate_limit_bps),
  ],
  [
    ErrorCode.ConsumerWithFlowControlNeedsHeartbeats,
    'consumer with flow control also needs heartbeats',
    ({config}) => config.flow_control && !config.idle_heartbeat,
  ],
  [
    ErrorCode.ConsumerMaxPendingAckExcess,
    'consumer max ack pending exceeds the limit of the stream',
    ({config, stream}) => exceeds(config.max_ack_pending, stream.consumer_limits?.max_ack_pending),
  ],
  [
    ErrorCode.ConsumerInactiveThresholdExcess,
    'consumer inactive threshold exceeds the limit of the stream',
    ({config, stream}) =>
      exceeds(config.inactive_threshold, stream.consumer_limits?.inactive_threshold),
  ],
  [
    ErrorCode.ConsumerDuplicateFilterSubjects,
    'consumer cannot have both FilterSubject and FilterSubjects specified',
    ({config}) => config.filter_subject && config.filter_subjects?.length,
  ],
  [
    ErrorCode.ConsumerOverlappingSubjectFilters,
    'consumer subject filters cannot overlap',
    ({config}) => hasPair(listFilters(config), covers),
  ],
  [
    ErrorCode.ConsumerInvalidPolicy,
    'the deliver policy does not match opt_start_seq and opt_start_time',
    ({config: {deliver_policy: policy, opt_start_seq: sequence, opt_start_time: time}}) =>
      (policy === 'by_start_sequence') !== Boolean(sequence) ||
      (policy === 'by_start_time') !== Boolean(time),
  ],
  [
    ErrorCode.ConsumerInvalidPolicy,
    'consumer delivery policy is deliver last per subject, but optional filter subject is not set',
    ({config}) =>
      config.deliver_policy === 'last_per_subject' &&
      !config.filter_subject &&
      !config.filter_subjects?.length,
  ],
  [
    ErrorCode.ConsumerDurableNameNotMatchSubject,
    'consumer name in subject does not match durable name in request',
    ({config: {name, durable_name: durable}}) => name && durable && name !== durable,
  ],
  [
    ErrorCode.ConsumerPriorityPolicyWithoutGroup,
    'Setting PriorityPolicy requires at least one PriorityGroup to be set',
    ({config}) => (config.priority_policy || 'none') !== 'none' && !config.priority_groups?.length,
  ],
  [
    ErrorCode.ConsumerInvalidGroupName,
    'Valid priority group name must match A-Z, a-z, 0-9, -_/=)+ and may not exceed 16 characters',
    ({config}) => config.priority_groups?.some((name) => !/^[\w/=-]{1,16}$/.test(name)),
  ],
  [
    ErrorCode.ConsumerWQRequiresExplicitAck,
    'workqueue stream requires explicit ack',
    ({config, stream}) =>
      isWorkQueue(stream) && !['explicit', 'flow_control'].includes(config.ack_policy ?? 'none'),
  ],
  [
    ErrorCode.ConsumerWQConsumerNotDeliverAll,
    'consumer must be deliver all on workqueue stream',
    ({config, stream}) => isWorkQueue(stream) && (config.deliver_policy ?? 'all') !== 'all',
  ],
  [
    ErrorCode.ConsumerWQConsumerNotUnique,
    'filtered consumer not unique on workqueue stream: another one has the same subjects',
    ({config, others}) => others.some((other) => sharesSubjects(config, other)),
  ],
]

/**
 * The rules of `checkConsumerCfg` and `addConsumer` in the server. A key other than `always` is a
 * `Behaviour`, and its rules apply only to the server versions that have it.
 */
export const CONSUMER_RULES: RulesByVersion<ConsumerRequest> = {
  always: COMMON_RULES,
  refusesPushPriorityGroups: [
    [
      ErrorCode.ConsumerPushWithPriorityGroup,
      'priority groups can not be used with push consumers',
      ({config}) => isPush(config) && config.priority_groups?.length,
    ],
  ],
}

/** What only servers before 2.10 refuse. */
export const OLD_CONSUMER_RULES: RulesByVersion<ConsumerRequest> = {
  always: [
    [
      ErrorCode.ConsumerFilterNotSubset,
      'consumer filter subject is not a valid subset of the interest subjects',
      ({config: {filter_subject: filter}, stream}) =>
        filter &&
        !stream.mirror &&
        !stream.sources?.length &&
        !listStoredSubjects(stream).some((one) => covers(one, filter) || covers(filter, one)),
    ],
    [
      ErrorCode.ConsumerMaxDeliverBackoff,
      'max deliver is required to be > length of backoff values',
      ({config: {backoff, max_deliver: most}}) =>
        backoff?.length && Number(most ?? 0) <= backoff.length,
    ],
  ],
}
