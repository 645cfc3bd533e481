import {NotFoundError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import type {JetStreamApi} from '../api/api.ts'
import {isNotFound} from '../api/api-error.ts'
import {type ConsumerInfo, consumerInfo, isAtMaxAckPending} from '../api/consumers.ts'
import {mayCrossLeaf} from '../api/response-size.ts'
import {SHORT_TOKENS} from '../read/protocol/delivery.ts'

/** Short, because messages may arrive while the program waits for the response. */
const MAX_WAIT_MS = 1000

/** The consumer, or why there is no information: deleted, no response, not permitted. */
export type ConsumerStatus = ConsumerInfo | 'gone' | 'silent' | 'denied'

export type ConsumerLookup = {
  /** `ORDERS > DISPATCH` */
  name: string
  look(): Promise<ConsumerStatus>
  /**
   * Like `look`, for a reader that has waited in vain. Also checks whether a message that the
   * consumer has delivered was too large to arrive.
   *
   * @throws OversizedMessageError if a message cannot pass a leaf node connection
   */
  lookAndCheckSize(): Promise<ConsumerStatus>
  /** The error behind the latest status `silent` or `denied`. */
  lastError?: unknown
  /**
   * The error for a deleted consumer.
   *
   * @param received appended to the message: how many messages arrived before
   */
  createDeletedError(received?: string): NotFoundError
}

/**
 * Looks up a consumer while its messages are received. After a permission error it does not ask
 * again.
 */
export function createConsumerLookup(
  api: JetStreamApi,
  {stream_name: stream, name: consumer}: ConsumerInfo,
): ConsumerLookup {
  const name = `${stream} > ${consumer}`
  const timeout = Math.min(api.timeout, MAX_WAIT_MS)
  const look = async (): Promise<ConsumerStatus> => {
    try {
      // Unlike an optional request, this one is also sent with --minimal-requests.
      return await consumerInfo(api.with({need: 'ifPermitted'}), stream, consumer, timeout)
    } catch (error) {
      if (isNotFound(error)) return 'gone'
      lookUp.lastError = error
      return api.isDeniedOrNotImported(error) ? 'denied' : 'silent'
    }
  }

  /** The consumer sequence at the last check of sizes, which is repeated only after a delivery. */
  let checkedDelivery: Integer | undefined
  const lookAndCheckSize = async () => {
    const info = await look()
    // Only an unacknowledged message with a body can be too large, and only for a leaf node.
    if (typeof info === 'string' || !info.num_ack_pending || info.config.headers_only) return info
    if (!mayCrossLeaf(api) || checkedDelivery === info.delivered?.consumer_seq) return info

    checkedDelivery = info.delivered?.consumer_seq
    const {checkUnacknowledged} = await import('./oversized.ts')
    await checkUnacknowledged(api.asOptional, info)
    return info
  }

  const createDeletedError = (received = '') =>
    new NotFoundError(`consumer ${name} was deleted${received}`)
  const lookUp: ConsumerLookup = {name, look, lookAndCheckSize, createDeletedError}
  return lookUp
}

/**
 * Returns a function that finds out whether the consumer of a reply subject (ADR-15) needs no
 * acknowledgements. It asks once for each consumer, and returns false if that fails.
 */
export function createNoAckLookup(api: JetStreamApi): (reply: string) => Promise<boolean> {
  const answers = new Map<string, Promise<boolean>>()
  return (reply) => {
    const tokens = reply.split('.')
    // `$JS.ACK.stream.consumer.…`, or the long form `$JS.ACK.domain.account.stream.consumer.…`.
    const [stream = '', consumer = ''] = tokens.slice(tokens.length > SHORT_TOKENS ? 4 : 2)
    const key = `${stream}.${consumer}`

    const ask = () =>
      consumerInfo(api.asOptional, stream, consumer).then(
        ({config}) => config.ack_policy === 'none' || config.ack_policy === 'flow_control',
        () => false,
      )
    return answers.getOrInsertComputed(key, ask)
  }
}

/** Whether a consumer has no new messages, or with `untilBlocked`, may not deliver them. */
export const isAtEnd = (info: ConsumerInfo, untilBlocked = false): boolean =>
  !info.num_pending || (untilBlocked && isAtMaxAckPending(info))
