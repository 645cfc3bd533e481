import {CliError, ExitCode, NotFoundError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {shellLine} from '#core/base/text.ts'
import {formatNumber, goDuration} from '#core/output/human.ts'
import {isStderrDiscarded} from '#core/output/terminal.ts'
import {isNotFound, type JetStreamApi} from '../api/api.ts'
import {type ConsumerInfo, consumerInfo, isAtMaxAckPending} from '../api/consumers.ts'
import {mayCrossLeaf} from '../api/response-size.ts'
import {describeHigherLimit} from '../health/advice.ts'
import {consumerProblems, describeBlocked} from '../health/consumer.ts'
import {SHORT_TOKENS} from '../read/protocol/delivery.ts'

/** Short, because messages may arrive while the program waits for the response. */
const MAX_WAIT_MS = 1000
const DEFAULT_PIN_MS = 120_000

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
export function createPolicyLookup(api: JetStreamApi): (reply: string) => Promise<boolean> {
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
    const answer = answers.get(key) ?? ask()
    answers.set(key, answer)
    return answer
  }
}

type LateMessages = {
  received: number
  count: number
  /** How long none has arrived: `5s` */
  time: string
  info: Exclude<ConsumerStatus, 'gone'>
}

/** The error if messages did not arrive in time, with the probable reason. */
export function createLateError({received, count, time, info}: LateMessages): CliError {
  const message =
    received > 0
      ? `received only ${formatNumber(received)} of ${formatNumber(count)} messages, then none for ${time}`
      : `no message received within ${time}`
  // Scripts for the Go client recognize an empty fetch by the last word.
  return new CliError(`${message} (timeout)`, {
    exitCode: ExitCode.Timeout,
    hint: explainDelay(info),
  })
}

function explainDelay(info: LateMessages['info']): string {
  if (info === 'denied') return 'raise --timeout to wait longer'
  if (info === 'silent') return 'the consumer does not answer either: it may have no leader'

  // Ignore the missing client: that is this program, which has stopped waiting.
  const problem = consumerProblems(info).find(({check}) => check !== 'no-client')
  // Max ack pending explains the wait even where it is normal, and so not among the problems.
  if (problem || (info.num_pending && isAtMaxAckPending(info))) {
    const evidence = problem?.evidence ?? describeBlocked(info)
    const remedy = isAtMaxAckPending(info) ? `; ${suggestUnblocking(info)}` : ''
    return `consumer ${info.stream_name} > ${info.name} ${evidence}${remedy}`
  }
  if ((info.num_pending ?? 0) === 0) {
    return 'the consumer has no new messages; raise --timeout to wait longer'
  }

  const [group] = info.config.priority_groups ?? []
  if (info.priority_groups?.some((state) => state.group === group && state.pinned_client_id)) {
    return `only the pinned client gets messages; if it has exited, run: ${suggestUnpin(info)}`
  }

  return 'raise --timeout to wait longer'
}

function suggestUnblocking({stream_name: stream, name, config}: ConsumerInfo): string {
  const edit = shellLine`nats consumer edit ${stream} ${name} --max-pending`
  return `acknowledge its messages when they are redelivered after the ack wait, or raise the limit with \`${edit} LIMIT\`; ${describeHigherLimit(config)}`
}

function suggestUnpin({stream_name: stream, name, config}: ConsumerInfo): string {
  const [group = 'GROUP'] = config.priority_groups ?? []
  return shellLine`nats consumer unpin ${stream} ${name} ${group}`
}

/**
 * The warning of a client that ends while it is pinned (ADR-42). It does not unpin itself: that
 * request needs another permission, and removes the pin of whichever client has it by then.
 */
export function describeKeptPin(info: ConsumerInfo): string {
  const {stream_name: stream, name, config} = info
  const time = goDuration(Number(config.priority_timeout ?? 0) / 1e6 || DEFAULT_PIN_MS)
  return `${stream} > ${name} stays pinned to this client, so others get no messages for up to ${time}; release it: ${suggestUnpin(info)}`
}

/** A hint for a consumer that has no messages because of its filters; otherwise undefined. */
export async function explainFilters(
  api: JetStreamApi,
  info: LateMessages['info'],
): Promise<string | undefined> {
  if (typeof info === 'string' || info.num_pending || info.num_ack_pending) return undefined
  // Nobody would read the hint, so it is not worth a request.
  if (isStderrDiscarded()) return undefined

  const {stream_name: stream, name, config} = info
  const {findUnlikelyFilters, readStreamForFilters} = await import('../change/plausibility.ts')
  const {inTime} = await import('../hints/failure.ts')
  const [found] = findUnlikelyFilters(
    config,
    await inTime(readStreamForFilters(api, stream, config)),
  )
  if (!found) return undefined

  const words = [stream, name, ...(found.correction ?? ['--filter', 'SUBJECT'])]
  return `${found.text} (change it: ${shellLine`nats consumer edit ${words}`})`
}

/** Whether a consumer has no new messages, or with `untilBlocked`, may not deliver them. */
export const isAtEnd = (info: ConsumerInfo, untilBlocked = false): boolean =>
  !info.num_pending || (untilBlocked && isAtMaxAckPending(info))
