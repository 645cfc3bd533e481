// While `consumer add` prompts, the answers so far are checked after each question. An objection is
// something that the server will probably refuse, or that can hardly be meant: the question is
// asked again, but the user can insist. Options that are certainly invalid throw instead.
import {ifSuccessful} from '#core/base/if-successful.ts'
import {findTierOrAccount} from '#core/jetstream/api/account-limits.ts'
import {ifOnline} from '#core/jetstream/api/api-error.ts'
import {listFilters, listReachableConsumers} from '#core/jetstream/api/consumers.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {accountInfo, jetstreamVersion} from '#core/jetstream/api/requirements.ts'
import {streamSettings} from '#core/jetstream/api/streams.ts'
import type {Objection} from '#core/jetstream/change/answers.ts'
import {findUnlikelyInConsumer} from '#core/jetstream/change/plausibility.ts'
import {exceeds, listRefusals} from '#core/jetstream/change/refusal.ts'
import {CONSUMER_RULES} from '#core/jetstream/change/refusals/consumer-rules.ts'
import {checkSubject} from '#core/message/subject.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {applyOptions, defaultConsumerConfig, type Place} from './build.ts'
import type {ConsumerOptions} from './flags.ts'
import {dropBackoffFlags, dropModeFlags} from './redundant.ts'

/**
 * Refusals that can come from the default of an option that has not been asked for yet. Their
 * objections are held back until the question about that option is answered.
 */
const DECIDING_OPTIONS: {[errCode: number]: keyof ConsumerOptions} = {
  [ErrorCode.ConsumerHBRequiresPush]: 'target',
  [ErrorCode.ConsumerWQRequiresExplicitAck]: 'ack',
  [ErrorCode.ConsumerMaxPendingAckPolicyRequired]: 'ack',
  [ErrorCode.ConsumerWQConsumerNotUnique]: 'filter',
  [ErrorCode.ConsumerWithFlowControlNeedsHeartbeats]: 'heartbeat',
}

/**
 * Returns the check for the answers about a new consumer. Like `buildConsumer`, the check can
 * delete options without effect from its argument.
 */
export async function createConsumerCheck(
  name: string | undefined,
  place: Place | undefined,
  reporter: Reporter,
) {
  const facts = place && (await readFacts(place, name))

  return async (options: ConsumerOptions, unanswered: string[]): Promise<Objection[]> => {
    // A new consumer has no earlier settings, so the base is empty.
    if (!unanswered.includes('target')) dropModeFlags({}, options, reporter)
    if (!unanswered.includes('backoff')) dropBackoffFlags({}, options, reporter)
    const config = applyOptions(defaultConsumerConfig(options), options, new Date())
    if (options.target) checkSubject(options.target, 'target')
    for (const filter of listFilters(config)) checkSubject(filter, 'filter', {wildcards: true})
    if (!facts) return findUnlikelyInConsumer(config)

    const {stream, others, version, maxPending} = facts
    const refusals = listRefusals(CONSUMER_RULES, {config, stream, others}, version)
    const objections: Objection[] = refusals.map(({errCode, description}) => ({
      text: description,
      option: DECIDING_OPTIONS[errCode],
    }))
    if (exceeds(config.max_ack_pending, maxPending)) {
      objections.push({text: `the account allows only ${maxPending} pending acknowledgements`})
    }
    return [...objections, ...findUnlikelyInConsumer(config, stream)]
  }
}

/**
 * Reads what the checks need to know from the server; undefined if the stream cannot be read. All
 * these requests are optional: without the account or the other consumers, less is checked.
 */
async function readFacts({api, stream: streamName}: Place, name: string | undefined) {
  const stream = (await api.optional((api) => ifOnline(streamSettings(api, streamName))))?.config
  if (!stream) return undefined

  const account = await ifSuccessful(accountInfo(api.asOptional))
  // The filters in a work queue must not overlap. The server exempts the consumers of mirrors and
  // sources (`sourcing`) from that rule.
  const isWorkQueue = stream.retention === 'workqueue'
  const listing = isWorkQueue
    ? await ifSuccessful(listReachableConsumers(api.asOptional, streamName))
    : undefined
  const others = (listing?.items ?? [])
    .filter((other) => other.name !== name && !other.config.sourcing)
    .map(({config}) => config)
  const maxPending = account && findTierOrAccount(account, stream).limits?.max_ack_pending
  return {stream, others, maxPending, version: await jetstreamVersion(api)}
}
