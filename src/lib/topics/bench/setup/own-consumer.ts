// `js consume` and `js fetch` read with a durable consumer that all clients share. Unless the user
// names one, the benchmark creates its own. That consumer has an inbox in its metadata, on which
// the benchmark answers. So another benchmark can tell whether it is in use, or was left behind.

import {createInbox} from '@nats-io/nats-core'
import {describeError, ExitCode} from '#core/base/errors.ts'
import {minInteger, minus, plus} from '#core/base/integers.ts'
import {NS_PER_MS} from '#core/base/units.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError, ifFound} from '#core/jetstream/api/api-error.ts'
import {
  type ConsumerConfig,
  type ConsumerInfo,
  consumerInfoIfPermitted,
} from '#core/jetstream/api/consumers.ts'
import {deleteConsumer, sendConsumer} from '#core/jetstream/api/destructive/requests.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {type StreamInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import {inboxPrefix} from '#core/wire/internals.ts'
import {OWN_CONSUMER, type SettingsWith} from '../plan/plan.ts'
import type {SetupContext, WorkloadSetup} from '../workload/workload.ts'

/** The default of the server, in milliseconds. */
const MAX_ACK_WAIT_MS = 30_000
/** Large messages need some time, and should not be delivered twice. */
const MIN_ACK_WAIT_MS = 2000
/** The default of the server. */
const MIN_ACK_PENDING = 1000

const OWNER_INBOX_KEY = 'nats-bench-inbox'
const MAX_OWNER_WAIT_MS = 500

/**
 * Creates the consumer. It is created again for each run, and deleted at the end. If another
 * benchmark uses `nats-bench`, the consumer is called `nats-bench-2`, and so on.
 *
 * @param streamAtSetup the stream before the first run
 */
export async function setUpOwnConsumer(
  context: SetupContext<'consumer'>,
  streamAtSetup: StreamInfo,
): Promise<WorkloadSetup> {
  const {plan, api, reporter} = context
  const stream = context.plan.stream!.name
  const {connection} = api
  const inbox = createInbox(inboxPrefix(connection))
  const subscription = connection.subscribe(inbox, {
    callback(error, request) {
      if (!error) request.respond()
    },
  })
  const config = {...createConsumerConfig(plan), metadata: {[OWNER_INBOX_KEY]: inbox}}

  const name = await createWithUnusedName(context, stream, config)
  if (name !== OWN_CONSUMER) {
    reporter.inform(`Using the consumer ${name}, because another benchmark uses ${OWN_CONSUMER}`)
  }

  // The first run reads with the consumer that was just created.
  let isFirstRun = true
  return {
    facts: {consumer: {...config, name}},
    async beforeRun() {
      if (!isFirstRun) {
        await removeOwnConsumer(context, stream, name)
        const start = chooseStartOfLaterRun(streamAtSetup, await streamInfo(api, stream))
        await createOwnConsumer(context, stream, name, {...config, ...start})
      }
      isFirstRun = false
    },
    async close() {
      // `ifPermitted` returns undefined after a refusal, so success needs another value.
      const isRemoved = await api.ifPermitted((api) =>
        removeOwnConsumer({...context, api}, stream, name).then(() => true),
      )
      if (!isRemoved) {
        reporter.inform(`Not permitted to delete the consumer ${name} of this benchmark`)
      }
      subscription.unsubscribe()
    },
  }
}

/**
 * Lets a later run begin with the same backlog as the first: it skips as many old messages as
 * publishers have added since. Work queues and interest streams remove what was processed, so
 * nothing is skipped there.
 */
function chooseStartOfLaterRun(
  streamAtSetup: StreamInfo,
  {config, state}: StreamInfo,
): ConsumerConfig {
  const addedMessages = minus(state.last_seq, streamAtSetup.state.last_seq)
  if (addedMessages <= 0 || config.retention !== 'limits') return {}

  // The limit keeps the start at or before the next message, if old ones have been removed.
  const oldest = minInteger(state.first_seq, plus(streamAtSetup.state.last_seq, 1))
  return {deliver_policy: 'by_start_sequence', opt_start_seq: plus(oldest, addedMessages)}
}

/** Creates the consumer with the first name that no other benchmark uses, and returns this name. */
async function createWithUnusedName(
  context: SetupContext,
  stream: string,
  config: ConsumerConfig,
): Promise<string> {
  const {api} = context
  for (let number = 1; ; number++) {
    const name = number === 1 ? OWN_CONSUMER : `${OWN_CONSUMER}-${number}`
    const found = await ifFound(consumerInfoIfPermitted(api, stream, name))
    if (found && (await isInUse(api, found))) continue

    // A benchmark that was killed left it behind.
    if (found) await removeOwnConsumer(context, stream, name)
    try {
      await createOwnConsumer(context, stream, name, config)
      return name
    } catch (error) {
      // Another benchmark created it in the meantime.
      if (!(error instanceof ApiError) || error.errCode !== ErrorCode.ConsumerAlreadyExists) {
        throw error
      }
    }
  }
}

/** Whether the benchmark that created a consumer is still running. In doubt, it is. */
async function isInUse(
  {connection}: JetStreamApi,
  {config, num_waiting}: ConsumerInfo,
): Promise<boolean> {
  if (num_waiting) return true

  const inbox = config.metadata?.[OWNER_INBOX_KEY]
  if (!inbox) return false
  // Anybody can put a subject into the metadata, so only an inbox with our prefix gets a request.
  if (!inbox.startsWith(`${inboxPrefix(connection)}.`)) return true

  try {
    await connection.request(inbox, '', {timeout: MAX_OWNER_WAIT_MS})
    return true
  } catch (error) {
    return describeError(error).exitCode !== ExitCode.NoResponders
  }
}

/** Creates a durable consumer, with a lower max_ack_pending if the server requires that. */
export async function createOwnConsumer(
  {api, announcement}: SetupContext,
  stream: string,
  name: string,
  config: ConsumerConfig,
): Promise<void> {
  const request = (config: ConsumerConfig) =>
    sendConsumer(api, stream, {...config, name, durable_name: name}, announcement, 'create')
  try {
    await request(config)
  } catch (error) {
    if (!(error instanceof ApiError) || error.errCode !== ErrorCode.ConsumerMaxPendingAckExcess) {
      throw error
    }
    // Without the field the server uses the limit of the stream or account.
    const {max_ack_pending: _, ...withoutMaxAckPending} = config
    await request(withoutMaxAckPending)
  }
}

export const removeOwnConsumer = (
  {api, announcement}: SetupContext,
  stream: string,
  name: string,
) => ifFound(deleteConsumer(api, stream, name, announcement))

/**
 * max_ack_pending is twice what all clients request together, so that it holds none of them back.
 */
export function createConsumerConfig({
  consumer,
  clients,
  batch = 1,
  idleTimeout,
  sleep = 0,
}: SettingsWith<'consumer'>): ConsumerConfig {
  const {acks = 'explicit', filter = []} = consumer
  // Messages that are lost with a connection must be delivered again before the run counts as idle.
  const redeliverAfter = Math.min(MAX_ACK_WAIT_MS, Math.max(MIN_ACK_WAIT_MS, idleTimeout / 3))
  // A client requests only the messages that it can handle in half of the ack wait. That time must
  // be enough for one message with its --sleep.
  const ackWait = Math.floor(Math.max(redeliverAfter, 2 * sleep))
  return {
    deliver_policy: 'all',
    ack_policy: acks,
    replay_policy: 'instant',
    ...(filter.length === 1 ? {filter_subject: filter[0]} : {}),
    ...(filter.length > 1 ? {filter_subjects: filter} : {}),
    ...(acks === 'none'
      ? {}
      : {
          ack_wait: ackWait * NS_PER_MS,
          max_ack_pending: Math.max(MIN_ACK_PENDING, 2 * batch * clients),
        }),
  }
}
